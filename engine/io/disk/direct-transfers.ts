import { closeSync, existsSync } from 'node:fs';
import { nativeWriteTable, openWriterThread, sleepCount, type WriteTable } from '#native/writes.ts';
import { ByteRanges } from '../../base/byte-ranges.ts';
import type { Clock } from '../../base/clock.ts';
import type { DiskError, Done } from '../../base/disk.ts';
import { diskLimits } from '../../base/io-limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { OperationWatch } from '../../base/operation-watch.ts';
import type { DescriptorCache } from './descriptor-cache.ts';
import { systemError, toDiskError } from './errors.ts';
import type { FileOpener } from './file-opener.ts';
import { GatheredWrites } from './gathered-writes.ts';
import type { PooledOperations } from './pooled-operations.ts';
import { markWritten, type RealFile, shortWriteError } from './real-file.ts';
import type { SpeedPolicy } from './speed-policy.ts';
import { readNow, totalBytes, writeNow } from './transfer.ts';
import type { FileWrite } from './write-table.ts';
import { threadWriterWaits } from './writer-waits.ts';

interface DirectParts {
  readonly root: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly descriptors: DescriptorCache;
  readonly policy: SpeedPolicy | undefined;
  readonly watch: OperationWatch;
  readonly operations: PooledOperations;
  readonly opener: FileOpener;
  readonly isOneOfMany: boolean;
  /** See `allowsReadsDuringWrites`. */
  askAboutReads(done: (areAllowed: boolean) => void): void;
  /** Replaces the callback of a batched write that has failed. */
  retrying(file: RealFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): Done<number>;
}

interface BatchedWrite extends FileWrite {
  readonly file: RealFile;
  readonly done: Done<number>;
}

type FileWrites = GatheredWrites<BatchedWrite>;

/** The operations on one log directory that bypass libuv's pool. */
export class DirectTransfers {
  private readonly root: string;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly descriptors: DescriptorCache;
  private readonly policy: SpeedPolicy | undefined;
  private readonly watch: OperationWatch;
  private readonly operations: PooledOperations;
  private readonly opener: FileOpener;
  private readonly isOneOfMany: boolean;
  private readonly retrying: DirectParts['retrying'];
  private readonly askAboutReads: DirectParts['askAboutReads'];
  /** The file system is asked when a writer thread is first needed. */
  private readsDuringWrites: boolean | undefined = undefined;
  /** Created when it is first needed; null without native code. */
  private gathered: FileWrites | null | undefined;
  /** A second writer thread, for which the shard never waits, so that small writes do not queue behind large ones. */
  private bulk: FileWrites | null | undefined;
  /** When the first write of the current batch was added. The others reuse it, because reading the clock is expensive. */
  private gatheredMs = 0;
  /** This thread's `sleepCount` when its current blocking call began. */
  private sleepsBefore = 0;

  constructor(parts: DirectParts) {
    this.root = parts.root;
    this.clock = parts.clock;
    this.logger = parts.logger;
    this.descriptors = parts.descriptors;
    this.policy = parts.policy;
    this.watch = parts.watch;
    this.operations = parts.operations;
    this.opener = parts.opener;
    this.isOneOfMany = parts.isOneOfMany;
    this.retrying = parts.retrying;
    this.askAboutReads = parts.askAboutReads;
  }

  /** Whether this thread may make a call that has no deadline. */
  mayBlock(nowMs: number): boolean {
    if (this.isOneOfMany || this.gathered?.isBusy === true || this.bulk?.isBusy === true) return false;
    return this.policy?.isDirect(nowMs) === true;
  }

  /** Writes inline, or batches the write for the writer thread. Returns false if the pool must perform it. */
  tryWrite(
    file: RealFile,
    positionBytes: number,
    buffers: readonly Uint8Array[],
    nowMs: number,
    done: Done<number>,
  ): boolean {
    if (this.policy === undefined) return false;
    if (this.mayBlock(nowMs)) {
      this.writeSync(file, positionBytes, buffers, nowMs, done);
      return true;
    }
    const ranges = ByteRanges.of(buffers);
    const writer = this.writerFor(this.policy.isBulk(nowMs) && ranges.totalBytes >= diskLimits.bulkWriteBytes);
    if (writer !== null) this.gather(writer, file, positionBytes, ranges, done);
    return writer !== null;
  }

  /** Batches a write with the others of the turn. Returns false if that is not possible. */
  tryAppend(file: RealFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): boolean {
    const { policy } = this;
    if (policy === undefined) return false;
    if (this.gathered?.isEmpty !== false) this.gatheredMs = this.clock.monotonicMs();
    const { gatheredMs: nowMs } = this;
    const writer = this.writerFor(policy.isBulk(nowMs) && ranges.totalBytes >= diskLimits.bulkWriteBytes);
    if (writer === null) return false;
    file.recordWrite(positionBytes, nowMs);
    policy.writing(ranges.totalBytes, nowMs);
    this.gather(writer, file, positionBytes, ranges, done);
    return true;
  }

  private writerFor(isBulk: boolean): FileWrites | null {
    if (isBulk) {
      if (this.bulk === undefined) this.bulk = this.gatheredWrites(0);
      if (this.bulk !== null) return this.bulk;
    }
    if (this.gathered === undefined) this.gathered = this.gatheredWrites(diskLimits.writerWaitMs);
    return this.gathered;
  }

  /**
   * Timings from the pool cannot distinguish a busy CPU from a slow disk, so they are used only without a writer
   * thread.
   */
  pooledWriteEnded(startedMs: number, bytes: number): void {
    if (this.gathered !== null) return;
    const nowMs = this.clock.monotonicMs();
    this.policy?.offloaded(nowMs - startedMs, bytes, nowMs);
  }

