/** The arena that records are read into. Each chunk holds one reference for the receiver of the response. */
export interface FetchMemory {
  /** A chunk of at least `minBytes`, or -1. Followers do not wait for clients to free memory. */
  allocate(minBytes: number, isFromFollower: boolean): number;
  /**
   * Backpressure for consumers: a response that already holds more than this gets no further chunk. It is a fraction of
   * the free memory, so some is left however many clients are slow, and it is 0 while other requests find no memory.
   */
  readonly shareBytes: number;
  /** The most that a consumer reads of one partition, unless its first batch is larger. It falls with the free memory. */
  readonly maxReadBytes: number;
  /** The chunk lies in these bytes, from this position on. */
  bytesOf(chunk: number): Uint8Array;
  startOf(chunk: number): number;
  /** The memory that a chunk takes. */
  sizeOf(chunk: number): number;
  /** The first `bytes` bytes of the chunk. */
  view(chunk: number, bytes: number): Uint8Array;
  release(chunk: number): void;
  /** Continues a large read in a later turn. */
  readonly copyLater: (next: () => void) => void;
  readonly largestChunkBytes: number;
  /** The limit for a single batch, which may be larger than any chunk. */
  readonly largestBatchBytes: number;
}
