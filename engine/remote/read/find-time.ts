import { findTimeInBatch, noSuchOffset, type OffsetAndTimestamp, type RecordCodecs } from '../../log/offset-lookup.ts';
import { batchSizeBytes } from '../../protocol/records/batch-view.ts';
import type { MatchingSegment, PartitionCatalog } from '../partition-catalog.ts';
import type { RequestingLog, TimeRequest } from './requests.ts';
import type { SegmentRange, SegmentReader } from './segment-reader.ts';

/** The time index points close to the record, so reads can be small. */
const scanBytes = 256 * 1024;

/** Finds the first remote record at or after a timestamp, using the catalog to skip segments. */
export async function findTime(
  reader: SegmentReader,
  codecs: RecordCodecs,
  catalog: PartitionCatalog,
  { log, timestampMs, isGreatest }: TimeRequest,
): Promise<OffsetAndTimestamp> {
  let wantedMs = timestampMs;
  if (isGreatest)
    for (const { segment } of rangesOf(catalog, log)) wantedMs = Math.max(wantedMs, segment.maxTimestampMs);
  for (const range of rangesOf(catalog, log)) {
    if (range.segment.maxTimestampMs < wantedMs) continue;
    const found = await findInSegment(reader, codecs, range, wantedMs);
    if (found === null) continue;
    const leaderEpoch = log.epochs.findLast(({ startOffset }) => startOffset <= found.offset)?.epoch ?? -1;
    return { ...found, leaderEpoch };
  }
  return noSuchOffset;
}

function* rangesOf(catalog: PartitionCatalog, log: RequestingLog): Generator<SegmentRange> {
  for (let offset = log.logStartOffset; offset < log.localLogStartOffset; ) {
    const found: MatchingSegment | undefined = catalog.next(offset, log);
    if (found === undefined) return;
    yield { segment: found.segment, offset, bound: found.endOffset + 1 };
    offset = found.endOffset + 1;
  }
}

async function findInSegment(reader: SegmentReader, codecs: RecordCodecs, range: SegmentRange, timestampMs: number) {
  const { segment, bound } = range;
  const times = await reader.indexes.times(segment);
  const entry = times.indexFor(timestampMs);
  let offset = Math.max(range.offset, entry < 0 ? segment.startOffset : times.offsetAt(entry));
  while (offset < bound) {
    const position = await reader.positionFor(segment, offset);
    const { bytes, upTo } = await reader.read({ segment, offset, bound }, position, scanBytes);
    for (let at = 0; at < bytes.length; at += batchSizeBytes(bytes, at)) {
      const batch = bytes.subarray(at, at + batchSizeBytes(bytes, at));
      const found = findTimeInBatch(codecs, batch, timestampMs, range.offset);
      if (found !== null) return found;
    }
    if (upTo === offset) break;
    offset = upTo;
  }
  return null;
}
