import { descriptorKind } from '../ring/layout.ts';

/** What descriptors between this program's threads mean. */
export const kind = {
  chunkReturn: descriptorKind.chunkReturn,
  /** A message, encoded, in a chunk of the sender's arena. */
  control: descriptorKind.control,
  /** Append one batch; the entry lies in the descriptor. */
  produceOne: 16,
  /** Append several; the entries lie in a list chunk, which holds the results too. */
  produceMany: 17,
  /**
   * The results. If the request waits for replicas, they may carry a name for the wait; then `produceCompleted`
   * follows.
   */
  produceDone: 18,
  /** A wait that has a name is over. */
  produceCompleted: 19,
  /** Probe partitions for a fetch and keep waiting for them; the entries lie in a list chunk. */
  fetchProbe: 20,
  /** Read what a probe found, each entry up to its budget. */
  fetchRead: 21,
  /** Tell the size of the first batch in each partition in which a probe found records. */
  fetchSizes: 27,
  /** Probe and read in one step. */
  fetchAtOnce: 25,
  fetchDone: 22,
  /** A partition with a waiter has more to read than the last message said. */
  fetchMore: 23,
  fetchCancel: 24,
  /** The sender has sent a range of the receiver's file, or no longer needs it. */
  fileRegionReleased: 28,
  /** The file of a region that is pinned for the receiver is being truncated. */
  fileRegionTruncated: 29,
  /** The receiver has copied the bytes out of the oversize region. */
  oversizeTaken: 26,
} as const;
