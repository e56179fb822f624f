/** Divides the partitions and clients of a round among the generator's threads. */
import type { LoadPartition, Workload } from './workload.ts';

/** Partitions with all their clients. They share a thread, because the consumers look batches up in its ledgers. */
export interface ClientSet {
  readonly partitions: readonly LoadPartition[];
  /** The global indexes of the set's producers. Each writes to all of the set's partitions. */
  readonly producers: readonly number[];
  /** The number of consumers per subscription, which split the partitions. */
  readonly consumers: number;
}

/** Returns each thread's sets. If the clients divide evenly among the topics, each client uses only its own topics. */
export function assignThreads(workload: Workload, all: readonly LoadPartition[], maxThreads: number): ClientSet[][] {
  const topics = [...Map.groupBy(all, ({ topic }) => topic).values()];
  const parts = gcd(topics.length, gcd(workload.producers, workload.consumers));
  const producersByPart = splitRoundRobin([...Array(workload.producers).keys()], parts);
  const consumers = workload.consumers / parts;
  const sets = splitRoundRobin(topics, parts).flatMap((own, part) => {
    // Every thread gets its share of each leader's partitions.
    const partitions = own.flat().sort((a, b) => a.leader - b.leader);
    const count = Math.min(Math.ceil(maxThreads / parts), partitions.length, producersByPart[part].length, consumers);
    const producers = splitRoundRobin(producersByPart[part], count);
    return splitRoundRobin(partitions, count).map((share, index) => {
      return { partitions: share, producers: producers[index], consumers: Math.ceil((consumers - index) / count) };
    });
  });
  return splitRoundRobin(sets, maxThreads);
}

/** Distributes the items round-robin over at most `count` lists. */
export function splitRoundRobin<T>(items: readonly T[], count: number): T[][] {
  return [...Map.groupBy(items, (_, index) => index % count).values()];
}

function gcd(a: number, b: number): number {
  return b === 0 ? a : gcd(b, a % b);
}
