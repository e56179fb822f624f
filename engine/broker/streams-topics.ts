/**
 * Creates the internal topics of streams groups, with the permissions of the member whose heartbeat found them missing.
 */
import { errorCode, errorMessage } from '../protocol/errors.ts';
import type { TopicInfo } from '../protocol/generated/streams-group-heartbeat-request.js';
import { clusterName } from '../security/acl-codes.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

/** How many pending or failed topic creations a shard tracks. Further topics wait for a later heartbeat. */
const maxAttempts = 2000;
const namedFailures = 3;

interface Attempt {
  /** Null while the controller has not responded. */
  failure: string | null;
  /** The monotonic time of the next attempt. */
  untilMs: number;
}

const attemptsOfShard = new WeakMap<BrokerServices, Map<string, Attempt>>();

/**
 * Starts creating the topics without waiting for the result. A topic that failed is not retried for `pauseMs`. Returns
 * the authorization and creation errors for the member's status; empty if there are none.
 */
export function createStreamsTopics(
  services: BrokerServices,
  request: Request,
  topics: readonly TopicInfo[],
  pauseMs: number,
): string {
  const { access } = request;
  const names = topics.map(({ name }) => name);
  const mayCreateAll = access.allows('Create', 'Cluster', clusterName, 'ifAllowed');
  const refused = mayCreateAll ? [] : names.filter((name) => !access.allows('Create', 'Topic', name));
  if (refused.length > 0) return `; Unauthorized to CREATE on topics ${refused.join(', ')}.`;
  const attempts = attemptsOfShard.get(services) ?? new Map<string, Attempt>();
  attemptsOfShard.set(services, attempts);
  const failures = names.flatMap((name) => {
    const failure = attempts.get(name)?.failure ?? null;
    return failure === null ? [] : [`${name} (${failure})`];
  });
  const nowMs = services.sharedMs();
  for (const [name, { untilMs }] of attempts) if (untilMs <= nowMs) attempts.delete(name);
  const due = topics.filter(({ name }) => !attempts.has(name)).slice(0, maxAttempts - attempts.size);
  if (due.length > 0) begin(services, request, due, attempts, pauseMs);
  if (failures.length === 0) return '';
  const more = failures.length > namedFailures ? ` and ${failures.length - namedFailures} more` : '';
  return `; Creation failed: ${failures.slice(0, namedFailures).join(', ')}${more}.`;
}

function begin(
  services: BrokerServices,
  request: Request,
  topics: readonly TopicInfo[],
  attempts: Map<string, Attempt>,
  pauseMs: number,
): void {
  for (const { name } of topics) attempts.set(name, { failure: null, untilMs: Number.POSITIVE_INFINITY });
  const creatable = topics.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
    name,
    numPartitions: partitions,
    replicationFactor: replicationFactor === 0 ? -1 : replicationFactor,
    configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
  }));
  services.createTopicsAs(request, creatable, (results) => {
    const byName = new Map(results.map((result) => [result.name, result]));
    for (const { name } of topics) {
      const result = byName.get(name);
      const code = result?.errorCode ?? errorCode.REQUEST_TIMED_OUT;
      if (code === 0 || code === errorCode.TOPIC_ALREADY_EXISTS) attempts.delete(name);
      else {
        const failure = result?.errorMessage || errorMessage(code);
        attempts.set(name, { failure, untilMs: services.sharedMs() + pauseMs });
      }
    }
  });
}
