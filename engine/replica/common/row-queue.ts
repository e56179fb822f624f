import type { PartitionRow } from '../../base/brands.ts';
import { Fifo } from '../../base/fifo.ts';

/** A set of rows in the order of their arrival. A `Set` of a million rows costs several times the memory and CPU time. */
export class RowQueue {
  size = 0;
  /** May hold rows that were deleted since. One that is added again keeps its earlier place. */
  private readonly order = new Fifo<PartitionRow>();
  /** By row: `queued` and `listed`. */
  private flags = new Uint8Array(0);

  add(row: PartitionRow): void {
    if (row >= this.flags.length) {
      const flags = new Uint8Array(2 * row + 1);
      flags.set(this.flags);
      this.flags = flags;
    }
    const flags = this.flags[row]!;
    if ((flags & queued) === 0) this.size += 1;
    if ((flags & listed) === 0) this.order.push(row);
    this.flags[row] = queued | listed;
  }

  delete(row: PartitionRow): void {
    if (this.size === 0 || row >= this.flags.length || (this.flags[row]! & queued) === 0) return;
    this.flags[row] = listed;
    this.shrink();
  }

  shift(): PartitionRow | undefined {
    for (let row = this.order.shift(); row !== undefined; row = this.order.shift()) {
      const isQueued = (this.flags[row]! & queued) !== 0;
      this.flags[row] = 0;
      if (!isQueued) continue;
      this.shrink();
      return row;
    }
    return undefined;
  }

  private shrink(): void {
    this.size -= 1;
    if (this.size > 0) return;
    for (let row = this.order.shift(); row !== undefined; row = this.order.shift()) this.flags[row] = 0;
  }
}

/** The row is a member. */
const queued = 1;
/** The row is in `order`. */
const listed = 2;
