/** A last-use time for partitions that only other replicas have needed, which does not keep them open. */
export const usedByReplicasMs = -Number.MAX_VALUE;

/** When a partition was last needed, which decides when it is closed as idle. Times are monotonic, to the second. */
export class PartitionUsage {
  /** The last request for the partition. */
  lastUsedMs = Number.NEGATIVE_INFINITY;
  /** When maintenance began keeping the partition open for producers that may retry unacknowledged batches. */
  keptSinceMs = Number.NEGATIVE_INFINITY;
  /** How many log moves have yet to open their future log. */
  startingMoveCount = 0;
  private readCount = 0;

  /** Closing the partition would fail a read of its files, or silently end a move. */
  get isBusy(): boolean {
    return this.readCount > 0 || this.startingMoveCount > 0;
  }

  /** False while only maintenance has opened the partition. */
  get isRequested(): boolean {
    return this.lastUsedMs !== Number.NEGATIVE_INFINITY;
  }

  /** Counts a read of the log until the returned function is called, which then calls `done`. */
  reading<A extends unknown[]>(done: (...result: A) => void): (...result: A) => void {
    this.readCount++;
    return (...result) => {
      this.readCount--;
      done(...result);
    };
  }
}
