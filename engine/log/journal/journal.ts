import { assert } from '../../base/assert.ts';
import type { ByteRanges } from '../../base/byte-ranges.ts';
import type { Clock } from '../../base/clock.ts';
import type { Checksum } from '../../base/codec.ts';
import type { Disk, DiskError, SynchronousFile } from '../../base/disk.ts';
import { journalLimits } from '../../base/io-limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { Finished } from '../common/log-error.ts';
import { Checkpointer } from './checkpointer.ts';
import { FrameBuilder, FrameChecksum } from './frames.ts';
import type { NewJournal } from './journal-file.ts';
import { JournalGrowth } from './journal-growth.ts';

const { blockBytes } = journalLimits;

export interface JournalEnvironment {
  readonly clock: Clock;
  readonly checksum: Checksum;
  readonly logger: Logger;
  /** Runs a task after the current event, so that all of its appends share a write. */
  readonly defer: (run: () => void) => void;
  readonly written: (bytes: number, ms: number) => void;
  readonly checkpointed: () => void;
  /** An append was refused for lack of space. */
  readonly overflowed: () => void;
}

/**
 * The redo log of one shard in one log directory (docs/decisions/0068). One frame is written while the next gathers its
 * entries. Invariants:
 * - No write overwrites anything after the tail of the last durable frame.
 * - One block stays free for a frame without entries, which can move that tail.
 * - Each lap begins at a multiple of `maxBytes`, which the size divides. A frame thus keeps its place when the file grows.
 */
export class Journal {
  readonly #maxBytes: number;
  readonly #growth: JournalGrowth;
  readonly #disk: Disk;
  readonly #name: string;
  readonly #environment: JournalEnvironment;
  readonly #checksum: FrameChecksum;
  readonly #file: SynchronousFile;
  readonly #checkpointer: Checkpointer;
  #gathering: FrameBuilder;
  #spare: FrameBuilder;
  /** The callbacks of the gathering frame's entries. */
  #waiting: Finished[] = [];
  /** The end of the last frame that was handed to the disk. */
  #end: number = blockBytes;
  #durableTail = 0;
  /** A moving average. */
  #writeMs = 0;
  /** A write is scheduled or in flight. */
  #isWriting = false;
  /** An entry was refused since the tail last moved, or the file grew. */
  #isFull = false;
  #failure: DiskError | null = null;
  #whenStopped: (() => void) | null = null;
  readonly #write = () => this.#writeFrame();
  /** Queued writes will add entries, and the frame would have to wait for a thread as they do. */
  readonly #gather = (): void => {
    if (this.#disk.hasQueuedWrites === true) this.#environment.clock.schedule(journalLimits.gatherMs, this.#write);
    else this.#writeFrame();
  };

