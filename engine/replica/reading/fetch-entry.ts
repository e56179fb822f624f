import { getWide, putWide } from '../../base/words.ts';
import type { SourceCompaction } from '../../protocol/compaction-state.ts';

/**
 * The layout of one Fetch partition in Int32 words, either in a list chunk sent between threads or in the requesting
 * thread's memory. Offsets take two words. The partition's owner writes its result into the same entry.
 */
export const fetchEntry = {
  row: 0,
  topicGeneration: 1,
  /** -1 if the client omits it. */
  currentLeaderEpoch: 2,
  lastFetchedEpoch: 3,
  fetchOffset: 4,
  /** The client's limit for this partition. */
  maxBytes: 6,
  /**
   * This partition's share of the response. With the `atLeastOneBatch` bit, the first batch is read regardless of its
   * size.
   */
  budget: 7,
  errorCode: 8,
  highWatermark: 9,
  lastStableOffset: 11,
  logStartOffset: 13,
  /** An estimate of the available bytes, capped at `maxBytes`. */
  readable: 15,
  /** The chunk in the owner's arena that holds the records, retained once for the requesting thread; -1 if none. */
  chunk: 16,
  length: 17,
  /** Where the logs of client and leader diverge (KIP-320, KIP-595); -1 if they do not. */
  divergingEpoch: 18,
  divergingEndOffset: 19,
  /** 1 if the result holds until the partition's watch fires. */
  isIdle: 21,
  /** The follower's log start offset. */
  followerLogStartOffset: 22,
  /** Result: the node from which a consumer should read (KIP-392), -1 for this one. */
  preferredReplica: 24,
  /** Chunk with the aborted transactions that may overlap the records, like `chunk` above; -1 if there are none. */
  abortedChunk: 25,
  abortedCount: 26,
  /** Size of the first batch; 0 if it was not looked up. */
  firstBatch: 27,
  /** For records that stay in a file of another thread: see `SharedFileRegions`. */
  regionId: 28,
  regionDescriptor: 29,
  regionPosition: 30,
  /** Identifies the partition within its fetch session. */
  watchId: 32,
  /** 1 if the follower's watch must also fire when the high watermark advances. */
  awaitsCommit: 33,
  /** Result: 1 if the words up to `logBytes` hold a `SourceCompaction`. */
  hasCompaction: 34,
  generation: 35,
  purgedTombstoneOffset: 36,
  purgedMarkerOffset: 38,
  cleanOffset: 40,
  compactedOffset: 42,
  compactedEpoch: 44,
  lossOffset: 45,
  retainedOffset: 47,
  /** -1 if it is not given. */
  logBytes: 49,
  /** How far the follower has flushed its log. */
  flushedOffset: 51,
} as const;

export const fetchEntryWords = 53;

export function putCompaction(words: Int32Array, at: number, compaction: SourceCompaction): void {
  words[at + fetchEntry.hasCompaction] = 1;
  words[at + fetchEntry.generation] = compaction.generation;
  putWide(words, at + fetchEntry.purgedTombstoneOffset, compaction.purgedTombstoneOffset);
  putWide(words, at + fetchEntry.purgedMarkerOffset, compaction.purgedMarkerOffset);
  putWide(words, at + fetchEntry.cleanOffset, compaction.cleanOffset);
  putWide(words, at + fetchEntry.compactedOffset, compaction.compactedOffset);
  words[at + fetchEntry.compactedEpoch] = compaction.compactedEpoch;
  putWide(words, at + fetchEntry.lossOffset, compaction.lossOffset);
  putWide(words, at + fetchEntry.retainedOffset, compaction.retainedOffset);
  putWide(words, at + fetchEntry.logBytes, compaction.logBytes ?? -1);
}

export function getCompaction(words: Int32Array, at: number): SourceCompaction | undefined {
  if (words[at + fetchEntry.hasCompaction] !== 1) return undefined;
  const logBytes = getWide(words, at + fetchEntry.logBytes);
  return {
    generation: words[at + fetchEntry.generation],
    purgedTombstoneOffset: getWide(words, at + fetchEntry.purgedTombstoneOffset),
    purgedMarkerOffset: getWide(words, at + fetchEntry.purgedMarkerOffset),
    cleanOffset: getWide(words, at + fetchEntry.cleanOffset),
    compactedOffset: getWide(words, at + fetchEntry.compactedOffset),
    compactedEpoch: words[at + fetchEntry.compactedEpoch],
    lossOffset: getWide(words, at + fetchEntry.lossOffset),
    retainedOffset: getWide(words, at + fetchEntry.retainedOffset),
    logBytes: logBytes < 0 ? undefined : logBytes,
  };
}

/**
 * Added to the `budget` of the first partition with records: its first batch is returned even if it exceeds every
 * limit.
 */
export const atLeastOneBatch = 1 << 30;
