import { StoreError } from '../../base/object-store.ts';
import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import type { MatchingSegment, PartitionCatalog } from '../partition-catalog.ts';
import type { ReadPage, RequestingLog, TieredPageRequest } from './requests.ts';
import type { SegmentReader } from './segment-reader.ts';

/** How many segments after the current one are read ahead, however small they are. */
const maxSegmentsAhead = 4;

/** The segment that has this offset in the history of the log. */
export function segmentWith(
  catalog: PartitionCatalog | undefined,
  log: RequestingLog,
  offset: number,
): MatchingSegment | undefined {
  const found = catalog?.next(offset, log);
  return found !== undefined && found.segment.startOffset <= offset ? found : undefined;
}

/** Reads a page from `first`, which contains the offset. A page never extends beyond its segment. */
export async function readPage(
  reader: SegmentReader,
  catalog: PartitionCatalog,
  first: MatchingSegment,
  request: TieredPageRequest,
): Promise<ReadPage> {
  const { log, offset, maxBytes, aheadBytes } = request;
  const { segment } = first;
  const position = await reader.positionFor(segment, offset);
  if (aheadBytes > 0) readAhead(reader, catalog, log, first, position, maxBytes + aheadBytes);
  const range = { segment, offset, bound: Math.min(request.bound, first.endOffset + 1) };
  const { bytes, upTo, hasDelayMarks, hasTransactions } = await reader.read(range, position, maxBytes, request.into);
  const aborted: AbortedTransaction[] = [];
  const needsAborted = request.readsCommitted && hasTransactions;
  const markersFrom = needsAborted ? await collectAborted(reader, catalog, log, offset, upTo, aborted) : -1;
  return { bytes, upTo, hasDelayMarks, aborted, markersFrom };
}

function readAhead(
  reader: SegmentReader,
  catalog: PartitionCatalog,
  log: RequestingLog,
  first: MatchingSegment,
  position: number,
  lengthBytes: number,
): void {
  let current: MatchingSegment | undefined = first;
  let [startBytes, leftBytes] = [position, lengthBytes];
  for (let count = 0; current !== undefined && leftBytes > 0 && count <= maxSegmentsAhead; count++) {
    if (!reader.bytes.readAhead(current.segment, startBytes, leftBytes)) return;
    leftBytes -= current.segment.sizeBytes - startBytes;
    startBytes = 0;
    const next: number = current.endOffset + 1;
    current = next < log.localLogStartOffset ? segmentWith(catalog, log, next) : undefined;
    // If the next segment overlaps this one, the reader's position in it is unknown without the index.
    if (current?.segment.startOffset !== next) return;
  }
}

/**
 * Adds the aborted transactions that overlap the offsets from `from` to before `upTo`. A marker may lie any number of
 * segments later. Returns the offset from which the search goes on in the local log, or -1 if it is complete.
 */
async function collectAborted(
  reader: SegmentReader,
  catalog: PartitionCatalog,
  log: RequestingLog,
  from: number,
  upTo: number,
  aborted: AbortedTransaction[],
): Promise<number> {
  let offset = from;
  while (offset < log.localLogStartOffset) {
    const current = segmentWith(catalog, log, offset);
    if (current === undefined) {
      const name = `${log.topic}-${log.partition}`;
      throw new StoreError(
        'missing',
        `no segment of ${name} has offset ${offset}, so aborted transactions are unknown`,
      );
    }
    const { segment, endOffset } = current;
    if (!segment.isTransactionIndexEmpty) {
      const found: AbortedTransaction[] = [];
      const isComplete = (await reader.indexes.transactions(segment)).collect(offset, upTo, found);
      for (const transaction of found) if (transaction.lastOffset <= endOffset) aborted.push(transaction);
      // Markers beyond the agreed end belong to another history, and say nothing about this one.
      if (isComplete && endOffset === segment.endOffset) return -1;
    }
    offset = endOffset + 1;
  }
  return offset;
}
