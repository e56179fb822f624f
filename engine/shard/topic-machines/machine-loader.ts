import type { Clock } from '../../base/clock.ts';
import {
  type Checksum,
  type Compression,
  type CompressionCodec,
  CompressionError,
  compressionCodec,
} from '../../base/codec.ts';
import { topicMachineLimits as limits } from '../../base/coordinator-limits.ts';
import { batchLimits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import { LogError } from '../../log/common/log-error.ts';
import { MissingRecordsError } from '../../log/lookup/gaps.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import { Reader } from '../../protocol/reader.ts';
import {
  batchCodec,
  batchIsControl,
  batchIsTransactional,
  batchProducerId,
  batchSizeBytes,
} from '../../protocol/records/batch-view.ts';
import { controlRecordType, readControlRecordType } from '../../protocol/records/control-records.ts';
import { isIntactStoredBatch, isLegacyBatch } from '../../protocol/records/old-batches.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';
import { upgradeLegacyBatch } from '../../protocol/records/upgrade-legacy-batch.ts';
import type { TopicMachine } from '../../protocol/topic-machine.ts';
import { emptyBytes } from '../../protocol/types.ts';
import type { FetchWaiter } from '../../replica/partition/fetch-waiters.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import type { MachineKind } from './machine-kind.ts';

export interface MachineLoaderOptions<
  Call,
  Reply,
  Rec,
  Message,
  Machine extends TopicMachine<Call, Reply, Rec, Message>,
> {
  readonly kind: MachineKind<Call, Reply, Rec, Message, Machine>;
  readonly machine: Machine;
  readonly clock: Clock;
  readonly checksum: Checksum;
  readonly compression: Compression;
  readonly logger: Logger;
}

/** A partition cannot be read to its end, so its state is not served. */
class MachineLoadError extends Error {
  override readonly name = 'MachineLoadError';
}

/**
 * How long the loader waits for a high watermark that does not advance, before it reads beyond it. Right after an
 * election the high watermark lags until the followers fetch again.
 */
const watermarkWaitMs = 500;
/** How often the loader polls the high watermark while waiting for it. */
const watermarkPollMs = 10;
/** The number of records between two checks of the clock. */
const recordsPerClockCheck = 64;

/** Reads a partition from its beginning into a machine, in slices between which the shard does other work. */
export class MachineLoader<Call, Reply, Rec, Message, Machine extends TopicMachine<Call, Reply, Rec, Message>> {
  private readonly options: MachineLoaderOptions<Call, Reply, Rec, Message, Machine>;
  private readonly partition: Partition;
  private readonly done: (error: Error | null) => void;
  private offset = 0;
  /** The end of the log, appends in flight included, when reading began. */
  endOffset = 0;
  /** The monotonic deadline of the wait for the high watermark. */
  private waitsUntilMs = 0;
  private isStopped = false;
  /** Maintenance does not close a partition that has a waiter, however long the load takes. */
  private waiter: FetchWaiter | undefined;
  private readonly cursor = new RecordCursor();
  private readonly keyReader = new Reader(emptyBytes);
  private readonly valueReader = new Reader(emptyBytes);

  constructor(
    partition: Partition,
    options: MachineLoaderOptions<Call, Reply, Rec, Message, Machine>,
    done: (error: Error | null) => void,
  ) {
    this.partition = partition;
    this.options = options;
    this.done = done;
  }

  start(): void {
    this.waiter = this.partition.waiters.begin(() => {});
    this.partition.whenOpen(() => {
      if (!this.canContinue()) return;
      const { log } = this.partition;
      this.offset = log.logStartOffset;
      this.endOffset = log.nextOffset;
      this.waitsUntilMs = this.options.clock.monotonicMs() + watermarkWaitMs;
      this.read(0);
    });
  }

  /** After this `done` is not called. */
  stop(): void {
    this.isStopped = true;
    this.waiter?.end();
    this.waiter = undefined;
  }

  private canContinue(): boolean {
    if (this.isStopped) return false;
    const refused = this.partition.readError(-1);
    if (refused === 0) return true;
    this.finish(new MachineLoadError(`the partition cannot be read (code ${refused})`));
    return false;
  }

  private finish(error: Error | null): void {
    if (this.isStopped) return;
    this.stop();
    this.done(error);
  }

  /** Reads at least one batch. `needsBytes` is a known lower bound on its size. */
  private read(needsBytes: number): void {
    if (!this.canContinue()) return;
    const { log } = this.partition;
    if (this.offset >= this.endOffset) {
      this.finish(null);
      return;
    }
    const endOffset = this.readableEnd();
    if (this.offset >= endOffset) {
      this.options.clock.schedule(watermarkPollMs, () => this.read(0));
      return;
    }
    const bytes = Math.max(needsBytes, Math.min(this.options.kind.loadBufferBytes(), limits.loadBytes));
    log.reader.locate(this.offset, bytes, endOffset, true, (error, location) => {
      if (error !== null) this.failed(log, error);
      else if (location.status === 'out-of-range') this.finish(new MachineLoadError('the log moved while it was read'));
      // Compaction may have removed the last records.
      else if (location.status === 'empty') this.skipTo(endOffset);
      else this.readLocated(location, endOffset);
    });
  }

  /**
   * The end of what can be read now; the current offset while the loader waits for more. While the partition is under
   * min ISR the high watermark does not advance, but clients are still served from what the log has.
   */
  private readableEnd(): number {
    const { machine, clock } = this.options;
    const { highWatermark, logEndOffset } = this.partition.log;
    // Records that are written meanwhile commit after those that the loader waits for.
    const tailEndOffset = Math.min(logEndOffset, this.endOffset);
    const nowMs = clock.monotonicMs();
    if (highWatermark >= this.endOffset) machine.tailCommitted({ monotonicMs: nowMs, wallMs: clock.wallMs() });
    if (machine.tailLength >= limits.uncommittedRecords) return this.offset;
    if (machine.tailLength >= 0) return tailEndOffset;
    if (this.offset < highWatermark) {
      this.waitsUntilMs = nowMs + watermarkWaitMs;
      return highWatermark;
    }
    if (nowMs < this.waitsUntilMs) return this.offset;
    machine.beginTail();
    return tailEndOffset;
  }

  private readLocated(location: Parameters<Partition['log']['reader']['readInto']>[0], endOffset: number): void {
    const target = new Uint8Array(location.lengthBytes);
    const { log } = this.partition;
    log.reader.readInto(location, target, (error, result) => {
      if (this.isStopped) return;
      if (error !== null) this.failed(log, error);
      else if (result.lengthBytes > 0) {
        const bytes = target.subarray(0, result.lengthBytes);
        if (this.mayReplay(bytes)) this.run(this.replay(bytes), result.nextOffset);
        else this.failed(log, new LogError('corrupt', `a batch at or after offset ${this.offset} fails its checksum`));
      } else if (result.requiredBytes > location.lengthBytes) {
        this.readLocated({ ...location, lengthBytes: result.requiredBytes, endOffset: -1 }, endOffset);
      } else this.skipTo(endOffset);
    });
  }

  /**
   * Skipping a corrupt batch would lose state that another replica still has. Without other replicas, load what
   * remains.
   */
  private mayReplay(bytes: Uint8Array): boolean {
    if (!this.partition.hasOtherReplicas) return true;
    const walk = walkStored(bytes);
    while (walk.next()) if (!isIntactStoredBatch(bytes, walk.at, this.options.checksum)) return false;
    return true;
  }

  private skipTo(offset: number): void {
    this.offset = offset;
    this.read(0);
  }

  private failed(log: PartitionLog, error: Error): void {
    // A cleaned segment has replaced the one that was read.
    const isReplaced = error instanceof LogError && error.reason === 'gone';
    if (isReplaced || this.partition.hasLeft(log, error)) {
      this.read(0);
      return;
    }
    this.partition.readFailed(error);
    if (error instanceof MissingRecordsError && !this.partition.hasOtherReplicas) this.skipTo(error.nextOffset);
    else this.finish(error);
  }

  /** Replays until the slice is used up, and continues in a later turn. */
  private run(replaying: Generator<void>, nextOffset: number): void {
    if (this.isStopped) return;
    const { clock } = this.options;
    const endMs = clock.monotonicMs() + limits.loadSliceMs;
    do {
      if (replaying.next().done === true) {
        this.offset = nextOffset;
        clock.schedule(0, () => this.read(0));
        return;
      }
    } while (clock.monotonicMs() < endMs);
    clock.schedule(0, () => this.run(replaying, nextOffset));
  }

  /** Yields where it may be interrupted. */
  private *replay(bytes: Uint8Array): Generator<void> {
    const walk = walkStored(bytes);
    while (walk.next()) {
      if (isLegacyBatch(bytes, walk.at)) yield* this.replayLegacy(bytes, walk.at);
      else if (batchIsControl(bytes, walk.at)) this.replayMarker(bytes, walk.at);
      else yield* this.replayRecords(bytes, walk.at);
      yield;
    }
  }

  private replayMarker(bytes: Uint8Array, at: number): void {
    const { cursor } = this;
    cursor.openBatch(bytes, at);
    while (cursor.next()) {
      const type = readControlRecordType(cursor.bytes, cursor.keyAt, cursor.keyLength);
      const isEnd = type === controlRecordType.commit || type === controlRecordType.abort;
      if (isEnd) this.options.machine.endTransaction(batchProducerId(bytes, at), type === controlRecordType.commit);
    }
  }

  private *replayLegacy(bytes: Uint8Array, at: number): Generator<void> {
    const { checksum, compression } = this.options;
    let upgraded: Uint8Array;
    try {
      upgraded = upgradeLegacyBatch(bytes, at, 0, checksum, compression, batchLimits.inflatedBytes);
    } catch (error) {
      if (!(error instanceof CompressionError)) throw error;
      this.warn(error.message, this.offset);
      return;
    }
    yield* this.replayRecords(upgraded, 0);
  }

  private *replayRecords(bytes: Uint8Array, at: number): Generator<void> {
    const { cursor } = this;
    const { machine } = this.options;
    if (!this.open(bytes, at)) return;
    const producerId = batchIsTransactional(bytes, at) ? batchProducerId(bytes, at) : null;
    while (cursor.next()) {
      const record = this.decode(cursor);
      if (record !== null) machine.replay(record, cursor.offset, producerId);
      if (cursor.index % recordsPerClockCheck === 0) yield;
    }
    if (cursor.fault !== null) this.warn(cursor.fault, cursor.offset);
  }

  private open(bytes: Uint8Array, at: number): boolean {
    const codec = batchCodec(bytes, at) as CompressionCodec;
    if (codec === compressionCodec.none) {
      this.cursor.openBatch(bytes, at);
      return true;
    }
    const deflated = bytes.subarray(at + batchHeaderBytes, at + batchSizeBytes(bytes, at));
    try {
      const records = this.options.compression.decompress(codec, deflated, batchLimits.inflatedBytes);
      this.cursor.openInflated(bytes, at, records);
      return true;
    } catch (error) {
      if (!(error instanceof CompressionError)) throw error;
      this.warn(error.message, this.offset);
      return false;
    }
  }

  /** Null: a record of another kind, or a malformed one. Administrators can write such records to the topic. */
  private decode({ bytes, keyAt, keyLength, valueAt, valueLength, offset }: RecordCursor): Rec | null {
    if (keyLength < 0) return null;
    const key = this.keyReader.reset(bytes, keyAt, keyAt + keyLength);
    const value = valueLength < 0 ? null : this.valueReader.reset(bytes, valueAt, valueAt + valueLength);
    try {
      return this.options.kind.decode(key, value);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.warn(error.message, offset);
      return null;
    }
  }

  private warn(problem: string, offset: number): void {
    const fields = { partition: this.partition.name, offset, problem };
    this.options.logger.warn(fields, `skipping a malformed record in ${this.options.kind.subject}`);
  }
}
