/** Asks the other replicas whether a gap, which nothing local shows to be damage, should have records. */

import { BatchRecords } from '../../log/compaction/batch-records.ts';
import { CleaningError } from '../../log/compaction/cleaning-error.ts';
import { readEndTransactionMarker } from '../../log/producers/control-record.ts';
import type { OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import * as view from '../../protocol/records/batch-view.ts';
import { isLegacyBatch } from '../../protocol/records/old-batches.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { ReplicaCopies } from './replica-copies.ts';
import type { RepairContext } from './segment-repair.ts';

/** One surviving record is enough, so a sample of the gap's keys will do. */
const maxKeys = 1000;

/** Returns the gaps in which another replica has records that compaction would have kept. */
export async function damagedGaps<Gap extends OffsetSpan>(
  context: RepairContext,
  gaps: readonly Gap[],
): Promise<Gap[]> {
  const { partition, replicaSet } = context;
  const { log, logConfig, host } = partition;
  const copies = new ReplicaCopies(context);
  async function* batchesOf(node: number, firstOffset: number): AsyncGenerator<Uint8Array> {
    for (let offset = Math.max(firstOffset, log.logStartOffset); offset < log.logEndOffset; ) {
      const batches = await copies.from(node, offset);
      if (batches.length === 0 || batches.some((batch) => isLegacyBatch(batch, 0))) return;
      yield* batches;
      offset = view.batchNextOffset(batches.at(-1)!, 0);
    }
  }
  // Several gaps suggest that the topic was once compacted.
  const isUncompacted = !logConfig.cleanupCompact && log.cleanedOffset === 0 && gaps.length === 1;
  // A replica that lags may not have the records that supersede those of the gap.
  const isInSync = replicaSet().isr.includes(host.replication.nodeId);
  const isDamaged = async (gap: Gap): Promise<boolean> => {
    for (const node of copies.others) {
      if (isUncompacted && (await isComplete(batchesOf(node, gap.firstOffset), gap, log.logStartOffset))) return true;
      if (isInSync && (await hasCurrentRecord(batchesOf(node, gap.firstOffset), gap, partition))) return true;
    }
    return copies.unavailable.size > 0 && log.lookup.isKnownCorrupt(gap.firstOffset);
  };
  const damaged: Gap[] = [];
  for (const gap of gaps) if (await isDamaged(gap)) damaged.push(gap);
  return damaged;
}

/** Whether there is a record for each offset of the gap. */
async function isComplete(batches: AsyncIterable<Uint8Array>, gap: OffsetSpan, startOffset: number): Promise<boolean> {
  let offset = Math.max(gap.firstOffset, startOffset);
  for await (const batch of batches) {
    const isFull = view.batchRecordCount(batch, 0) === view.batchLastOffsetDelta(batch, 0) + 1;
    if (!isFull || view.batchBaseOffset(batch, 0) > offset) return false;
    offset = view.batchNextOffset(batch, 0);
    if (offset >= gap.nextOffset) return true;
  }
  return false;
}

/** Whether the gap has a committed value whose key does not occur again. In doubt, there is none. */
async function hasCurrentRecord(
  batches: AsyncIterable<Uint8Array>,
  gap: OffsetSpan,
  { log, logConfig, host }: Partition,
): Promise<boolean> {
  const endOffset = Math.max(log.highWatermark, gap.nextOffset);
  const records = new BatchRecords(host.compression);
  /** By the checksum of the key: the producer whose marker is still to come, or null. */
  const current = new Map<number, bigint | null>();
  for await (const batch of batches) {
    const isInGap = view.batchBaseOffset(batch, 0) < gap.nextOffset;
    if (!isInGap && current.size === 0) return false;
    const producer = view.batchIsTransactional(batch, 0) ? view.batchProducerId(batch, 0) : null;
    if (view.batchIsControl(batch, 0)) endTransaction(current, batch);
    else if (!canOpen(records, batch)) return false;
    else {
      for (const { cursor } = records; cursor.next(); ) {
        const { bytes, keyAt, keyLength, valueLength } = cursor;
        // Compaction removes records without a key, so they count only in other topics.
        const key = keyLength < 0 ? -1 : host.checksum.crc32c(bytes, 0, keyAt, keyAt + keyLength);
        if (key >= 0) current.delete(key);
        const isKept = key < 0 ? !logConfig.cleanupCompact && log.cleanedOffset === 0 : valueLength >= 0;
        if (isInGap && isKept && current.size < maxKeys) current.set(key, producer);
      }
    }
    if (view.batchNextOffset(batch, 0) >= endOffset) return [...current.values()].includes(null);
  }
  return false;
}

function canOpen(records: BatchRecords, batch: Uint8Array): boolean {
  try {
    return records.open(batch, 0);
  } catch (error) {
    if (error instanceof CleaningError) return false;
    throw error;
  }
}

function endTransaction(current: Map<number, bigint | null>, marker: Uint8Array): void {
  const isCommit = view.batchRecordCount(marker, 0) > 0 && readEndTransactionMarker(marker, 0)?.isAbort === false;
  const ended = view.batchProducerId(marker, 0);
  for (const [key, producer] of current) {
    if (producer !== ended) continue;
    if (isCommit) current.set(key, null);
    else current.delete(key);
  }
}
