import {
  findTimeInBatch,
  maxTimeInBatch,
  noSuchOffset,
  type OffsetAndTimestamp,
  type RecordCodecs,
} from '../../log/read/offset-lookup.ts';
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
  const ranges = [...rangesOf(catalog, log)];
  const findFrom = async (wantedMs: number): Promise<OffsetAndTimestamp | null> => {
    for (const range of ranges) {
      if (range.segment.maxTimestampMs < wantedMs) continue;
      const found = await findInSegment(reader, codecs, range, wantedMs);
      if (found === null) continue;
      const leaderEpoch = log.epochs.findLast(({ startOffset }) => startOffset <= found.offset)?.epoch ?? -1;
      return { ...found, leaderEpoch };
    }
    return null;
  };
  if (!isGreatest || ranges.length === 0) return (await findFrom(timestampMs)) ?? noSuchOffset;
  const [first, ...others] = ranges;
  let greatestMs = others.reduce((max, { segment }) => Math.max(max, segment.maxTimestampMs), timestampMs);
  const found = await findFrom(Math.max(greatestMs, first.segment.maxTimestampMs));
  if (found !== null || first.offset === first.segment.startOffset) return found ?? noSuchOffset;
  // DeleteRecords has removed the latest record of the first segment.
  for await (const batch of batchesOf(reader, first, first.offset)) {
    greatestMs = Math.max(greatestMs, maxTimeInBatch(codecs, batch, first.offset));
  }
  return (await findFrom(greatestMs)) ?? noSuchOffset;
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
  const times = await reader.indexes.times(range.segment);
  const entry = times.indexFor(timestampMs);
  const fromOffset = Math.max(range.offset, entry < 0 ? range.segment.startOffset : times.offsetAt(entry));
  for await (const batch of batchesOf(reader, range, fromOffset)) {
    const found = findTimeInBatch(codecs, batch, timestampMs, range.offset);
    if (found !== null) return found;
  }
  return null;
}

async function* batchesOf(reader: SegmentReader, { segment, bound }: SegmentRange, fromOffset: number) {
  for (let offset = fromOffset; offset < bound; ) {
    const position = await reader.positionFor(segment, offset);
    const { bytes, upTo } = await reader.read({ segment, offset, bound }, position, scanBytes);
    for (let at = 0; at < bytes.length; at += batchSizeBytes(bytes, at)) {
      yield bytes.subarray(at, at + batchSizeBytes(bytes, at));
    }
    if (upTo === offset) return;
    offset = upTo;
  }
}
