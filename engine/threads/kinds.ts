import { descriptorKind } from '../ring/layout.ts';

/** The kinds of descriptor that threads exchange. */
export const kind = {
  chunkReturn: descriptorKind.chunkReturn,
  /** A message, encoded, in a chunk of the sender's arena. */
  control: descriptorKind.control,
  /** Appends one batch, whose entry is in the descriptor. */
  produceOne: 16,
  /** Appends several batches. A list chunk holds their entries and results. */
  produceMany: 17,
  /** The results. If the request awaits replication, they may carry a wait ID, and `produceCompleted` follows. */
  produceDone: 18,
  /** The replication wait with this ID has completed. */
  produceCompleted: 19,
  /** Report what a fetch can read in its partitions, and watch them. The entries lie in a list chunk. */
  fetchProbe: 20,
  /** Probe, and read each entry up to its budget. */
  fetchRead: 21,
  /** Probe, and report the size of the first batch in each partition with records. */
  fetchSizes: 27,
  fetchDone: 22,
  /** A watch of the receiver's fetch session has fired. */
  fetchReady: 23,
  /** A partition has left the sender's fetch session. */
  fetchUnwatch: 24,
  /** The sender's fetch session gives up all its watches. */
  fetchUnsubscribe: 25,
  /** A follower still fetches with the sender's session. */
  fetchHeartbeat: 30,
  /** The sender has sent a range of the receiver's file, or no longer needs it. */
  fileRegionReleased: 28,
  /** The file of a region that is pinned for the receiver is being truncated. */
  fileRegionTruncated: 29,
  /** The receiver has copied the bytes out of the oversize region. */
  oversizeTaken: 26,
} as const;
