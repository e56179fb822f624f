import { type CompressionCodec, CompressionError, compressionCodec } from '../../base/codec.ts';
import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchCodec,
  batchLastOffset,
  batchMaxTimestamp,
  batchSizeBytes,
} from '../../protocol/records/batch-view.ts';
import { isLegacyBatch, StoredHeader } from '../../protocol/records/old-batches.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { upgradeLegacyBatch } from '../../protocol/records/upgrade-legacy-batch.ts';
import { type Finished, type LogDone, LogError } from '../common/log-error.ts';
import { corruptAt, findBatch } from '../lookup/find-batch.ts';
import { missingRecords } from '../lookup/gaps.ts';
import { loadIndexes, loadMaxTimestamp } from '../lookup/index-loader.ts';
import { findEntry, findPosition } from '../lookup/index-lookup.ts';
import { type BatchVisitor, scanOrFail, scanRequest } from '../segments/batch-scanner.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogEnvironment } from '../state/log-environment.ts';
import type { LogState } from '../state/log-state.ts';

/** Special timestamps of ListOffsets, which name a position in the log. */
export const lookupTimestamp = {
  latest: -1,
  earliest: -2,
  maxTimestamp: -3,
  earliestLocal: -4,
  latestTiered: -5,
  earliestPendingUpload: -6,
} as const;

/** Whether the lookup searches by timestamp; the other special values name a position in the log. */
export function searchesRecord(timestampMs: number): boolean {
  return timestampMs >= 0 || timestampMs === lookupTimestamp.maxTimestamp;
}

/** `offset` is -1 if no record matches. */
export interface OffsetAndTimestamp {
  readonly offset: number;
  /** -1 for all special lookups except `maxTimestamp`. */
  readonly timestampMs: number;
  readonly leaderEpoch: number;
}

export const noSuchOffset: OffsetAndTimestamp = { offset: -1, timestampMs: -1, leaderEpoch: -1 };

/**
 * The first record with a timestamp at or after `timestampMs`, or the special position. `latest` is the end of the log;
 * the replica layer applies the limits (high watermark, last stable offset).
 */
export function lookUpOffset(state: LogState, timestampMs: number, done: LogDone<OffsetAndTimestamp>) {
  switch (timestampMs) {
    case lookupTimestamp.latest:
      return done(null, { offset: state.offsets.logEndOffset, timestampMs: -1, leaderEpoch: state.epochs.latestEpoch });
    case lookupTimestamp.earliest:
      return done(null, resultAt(state, state.offsets.logStartOffset, -1));
    case lookupTimestamp.earliestLocal:
      return done(null, resultAt(state, state.localLogStartOffset, -1));
    case lookupTimestamp.latestTiered:
    case lookupTimestamp.earliestPendingUpload:
      return done(null, noSuchOffset);
    case lookupTimestamp.maxTimestamp:
      return lookUpMaxTimestamp(state, done);
    default:
      return timestampMs < 0 ? done(null, noSuchOffset) : lookUpTimestamp(state, timestampMs, done);
  }
}

function resultAt(state: LogState, offset: number, timestampMs: number): OffsetAndTimestamp {
  // Epochs are known from the log start on.
  const leaderEpoch = state.epochs.epochForOffset(Math.max(offset, state.offsets.logStartOffset));
  return { offset, timestampMs, leaderEpoch };
}

/** The greatest timestamp of a segment, and the last offset of the first batch that has it; -1 if there is none. */
interface Latest {
  readonly segment: Segment | null;
  readonly timestampMs: number;
  readonly offset: number;
}

