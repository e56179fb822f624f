/** Reads the batches and the producers of one partition from a backup. */
import { readAll } from '#engine/base/object-store.ts';
import type { SegmentStore, StoredSegment } from '#engine/base/segment-store.ts';
import { readEndTransactionMarker } from '#engine/log/producers/control-record.ts';
import { decodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { isIntactStoredBatch, StoredHeader, storedLastOffset } from '#engine/protocol/records/old-batches.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { storedSegment } from '../format/destination.ts';
import { DamagedBackup } from '../format/documents.ts';
import type { SegmentEntry, TopicEntry } from '../format/manifest.ts';
import type { OffsetInterval } from './differences.ts';
import { epochAt, type History } from './history.ts';
import { markerBatch } from './made-batches.ts';
import { type BatchInfo, type ProducerInfo, RestorePointFinder } from './restore-point.ts';

/** The approximate size of a request to the leader, unless a single batch is larger. */
const chunkBytes = 4 * 1024 * 1024;
/** No request to a broker with the default socket.request.max.bytes could carry a larger batch. */
const maxBatchBytes = 100 * 1024 * 1024;

export interface Scan {
  readonly finder: RestorePointFinder;
  /** The first offset from `certainOffset` on that compaction has removed; infinite if none was seen. */
  readonly firstGapOffset: number;
  /** The oldest timestamp among the last batches before the restore time, excluding those in the earlier backup. */
  readonly oldestMs: number;
}

export class BackedUpPartition {
  readonly partition: number;
  readonly history: History;
  private readonly store: SegmentStore;
  private readonly topic: TopicEntry;

  constructor(store: SegmentStore, topic: TopicEntry, partition: number, history: History) {
    this.store = store;
    this.topic = topic;
    this.partition = partition;
    this.history = history;
  }

  withSegments(segments: readonly SegmentEntry[]): BackedUpPartition {
    return new BackedUpPartition(this.store, this.topic, this.partition, { ...this.history, segments });
  }

  stored(segment: SegmentEntry): StoredSegment {
    return storedSegment(this.topic, this.partition, segment);
  }

  /** Yields runs of whole batches whose last offsets are in [`fromOffset`, `toOffset`). Throws DamagedBackup. */
  async *batches(fromOffset: number, toOffset: number): AsyncGenerator<Uint8Array> {
    let nextOffset = fromOffset;
    const { segments, endOffset } = this.history;
    for (const [index, segment] of [...segments, null].entries()) {
      if (segment !== null && segment.endOffset < nextOffset) continue;
      const last = segments[index - 1];
      const hole = { startOffset: (last?.endOffset ?? endOffset) + 1, endOffset: segment?.startOffset ?? endOffset };
      if (hole.startOffset < Math.min(hole.endOffset, toOffset)) {
        const markers = sliceBatches(await this.abortsIn(hole, last!), nextOffset, toOffset);
        if (markers.length > 0) yield markers;
      }
      if (segment === null || Math.max(segment.startOffset, nextOffset) >= toOffset) return;
      // The last run is held back until the segment's checksum is known, so a damaged segment never arrives whole.
      let held: Uint8Array | null = null;
      for await (const chunk of this.chunks(segment)) {
        const run = sliceBatches(chunk, nextOffset, toOffset);
        if (run.length === 0) continue;
        if (held !== null) yield held;
        held = run;
      }
      if (held !== null) yield held;
      nextOffset = segment.endOffset + 1;
    }
  }

  /**
   * Aborts transactions that are open before a hole. They may have ended inside it, and must not match a later marker.
   */
  private async abortsIn({ startOffset, endOffset }: OffsetInterval, last: SegmentEntry): Promise<Uint8Array> {
    const epoch = epochAt(this.history.segments, last.endOffset);
    const aborts = [...(await this.producersAfter(last))].flatMap(([producerId, { open }]) =>
      open === null ? [] : { producerId, producerEpoch: open.producerEpoch, isCommit: false },
    );
    const fitting = aborts.slice(0, endOffset - startOffset);
    return Buffer.concat(
      fitting.map((each, index) => markerBatch(each, startOffset + index, epoch, last.maxTimestampMs)),
    );
  }

  /** The `.snapshot` file at the end of a segment. */
  async snapshot(segment: SegmentEntry): Promise<Uint8Array> {
    return (await this.store.fetchIndex(this.stored(segment), 'producerSnapshot'))!;
  }

  /** Whether the first batch was written by that time, according to its timestamp. */
  async beginsBy(timeMs: number): Promise<boolean> {
    const first = this.history.segments.find(({ sizeBytes }) => sizeBytes > 0);
    if (first === undefined || first.maxTimestampMs <= timeMs) return first !== undefined;
    const body = this.store.fetch(this.stored(first), { startBytes: 0, endBytes: batchHeaderBytes });
    const { bytes, at } = new StoredHeader().open(await readAll(body, batchHeaderBytes, this.nameOf(first)), 0, 0);
    return view.batchMaxTimestamp(bytes, at) <= timeMs;
  }

  /** Whether a transactional producer has written to the partition within a day of its end. */
  async hasTransactions(): Promise<boolean> {
    return (await this.producersAfter(this.history.segments.at(-1))).size > 0;
  }

  /**
   * Scans from the segment before the restore time or the first gap, up to the markers of the transactions open then.
   * `isCompacted` is the fallback for segments that do not record whether they have gaps.
   */
  async scan(atMs: number, isCompacted: boolean): Promise<Scan> {
    const { segments, certainOffset, startOffset, endOffset } = this.history;
    const isUncertain = (segment: SegmentEntry | undefined) =>
      segment !== undefined && segment.endOffset >= certainOffset;
    let first = segments.findIndex(
      (each) => isUncertain(each) && (each.maxTimestampMs > atMs || (each.hasGaps ?? isCompacted)),
    );
    if (first < 0) first = segments.length;
    // A snapshot has neither the time of the marker before an open transaction nor the timestamps of the last batches.
    if (isUncertain(segments[first - 1])) first--;
    const producers = await this.producersAfter(segments[first - 1]);
    const fromOffset = Math.max((segments[first - 1]?.endOffset ?? -1) + 1, startOffset);
    const hasTransactions = first < segments.length && (await this.hasTransactions());
    const finder = new RestorePointFinder(atMs, fromOffset, producers, hasTransactions);
    const gaps = new GapFinder(this.history, fromOffset);
    const header = new StoredHeader();
    let oldestMs = Number.POSITIVE_INFINITY;
    for await (const run of this.batches(fromOffset, endOffset)) {
      for (const walk = walkStored(run); walk.next(); ) {
        const { bytes, at, isOld } = header.open(run, walk.at, 0);
        gaps.take(bytes, at, isOld);
        const facts = batchInfoOf(bytes, at);
        const needsMore = finder.take(facts);
        if (!finder.isPastRestoreTime && facts.kind === 'plain') oldestMs = Math.min(oldestMs, facts.timeMs);
        if (!needsMore) return { finder, firstGapOffset: gaps.firstOffset, oldestMs };
      }
    }
    gaps.reach(endOffset);
    return { finder, firstGapOffset: gaps.firstOffset, oldestMs };
  }

  /** Returns only transactional producers. */
  private async producersAfter(segment: SegmentEntry | undefined): Promise<Map<bigint, ProducerInfo>> {
    const producers = new Map<bigint, ProducerInfo>();
    if (segment === undefined) return producers;
    const entries = decodeProducerSnapshot(await this.snapshot(segment), checksum);
    if (entries === null) throw new DamagedBackup(`${this.nameOf(segment)} has a damaged producer snapshot`);
    for (const [id, { epoch: producerEpoch, lastTimestampMs: timeMs, ...entry }] of entries) {
      const last = { producerEpoch, timeMs };
      if (entry.currentTxnFirstOffset >= 0) producers.set(BigInt(id), { open: last, ended: { ...last, timeMs: -1 } });
      else if (entry.coordinatorEpoch >= 0) producers.set(BigInt(id), { open: null, ended: last });
    }
    return producers;
  }

  private async *chunks(segment: SegmentEntry): AsyncGenerator<Uint8Array> {
    const damaged = (what: string) => new DamagedBackup(`${this.nameOf(segment)} ${what}`);
    let pieces: Uint8Array[] = [];
    let [heldBytes, readBytes, sum, wantedBytes] = [0, 0, 0, chunkBytes];
    function* take(): Generator<Uint8Array> {
      const bytes = Buffer.concat(pieces);
      const walk = walkStored(bytes);
      let from = 0;
      while (walk.next()) {
        if (!isIntactStoredBatch(bytes, walk.at, checksum)) throw damaged('has a batch with a wrong CRC');
        if (walk.at === from || walk.at + walk.sizeBytes - from <= 2 * chunkBytes) continue;
        yield bytes.subarray(from, walk.at);
        from = walk.at;
      }
      if (walk.stopped === 'corrupt') throw damaged('has bytes that are not a batch');
      pieces = [bytes.subarray(walk.at)];
      heldBytes = bytes.length - walk.at;
      wantedBytes = Math.max(chunkBytes, heldBytes < batchHeaderBytes ? 0 : view.batchSizeBytes(bytes, walk.at));
      if (wantedBytes > maxBatchBytes) throw damaged(`has a batch of ${wantedBytes} bytes`);
      yield bytes.subarray(from, walk.at);
    }
    for await (const piece of this.store.fetch(this.stored(segment), { startBytes: 0 })) {
      pieces.push(piece);
      heldBytes += piece.length;
      readBytes += piece.length;
      sum = checksum.crc32c(piece, sum, 0, piece.length);
      if (heldBytes >= wantedBytes) yield* take();
    }
    yield* take();
    if (heldBytes > 0 || readBytes !== segment.sizeBytes) throw damaged(`is not ${segment.sizeBytes} bytes of batches`);
    if (segment.checksums !== null && sum >>> 0 !== segment.checksums.log >>> 0) throw damaged('has a wrong checksum');
  }

  private nameOf({ startOffset }: SegmentEntry): string {
    return `The backup's segment of ${this.topic.name}-${this.partition} from offset ${startOffset}`;
  }
}

/** Finds the first offset within the segments, and from `certainOffset` on, that has no record. */
class GapFinder {
  firstOffset = Number.POSITIVE_INFINITY;
  private readonly history: History;
  private nextOffset: number;

  constructor(history: History, fromOffset: number) {
    this.history = history;
    this.nextOffset = Math.max(fromOffset, history.certainOffset);
  }

  /** The header of an old message set does not count its records. */
  take(bytes: Uint8Array, at: number, isOld: boolean): void {
    const [baseOffset, nextOffset] = [view.batchBaseOffset(bytes, at), view.batchNextOffset(bytes, at)];
    if (nextOffset <= this.nextOffset) return;
    if (!isOld) this.reach(baseOffset);
    // The records of a batch were written together, so this gap counts only if the batch is restored.
    const isThinned = !isOld && view.batchRecordCount(bytes, at) < nextOffset - baseOffset;
    if (isThinned) this.firstOffset = Math.min(this.firstOffset, baseOffset + 1);
    this.nextOffset = nextOffset;
  }

  reach(offset: number): void {
    if (offset <= this.nextOffset || this.firstOffset < this.nextOffset) return;
    const next = this.history.segments.find(({ endOffset }) => endOffset >= this.nextOffset);
    const gapOffset = Math.max(this.nextOffset, next?.startOffset ?? offset);
    if (gapOffset < offset) this.firstOffset = Math.min(this.firstOffset, gapOffset);
  }
}

function sliceBatches(batches: Uint8Array, fromOffset: number, toOffset: number): Uint8Array {
  let [from, to] = [0, 0];
  for (const walk = walkStored(batches); walk.next(); ) {
    const lastOffset = storedLastOffset(batches, walk.at);
    if (lastOffset >= toOffset) break;
    to = walk.at + walk.sizeBytes;
    if (lastOffset < fromOffset) from = to;
  }
  return batches.subarray(from, to);
}

function batchInfoOf(bytes: Uint8Array, at: number): BatchInfo {
  const isControl = view.batchIsControl(bytes, at);
  const marker = isControl ? readEndTransactionMarker(bytes, at) : null;
  const ofRecords = !isControl && view.batchIsTransactional(bytes, at) ? 'data' : 'plain';
  return {
    nextOffset: view.batchNextOffset(bytes, at),
    timeMs: view.batchMaxTimestamp(bytes, at),
    kind: marker === null ? ofRecords : marker.isAbort ? 'abort' : 'commit',
    producerId: view.batchProducerId(bytes, at),
    producerEpoch: view.batchProducerEpoch(bytes, at),
  };
}
