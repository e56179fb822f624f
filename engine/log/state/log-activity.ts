import type { PlainData } from '../common/plain-data.ts';

/** What this process has appended to a log, flushed and removed from it. */
export class LogActivity {
  appendedBytes = 0;
  /** The wall-clock time of the last flush, or else of the opening of the log. */
  lastFlushMs: number;
  /** How often retention, cleaning or a repair has removed or replaced segments while appends could continue. */
  removalCount = 0;
  /** The wall-clock time at which the last `.deleted` files are removed; infinite once none is left. */
  removalDueMs = Number.POSITIVE_INFINITY;

  constructor(openedMs: number) {
    this.lastFlushMs = openedMs;
  }

  countAppend(bytes: number): void {
    this.appendedBytes += bytes;
  }

  noteFlush(atMs: number): void {
    this.lastFlushMs = atMs;
  }

  countRemoval(): void {
    this.removalCount++;
  }

  /** Returns the function to call when the `.deleted` files are removed. Those of a later call may then still be left. */
  planFileRemoval(dueMs: number): () => void {
    this.removalDueMs = dueMs;
    return () => {
      if (this.removalDueMs === dueMs) this.removalDueMs = Number.POSITIVE_INFINITY;
    };
  }

  export(): PlainData<LogActivity> {
    return { ...this };
  }

  import(data: PlainData<LogActivity>): void {
    Object.assign(this, data);
  }
}
