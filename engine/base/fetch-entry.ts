/**
 * One partition of a Fetch, in Int32 words: in a list chunk between threads, or in the memory of the thread that asks.
 * Offsets take two words. The owner of the partition writes its result into the same entry.
 */
export const fetchEntry = {
  row: 0,
  topicGeneration: 1,
  /** -1 if the client does not give it. */
  currentLeaderEpoch: 2,
  lastFetchedEpoch: 3,
  fetchOffset: 4,
  /** The client's limit for this partition. */
  maxBytes: 6,
  /**
   * The part of the response for this partition. With the bit `atLeastOneBatch` its first batch is read however large
   * it is.
   */
  budget: 7,
  errorCode: 8,
  highWatermark: 9,
  lastStableOffset: 11,
  logStartOffset: 13,
  /** How many bytes there are to read, as an estimate, up to `maxBytes`. */
  readable: 15,
  /** Chunk of the owner's arena with the records, with one count held for the thread that asks; -1 if there is none. */
  chunk: 16,
  length: 17,
  /** Where the logs of client and leader diverge (KIP-320, KIP-595); -1 if they do not. */
  divergingEpoch: 18,
  divergingEndOffset: 19,
  /** 1 if the result holds until the partition's watch fires. */
  isIdle: 21,
  /** For a follower: where its log begins. */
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
  /** Names the partition within its fetch session. */
  watchId: 32,
} as const;

export const fetchEntryWords = 33;

/**
 * Added to the `budget` of the first partition with records: its first batch is returned even if it exceeds every
 * limit.
 */
export const atLeastOneBatch = 1 << 30;
