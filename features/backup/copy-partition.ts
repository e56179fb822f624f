/** Copies one partition up to an end offset. */
import { randomBytes } from 'node:crypto';
import { StoreError } from '#engine/base/object-store.ts';
import type { SegmentStore } from '#engine/base/segment-store.ts';
import type { Semaphore } from '#engine/base/semaphore.ts';
import { LeaderEpochs } from '#engine/log/epochs/leader-epochs.ts';
import { decodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { StoredHeader } from '#engine/protocol/records/old-batches.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import type { TopicPoint } from './consistent-point.ts';
import { storedSegment } from './format/destination.ts';
import type { PartitionEntry, SegmentEntry } from './format/manifest.ts';
import { type CurrentLogState, type EarlierCopy, needsNewBase, reusable, sizeOf } from './reuse.ts';
import { SegmentBuilder } from './segment-builder.ts';
import { type BackupReadContext, LogTruncated, StartMoved, StoredLog } from './stored-log.ts';

/** Indexes store 32-bit offsets relative to the segment's base offset. */
const maxOffsetsInSegment = 0x7fff_ffff;
const maxProducers = 1_000_000;
/** The default of `producer.id.expiration.ms`. */
const producerExpirationMs = 86_400_000;

/** A tiered segment that can be copied within the store. */
export interface TieredSegment {
  readonly entry: SegmentEntry;
  /** Returns false if the segment no longer exists, so its records must be fetched from the broker. */
  copy(): Promise<boolean>;
}

export interface CopyContext extends BackupReadContext {
  readonly store: SegmentStore;
  readonly segmentBytes: number;
  /** Limits concurrent reads, to bound memory. */
  readonly permits: Semaphore;
  /** Whether all objects of an earlier backup's segment exist. */
  exists(segment: SegmentEntry): boolean;
  added(segment: SegmentEntry): void;
  sawProducer(id: bigint): void;
  /** Reports progress that is fully stored, from which an interrupted backup can resume. */
  progressed(entry: PartitionEntry): void;
}

export interface CopiedPartition {
  readonly entry: PartitionEntry;
  /**
   * `truncated`: the log was truncated, and the copy stops short. `compacted`: compaction may have removed records in
   * favour of newer ones beyond the end. Both need another round.
   */
  readonly doubt: 'truncated' | 'compacted' | null;
}

export class PartitionCopy {
  private readonly context: CopyContext;
  private readonly topic: TopicPoint['topic'];
  private readonly partition: number;
  private readonly now: CurrentLogState;
  private readonly log: StoredLog;
  private readonly producers = new ProducerState(maxProducers);
  /** The leader epochs in `segments`. */
  private readonly epochs = new LeaderEpochs();
  private segments: SegmentEntry[] = [];
  private startOffset: number;
  /** All records below this offset are in `segments` or `builder`. */
  private nextOffset: number;
  private builder: SegmentBuilder | null = null;
  /** One segment is written while the next is read. */
  private upload: Promise<unknown> = Promise.resolve();
  private hasGaps = false;
  /** The earlier copy's base, if this copy is incremental. */
  private base: PartitionEntry['base'] | null = null;

  constructor(copying: CopyContext, topic: TopicPoint['topic'], partition: number, now: CurrentLogState) {
    this.context = copying;
    this.topic = topic;
    this.partition = partition;
    this.now = now;
    this.log = new StoredLog(copying, topic, partition);
    this.startOffset = this.nextOffset = Math.min(now.startOffset, now.endOffset);
  }

  /** `tiered` is sorted by start offset. Throws TopicGone. */
  async run(earlier: EarlierCopy | undefined, tiered: readonly TieredSegment[]): Promise<CopiedPartition> {
    const { now, partition } = this;
    const { leaderEpoch } = this.topic.partitions[partition]!;
    const before = earlier === undefined || needsNewBase(earlier.entry, now) ? null : earlier.entry;
    if (before !== null) {
      this.segments = reusable(before, now, this.context.exists);
      if (leaderEpoch !== before.leaderEpoch) await this.dropDiverged();
      if (this.segments.at(-1) === before.segments.at(-1) && before.endOffset === now.endOffset && this.segments[0]) {
        const startOffset = Math.max(this.startOffset, this.segments[0].startOffset);
        return { entry: { ...before, startOffset, leaderEpoch, segments: this.segments }, doubt: null };
      }
      while (this.segments.length > 0 && !(await this.resumeAfter(this.segments.at(-1)!))) this.segments.pop();
    }
    for (const each of this.segments) this.recordEpochs(each);
    this.base = this.segments.length > 0 ? before!.base : null;
    const isWhole = await this.copyAll(tiered);
    // A tombstone or marker may have been written and compacted away between backups, while older segments still hold
    // the records it removed. The current topic config cannot rule this out, as it may have been changed and reverted.
    if (
      this.base !== null &&
      this.hasGaps &&
      (!earlier!.isOwn || Date.now() - earlier!.takenAtMs >= now.deleteRetentionMs)
    ) {
      return new PartitionCopy(this.context, this.topic, partition, now).run(undefined, tiered);
    }
    const isOvertaken = now.isCompacted && this.hasGaps && this.log.highWatermark > now.endOffset;
    return { entry: this.entry(), doubt: isWhole ? (isOvertaken ? 'compacted' : null) : 'truncated' };
  }

  /** The state of the copy at a segment boundary. */
  private entry(): PartitionEntry {
    const { partition, now } = this;
    const { leaderEpoch } = this.topic.partitions[partition]!;
    const segments = [...this.segments];
    return {
      partition,
      startOffset: Math.max(this.startOffset, segments[0]?.startOffset ?? 0),
      endOffset: this.nextOffset,
      leaderEpoch: Math.max(leaderEpoch, segments.at(-1)?.leaderEpochs.at(-1)?.epoch ?? -1),
      segments,
      openTransactions: this.producers.openTransactions.map(({ producerId, firstOffset }) => {
        return {
          producerId: String(producerId),
          producerEpoch: this.producers.entryOf(producerId)!.epoch,
          firstOffset,
        };
      }),
      base: this.base ?? { takenAtMs: now.takenAtMs, sizeBytes: sizeOf(segments) },
    };
  }

  /** Captures the current progress, and returns a callback that reports it once the last segment is stored. */
  private checkpoint(): () => void {
    // A gap after an earlier copy may hide a tombstone, and a resumed backup would not see that gap.
    if (this.base !== null && this.hasGaps) return () => {};
    const entry = this.entry();
    return () => this.context.progressed(entry);
  }

  /** Returns false if the log was truncated during the copy. */
  private async copyAll(tiered: readonly TieredSegment[]): Promise<boolean> {
    const release = await this.context.permits.acquire();
    try {
      for (const each of tiered) {
        const { startOffset, endOffset } = each.entry;
        if (endOffset < this.nextOffset || endOffset >= this.now.endOffset) continue;
        await this.fetchUpTo(startOffset);
        await this.takeTiered(each);
      }
      await this.fetchUpTo(this.now.endOffset);
      return true;
    } catch (error) {
      if (!(error instanceof LogTruncated)) throw error;
      await this.closeSegment();
      return false;
    } finally {
      // Uploading a small segment is latency-bound, so let the next partition start reading.
      if ((this.segments.at(-1)?.sizeBytes ?? 0) < this.now.smallBytes) release();
      await this.upload.finally(release);
    }
  }

  /** Drops the segments whose records an unclean election has replaced. */
  private async dropDiverged(): Promise<void> {
    while (this.segments.length > 0 && !(await this.matchesLog(this.segments.at(-1)!))) this.segments.pop();
  }

  private matchesLog({ leaderEpochs, endOffset }: SegmentEntry): Promise<boolean> {
    return this.log.agrees(leaderEpochs.at(-1)!.epoch, endOffset + 1);
  }

  /** Loads the producer state at the end of a segment. Returns false if its snapshot is missing or corrupt. */
  private async resumeAfter(segment: SegmentEntry): Promise<boolean> {
    const { store, signal } = this.context;
    const stored = storedSegment(this.topic, this.partition, segment);
    const bytes = await store.fetchIndex(stored, 'producerSnapshot', signal).catch((error: unknown) => {
      if (error instanceof StoreError && (error.reason === 'missing' || error.reason === 'damaged')) return null;
      throw error;
    });
    const producers = bytes === null ? null : decodeProducerSnapshot(bytes, checksum);
    if (producers === null) return false;
    this.nextOffset = segment.endOffset + 1;
    this.producers.load(producers, this.nextOffset);
    this.recordProducerIds();
    return true;
  }

  private async takeTiered({ entry, copy }: TieredSegment): Promise<void> {
    const hasNext = entry.startOffset <= this.nextOffset && this.nextOffset <= entry.endOffset;
    const fits = entry.startOffset === this.nextOffset || (hasNext && this.segments.length === 0);
    if (!fits || !(await this.matchesLog(entry)) || !(await copy()) || !(await this.resumeAfter(entry))) return;
    this.segments.push(entry);
    this.recordEpochs(entry);
    this.context.added(entry);
    const report = this.checkpoint();
    await this.upload;
    report();
  }

  private async fetchUpTo(endOffset: number): Promise<void> {
    while (this.nextOffset < endOffset) {
      try {
        for await (const bytes of this.log.batches(this.nextOffset, endOffset)) await this.appendBatches(bytes);
        this.hasGaps ||= this.nextOffset < endOffset;
        await this.skipTo(endOffset);
      } catch (error) {
        if (!(error instanceof StartMoved)) throw error;
        // Everything copied so far is now below the log start offset.
        this.segments = [];
        this.epochs.clear();
        this.builder = null;
        this.startOffset = this.nextOffset = Math.min(error.startOffset, this.now.endOffset);
        this.producers.clear(this.nextOffset);
      }
    }
  }

  private async appendBatches(bytes: Uint8Array): Promise<void> {
    const header = new StoredHeader();
    const walk = walkStored(bytes);
    while (walk.next()) {
      header.open(bytes, walk.at, this.nextOffset);
      const baseOffset = view.batchBaseOffset(header.bytes, header.at);
      const nextOffset = view.batchNextOffset(header.bytes, header.at);
      // Only the log start offset can fall inside a batch.
      if (baseOffset < this.nextOffset && (this.builder !== null || this.segments.length > 0)) throw new LogTruncated();
      const count = view.batchRecordCount(header.bytes, header.at);
      this.hasGaps ||= baseOffset > this.nextOffset || count < nextOffset - baseOffset;
      const { startOffset = this.nextOffset, sizeBytes = 0 } = this.builder ?? {};
      if (nextOffset - startOffset > maxOffsetsInSegment) await this.skipTo(baseOffset);
      else if (sizeBytes + walk.sizeBytes > this.context.segmentBytes) await this.closeSegment();
      this.builder ??= new SegmentBuilder(Math.min(this.nextOffset, baseOffset), this.producers);
      this.builder.add(bytes, walk.at, header);
      this.nextOffset = nextOffset;
    }
  }

  /** Closes the segment. The gap up to `offset` is attributed to the last segment. */
  private async skipTo(offset: number): Promise<void> {
    await this.closeSegment();
    if (offset <= this.nextOffset) return;
    const last = this.segments.pop();
    if (last === undefined) this.startOffset = offset;
    else this.segments.push({ ...last, endOffset: offset - 1, hasGaps: true });
    this.nextOffset = offset;
  }

  private async closeSegment(): Promise<void> {
    if (this.builder === null) return;
    const { store, signal, added } = this.context;
    this.recordProducerIds();
    this.producers.removeExpired(this.now.takenAtMs, producerExpirationMs);
    const { entry, content } = this.builder.finish(newSegmentId(), this.nextOffset - 1, this.epochs);
    this.builder = null;
    this.segments.push(entry);
    const report = this.checkpoint();
    await this.upload;
    const { endOffset, maxTimestampMs, leaderEpochs, sizeBytes } = entry;
    const origin = { brokerId: this.topic.partitions[this.partition]!.leader, eventTimestampMs: this.now.takenAtMs };
    const name = storedSegment(this.topic, this.partition, entry);
    const description = { ...name, ...origin, endOffset, maxTimestampMs, leaderEpochs, sizeBytes };
    this.upload = store
      .copy(description, content, signal)
      .then(() => added(entry))
      .then(report);
    // An upload error is thrown when it is awaited, at the next segment or at the end.
    this.upload.catch(() => {});
  }

  private recordEpochs({ leaderEpochs }: SegmentEntry): void {
    for (const { epoch, startOffset } of leaderEpochs) this.epochs.assign(epoch, startOffset);
  }

  private recordProducerIds(): void {
    for (const id of this.producers.entries().keys()) this.context.sawProducer(BigInt(id));
  }
}

const newSegmentId = (): string => randomBytes(16).toString('base64url');
