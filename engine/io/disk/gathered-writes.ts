import type { WriterThread, WriteTable } from '#native/writes.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { diskLimits } from '../../base/io-limits.ts';
import type { OperationWatch } from '../../base/operation-watch.ts';
import { type FileWrite, resultOf, type TableMemory, tableOf } from './write-table.ts';
import type { WriterWaits } from './writer-waits.ts';

/** The settings and callbacks that the disk supplies. */
export interface WriterOptions<Write> {
  readonly clock: Clock;
  readonly watch: OperationWatch;
  readonly waits?: WriterWaits;
  /** How long this thread waits for a batch before it continues with other work. */
  readonly waitMs: number;
  /** Null if no further thread can be started. */
  openWriter(): WriterThread | null;
  /** Performs as many writes on this thread as it may, from the first on, and returns their number. */
  writeHere(table: WriteTable, bytes: number): number;
  /** Reports how long a batch that a writer thread has completed was blocked on the disk. */
  timed(blockedMs: number, bytes: number): void;
  /** Reports the result of one write: the number of bytes written, or a negative errno. */
  completed(write: Write, result: number): void;
}

/** Writes that go to the kernel together. Those from `from` to `to` are still to be completed. */
interface Batch<Write> {
  readonly writes: readonly Write[];
  readonly table: WriteTable;
  readonly bytes: number;
  from: number;
  to: number;
}

/**
 * Batches one turn's writes to one disk, so that they cross into native code once (docs/decisions/0021). This thread
 * performs them while the disk is fast. Otherwise a writer thread does, while this thread waits briefly. A write that
 * stalls keeps that thread, and another one takes over the writes behind it.
 */
export class GatheredWrites<Write extends FileWrite> {
  readonly #options: WriterOptions<Write>;
  /** Not empty unless there is a current batch. */
  readonly #idleWriters: WriterThread[];
  #gathering: Write[] = [];
  /** The batch that the next one waits for. */
  #current: Batch<Write> | null = null;
  #spare: TableMemory | undefined;
  #progressCheck: Timer | undefined;
  #stalledCount = 0;
  /** Ends the wait for the current batch. */
  #endWait: (() => void) | undefined;
  /** The last batch has waited for the disk, which more shards would not make faster. */
  #wasBlocked = false;
  #isFlushing = false;

  constructor(writer: WriterThread, options: WriterOptions<Write>) {
    this.#idleWriters = [writer];
    this.#options = options;
  }

  /** Whether a writer thread is writing. */
  get isBusy(): boolean {
    return this.#current !== null || this.#stalledCount > 0;
  }

  get isEmpty(): boolean {
    return this.#gathering.length === 0;
  }

  /** Queues a write for the next `flush`, or the end of the current event. */
  add(write: Write): void {
    if (this.#gathering.push(write) === 1) queueMicrotask(() => this.flush());
  }

  flush(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    while (this.#gathering.length > 0 && this.#current === null) this.#write();
    this.#isFlushing = false;
  }

  #write(): void {
    const { waitMs, watch } = this.#options;
    const writes = this.#gathering;
    this.#gathering = [];
    const bytes = writes.reduce((sum, { contents }) => sum + contents.totalBytes, 0);
    const batch = { writes, table: tableOf(writes, this.#spare), bytes, from: 0, to: writes.length };
    this.#spare = undefined;
    const firstRow = this.#options.writeHere(batch.table, bytes);
    if (firstRow === writes.length) {
      this.#complete(batch, batch.to);
      return;
    }
    const writer = this.#idleWriters.pop()!;
    const isWritten = writer.write(batch.table, firstRow, waitMs, () => {
      leaveWatch();
      if (batch !== this.#current) this.#stalledCount--;
      else {
        this.#leaveCurrent();
        this.#progressCheck?.cancel();
      }
      this.#written(batch, writer);
      this.flush();
    });
    const leaveWatch = isWritten ? () => {} : watch.begin('write');
    if (isWritten) this.#written(batch, writer);
    else {
      this.#current = batch;
      if (!this.#wasBlocked) this.#endWait = this.#options.waits?.begin();
      this.#watchProgress(batch, writer, firstRow);
    }
  }

  #stopWaiting(): void {
    this.#endWait?.();
    this.#endWait = undefined;
  }

  #leaveCurrent(): void {
    this.#stopWaiting();
    this.#current = null;
  }

  #written(batch: Batch<Write>, writer: WriterThread): void {
    const blockedMs = writer.blockedMs();
    this.#wasBlocked = blockedMs >= diskLimits.speed.slowMs;
    this.#options.timed(blockedMs, batch.bytes);
    this.#idleWriters.push(writer);
    this.#complete(batch, batch.to);
  }

  #watchProgress(batch: Batch<Write>, writer: WriterThread, firstRow: number): void {
    const nextRow = writer.nextRow();
    this.#progressCheck = this.#options.clock.schedule(diskLimits.stalledWriterMs, () => {
      const isStalled = nextRow > firstRow && writer.nextRow() === nextRow;
      // A hung disk must not look like a saturated shard, also if no other writer is left.
      if (isStalled) this.#stopWaiting();
      if (isStalled && this.#findAnotherWriter()) this.#leaveStalledWrite(batch, writer);
      else this.#watchProgress(batch, writer, firstRow);
    });
  }

  #findAnotherWriter(): boolean {
    if (this.#idleWriters.length > 0) return true;
    const writer = this.#stalledCount < diskLimits.stalledWriters ? this.#options.openWriter() : null;
    if (writer !== null) this.#idleWriters.push(writer);
    return writer !== null;
  }

  #leaveStalledWrite(batch: Batch<Write>, writer: WriterThread): void {
    batch.to = writer.takeBack();
    this.#gathering = [...batch.writes.slice(batch.to), ...this.#gathering];
    this.#leaveCurrent();
    this.#stalledCount++;
    this.#complete(batch, batch.to - 1);
    this.flush();
  }

  /** The callbacks may add writes, which form one batch. */
  #complete(batch: Batch<Write>, end: number): void {
    const wasFlushing = this.#isFlushing;
    this.#isFlushing = true;
    for (; batch.from < end; batch.from++)
      this.#options.completed(batch.writes[batch.from], resultOf(batch.table, batch.from));
    if (end === batch.to) this.#spare = { rows: batch.table.rows, ranges: batch.table.ranges };
    this.#isFlushing = wasFlushing;
  }
}
