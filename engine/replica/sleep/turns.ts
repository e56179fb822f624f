import type { PartitionRow } from '../../base/brands.ts';

/** Rows take turns, so that only a limited number of them is worked on at a time. The others wait in order. */
export class RowTurns {
  private readonly max: number;
  private readonly waiting = new Set<PartitionRow>();
  /** When each turn began. */
  private readonly running = new Map<PartitionRow, number>();

  constructor(max: number) {
    this.max = max;
  }

  get canBegin(): boolean {
    return this.waiting.size > 0 && this.running.size < this.max;
  }

  /** A row that waits already keeps its place. */
  add(row: PartitionRow): void {
    this.running.delete(row);
    this.waiting.add(row);
  }

  /** Begins the row's turn if no other row waits and there is room; otherwise the row waits. */
  tryAtOnce(row: PartitionRow, nowMs: number): boolean {
    const hasRoom = this.running.has(row) || (this.waiting.size === 0 && this.running.size < this.max);
    if (hasRoom) this.running.set(row, nowMs);
    else this.waiting.add(row);
    return hasRoom;
  }

  /** Begins the turns of up to `count` rows. */
  begin(count: number, nowMs: number): PartitionRow[] {
    const rows = this.waiting
      .values()
      .take(Math.max(0, Math.min(count, this.max - this.running.size)))
      .toArray();
    for (const row of rows) {
      this.waiting.delete(row);
      this.running.set(row, nowMs);
    }
    return rows;
  }

  /** Ends the row's turn. If it waits for one, it goes on waiting. */
  end(row: PartitionRow): void {
    this.running.delete(row);
  }

  remove(row: PartitionRow): void {
    this.running.delete(row);
    this.waiting.delete(row);
  }

  /** Ends the turns that began at `beganMs` or earlier, and returns their rows. */
  expire(beganMs: number): PartitionRow[] {
    const rows: PartitionRow[] = [];
    for (const [row, sinceMs] of this.running) if (sinceMs <= beganMs) rows.push(row);
    for (const row of rows) this.running.delete(row);
    return rows;
  }
}
