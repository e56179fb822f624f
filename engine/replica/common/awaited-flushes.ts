import { journalLimits } from '../../base/io-limits.ts';

/** Limits how many flushes of one log a replica waits for, so that its writes take no memory while those flushes stall. */
export class AwaitedFlushes {
  private count = 0;

  /** False if the limit is reached. */
  tryAdd(): boolean {
    if (this.count >= journalLimits.pendingCommits) return false;
    this.count += 1;
    return true;
  }

  /** A flush has ended. Returns whether a wait may have been refused, which the caller must then begin. */
  remove(): boolean {
    return this.count-- === journalLimits.pendingCommits;
  }
}
