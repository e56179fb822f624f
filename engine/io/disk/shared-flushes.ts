import type { BatchStep } from '#native/durable-names.ts';
import type { DiskError, Done } from '../../base/disk.ts';
import { Fifo } from '../../base/fifo.ts';
import { diskLimits } from '../../base/io-limits.ts';

const { aloneAtOnce, minBatch, maxBatch, batchesAtOnce, bytesPerFlush, maxDirtyBytes } = diskLimits.sharedFlushes;
const { deniedAtOnce, gatherMs, burstMs, reportedDenials } = diskLimits.sharedFlushes;

const unsupported = 'that needs Linux 5.17 or later, and ext4, XFS or Btrfs';

/** An operation that ends with a flush, and has the same effect if it is repeated. */
export interface FlushingOperation {
  /** What it does as part of a batch. */
  steps(): readonly BatchStep[];
  /** Runs it with flushes of its own. It calls `ended`, at least once, when its first attempt is over. */
  runAlone(ended: () => void): void;
  /** Reports its result as part of a batch. */
  shared(error: DiskError | null): void;
}

export interface SharedFlushOptions {
  /** How much a flush of the whole file system would have to write. Infinite if none may be used. */
  dirtyBytes(): number;
  /** Reports false after a failure that says nothing about the durability of the steps' own files. */
  runBatch(steps: readonly BatchStep[], done: Done<boolean>): void;
  /** Called once, when many operations in a row had to flush by themselves. */
  denied(reason: string): void;
}

/**
 * Lets the operations of one directory share their flushes when many wait, as while thousands of logs are created or
 * closed. A batch takes one or two flushes of the whole file system, instead of up to four for each operation.
 */
export class SharedFlushes {
  readonly #options: SharedFlushOptions;
  readonly #waiting = new Fifo<FlushingOperation>();
  #aloneCount = 0;
  #batchCount = 0;
  /** The operations that were denied a batch since the last one, because too much else would have been written. */
  #deniedCount = 0;
  #isScheduled = false;
  #wasDenialReported = false;
  /** Until then, operations are expected to come in numbers. A fast disk would otherwise flush each as it arrives. */
  #burstUntilMs = 0;

  constructor(options: SharedFlushOptions) {
    this.#options = options;
  }

  run(operation: FlushingOperation): void {
    const isQuiet = this.#batchCount + this.#waiting.length === 0 && !this.#isInBurst;
    if (isQuiet && this.#aloneCount < aloneAtOnce) this.#runAlone(operation);
    else {
      this.#waiting.push(operation);
      this.#schedule();
    }
  }

  /**
   * Whether the file system may be flushed instead of this many files, which have `ownBytes` to write anyway. Otherwise a
   * few new logs would wait until the records of all busy logs are on the disk. After a refusal, `deniedCount` of them
   * are flushed by themselves.
   */
  admits(count: number, ownBytes: number, deniedCount = count): boolean {
    const allowedBytes = ownBytes + count * bytesPerFlush + Math.min(this.#deniedCount * bytesPerFlush, maxDirtyBytes);
    const dirtyBytes = this.#options.dirtyBytes();
    const isAdmitted = dirtyBytes <= allowedBytes;
    this.#deniedCount = isAdmitted ? 0 : this.#deniedCount + deniedCount;
    if (this.#deniedCount >= reportedDenials && !this.#wasDenialReported) {
      this.#wasDenialReported = true;
      this.#options.denied(
        Number.isFinite(dirtyBytes) ? `it would have to write ${dirtyBytes} bytes of dirty pages` : unsupported,
      );
    }
    return isAdmitted;
  }

  get #isInBurst(): boolean {
    return this.#burstUntilMs > 0 && performance.now() < this.#burstUntilMs;
  }

  /** The rest of the turn may add more operations, and in a burst so may the next turns. */
  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return;
    this.#isScheduled = true;
    const advance = (): void => {
      this.#isScheduled = false;
      this.#advance();
    };
    if (this.#isInBurst && this.#waiting.length < maxBatch) setTimeout(advance, gatherMs);
    else setImmediate(advance);
  }

  #advance(): void {
    const waiting = this.#waiting;
    while (waiting.length >= minBatch && this.#batchCount < batchesAtOnce) {
      // Further operations would only wait in the pool's queue, where no later batch could take them.
      if (this.#aloneCount >= deniedAtOnce) return;
      const isAdmitted = this.admits(waiting.length, 0, Math.min(waiting.length, deniedAtOnce));
      const count = Math.min(waiting.length, isAdmitted ? maxBatch : deniedAtOnce);
      const batch = Array.from({ length: count }, () => waiting.shift()!);
      if (isAdmitted) this.#runBatch(batch);
      else for (const operation of batch) this.#runAlone(operation);
    }
    if (waiting.length >= minBatch || waiting.length === 0) return;
    if (this.#batchCount === 0) this.#burstUntilMs = 0;
    while (waiting.length > 0 && this.#aloneCount < aloneAtOnce) this.#runAlone(waiting.shift()!);
  }

  #runAlone(operation: FlushingOperation): void {
    this.#aloneCount += 1;
    let isOver = false;
    operation.runAlone(() => {
      if (isOver) return;
      isOver = true;
      this.#aloneCount -= 1;
      this.#schedule();
    });
  }

  #runBatch(batch: readonly FlushingOperation[]): void {
    this.#batchCount += 1;
    const steps = batch.flatMap((operation) => operation.steps());
    this.#options.runBatch(steps, (error, isDone) => {
      this.#batchCount -= 1;
      this.#burstUntilMs = performance.now() + burstMs;
      this.#schedule();
      for (const operation of batch) {
        // Alone, each operation gets its own error, or waits for space or a descriptor.
        if (error === null && !isDone) this.#runAlone(operation);
        else operation.shared(error);
      }
    });
  }
}
