import type { Clock } from '../../base/clock.ts';
import type { DiskError, Done } from '../../base/disk.ts';
import type { Logger } from '../../base/logger.ts';
import type { DescriptorCache } from './descriptor-cache.ts';
import { toDiskError } from './errors.ts';
import { GatheredWrites } from './gathered-writes.ts';
import { lane, type OperationQueue } from './operation-queue.ts';
import type { PooledOperations } from './pooled-operations.ts';
import { markWritten, type RealFile, short } from './real-file.ts';
import type { SpeedPolicy } from './speed-policy.ts';
import { readNow, totalBytes, writeNow } from './transfer.ts';

interface DirectParts {
  readonly root: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly descriptors: DescriptorCache;
  readonly policy: SpeedPolicy;
  readonly queue: OperationQueue;
  readonly operations: PooledOperations;
  readonly isOneOfMany: boolean;
}

/** The synchronous reads and writes of one log directory. Each is timed, so that the policy notices a stall. */
export class DirectTransfers {
  private readonly root: string;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly descriptors: DescriptorCache;
  private readonly policy: SpeedPolicy;
  private readonly queue: OperationQueue;
  private readonly operations: PooledOperations;
  private readonly isOneOfMany: boolean;
  /** Created at the first synchronous write; null if writes are made one by one. */
  private gathered: GatheredWrites | null | undefined;

  constructor(parts: DirectParts) {
    this.root = parts.root;
    this.clock = parts.clock;
    this.logger = parts.logger;
    this.descriptors = parts.descriptors;
    this.policy = parts.policy;
    this.queue = parts.queue;
    this.operations = parts.operations;
    this.isOneOfMany = parts.isOneOfMany;
  }

  /** False while the directory is too slow for synchronous calls. */
  get isAllowed(): boolean {
    return this.policy.isDirect && this.gathered?.isLate !== true;
  }

  /** If the thread uses several directories, the write is made together with the others of this turn. */
  write(file: RealFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    this.gathered ??= this.isOneOfMany ? this.gatheredWrites() : null;
    if (this.gathered === null) this.writeAlone(file, positionBytes, buffers, done);
    else this.gather(this.gathered, file, positionBytes, buffers, done);
  }

  flushWrites(): void {
    this.gathered?.flush();
  }

  /** Writes at once, and blocks the thread for that. */
  writeAlone(file: RealFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    const bytes = totalBytes(buffers);
    const startedMs = this.clock.monotonicMs();
    markWritten(file);
    let error: DiskError | null = null;
    let written = 0;
    try {
      written = writeNow(file.fd, positionBytes, buffers);
      if (written !== bytes) error = short(this.root, file, written, bytes);
    } catch (thrown) {
      error = toDiskError(thrown, 'write', file.path);
    }
    this.descriptors.touch(file);
    this.timed(startedMs, bytes);
    done(this.operations.verdict('write', file.path, error), written);
  }

  private gatheredWrites(): GatheredWrites | null {
    return GatheredWrites.open({
      monotonicMs: () => this.clock.monotonicMs(),
      timed: (startedMs, bytes) => this.timed(startedMs, bytes),
      occupy: (run) => {
        // Writes that are under way are waited for even if the queue is full.
        if (!this.queue.submit(lane.change, run)) run(() => {});
      },
    });
  }

  private gather(
    gathered: GatheredWrites,
    file: RealFile,
    positionBytes: number,
    buffers: readonly Uint8Array[],
    done: Done<number>,
  ): void {
    const bytes = totalBytes(buffers);
    markWritten(file);
    this.descriptors.touch(file);
    file.changing = true;
    file.pending++;
    file.inFlight++;
    gathered.add(file.fd, positionBytes, buffers, (thrown, written) => {
      file.inFlight--;
      file.changing = false;
      this.operations.release(file);
      const error = thrown === null ? null : toDiskError(thrown, 'write', file.path);
      const verdict = error ?? (written === bytes ? null : short(this.root, file, written, bytes));
      this.operations.settle(file, 'write', verdict, written, done);
    });
  }

  read(file: RealFile, positionBytes: number, into: Uint8Array, done: Done<number>): void {
    const startedMs = this.clock.monotonicMs();
    let error: DiskError | null = null;
    let length = 0;
    try {
      length = readNow(file.fd, positionBytes, into);
    } catch (thrown) {
      error = toDiskError(thrown, 'read', file.path);
    }
    this.descriptors.touch(file);
    this.timed(startedMs, length);
    done(this.operations.verdict('read', file.path, error), length);
  }

  private timed(startedMs: number, bytes: number): void {
    const nowMs = this.clock.monotonicMs();
    if (!this.policy.direct(nowMs - startedMs, bytes, nowMs)) return;
    this.logger.warn({ directory: this.root, durationMs: nowMs - startedMs }, 'log directory stalls; using the pool');
  }
}
