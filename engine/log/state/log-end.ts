import type { PlainData } from '../common/plain-data.ts';

/** What is known about the end of a log, apart from its offset. */
export class LogEnd {
  /** Recovery has removed a corrupt or incomplete batch from the end of the log. */
  wasBroken = false;
  /** The segments are as a flush and a close have left them, so a log that is only read closes without another flush. */
  isAsClosed = false;
  /** The log has restarted at a later offset, which no file shows yet. It stays so if its first segment is not created. */
  isRestarting = false;
  /** The CRC of the batch that was last staged or loaded, and the offset after it; -1 if the log has changed since. */
  lastBatchChecksum = 0;
  lastBatchEndOffset = -1;
  /** The log ended before `offset` when it was opened. Its manifest had the records up to `flushedOffset` as flushed. */
  lack: { readonly offset: number; readonly flushedOffset: number } | null = null;

  foundShort(offset: number, flushedOffset: number): void {
    this.lack = { offset, flushedOffset };
  }

  foundBroken(): void {
    this.wasBroken = true;
  }

  foundAsClosed(): void {
    this.isAsClosed = true;
  }

  noteLastBatch(endOffset: number, checksum: number): void {
    this.lastBatchEndOffset = endOffset;
    this.lastBatchChecksum = checksum | 0;
  }

  /** Segments were written to, removed or replaced. */
  noteChange(): void {
    this.isAsClosed = false;
  }

  /** An operation is about to remove or replace records, which may include the last batch. */
  forget(): void {
    this.noteChange();
    this.lastBatchEndOffset = -1;
  }

  /** The log has lost all its segments. */
  restart(isAtLaterOffset: boolean): void {
    this.isRestarting = isAtLaterOffset;
  }

  /** The name of the first segment is durable, and shows where the log has restarted. */
  completeRestart(): void {
    this.isRestarting = false;
  }

  export(): PlainData<LogEnd> {
    return { ...this };
  }

  import(data: PlainData<LogEnd>): void {
    Object.assign(this, data);
  }
}
