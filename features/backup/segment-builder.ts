/** Collects batches into a segment, and builds its indexes as a broker does. */
import type { SegmentContent } from '#engine/base/segment-store.ts';
import type { EpochStart } from '#engine/log/epochs/epoch-checkpoint.ts';
import type { LeaderEpochs } from '#engine/log/epochs/leader-epochs.ts';
import { OffsetIndex } from '#engine/log/indexes/offset-index.ts';
import { TimeIndex } from '#engine/log/indexes/time-index.ts';
import { TransactionIndex } from '#engine/log/indexes/transaction-index.ts';
import { encodeProducerSnapshot } from '#engine/log/producers/producer-snapshot.ts';
import type { ProducerState } from '#engine/log/producers/producer-state.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { hasDelayMark } from '#engine/protocol/records/delay-marks.ts';
import type { StoredHeader } from '#engine/protocol/records/old-batches.ts';
import { checksum } from '#native/checksum.ts';
import type { SegmentEntry } from './format/manifest.ts';

/** The default of `index.interval.bytes`. */
const indexIntervalBytes = 4096;

export type Indexes = Omit<SegmentContent, 'log'>;

export interface BuiltSegment {
  readonly entry: SegmentEntry;
  readonly content: SegmentContent;
}

export function indexesChecksum({ offset, time, producerSnapshot, leaderEpoch, transaction }: Indexes): number {
  const all = [offset, time, producerSnapshot, leaderEpoch, transaction ?? new Uint8Array(0)];
  return all.reduce((sum, bytes) => checksum.crc32c(bytes, sum), 0);
}

export class SegmentBuilder {
  readonly startOffset: number;
  sizeBytes = 0;
  /** Views into fetch responses. Adjacent batches form one run. */
  private readonly runs: { readonly bytes: Uint8Array; readonly start: number; end: number }[] = [];
  private readonly offsets: OffsetIndex;
  private readonly times: TimeIndex;
  private readonly aborts = new TransactionIndex();
  private readonly epochs: EpochStart[] = [];
  private readonly producers: ProducerState;
  private indexedAtBytes = 0;
  private maxTimestampMs = -1;
  private offsetOfMaxTimestamp = -1;
  private hasDelayMarks = false;
  private recordCount = 0;

  /** `producers` is the state before the segment, and is updated in place. */
  constructor(startOffset: number, producers: ProducerState) {
    this.startOffset = startOffset;
    this.offsets = new OffsetIndex(startOffset);
    this.times = new TimeIndex(startOffset);
    this.producers = producers;
  }

  /** `header` is that of the batch at `at`. */
  add(bytes: Uint8Array, at: number, header: StoredHeader): void {
    const sizeBytes = view.batchSizeBytes(bytes, at);
    const lastOffset = view.batchLastOffset(header.bytes, header.at);
    const timestampMs = view.batchMaxTimestamp(header.bytes, header.at);
    if (timestampMs > this.maxTimestampMs) {
      this.maxTimestampMs = timestampMs;
      this.offsetOfMaxTimestamp = lastOffset;
    }
    if (this.sizeBytes - this.indexedAtBytes > indexIntervalBytes) {
      this.offsets.append(lastOffset, this.sizeBytes);
      this.times.maybeAppend(this.maxTimestampMs, this.offsetOfMaxTimestamp);
      this.indexedAtBytes = this.sizeBytes;
    }
    const epoch = view.batchPartitionLeaderEpoch(header.bytes, header.at);
    if (this.epochs.length === 0) this.epochs.push({ epoch, startOffset: this.startOffset });
    else if (epoch > this.epochs.at(-1)!.epoch) {
      this.epochs.push({ epoch, startOffset: view.batchBaseOffset(header.bytes, header.at) });
    }
    const aborted = this.producers.apply(header.bytes, header.at);
    if (aborted !== null) this.aborts.append(aborted);
    this.producers.highWatermarkMoved(lastOffset + 1);
    this.hasDelayMarks ||= hasDelayMark(bytes, at);
    this.recordCount += view.batchRecordCount(header.bytes, header.at);
    this.sizeBytes += sizeBytes;
    const run = this.runs.at(-1);
    if (run?.bytes === bytes && run.end === at) run.end += sizeBytes;
    else this.runs.push({ bytes, start: at, end: at + sizeBytes });
  }

  /**
   * `endOffset` is inclusive. The segment's epochs are added to `history`, because a follower that starts after it
   * needs all epochs.
   */
  finish(segmentId: string, endOffset: number, history: LeaderEpochs): BuiltSegment {
    const { startOffset, sizeBytes, maxTimestampMs, hasDelayMarks, epochs: leaderEpochs } = this;
    this.times.maybeAppend(maxTimestampMs, this.offsetOfMaxTimestamp);
    for (const each of leaderEpochs) history.assign(each.epoch, each.startOffset);
    const hasAborts = this.aborts.table.count > 0;
    const indexes: Indexes = {
      offset: this.offsets.table.unpersisted(),
      time: this.times.table.unpersisted(),
      producerSnapshot: encodeProducerSnapshot(this.producers.entries(), checksum),
      leaderEpoch: history.toFile(),
      transaction: hasAborts ? this.aborts.table.unpersisted() : null,
    };
    const pieces = this.runs.map(({ bytes, start, end }) => bytes.subarray(start, end));
    const log = pieces.reduce((sum, piece) => checksum.crc32c(piece, sum), 0);
    const checksums = { log, indexes: indexesChecksum(indexes) };
    const place = { segmentId, startOffset, endOffset, sizeBytes };
    const hasGaps = this.recordCount <= endOffset - startOffset;
    return {
      entry: { ...place, maxTimestampMs, leaderEpochs, hasAborts, hasDelayMarks, hasGaps, checksums },
      content: { ...indexes, log: streamOf(pieces) },
    };
  }
}

/** Releases each piece once it has been yielded. */
async function* streamOf(pieces: Uint8Array[]): AsyncGenerator<Uint8Array> {
  for (let piece = pieces.shift(); piece !== undefined; piece = pieces.shift()) yield piece;
}
