import type { PartitionRow } from '../../base/brands.ts';
import { RowQueue } from '../common/row-queue.ts';

/** A queue of partition rows that limits how many are being opened or joined at a time. The others wait in order. */
export class OpenQueue {
  private readonly max: number;
  private readonly waiting = new RowQueue();
  /** When each running row was started. */
  private readonly running = new Map<PartitionRow, number>();

  constructor(max: number) {
    this.max = max;
  }

  get canBegin(): boolean {
    return this.waiting.size > 0 && this.running.size < this.max;
  }

  get hasWaiting(): boolean {
    return this.waiting.size > 0;
  }

  isRunning(row: PartitionRow): boolean {
    return this.running.has(row);
  }

  runningRows(): PartitionRow[] {
    return [...this.running.keys()];
  }

  /** An already queued row keeps its position. */
  add(row: PartitionRow): void {
    this.running.delete(row);
    this.waiting.add(row);
  }

  /** Starts the row if no other row is waiting and there is room; otherwise queues it. */
  tryBeginNow(row: PartitionRow, nowMs: number): boolean {
    const hasRoom = this.running.has(row) || (this.waiting.size === 0 && this.running.size < this.max);
    if (hasRoom) this.running.set(row, nowMs);
    else this.waiting.add(row);
    return hasRoom;
  }

  /** Starts up to `count` rows. */
  begin(count: number, nowMs: number): PartitionRow[] {
    const rows: PartitionRow[] = [];
    while (rows.length < count && this.canBegin) {
      const row = this.waiting.shift()!;
      this.running.set(row, nowMs);
      rows.push(row);
    }
    return rows;
  }

  /** Ends the row's run. If it is queued, it stays queued. */
  end(row: PartitionRow): void {
    this.running.delete(row);
  }

  remove(row: PartitionRow): void {
    this.running.delete(row);
    this.waiting.delete(row);
  }

  /** Ends the runs that began at `beganMs` or earlier, and returns their rows. */
  expire(beganMs: number): PartitionRow[] {
    const rows: PartitionRow[] = [];
    for (const [row, sinceMs] of this.running) if (sinceMs <= beganMs) rows.push(row);
    for (const row of rows) this.running.delete(row);
    return rows;
  }
}
