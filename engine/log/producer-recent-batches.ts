import { logLimits } from '../base/limits.ts';
import { batchLayout } from '../protocol/batch-layout.ts';
import {
  batchBaseSequence,
  batchIsControl,
  batchLastOffset,
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchProducerEpoch,
} from '../protocol/records/batch-view.ts';
import { scanBatches, scanRequest } from './batch-scanner.ts';
import type { Finished } from './log-error.ts';
import type { LogState } from './log-state.ts';
import { ProducerEntry } from './producer-entry.ts';
import { type ProducerKey, readProducerKey } from './producer-key.ts';

/**
 * Recovers the last five batches of each producer. A snapshot has only the last one, but a producer that lost its
 * broker may retry its last five, which would be rejected as out of order if they were unknown. Only the last batches
 * of the log are searched, because producers do not retry older ones.
 */
export function recoverRecentBatches(state: LogState, done: Finished) {
  const segment = state.activeSegment;
  const offsets = segment?.indexes?.offsets;
  const endOffset = state.producers.mapEndOffset;
  if (!segment || offsets === undefined || endOffset <= segment.baseOffset) return done(null);
  if (state.producers.size === 0) return done(null);
  const entry = offsets.indexFor(endOffset - 1) - logLimits.recalledIndexEntries;
  const recalled = new Map<ProducerKey, ProducerEntry>();
  return scanBatches(
    state.disk,
    scanRequest(segment, entry < 0 ? 0 : offsets.positionAt(entry), logLimits.scanChunkBytes),
    (bytes, at) => {
      if (batchLastOffset(bytes, at) >= endOffset) return false;
      if (!batchIsControl(bytes, at)) remember(recalled, bytes, at);
      return true;
    },
    (error) => {
      if (error === null) for (const [producerId, batches] of recalled) state.producers.recall(producerId, batches);
      done(error);
    },
  );
}

function remember(recalled: Map<ProducerKey, ProducerEntry>, bytes: Uint8Array, at: number): void {
  const producerId = readProducerKey(bytes, at + batchLayout.producerId);
  if (producerId < 0) return;
  let entry = recalled.get(producerId);
  if (entry === undefined) {
    entry = new ProducerEntry();
    recalled.set(producerId, entry);
  }
  entry.addBatchOf(
    batchProducerEpoch(bytes, at),
    batchBaseSequence(bytes, at),
    batchLastOffset(bytes, at),
    batchLastOffsetDelta(bytes, at),
    batchMaxTimestamp(bytes, at),
  );
}