/** Scans the segment with the log start offset only if DeleteRecords has removed its latest record. */
function lookUpMaxTimestamp(state: LogState, done: LogDone<OffsetAndTimestamp>, skipsDeleted = false) {
  findLatest(state, skipsDeleted, (error, { segment, timestampMs, offset }) => {
    if (error !== null) return done(error, noSuchOffset);
    // If no record has a timestamp, return the first record.
    if (segment === null) return lookUpTimestamp(state, -1, done);
    return findInSegment(state, segment, timestampMs, (findError, found) => {
      if (findError !== null || found !== null) return done(findError, found ?? noSuchOffset);
      if (!skipsDeleted && segment.baseOffset < state.offsets.logStartOffset)
        return lookUpMaxTimestamp(state, done, true);
      // Compaction has removed the record itself, and no other record has its timestamp.
      return done(null, resultAt(state, Math.max(offset, state.offsets.logStartOffset), timestampMs));
    });
  });
}

function findLatest(state: LogState, skipsDeleted: boolean, done: LogDone<Latest>) {
  const segments = [...state.segments];
  let index = 0;
  let best: Latest = { segment: null, timestampMs: -1, offset: -1 };
  repeat((again) => {
    const segment = segments[index++];
    if (segment === undefined) return done(null, best);
    const find = skipsDeleted && segment.baseOffset < state.offsets.logStartOffset ? latestRemaining : latestOf;
    return find(state, segment, (error, latest) => {
      if (error !== null) return done(error, best);
      if (latest.timestampMs > best.timestampMs) best = latest;
      return again();
    });
  });
}

function latestOf(state: LogState, segment: Segment, done: LogDone<Latest>) {
  loadMaxTimestamp(state, segment, (error) => {
    const { maxTimestampMs: timestampMs, offsetOfMaxTimestamp: offset } = segment.times;
    // The known maximum covers all staged batches, which must not be visible before they are written.
    if (error !== null || segment.size.isWritten() || segment.indexes === null)
      return done(error, { segment, timestampMs, offset });
    return latestWritten(state, segment, done);
  });
}

/** Finds the max timestamp of a segment's records from the log start offset on. */
function latestRemaining(state: LogState, segment: Segment, respond: LogDone<Latest>) {
  const done = segment.held(respond);
  const startOffset = state.offsets.logStartOffset;
  let best: Latest = { segment, timestampMs: -1, offset: -1 };
  /** The batch that has both deleted and remaining records. */
  let split: { readonly positionBytes: number; readonly sizeBytes: number } | null = null;
  const visit: BatchVisitor = (bytes, start, sizeBytes, positionBytes) => {
    const [offset, timestampMs] = [batchLastOffset(bytes, start), batchMaxTimestamp(bytes, start)];
    if (offset < startOffset) return true;
    if (batchBaseOffset(bytes, start) < startOffset) split = { positionBytes, sizeBytes };
    else if (timestampMs > best.timestampMs) best = { segment, timestampMs, offset };
    return true;
  };
  const readSplit: Finished = (scanError) => {
    if (scanError !== null || split === null) return done(scanError, best);
    return readBatch(state, segment, split.positionBytes, split.sizeBytes, (error, batch) => {
      const timestampMs = error === null ? maxTimeInBatch(state.environment, batch, startOffset) : -1;
      done(error, timestampMs >= best.timestampMs ? { segment, timestampMs, offset: startOffset } : best);
    });
  };
  loadIndexes(state, segment, (error) => {
    if (error !== null) return done(error, best);
    if (segment.isGone || segment.indexes === null) return done(null, best);
    return findPosition(state, segment, segment.indexes.offsets, startOffset, (fromBytes) =>
      scanOrFail(state.disk, scanRequest(segment, fromBytes, logLimits.lookupChunkBytes), visit, readSplit),
    );
  });
}

