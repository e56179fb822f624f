import { getWide, putWide } from '../../base/words.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { FetchReader } from '../../protocol/fetch-reader.ts';
import type { TierPage } from '../common/replica-tier.ts';
import type { Partition } from '../partition/partition.ts';
import { failEntry } from './fetch-entries.ts';
import { fetchEntry } from './fetch-entry.ts';
import { partOf, tierPage } from './tier.ts';

/**
 * Fills the entry of a fetch below the local log start offset, and returns the page to respond from if it is loaded.
 * `skipped`: compaction left no records at the entry's offset, so the offset was advanced.
 */
export function evaluateInTier(
  words: Int32Array,
  at: number,
  partition: Partition,
  reader: FetchReader,
): TierPage | 'skipped' | null {
  if (reader.replicaId >= 0) {
    // The follower needs the log start, so the offsets stay in the entry.
    words[at + fetchEntry.errorCode] = errorCode.OFFSET_MOVED_TO_TIERED_STORAGE;
    return null;
  }
  const offset = getWide(words, at + fetchEntry.fetchOffset);
  const maxBytes = words[at + fetchEntry.maxBytes]!;
  if (reader.readCommitted && offset >= partition.log.lastStableOffset) return null;
  const page = tierPage(partition, offset, maxBytes, reader.readCommitted);
  if (typeof page === 'number') failEntry(words, at, page);
  if (page === null || typeof page === 'number') return null;
  const { bytes, firstBatchBytes } = partOf(page, offset, maxBytes, false);
  if (firstBatchBytes === 0) {
    partition.host.tier?.served(partition, page, page.upTo);
    putWide(words, at + fetchEntry.fetchOffset, page.upTo);
    words[at + fetchEntry.lastFetchedEpoch] = -1;
    return 'skipped';
  }
  words[at + fetchEntry.readable] = Math.max(bytes.length > 0 ? bytes.length : maxBytes, 1);
  words[at + fetchEntry.firstBatch] = firstBatchBytes;
  return page;
}
