import type { Attempts } from './attempts.ts';
import type { KnownBroker } from './broker.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';
import { KafkaError, NoResponse } from './errors.ts';

export interface PartitionResult extends TopicPartition {
  readonly errorCode: number;
}

/** A partition's response or error. */
export type Outcome<Response> = Response | KafkaError | NoResponse;

type LeaderCall<Item, Response> = (
  leader: KnownBroker,
  items: readonly Item[],
  timeoutMs: number,
) => Promise<readonly Response[]>;

export function partitionName({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}

/** Groups items by topic, as requests require. */
export function byTopic<Item extends TopicPartition>(items: readonly Item[]): Map<string, Item[]> {
  return Map.groupBy(items, ({ topic }) => topic);
}

export function isError(outcome: unknown): outcome is KafkaError | NoResponse {
  return outcome instanceof KafkaError || outcome instanceof NoResponse;
}

/** Returns all, or throws the first error. */
export async function allOrError<Response>(outcomes: Promise<readonly Outcome<Response>[]>): Promise<Response[]> {
  return (await outcomes).map((outcome) => {
    if (isError(outcome)) throw outcome;
    return outcome;
  });
}

/**
 * Sends one request per leader, and retries the partitions whose leader has changed. Returns results in the order of
 * `items`.
 *
 * @param endsWithError whether to throw the first permanent error, instead of finishing the other partitions.
 */
export async function callLeaders<Item extends TopicPartition, Response extends PartitionResult>(
  cluster: KnownCluster,
  items: readonly Item[],
  ask: LeaderCall<Item, Response>,
  endsWithError: boolean,
): Promise<Outcome<Response>[]> {
  const outcomes = new Map<string, Outcome<Response>>();
  const attempts = cluster.attempts();
  let left = items;
  while (left.length > 0) {
    for (const [name, outcome] of await callLeadersOnce(cluster, left, ask, attempts)) outcomes.set(name, outcome);
    left = left.filter((item) => {
      const outcome = outcomes.get(partitionName(item));
      const isLasting = isError(outcome) && !attempts.canRetry(outcome, true);
      if (isLasting && endsWithError) throw outcome;
      return isError(outcome) && !isLasting;
    });
    for (const topic of byTopic(left).keys()) cluster.forgetTopic(topic);
    if (left.length > 0 && !(await attempts.another())) break;
  }
  return items.map((item) => outcomes.get(partitionName(item))!);
}

async function callLeadersOnce<Item extends TopicPartition, Response extends PartitionResult>(
  cluster: KnownCluster,
  items: readonly Item[],
  ask: LeaderCall<Item, Response>,
  attempts: Attempts,
): Promise<Map<string, Outcome<Response>>> {
  const outcomes = new Map<string, Outcome<Response>>();
  const byLeader = new Map<number, Item[]>();
  const fail = (failed: readonly Item[], error: unknown): void => {
    if (!isError(error)) throw error;
    for (const item of failed) outcomes.set(partitionName(item), error);
  };
  const found = await Promise.allSettled(items.map((item) => cluster.leaderOf(item)));
  for (const [index, leader] of found.entries()) {
    const item = items[index]!;
    if (leader.status === 'rejected') fail([item], leader.reason);
    else if (byLeader.get(leader.value)?.push(item) === undefined) byLeader.set(leader.value, [item]);
  }
  const asked = [...byLeader].map(async ([node, own]) => {
    try {
      const broker = await cluster.connections.to(await cluster.addressOf(node));
      fail(own, new NoResponse('malformed', `${broker.connection.peer} returned no result for the partition`));
      for (const response of await ask(broker, own, attempts.requestTimeoutMs)) {
        const name = partitionName(response);
        const { errorCode } = response;
        outcomes.set(name, errorCode === 0 ? response : new KafkaError(errorCode, `partition ${name}`));
      }
    } catch (error) {
      fail(own, error);
    }
  });
  await Promise.all(asked);
  return outcomes;
}
