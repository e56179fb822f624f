/**
 * The maximum number of partitions per fetcher. A session's first request lists them all, and many more would block a
 * thread on both brokers for too long.
 */
const partitionsPerFetcher = 2000;

/** Spreads the partitions that are replicated from a broker over as many fetchers as needed. */
export class FetcherAssignments {
  /** How many partitions each fetcher has, by the group of fetchers that it belongs to. */
  private readonly groups = new Map<string, number[]>();

  /** Assigns a partition to a fetcher of the group. Returns the fetcher's number in the group. */
  take(group: string): number {
    const counts = this.groups.get(group) ?? [];
    this.groups.set(group, counts);
    const free = counts.findIndex((count) => count < partitionsPerFetcher);
    const number = free < 0 ? counts.length : free;
    counts[number] = (counts[number] ?? 0) + 1;
    return number;
  }

  release(group: string, number: number): void {
    const counts = this.groups.get(group);
    if (counts !== undefined) counts[number]! -= 1;
  }
}
