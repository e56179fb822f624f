/**
 * With Kafka's defaults, a share group skips the jobs that were added before its first worker, retries at once, and drops
 * the jobs that keep failing.
 */

import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { outageAfterMs } from '#client/share/worker-partitions.ts';
import { monotonicMs, sleep } from '#client/timers.ts';
import { isRetriable, withRetries } from '#client/with-retries.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { backoffKey, deadLetterKey, resetKey } from '../../dead-letters/group-configs.ts';
import { hasCode } from '../../dead-letters/topics.ts';
import { checkDeadLetters, instructionsFor, quoted, setUpDeadLetters } from '../../dead-letters/worker-group.ts';
import type { QueueSetup } from '../../dead-letters/worker-topic.ts';

const defaultBackoffMs = '1000';
const pollMs = 5;

export interface GroupSetup extends QueueSetup {
  readonly signal: AbortSignal;
  onOutage(error: unknown): void;
}

/**
 * Sets the group's missing configs, and warns about those that cannot be set. Returns its delivery limit, if that is
 * known. Throws NoResponse or KafkaError.
 */
export async function applyGroupDefaults(setup: GroupSetup): Promise<number | null> {
  const { client, topic, group, signal } = setup;
  let reportAtMs = monotonicMs() + outageAfterMs;
  const report = (error: unknown): never => {
    if (isRetriable(error) && monotonicMs() > reportAtMs) {
      reportAtMs = Number.POSITIVE_INFINITY;
      setup.onOutage(error);
    }
    throw error;
  };
  const retries = { signal, timeoutMs: Number.POSITIVE_INFINITY };
  try {
    return await withRetries(() => setMissingDefaults(setup).catch(report), retries);
  } catch (error) {
    if (!hasCode(error, errorCode.GROUP_AUTHORIZATION_FAILED)) throw error;
    const risk = `without ${resetKey}=earliest, jobs that were added before its first worker are skipped, and without a dead-letter topic, failed jobs are dropped`;
    const advice = await withRetries(() => instructionsFor(client, group), retries);
    const lines = [
      `the configs of group ${group} may not be checked or set by this user: ${risk}. ${advice} --set ${resetKey}=earliest --set ${backoffKey}=${defaultBackoffMs}`,
      'This does the same, and also lets the worker check the configs:',
      `  millrace app add USER --queue ${topic} --group ${quoted(group)}`,
      'If jobs were skipped, stop the workers and deliver all jobs again:',
      `  millrace group reset ${quoted(group)} --topic ${topic} --to earliest`,
    ];
    setup.warnOnce(lines.join('\n'));
    return null;
  }
}

/** Returns the group's delivery limit, if that is known. Throws NoResponse or KafkaError. */
export async function setMissingDefaults(setup: Omit<GroupSetup, 'onOutage'>): Promise<number | null> {
  const { client, group, signal, warnOnce } = setup;
  const resource = { type: resourceType.group, name: group };
  const { own, deliveryLimit } = await describeGroup(client, group);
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
  await checkDeadLetters(setup, own);
  const keepsDeadLetters = own.has(deadLetterKey) || (await setUpDeadLetters(setup, own, isMillrace));
  const needed = new Set(keepsDeadLetters ? [resetKey, deadLetterKey] : [resetKey]);
  // A leader that does not have the configs yet would begin at the end of its log, or drop a rejected job.
  for (const node of await client.admin.nodes()) {
    while (!needed.isSubsetOf((await describeGroup(client, group, node)).own))
      await sleep(pollMs, undefined, { signal });
  }
  return deliveryLimit;
}

export async function describeGroup(client: Client, group: string, node?: number) {
  const target = node === undefined ? {} : { node, timeoutMs: 2000 };
  const [configs = []] = await describeConfigs(client, [{ type: resourceType.group, name: group }], { target });
  const overrides = configs.filter((each) => each.configSource === configSource.group);
  const limit = configs.find(({ name }) => name === 'share.delivery.count.limit')?.value;
  return {
    own: new Map(overrides.map(({ name, value }) => [name, value ?? ''])),
    deliveryLimit: limit ? Number(limit) : null,
  };
}
