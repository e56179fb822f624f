import { sleepLimits } from '../../base/partition-limits.ts';
import type { Partition } from '../partition.ts';

/** What a partition's rest needs from its shard. */
export interface RestKeeper {
  /** The leader no longer rests: its followers are to be called. */
  roused(partition: Partition): void;
  /** Whether a new object would know all that the leader knows about its ISR. */
  isIsrPublished(partition: Partition): boolean;
  /** How long a replica stays open after its log has changed. */
  idleMs(): number;
}

const longAgo = Number.NEGATIVE_INFINITY;

/**
 * Whether an open partition rests. A resting leader does not need its followers to fetch, and a resting follower does
 * not fetch. Only a resting partition is closed. Times are on the clock that all threads share.
 */
export class Rest {
  private isAsleep = false;
  private caughtUpEpoch = -1;
  private lastNeededMs = longAgo;
  private fetchedMs = longAgo;
  private seenEndOffset = -1;
  private seenStartOffset = -1;
  private keeper: RestKeeper | undefined;
  private readonly partition: Partition;

  constructor(partition: Partition) {
    this.partition = partition;
  }

  get isResting(): boolean {
    return this.isAsleep;
  }

  /** When the log was last seen to change, or the followers were last needed. */
  get neededMs(): number {
    return this.lastNeededMs;
  }

  /** Takes over `neededMs` from the shard that had the partition before. */
  wasNeededAt(neededMs: number): void {
    this.lastNeededMs = neededMs;
  }

  /** As a follower: the leader epoch in which the leader has reported the log end offset as committed, or -1. */
  caughtUpIn(leaderEpoch: number): void {
    this.caughtUpEpoch = leaderEpoch;
  }

  fallAsleep(): void {
    this.isAsleep = true;
  }

  /** A follower has to fetch. */
  wakeAsFollower(): void {
    this.isAsleep = false;
  }

  /** A new object rests until something needs other replicas. Without this call it never rests. */
  begin(keeper: RestKeeper): void {
    this.keeper = keeper;
    this.isAsleep = true;
  }

  /** Notes changes of the open log. A leader needs its followers for these, and for records that are not committed. */
  look(): void {
    const { log, host } = this.partition;
    const { hasChanged } = this;
    this.seenEndOffset = log.logEndOffset;
    this.seenStartOffset = log.logStartOffset;
    if (hasChanged) this.lastNeededMs = host.sharedMs();
    if (hasChanged || log.highWatermark < log.logEndOffset) this.rouse();
  }

  /** A leader needs to hear from its followers. */
  rouse(): void {
    const { partition } = this;
    if (partition.leadership === null) return;
    this.lastNeededMs = partition.host.sharedMs();
    if (!this.isAsleep) return;
    this.isAsleep = false;
    this.keeper?.roused(partition);
  }

  get wasNeeded(): boolean {
    return this.lastNeededMs !== longAgo;
  }

  /** A follower's fetch has named the partition; `nowMs` is the shard's time. */
  fetched(nowMs: number): void {
    this.fetchedMs = nowMs;
  }

  /** Whether every replica in sync has all of the leader's log, and has begun where that does. */
  get isLevelAsLeader(): boolean {
    const { leadership, log } = this.partition;
    if (leadership === null || log.highWatermark < log.nextOffset) return false;
    return leadership.maximalIsr.every((id) => {
      const follower = leadership.followers.get(id);
      if (follower === undefined) return id === leadership.nodeId;
      return follower.endOffset === log.logEndOffset && follower.logStartOffset >= log.logStartOffset;
    });
  }

  /** Whether the log is what its present leader has committed, no more and no less. */
  get isLevelAsFollower(): boolean {
    const { log, leaderEpoch, isStill } = this.partition;
    return this.caughtUpEpoch === leaderEpoch && isStill && log.highWatermark === log.logEndOffset;
  }

  /** Whether the other replicas would not notice that the object is dropped. */
  get allowsClosing(): boolean {
    const { partition, keeper } = this;
    if (!this.isAsleep || keeper === undefined || !partition.hasLog) return false;
    if (partition.isToLead || !partition.isStill) return false;
    // It may have rested early, and closing costs a flush.
    if (partition.host.sharedMs() - this.lastNeededMs < keeper.idleMs()) return false;
    if (partition.leadership === null) return true;
    const lingerMs = Math.min(keeper.idleMs(), sleepLimits.lingerMs);
    const isFetched = partition.host.clock.monotonicMs() - this.fetchedMs < lingerMs;
    return !isFetched && partition.followerWatches.isEmpty && !this.hasChanged && keeper.isIsrPublished(partition);
  }

  private get hasChanged(): boolean {
    const { logEndOffset, logStartOffset } = this.partition.log;
    return this.seenEndOffset >= 0 && (logEndOffset !== this.seenEndOffset || logStartOffset !== this.seenStartOffset);
  }
}
