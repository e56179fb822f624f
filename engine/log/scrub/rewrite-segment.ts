import { pause } from '../../base/pause.ts';
import { completed, promised } from '../../base/promised.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchBaseOffset, batchNextOffset, batchSizeBytes } from '../../protocol/records/batch-view.ts';
import { isIntactStoredBatch, isLegacyBatch } from '../../protocol/records/old-batches.ts';
import { LogError } from '../common/log-error.ts';
import { CleanedWriter } from '../compaction/cleaned-writer.ts';
import { swapInSegment } from '../compaction/replace-segments.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import type { CorruptRange } from '../segments/corrupt-ranges.ts';
import type { Segment } from '../segments/segment.ts';
import { readFromDisk, SegmentWindow, windowBytes } from '../segments/segment-window.ts';
import type { LogState } from '../state/log-state.ts';

export interface Replacement {
  readonly range: CorruptRange;
  readonly batches: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

/**
 * Writes a copy of a sealed segment with new indexes and with `replacements` in place of its corrupt ranges, and swaps
 * it in like a compacted segment. The old files stay until every batch of the copy has been verified and is durable.
 * It counts as the log's cleaning, so truncation, deletion and shutdown stop it.
 */
export async function rewriteSegment(
  state: LogState,
  segment: Segment,
  replacements: readonly Replacement[],
  aborted: readonly AbortedTransaction[],
): Promise<void> {
  let isStopped = state.maintenance.cleaning !== null;
  const requireCurrent = (): void => {
    if (isStopped || segment.isGone || state.isClosed || state.violation() !== null)
      throw new LogError('gone', `${segment.file.path} has changed`);
  };
  requireCurrent();
  state.maintenance.beginCleaning({ whenEnded: [], stop: () => (isStopped = true) });
  const { baseOffset } = segment;
  const writer = new CleanedWriter(state.disk, state.directory, baseOffset, state.config.indexIntervalBytes);
  let isFinished = false;
  try {
    await writer.begin();
    for (const transaction of aborted) writer.recordAbort(transaction);
    let nextOffset = baseOffset;
    for await (const batch of splice(state, segment, replacements)) {
      requireCurrent();
      const isIntact = !isLegacyBatch(batch, 0) && isIntactStoredBatch(batch, 0, state.environment.checksum);
      if (!isIntact || batchBaseOffset(batch, 0) < nextOffset) throw cannotCopy(segment);
      nextOffset = batchNextOffset(batch, 0);
      await writer.append(batch);
    }
    const cleaned = { ...(await writer.finish()), baseOffset, sources: [baseOffset] };
    isFinished = true;
    await completed((done) => state.flushes.run(() => done(null)));
    try {
      requireCurrent();
      await promised((done) => swapInSegment(state, cleaned, state.segments.indexOf(segment), done));
    } finally {
      state.flushes.release();
    }
  } catch (error) {
    if (state.disk.isOnline()) await writer.discard(isFinished);
    throw error;
  } finally {
    state.maintenance.endCleaning();
  }
}

export async function* splice(state: LogState, segment: Segment, replacements: readonly Replacement[]) {
  let fromBytes = 0;
  for (const { range, batches } of replacements) {
    yield* storedBatches(state, segment, fromBytes, range.fromBytes);
    yield* batches;
    fromBytes = range.toBytes;
  }
  yield* storedBatches(state, segment, fromBytes, segment.sizeBytes);
}

async function* storedBatches(state: LogState, segment: Segment, fromBytes: number, toBytes: number) {
  const read = (positionBytes: number, lengthBytes: number) => readSegment(state, segment, positionBytes, lengthBytes);
  const window = new SegmentWindow(read, toBytes);
  for (let position = fromBytes; position < toBytes; ) {
    if (!window.has(position, batchHeaderBytes)) await window.moveTo(position);
    const at = position - window.startBytes;
    const sizeBytes = batchSizeBytes(window.bytes, at);
    if (sizeBytes < batchHeaderBytes || position + sizeBytes > toBytes) throw cannotCopy(segment);
    yield window.has(position, sizeBytes) ? window.bytes.subarray(at, at + sizeBytes) : await read(position, sizeBytes);
    position += sizeBytes;
  }
}

/** Reads from a segment of an open log, and lets the shard serve other requests after a large read. */
export async function readSegment(state: LogState, segment: Segment, positionBytes: number, lengthBytes: number) {
  if (segment.isGone || state.isClosed) throw new LogError('gone', `${segment.file.path} has changed`);
  const bytes = await readFromDisk(state.disk, segment.file)(positionBytes, lengthBytes);
  if (lengthBytes >= windowBytes) await pause(state.environment.clock, 0);
  return bytes;
}

function cannotCopy({ file }: Segment): LogError {
  return new LogError('corrupt', `${file.path} has a batch that is corrupt or in a format from before Kafka 0.11`);
}
