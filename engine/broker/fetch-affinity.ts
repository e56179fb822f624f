import { limits } from '../base/limits.ts';

/**
 * Counts which shards own the records that a connection fetches. If most belong to another shard, the connection should
 * move to that shard: otherwise each of its requests wakes two threads, and waits for both.
 */
export class FetchAffinity {
  private readonly self: number;
  private readonly bytes: Float64Array;
  private total = 0;
  /** A connection that has just moved here does not move again until this time. */
  private readonly pinnedUntilMs: number;

  constructor(self: number, shards: number, staysUntilMs: number) {
    this.self = self;
    this.bytes = new Float64Array(shards);
    this.pinnedUntilMs = staysUntilMs;
  }

  note(shard: number, bytes: number): void {
    this.bytes[shard]! += bytes;
    this.total += bytes;
  }

  /**
   * The other shard that owns most of the bytes fetched since the last decision, or -1. It decides only after enough
   * has been fetched.
   */
  elsewhere(nowMs: number): number {
    if (this.total < limits.homeAfterBytes || nowMs < this.pinnedUntilMs) return -1;
    const max = this.bytes.indexOf(Math.max(...this.bytes));
    const isHome = max !== this.self && this.bytes[max]! >= this.total * limits.homeShare;
    this.bytes.fill(0);
    this.total = 0;
    return isHome ? max : -1;
  }
}