  /** False if the path exists, or if this thread may not block to check. */
  isKnownAbsent(absolutePath: string): boolean {
    const startedMs = this.clock.monotonicMs();
    if (!this.mayBlock(startedMs)) return false;
    this.enterCall();
    const exists = existsSync(absolutePath);
    this.recordDuration(startedMs, 0);
    return !exists;
  }

  /** Opens an existing file if this thread may block. With more logs than descriptors, most writes need this. */
  tryOpen(file: RealFile, startedMs: number): void {
    if (!this.mayBlock(startedMs)) return;
    this.enterCall();
    file.fd = this.opener.openSync(file);
    this.recordDuration(startedMs, 0);
    if (file.fd >= 0) this.descriptors.add(file);
  }

  /** Closes a descriptor if this thread may block. Returns false if the pool must close it. */
  tryClose(fd: number, done: (error: Error | null) => void): boolean {
    const startedMs = this.clock.monotonicMs();
    if (!this.mayBlock(startedMs)) return false;
    this.enterCall();
    let error: Error | null = null;
    try {
      closeSync(fd);
    } catch (thrown) {
      error = thrown as Error;
    }
    this.recordDuration(startedMs, 0);
    done(error);
    return true;
  }

  flushWrites(): void {
    this.gathered?.flush();
    this.bulk?.flush();
  }

  /** Writes synchronously. */
  writeSync(
    file: RealFile,
    positionBytes: number,
    buffers: readonly Uint8Array[],
    startedMs: number,
    done: Done<number>,
  ): void {
    const bytes = totalBytes(buffers);
    this.enterCall();
    markWritten(file);
    let error: DiskError | null = null;
    let written = 0;
    try {
      written = writeNow(file.fd, positionBytes, buffers);
      if (written !== bytes) error = shortWriteError(this.root, file, written, bytes);
    } catch (thrown) {
      error = toDiskError(thrown, 'write', file.path);
    }
    this.descriptors.touch(file);
    this.recordDuration(startedMs, bytes);
    done(this.operations.verdict('write', file.path, error), written);
  }

  private gatheredWrites(waitMs: number): FileWrites | null {
    const openWriter = () => openWriterThread(diskLimits.writeBytes);
    const writer = openWriter();
    if (writer === null) return null;
    return new GatheredWrites(writer, {
      clock: this.clock,
      watch: this.watch,
      waits: threadWriterWaits,
      waitMs,
      openWriter,
      writeHere: (table, bytes) => this.writeHere(table, bytes),
      timed: (blockedMs, bytes) => this.policy?.offloaded(blockedMs, bytes, this.clock.monotonicMs()),
      completed: (write, result) => this.completed(write, result),
    });
  }

  /** The writes end after the first slow one, so that a stalled disk blocks this thread only once. */
  private writeHere(table: WriteTable, bytes: number): number {
    const startedMs = this.clock.monotonicMs();
    if (!this.mayBlock(startedMs)) {
      this.writerIsNeeded();
      return 0;
    }
    this.enterCall();
    const writtenCount = nativeWriteTable!(table, diskLimits.writeBytes, diskLimits.speed.slowMs);
    this.recordDuration(startedMs, bytes + writtenCount * diskLimits.bytesPerWriteCall);
    return writtenCount;
  }

  private writerIsNeeded(): void {
    if (this.readsDuringWrites !== undefined) return;
    this.readsDuringWrites = false;
    this.askAboutReads((areAllowed) => {
      this.readsDuringWrites = areAllowed;
    });
  }

  private gather(
    writer: FileWrites,
    file: RealFile,
    positionBytes: number,
    ranges: ByteRanges,
    done: Done<number>,
  ): void {
    markWritten(file);
    this.descriptors.touch(file);
    file.changing = true;
    file.readableBytes = this.readsDuringWrites === true ? positionBytes : 0;
    file.pending++;
    file.inFlight++;
    writer.add({ file, positionBytes, contents: ranges, done });
  }

  private completed({ file, positionBytes, contents, done }: BatchedWrite, result: number): void {
    const bytes = contents.totalBytes;
    file.inFlight--;
    file.changing = false;
    file.readableBytes = 0;
    this.operations.release(file);
    let error: DiskError | null = null;
    if (result < 0) error = toDiskError(systemError(result, 'write'), 'write', file.path);
    else if (result !== bytes) error = shortWriteError(this.root, file, result, bytes);
    const ended = error === null ? done : this.retrying(file, positionBytes, contents, done);
    this.operations.settle(file, 'write', error, Math.max(0, result), ended);
  }

  read(file: RealFile, positionBytes: number, into: Uint8Array, done: Done<number>): void {
    this.watch.enterCall();
    let error: DiskError | null = null;
    let length = 0;
    try {
      length = readNow(file.fd, positionBytes, into);
    } catch (thrown) {
      error = toDiskError(thrown, 'read', file.path);
    }
    this.descriptors.touch(file);
    this.watch.leaveCall();
    done(this.operations.verdict('read', file.path, error), length);
  }

  private enterCall(): void {
    this.watch.enterCall();
    this.sleepsBefore = sleepCount();
  }

  private recordDuration(startedMs: number, bytes: number): void {
    const nowMs = this.clock.monotonicMs();
    this.watch.leaveCall();
    // A call that has only waited for a CPU is no stall, and would wait even longer on another thread.
    const { sleepsBefore } = this;
    if (nowMs - startedMs >= diskLimits.speed.slowMs && sleepsBefore > 0 && sleepCount() === sleepsBefore) return;
    if (this.policy?.direct(nowMs - startedMs, bytes, nowMs) !== true) return;
    this.logger.warn(
      { directory: this.root, durationMs: nowMs - startedMs },
      'log directory is stalling; writing on another thread',
    );
  }
}