  constructor(disk: Disk, created: NewJournal, environment: JournalEnvironment) {
    const { name, sizeBytes, maxBytes } = created;
    assert(sizeBytes >= journalLimits.minBytes && sizeBytes % blockBytes === 0, 'journal: its size is invalid');
    assert(Number.isInteger(Math.log2(maxBytes / sizeBytes)), 'journal: it cannot double to its largest size');
    this.#maxBytes = maxBytes;
    this.#growth = new JournalGrowth(disk, created, environment.logger, () => {
      this.#isFull = false;
      this.#proceed(0);
    });
    this.#disk = disk;
    this.#name = name;
    this.#environment = environment;
    this.#checksum = new FrameChecksum(environment.checksum, name);
    this.#file = disk.openSynchronous(name);
    this.#checkpointer = new Checkpointer(disk, this, (error, flushCount) => {
      if (flushCount > 0) environment.checkpointed();
      this.#checkpointed(error);
    });
    const frameBytes = Math.min(journalLimits.frameBytes, Math.floor(maxBytes / 8 / blockBytes) * blockBytes);
    this.#gathering = new FrameBuilder(this.#file.allocate(frameBytes));
    this.#spare = new FrameBuilder(this.#file.allocate(frameBytes));
  }

  get sizeBytes(): number {
    return this.#growth.sizeBytes;
  }

  get isSlow(): boolean {
    return this.#writeMs >= journalLimits.slowWriteMs;
  }

  /** The bytes that recovery would replay. */
  get usedBytes(): number {
    return this.bytesFrom(this.#tail);
  }

  /** The part of the file from a position to the head. */
  bytesFrom(position: number): number {
    const hasWrapped = Math.floor(this.#end / this.#maxBytes) > Math.floor(position / this.#maxBytes);
    return this.#end - position - (hasWrapped ? this.#maxBytes - this.sizeBytes : 0);
  }

  get #tail(): number {
    return Math.min(this.#end, this.#checkpointer.oldestPosition);
  }

  /**
   * Copies batches that have been written to a segment, and calls `done` when the copy is durable. Returns false instead
   * if there is no room for them.
   */
  tryAppend(id: number, path: string, positionBytes: number, batches: ByteRanges, done: Finished): boolean {
    if (this.#failure !== null || this.#whenStopped !== null) return false;
    const frameBytes = this.#gathering.sizeWith(path, batches.totalBytes);
    if (!this.#hasRoomFor(frameBytes)) {
      this.#environment.overflowed();
      this.#isFull ||= Number.isFinite(frameBytes);
      this.#proceed(0);
      return false;
    }
    this.#gathering.add(id, path, positionBytes, batches);
    this.#checkpointer.add(path, this.#end, positionBytes === 0);
    this.#waiting.push(done);
    this.#scheduleWrite();
    return true;
  }

  /** Completes the entries that were accepted, and closes the file. */
  close(done: Finished): void {
    this.#whenStopped = () => this.#file.close(done);
    this.#proceed(0);
  }

  #hasRoomFor(frameBytes: number): boolean {
    if (frameBytes > this.sizeBytes) return false;
    const end = this.#positionFor(frameBytes, this.#end) + frameBytes;
    return this.#positionFor(blockBytes, end) + blockBytes - this.#durableTail <= this.#maxBytes;
  }

  /** A frame that does not fit between `end` and the end of the file is written at its start. */
  #positionFor(frameBytes: number, end: number): number {
    const at = end % this.#maxBytes;
    return at + frameBytes <= this.sizeBytes ? end : end - at + this.#maxBytes;
  }

  #scheduleWrite(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#environment.defer(this.#gather);
  }

  #writeFrame(): void {
    const { clock, written } = this.#environment;
    const builder = this.#gathering;
    const waiting = this.#waiting;
    const [previousEnd, tail, position] = [this.#end, this.#tail, this.#positionFor(builder.sizeBytes, this.#end)];
    const frame = builder.finish({ journalBytes: this.sizeBytes, position, previousEnd, tail }, this.#checksum);
    this.#gathering = this.#spare;
    this.#spare = builder;
    this.#waiting = [];
    this.#end = position + frame.length;
    assert(this.#end - this.#durableTail <= this.#maxBytes, 'journal: a frame overwrites one that is needed');
    const beganMs = clock.monotonicMs();
    this.#file.write(position % this.sizeBytes, frame, (error) => {
      if (error !== null) this.#fail(error);
      else {
        const ms = clock.monotonicMs() - beganMs;
        written(frame.length, ms);
        this.#writeMs += (ms - this.#writeMs) / journalLimits.averagedWrites;
        this.#isFull &&= tail === this.#durableTail;
        this.#durableTail = tail;
      }
      this.#isWriting = false;
      // The next frame is written while the responses for this one are prepared.
      this.#proceed(this.bytesFrom(previousEnd));
      for (const done of waiting) done(error);
    });
  }

  /** A checkpoint has ended. */
  #checkpointed(error: DiskError | null): void {
    if (error !== null) this.#fail(error);
    this.#proceed(0);
  }

  /** Starts the write, the growth and the syncs that are due. */
  #proceed(grownBytes: number): void {
    const isStopping = this.#failure !== null || this.#whenStopped !== null;
    if (!isStopping) {
      this.#growth.run(this.#isFull ? this.sizeBytes : this.usedBytes, this.#checkpointer.segmentCount);
      this.#checkpointer.run(grownBytes, this.#isFull);
    }
    if (this.#isWriting) return;
    const isIdle = this.#checkpointer.isIdle && this.#growth.isIdle;
    if (this.#failure !== null) for (const done of this.#waiting.splice(0)) done(this.#failure);
    if (this.#waiting.length > 0 || (!isStopping && this.#isFull && this.#tail > this.#durableTail)) {
      this.#isWriting = true;
      this.#gather();
    } else if (this.#whenStopped !== null && (isIdle || this.#failure !== null)) {
      const stopped = this.#whenStopped;
      this.#whenStopped = () => {};
      stopped();
    }
  }

  /** A failed write or fsync is never retried. The next start replays the journal. */
  #fail(error: DiskError): void {
    this.#failure ??= error;
    this.#disk.fail(`the journal ${this.#name} failed: ${error.message}`);
  }
}
