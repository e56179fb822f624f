/**
 * With Kafka's defaults, a share group skips the jobs that were added before its first worker, retries at once, and drops
 * the jobs that keep failing.
 */

import { createHash } from 'node:crypto';
import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { outageAfterMs } from '#client/share/worker-partitions.ts';
import { monotonicMs, sleep } from '#client/timers.ts';
import { backOff, isRetriable, withRetries } from '#client/with-retries.ts';
import { errorCode } from '#engine/protocol/errors.ts';

const resetKey = 'share.auto.offset.reset';
const backoffKey = 'millrace.share.retry.backoff.ms';
const deadLetterKey = 'errors.deadletterqueue.topic.name';
const bestEffortKey = 'millrace.share.best.effort.dead.letter.topic';
const copyKey = 'errors.deadletterqueue.copy.record.enable';
const enableKey = 'errors.deadletterqueue.group.enable';
const maxTopicNameLength = 249;
const defaultBackoffMs = '1000';
const configAttempts = 8;
const pollMs = 5;

export interface GroupSetup {
  readonly client: Client;
  readonly group: string;
  readonly signal: AbortSignal;
  warnOnce(text: string): void;
  onOutage(error: unknown): void;
}

/** Sets the group's missing configs, and warns about those that cannot be set. Throws NoResponse or KafkaError. */
export async function applyGroupDefaults(setup: GroupSetup): Promise<void> {
  const { group, signal } = setup;
  let reportAtMs = monotonicMs() + outageAfterMs;
  const report = (error: unknown): never => {
    if (isRetriable(error) && monotonicMs() > reportAtMs) {
      reportAtMs = Number.POSITIVE_INFINITY;
      setup.onOutage(error);
    }
    throw error;
  };
  try {
    await withRetries(() => setMissing(setup).catch(report), { signal, timeoutMs: Number.POSITIVE_INFINITY });
  } catch (error) {
    if (!hasCode(error, errorCode.GROUP_AUTHORIZATION_FAILED)) throw error;
    const risk = `without ${resetKey}=earliest, jobs that were added before its first worker are skipped, and without a dead-letter topic, failed jobs are dropped`;
    setup.warnOnce(
      `the configs of group ${group} may not be checked or set by this user: ${risk}. ${instructionsFor(group)} --set ${resetKey}=earliest`,
    );
  }
}

async function setMissing(setup: GroupSetup): Promise<void> {
  const { client, group, signal, warnOnce } = setup;
  const resource = { type: resourceType.group, name: group };
  const own = await ownConfigs(client, group);
  let isMillrace = true;
  if (!own.has(backoffKey)) {
    await alterConfigs(client, resource, { set: new Map([[backoffKey, defaultBackoffMs]]) }).catch((error: unknown) => {
      if (!hasCode(error, errorCode.INVALID_CONFIG)) throw error;
      isMillrace = false;
      const lack =
        'failed jobs are retried without a backoff, and dead letters need share.version=2 and lack the message of the error';
      warnOnce(`the cluster of group ${group} is not Millrace: ${lack}`);
    });
  }
  if (!own.has(resetKey)) await alterConfigs(client, resource, { set: new Map([[resetKey, 'earliest']]) });
  const keepsDeadLetters = own.has(deadLetterKey) || (await setUpDeadLetters(setup, own, isMillrace));
  const needed = new Set(keepsDeadLetters ? [resetKey, deadLetterKey] : [resetKey]);
  // A leader that does not have the configs yet would begin at the end of its log, or drop a rejected job.
  for (const node of await client.admin.nodes()) {
    while (!needed.isSubsetOf(await ownConfigs(client, group, node))) await sleep(pollMs, undefined, { signal });
  }
}

/**
 * A default dead-letter topic must never stall a partition. Older Millrace brokers would allow that, and reject
 * `bestEffortKey`.
 */
async function setUpDeadLetters(
  { client, group, warnOnce }: GroupSetup,
  own: ReadonlySet<string>,
  isMillrace: boolean,
): Promise<boolean> {
  const resource = { type: resourceType.group, name: group };
  const name = deadLetterTopicOf(group);
  const set = new Map([[deadLetterKey, name]]);
  if (isMillrace) set.set(bestEffortKey, name);
  if (!own.has(copyKey)) set.set(copyKey, 'true');
  try {
    await alterConfigs(client, resource, { set, validateOnly: true });
    await ensureDeadLetterTopic(client, name);
    await alterConfigs(client, resource, { set });
    return true;
  } catch (error) {
    if (!(error instanceof KafkaError) || isRetriable(error)) throw error;
    warnOnce(
      `group ${group} drops failed jobs, because its dead-letter topic cannot be set up (${error.message}). ${instructionsFor(group)}`,
    );
    return false;
  }
}

async function ensureDeadLetterTopic(client: Client, name: string): Promise<void> {
  if ((await client.admin.findTopic(name)) === null) {
    const topic = { name, partitions: 1, configs: { [enableKey]: 'true', 'retention.ms': '-1' } };
    try {
      return await client.admin.createTopic(topic).catch(async (error: unknown) => {
        if (!hasCode(error, errorCode.INVALID_REPLICATION_FACTOR)) throw error;
        // A broker is down. Dead letters with fewer replicas are better than none.
        await client.admin.createTopic({ ...topic, replicationFactor: (await client.admin.nodes()).length });
      });
    } catch (error) {
      if (!hasCode(error, errorCode.TOPIC_ALREADY_EXISTS)) throw error;
    }
  }
  // If another worker has just created the topic, a broker may know it a moment before its configs.
  for (let attempt = 0; attempt < configAttempts; attempt++) {
    const [configs = []] = await describeConfigs(client, [{ type: resourceType.topic, name }]);
    if (configs.some((each) => each.name === enableKey && each.value?.toLowerCase() === 'true')) return;
    await backOff(attempt);
  }
  throw new KafkaError(errorCode.INVALID_CONFIG, `topic ${name}`, `it exists without ${enableKey}=true`);
}

/** A group id may be longer than a topic name, and may have any characters. */
function deadLetterTopicOf(group: string): string {
  const name = `dlq.${group}`;
  const legal = name.replaceAll(/[^\w.-]/g, '-');
  if (legal === name && name.length <= maxTopicNameLength) return name;
  return `${legal.slice(0, 200)}-${createHash('sha256').update(group).digest('hex').slice(0, 8)}`;
}

function instructionsFor(group: string): string {
  const topic = deadLetterTopicOf(group);
  const quoted = /^[\w.-]+$/.test(group) ? group : `'${group.replaceAll("'", "'\\''")}'`;
  return [
    'An administrator can run:',
    `millrace topic create ${topic} --config ${enableKey}=true`,
    `millrace config group ${quoted} --set ${deadLetterKey}=${topic} --set ${copyKey}=true`,
  ].join('\n  ');
}

function hasCode(error: unknown, code: number): boolean {
  return error instanceof KafkaError && error.code === code;
}

async function ownConfigs(client: Client, group: string, node?: number): Promise<Set<string>> {
  const target = node === undefined ? {} : { node, timeoutMs: 2000 };
  const [configs] = await describeConfigs(client, [{ type: resourceType.group, name: group }], { target });
  return new Set(configs!.filter((each) => each.configSource === configSource.group).map(({ name }) => name));
}