/** Finds the max timestamp of the written batches, by scanning from their last index entries. */
function latestWritten(state: LogState, segment: Segment, respond: LogDone<Latest>) {
  const { offsets, times } = segment.indexes!;
  const done = segment.held(respond);
  const entry = times.indexBefore(state.offsets.logEndOffset);
  let timestampMs = entry < 0 ? -1 : times.timestampAt(entry);
  let offset = entry < 0 ? -1 : times.offsetAt(entry);
  const fromOffset = times.table.isEvicted(entry) ? offset : state.offsets.logEndOffset - 1;
  const request = scanRequest(segment, offsets.positionFor(fromOffset), logLimits.lookupChunkBytes);
  const visit: BatchVisitor = (bytes, start) => {
    if (batchMaxTimestamp(bytes, start) > timestampMs) {
      timestampMs = batchMaxTimestamp(bytes, start);
      offset = batchLastOffset(bytes, start);
    }
    return true;
  };
  scanOrFail(state.disk, request, visit, (error) => done(error, { segment, timestampMs, offset }));
}

/**
 * Records before the log start offset are skipped, even if their segment still exists. Apache Kafka instead reports no
 * match until it has removed that segment, some minutes later.
 */
function lookUpTimestamp(state: LogState, timestampMs: number, done: LogDone<OffsetAndTimestamp>) {
  const segments = [...state.segments];
  let index = 0;
  repeat((again) => {
    const segment = segments[index++];
    if (segment === undefined) return done(null, noSuchOffset);
    return loadMaxTimestamp(state, segment, (error) => {
      if (error !== null) return done(error, noSuchOffset);
      if (segment.isGone) return done(new LogError('gone', segment.file.path), noSuchOffset);
      // Without its time index, a missing segment may have had any timestamp.
      const missing =
        segment.sizeBytes === 0 && segment.times.maxTimestampMs < 0 ? missingRecords(state, segment, 0) : null;
      if (missing !== null) return done(missing, noSuchOffset);
      if (segment.times.maxTimestampMs < timestampMs) return again();
      return findInSegment(state, segment, timestampMs, (findError, found) => {
        if (findError !== null || found !== null) return done(findError, found ?? noSuchOffset);
        return checkEnd(state, segment, (endError) => (endError === null ? again() : done(endError, noSuchOffset)));
      });
    });
  });
}

/** Fails if the batch with the segment's greatest timestamp was lost with the end of its file. */
function checkEnd(state: LogState, segment: Segment, done: Finished) {
  const { indexes } = segment;
  const offset = segment.times.offsetOfMaxTimestamp;
  const missing = offset < state.offsets.logStartOffset ? null : missingRecords(state, segment, offset);
  if (missing === null || indexes === null || segment.isGone) return done(null);
  return findBatch(state, segment, indexes.offsets, offset, (error, batch) =>
    done(error ?? (batch.sizeBytes === 0 ? missing : null)),
  );
}

/** The first record of a segment, from the log start offset on, with a timestamp at or after the one given. */
function findInSegment(state: LogState, segment: Segment, timestampMs: number, respond: LogDone<Match>) {
  const done = segment.held(respond);
  const startOffset = state.offsets.logStartOffset;
  loadIndexes(state, segment, (loadError) => {
    if (loadError !== null) return done(loadError, null);
    if (segment.isGone || segment.indexes === null) return done(new LogError('gone', segment.file.path), null);
    const { offsets, times } = segment.indexes;
    const search = () => times.indexFor(timestampMs);
    const scan = (fromBytes: number) => scanForTime(state, segment, { fromBytes, timestampMs, startOffset }, done);
    return findEntry(state, segment, times, search, (entry) => {
      const indexed = entry < 0 ? segment.baseOffset : times.offsetAt(entry);
      findPosition(state, segment, offsets, Math.max(indexed, startOffset), scan);
    });
  });
}

type Match = OffsetAndTimestamp | null;
type TimeScan = Readonly<Record<'fromBytes' | 'timestampMs' | 'startOffset', number>>;

