import { cellStart, topicCell, topicKey, topicRowOfKey } from './cell-layout.ts';

/**
 * Per-topic counters, assigned to the first topics that have traffic on this thread. When all slots are taken, those of
 * deleted topics are reused. Further topics count only towards the totals. A restarted shard continues its
 * predecessor's counts.
 */
export class TopicCells {
  private readonly cells: Float64Array;
  private readonly isCurrent: (topicRow: number, generation: number) => boolean;
  private readonly slots: number;
  /** First cell and generation by topic row; undefined for rows without traffic. */
  private readonly starts: (number | undefined)[] = [];
  private readonly generations: (number | undefined)[] = [];
  /** A dummy slot for topics without their own counters. It is never read. */
  private readonly dummySlot: number;
  private used = 0;
  private rescanCountdown = 0;

  /**
   * `cells` are the thread's counters, whose last slot is the dummy. `isCurrent` checks that a row still holds the
   * topic of this generation.
   */
  constructor(cells: Float64Array, isCurrent: (topicRow: number, generation: number) => boolean) {
    this.cells = cells;
    this.isCurrent = isCurrent;
    this.slots = topicSlotsOf(cells);
    this.dummySlot = cellStart.topics + this.slots * topicCell.each;
    for (; this.used < this.slots; this.used++) {
      const start = this.startOf(this.used);
      const key = cells[start + topicCell.key]!;
      if (key === 0) break;
      const row = topicRowOfKey(key);
      this.starts[row] = start;
      this.generations[row] = key - topicKey(row, 0);
    }
  }

  /** The first cell of the topic. */
  of(topicRow: number, generation: number): number {
    const start = this.starts[topicRow];
    if (start !== undefined && this.generations[topicRow] === generation) return start;
    return this.assign(topicRow, generation);
  }

  private assign(topicRow: number, generation: number): number {
    const start = this.used < this.slots ? this.startOf(this.used++) : this.findAbandonedSlot();
    if (start === -1) return this.dummySlot;
    const { cells } = this;
    // A reader checks the key before and after it reads the counts, so counts that it reads under this key are this
    // topic's.
    cells[start + topicCell.key] = 0;
    for (let cell = topicCell.key + 1; cell < topicCell.each; cell++) cells[start + cell] = 0;
    cells[start + topicCell.key] = topicKey(topicRow, generation);
    this.starts[topicRow] = start;
    this.generations[topicRow] = generation;
    return start;
  }

  /**
   * Finds a deleted topic's slot, or returns -1. The full scan is rate-limited, because many topics may want a slot.
   */
  private findAbandonedSlot(): number {
    if (this.rescanCountdown > 0) {
      this.rescanCountdown -= 1;
      return -1;
    }
    for (let slot = 0; slot < this.slots; slot++) {
      const start = this.startOf(slot);
      const key = this.cells[start + topicCell.key]!;
      const row = topicRowOfKey(key);
      if (this.isCurrent(row, key - topicKey(row, 0))) continue;
      if (this.starts[row] === start) this.starts[row] = undefined;
      return start;
    }
    this.rescanCountdown = 10_000;
    return -1;
  }

  private startOf(slot: number): number {
    return cellStart.topics + slot * topicCell.each;
  }
}

/** The number of per-topic slots, excluding the dummy slot. */
export function topicSlotsOf(cells: Float64Array): number {
  return (cells.length - cellStart.topics) / topicCell.each - 1;
}
