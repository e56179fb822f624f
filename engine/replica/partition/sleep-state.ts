import { assert } from '../../base/assert.ts';
import { sleepLimits } from '../../base/partition-limits.ts';
import type { LeadingReplica } from '../leading/purge-holds.ts';
import type { FetchWaiters } from './fetch-waiters.ts';

/** What the sleep state needs from its partition. */
export interface SleepingPartition extends LeadingReplica {
  readonly isQuiescent: boolean;
  readonly isBecomingLeader: boolean;
  readonly followerWaiters: FetchWaiters;
  readonly replication: { readonly retainedOffset: number };
}

/** What the sleep state of a partition needs from its shard. */
export interface SleepStateHost {
  /** The leader has woken, so its followers must be woken too. */
  onWoken(partition: SleepingPartition): void;
  /** Whether the metadata has the current ISR, so that nothing is lost if the object is dropped. */
  isIsrPublished(partition: SleepingPartition): boolean;
  /** How long a replica stays open after its log has changed. */
  idleMs(): number;
}

const longAgo = Number.NEGATIVE_INFINITY;

/**
 * Whether an open partition is asleep or awake. A sleeping leader does not need its followers to fetch, and a sleeping
 * follower does not fetch. A new object starts asleep. A leader wakes when its log changes or a request needs its
 * followers; a follower wakes when its leader puts it on the wake list or the metadata changes. Invariants:
 * - A partition falls asleep only with its high watermark at the log end offset.
 * - A partition with other replicas is closed only while it is asleep.
 *
 * Times are on the clock that all threads share.
 */
export class SleepState {
  /** As a follower: a leader has responded to a fetch since the log was opened. */
  hasHeardFromLeader = false;
  private asleep = false;
  private caughtUpEpoch = -1;
  private lastNeededMs = longAgo;
  private fetchedMs = longAgo;
  private seenEndOffset = -1;
  private seenStartOffset = -1;
  private keeper: SleepStateHost | undefined;
  private readonly partition: SleepingPartition;

  constructor(partition: SleepingPartition) {
    this.partition = partition;
  }

  get isAsleep(): boolean {
    return this.asleep;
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
    this.hasHeardFromLeader = true;
  }

  fallAsleep(): void {
    const { log } = this.partition;
    assert(
      !this.asleep && this.keeper !== undefined,
      'sleep: only an awake partition that can be woken may fall asleep',
    );
    assert(log.highWatermark >= log.logEndOffset, 'sleep: a partition must not fall asleep with uncommitted records');
    this.asleep = true;
  }

  /** A follower has to fetch. */
  wakeAsFollower(): void {
    this.asleep = false;
  }

  /** A new object sleeps until something needs the other replicas. Without this call it never sleeps. */
  begin(keeper: SleepStateHost): void {
    this.keeper = keeper;
    this.asleep = true;
  }

  /** Notes changes of the open log. A leader wakes if the log has changed or has uncommitted records. */
  check(): void {
    const { log, host } = this.partition;
    const { hasChanged } = this;
    this.seenEndOffset = log.logEndOffset;
    this.seenStartOffset = log.logStartOffset;
    if (hasChanged) this.lastNeededMs = host.sharedMs();
    if (hasChanged || log.highWatermark < log.logEndOffset) this.wake();
  }

  /** Wakes a leader that needs its followers to fetch. */
  wake(): void {
    const { partition } = this;
    if (partition.leadership === null) return;
    this.lastNeededMs = partition.host.sharedMs();
    if (!this.asleep) return;
    this.asleep = false;
    this.keeper?.onWoken(partition);
  }

  get wasNeeded(): boolean {
    return this.lastNeededMs !== longAgo;
  }

  /** Records that a follower's fetch included the partition. `nowMs` is the shard's time. */
  fetched(nowMs: number): void {
    this.fetchedMs = nowMs;
  }

  /** Whether every in-sync replica has flushed this leader's log, and has reached its log start offset. */
  get areFollowersCaughtUp(): boolean {
    const { leadership, log } = this.partition;
    if (leadership === null || log.highWatermark < log.nextOffset) return false;
    return leadership.maximalIsr.every((id) => {
      const follower = leadership.stateOf(id);
      if (follower === undefined) return id === leadership.nodeId;
      return follower.flushedOffset === log.logEndOffset && follower.logStartOffset >= log.logStartOffset;
    });
  }

  /** Whether the log ends exactly at the high watermark of the current leader. */
  get isCaughtUpAsFollower(): boolean {
    const { log, leaderEpoch, isQuiescent } = this.partition;
    return this.caughtUpEpoch === leaderEpoch && isQuiescent && log.highWatermark === log.logEndOffset;
  }

  /** Whether the object can be dropped without affecting the other replicas. */
  get allowsClosing(): boolean {
    const { partition, keeper } = this;
    if (!this.asleep || keeper === undefined || !partition.hasLog) return false;
    if (partition.isBecomingLeader || !partition.isQuiescent) return false;
    // A follower falls asleep when its leader does, which may be earlier. It still stays open for the idle time,
    // because closing costs a flush.
    if (partition.host.sharedMs() - this.lastNeededMs < keeper.idleMs()) return false;
    if (partition.leadership === null) return true;
    // A throttled replica may not fetch for a while, and its hold is only in memory.
    if (Number.isFinite(partition.replication.retainedOffset)) return false;
    const lingerMs = Math.min(keeper.idleMs(), sleepLimits.lingerMs);
    const isFetched = partition.host.clock.monotonicMs() - this.fetchedMs < lingerMs;
    return !isFetched && partition.followerWaiters.isEmpty && !this.hasChanged && keeper.isIsrPublished(partition);
  }

  private get hasChanged(): boolean {
    const { logEndOffset, logStartOffset } = this.partition.log;
    return this.seenEndOffset >= 0 && (logEndOffset !== this.seenEndOffset || logStartOffset !== this.seenStartOffset);
  }
}