/** A batch whose header matches may have no matching record left, so the scan then continues after it. */
function scanForTime(state: LogState, segment: Segment, scan: TimeScan, done: LogDone<Match>): void {
  const { timestampMs, startOffset } = scan;
  let { fromBytes } = scan;
  repeat((again) => {
    let sizeBytes = 0;
    const visit: BatchVisitor = (bytes, at, length, positionBytes) => {
      if (batchMaxTimestamp(bytes, at) < timestampMs || batchLastOffset(bytes, at) < startOffset) return true;
      [fromBytes, sizeBytes] = [positionBytes, length];
      return false;
    };
    scanOrFail(state.disk, scanRequest(segment, fromBytes, logLimits.lookupChunkBytes), visit, (scanError) => {
      if (scanError !== null || sizeBytes === 0) return done(scanError, null);
      return readBatch(state, segment, fromBytes, sizeBytes, (error, batch) => {
        if (error !== null) return done(error, null);
        const found = findTimeInBatch(state.environment, batch, timestampMs, startOffset);
        fromBytes += sizeBytes;
        return found === null ? again() : done(null, resultAt(state, found.offset, found.timestampMs));
      });
    });
  });
}

/** Reads only the beginning of a very large batch. */
function readBatch(
  { disk }: LogState,
  segment: Segment,
  atBytes: number,
  sizeBytes: number,
  done: LogDone<Uint8Array>,
) {
  const batch = new Uint8Array(Math.min(sizeBytes, logLimits.lookupBatchBytes));
  disk.read(segment.file, atBytes, batch, false, (error, read) =>
    done(error ?? (read < batch.length ? corruptAt(segment, atBytes) : null), batch),
  );
}

export type RecordCodecs = Pick<LogEnvironment, 'checksum' | 'compression'>;

/** Falls back to the batch's first offset if its records cannot be read or `batch` is incomplete. */
export function findTimeInBatch(
  codecs: RecordCodecs,
  batch: Uint8Array,
  timestampMs: number,
  startOffset: number,
): Omit<OffsetAndTimestamp, 'leaderEpoch'> | null {
  const header = new StoredHeader().open(batch, 0, startOffset);
  const offset = Math.max(batchBaseOffset(header.bytes, header.at), startOffset);
  const whole = { offset, timestampMs: batchMaxTimestamp(header.bytes, header.at) };
  if (whole.timestampMs < timestampMs) return null;
  const cursor = batch.length < batchSizeBytes(batch, 0) ? null : openRecords(codecs, batch);
  if (cursor === null) return whole;
  while (cursor.next()) {
    if (cursor.timestampMs < timestampMs || cursor.offset < startOffset) continue;
    return { offset: cursor.offset, timestampMs: cursor.timestampMs };
  }
  return cursor.fault === null ? null : whole;
}

/** The max timestamp from `startOffset` on. Falls back to that of the whole batch, as `findTimeInBatch` does. */
export function maxTimeInBatch(codecs: RecordCodecs, batch: Uint8Array, startOffset: number): number {
  const header = new StoredHeader().open(batch, 0, startOffset);
  const ofWhole = batchMaxTimestamp(header.bytes, header.at);
  const cursor = batch.length < batchSizeBytes(batch, 0) ? null : openRecords(codecs, batch);
  if (cursor === null) return ofWhole;
  let maxMs = -1;
  while (cursor.next()) if (cursor.offset >= startOffset) maxMs = Math.max(maxMs, cursor.timestampMs);
  return cursor.fault === null ? maxMs : ofWhole;
}

/** Null if the records cannot be decompressed within the limit. */
function openRecords({ checksum, compression }: RecordCodecs, batch: Uint8Array): RecordCursor | null {
  const cursor = new RecordCursor();
  try {
    const codec = batchCodec(batch, 0) as CompressionCodec;
    const maxBytes = logLimits.lookupBatchBytes;
    if (isLegacyBatch(batch, 0)) cursor.openBatch(upgradeLegacyBatch(batch, 0, 0, checksum, compression, maxBytes), 0);
    else if (codec === compressionCodec.none) cursor.openBatch(batch, 0);
    else if (codec > compressionCodec.zstd) return null;
    else cursor.openInflated(batch, 0, compression.decompress(codec, batch.subarray(batchHeaderBytes), maxBytes));
    return cursor;
  } catch (error) {
    if (error instanceof CompressionError) return null;
    throw error;
  }
}
