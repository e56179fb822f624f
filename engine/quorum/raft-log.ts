import type { LeaderEpoch, Offset } from '../base/brands.ts';
import type { OffsetAndEpoch } from '../raft/types.ts';

/** Null on success. A failure is final: the directory is offline and the node cannot continue. */
export type RaftLogDone = (error: Error | null) => void;

/** The log under the Raft driver: whole batches that contain their leader epochs. Calls are carried out in order. */
export interface RaftLog {
  /** The first offset that the log still holds. */
  startOffset(): Offset;
  /** The log end offset and the epoch of the last record, or 0 without one. `append` and `truncate` update it. */
  end(): OffsetAndEpoch;
  /** The end of the largest epoch not above `epoch`; null if the log knows none. */
  endOfEpoch(epoch: LeaderEpoch): OffsetAndEpoch | null;
  sizeBytes(): number;
  /** Writes one batch that continues the log. The bytes must not change afterwards. Throws if the log has failed. */
  append(bytes: Uint8Array): void;
  /** Makes all earlier appends durable. */
  flush(done: RaftLogDone): void;
  /**
   * Reads whole batches, from the one that contains `from` up to `upTo`. The result exceeds `maxBytes` only if the
   * first batch alone does.
   */
  read(from: Offset, upTo: Offset, maxBytes: number, done: (error: Error | null, bytes: Uint8Array) => void): void;
  /** Removes the batches at and above `offset`. */
  truncate(offset: Offset, done: RaftLogDone): void;
  /** Makes the log start at `offset`, the end of a snapshot; whole segments below it may be deleted. */
  startAt(offset: Offset, done: RaftLogDone): void;
  /** Empties the log, which then continues after a snapshot. */
  resetTo(end: OffsetAndEpoch, done: RaftLogDone): void;
  close(done: RaftLogDone): void;
}
