import { coordinatorAffinityLimits as limits } from '../base/move-limits.ts';

/** What a connection keeps of its affinity when it moves. */
export interface MovedAffinity {
  /** The score at which the connection follows a coordinator; Infinity if it never does. */
  readonly threshold: number;
  readonly hasProduced: boolean;
}

/**
 * Finds the shard that has the group or transaction coordinator to which a connection sends most of its work. On that
 * shard, its requests need no other thread.
 *
 * Calls to one shard raise a score, and all other work lowers it. A connection that mixes work cannot keep moving: each
 * move multiplies the score that the next one needs, and it never follows a coordinator once another rule places it.
 */
export class CoordinatorAffinity {
  private readonly self: number;
  private threshold: number;
  private hasProduced: boolean;
  private shard = -1;
  private score = 0;
  /** Whether the latest request has called a coordinator. */
  private hasCalled = false;

  constructor(self: number, moved?: MovedAffinity) {
    this.self = self;
    this.threshold = moved?.threshold ?? limits.firstThreshold;
    this.hasProduced = moved?.hasProduced ?? false;
  }

  /** A request starts, which shows whether the one before it needed a coordinator. */
  requested(): void {
    if (this.score > 0 && !this.hasCalled) this.lower(limits.otherRequestWeight);
    this.hasCalled = false;
  }

  /** A request has called a coordinator on `shard`. */
  called(shard: number): void {
    this.hasCalled = true;
    if (this.score === 0) this.shard = shard;
    if (shard === this.shard) this.score = Math.min(this.score + 1, this.threshold);
    else this.lower(limits.otherCallWeight);
  }

  produced(bytes: number): void {
    this.hasProduced = true;
    if (this.score > 0) this.lower(bytes / limits.bytesPerCall);
  }

  /** For a connection that fetches records and follows those instead (`FetchAffinity`), or that has failed to move. */
  stopFollowing(): void {
    this.threshold = Number.POSITIVE_INFINITY;
  }

  /** The other shard that the connection should move to, or -1. */
  get elsewhere(): number {
    return this.score >= this.threshold && this.shard !== this.self ? this.shard : -1;
  }

  /** Whether the connection works only for a coordinator on this shard, so that moving it away would not relieve it. */
  get isBound(): boolean {
    const hasNoRecords = !this.hasProduced && this.threshold !== Number.POSITIVE_INFINITY;
    return hasNoRecords && this.shard === this.self && this.score >= limits.firstThreshold;
  }

  /** `isCommanded`: the coordinator thread has chosen the shard, to spread the load of a producer or to free a shard. */
  afterMove(isCommanded: boolean): MovedAffinity {
    const { threshold, hasProduced } = this;
    if (!isCommanded) return { threshold: threshold * limits.thresholdFactor, hasProduced };
    return { threshold: hasProduced ? Number.POSITIVE_INFINITY : threshold, hasProduced };
  }

  private lower(by: number): void {
    this.score = Math.max(this.score - by, 0);
  }
}
