import type { LoadPartition } from './workload.ts';

/**
 * The order in which a producer uses its partitions, by their indexes. Each pass has every partition once, and within a
 * pass the leaders take turns, so that all of them have requests in flight.
 */
export class Rotation {
  private readonly partitions: readonly LoadPartition[];
  private readonly order: readonly number[];
  /** The remaining partitions of this pass, by leader. */
  private byLeader: number[][] = [];

  /** Producers with different offsets start at different partitions. */
  constructor(partitions: readonly LoadPartition[], offset: number) {
    this.partitions = partitions;
    this.order = partitions.map((_, index) => (index + offset) % partitions.length).reverse();
    this.endRequest();
  }

  /** Undefined if the current leader has no further partition in this pass. */
  get next(): number | undefined {
    return this.byLeader[0].at(-1);
  }

  take(): number {
    return this.byLeader[0].pop()!;
  }

  /** Moves on to another leader. */
  endRequest(): void {
    const left = this.byLeader.shift() ?? [];
    if (left.length > 0) this.byLeader.push(left);
    if (this.byLeader.length > 0) return;
    this.byLeader = [...Map.groupBy(this.order, (index) => this.partitions[index].leader).values()];
  }
}
