import { openWriterThread, type WriterThread, writeColumn, writeColumns } from '#native/writes.ts';
import { diskLimits } from '../../base/io-limits.ts';
import { systemError } from './errors.ts';

/** Receives the result of one write: the number of bytes written, or the error. */
export type WriteCallback = (error: Error | null, written: number) => void;

/** Writes that go to the kernel together. The writer's thread reads the table and the buffers until it is done. */
class Batch {
  table = new Float64Array(16 * writeColumns);
  count = 0;
  buffers: Uint8Array[] = [];
  bytes = 0;
  waiting: WriteCallback[] = [];

  add(fd: number, positionBytes: number, buffers: readonly Uint8Array[], written: WriteCallback): void {
    const row = this.count * writeColumns;
    if (row === this.table.length) {
      const larger = new Float64Array(2 * row);
      larger.set(this.table);
      this.table = larger;
    }
    for (const buffer of buffers) {
      this.buffers.push(buffer);
      this.bytes += buffer.length;
    }
    this.table[row + writeColumn.descriptor] = fd;
    this.table[row + writeColumn.positionBytes] = positionBytes;
    this.table[row + writeColumn.buffersEnd] = this.buffers.length;
    this.waiting.push(written);
    this.count++;
  }

  /** Empties the batch and calls all callbacks. These may write again, into the other batch. */
  complete(): void {
    const { waiting, table } = this;
    this.count = 0;
    this.bytes = 0;
    this.buffers = [];
    this.waiting = [];
    for (let index = 0; index < waiting.length; index++) {
      const result = table[index * writeColumns + writeColumn.result]!;
      waiting[index]!(result < 0 ? systemError(result, 'write') : null, Math.max(0, result));
    }
  }
}

/** The settings and callbacks that the disk supplies. */
export interface WriterOptions {
  /** How long this thread waits for a batch before it continues with other work. */
  readonly waitMs: number;
  /** Reports how long a completed batch was blocked on the disk. */
  timed(blockedMs: number, bytes: number): void;
  /** Acquires a slot in libuv's pool in which to wait for the batch. */
  occupy(run: (finished: () => void) => void): void;
}

/**
 * Batches one turn's writes to one disk. The writer thread performs them while this thread waits briefly, which bounds
 * the delay that a stalled disk causes. The handover costs more than a write to memory, so it happens once per turn.
 */
export class GatheredWrites {
  readonly #writer: WriterThread;
  readonly #options: WriterOptions;
  #gathering = new Batch();
  #spare = new Batch();
  #isFlushing = false;
  #isBusy = false;
  readonly #flushLater = (): void => this.flush();

  /** Null if the native writer is unavailable. */
  static open(options: WriterOptions): GatheredWrites | null {
    const writer = openWriterThread(diskLimits.writeBytes);
    return writer === null ? null : new GatheredWrites(writer, options);
  }

  constructor(writer: WriterThread, options: WriterOptions) {
    this.#writer = writer;
    this.#options = options;
  }

  /** The writer thread is still writing the last batch. Writes that are added meanwhile form the next one. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /**
   * Queues a write for the next `flush`, or the end of the current event. `buffers` must stay unchanged until it
   * completes.
   */
  add(fd: number, positionBytes: number, buffers: readonly Uint8Array[], written: WriteCallback): void {
    if (this.#gathering.count === 0) queueMicrotask(this.#flushLater);
    this.#gathering.add(fd, positionBytes, buffers, written);
  }

  flush(): void {
    if (this.#isFlushing || this.#isBusy) return;
    this.#isFlushing = true;
    while (this.#gathering.count > 0 && !this.#isBusy) this.#write();
    this.#isFlushing = false;
  }

  #write(): void {
    const batch = this.#gathering;
    this.#gathering = this.#spare;
    this.#spare = batch;
    if (this.#writer.write(batch.table, batch.count, batch.buffers, this.#options.waitMs)) {
      this.#options.timed(this.#writer.blockedMs(), batch.bytes);
      batch.complete();
      return;
    }
    this.#isBusy = true;
    this.#options.occupy((finished) =>
      this.#writer.finish(() => {
        finished();
        this.#isBusy = false;
        this.#options.timed(this.#writer.blockedMs(), batch.bytes);
        // If a callback flushed now, it would reuse the table whose results are still being read.
        this.#isFlushing = true;
        batch.complete();
        this.#isFlushing = false;
        this.flush();
      }),
    );
  }
}
