import type { PartitionRow, TopicId } from '../../base/brands.ts';
import { Deadline, Deadlines } from '../../base/deadlines.ts';
import { AwaitedFlushes } from '../common/awaited-flushes.ts';
import type { FollowedLog } from './followed-log.ts';

/** A followed partition in one leader epoch. */
export interface FollowedReplica {
  readonly row: PartitionRow;
  readonly topicId: TopicId;
  readonly topic: string;
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly log: FollowedLog;
  /** A replica in the ISR is never throttled. A change of this makes a new entry. */
  readonly isInIsr?: boolean;
}

/**
 * If the follower's offset is out of range, it requests the leader's log end offset and, if needed, its log start
 * offset. The other states restart the log after the tiered segments (tier-start.ts).
 */
export type FollowedState = 'fetching' | 'needsEnd' | 'needsStart' | 'needsLocalStart' | 'needsTierEnd' | 'needsEpoch';

/** What the leader has reported so far about the start after the tiered segments. */
interface ReportedStart {
  logStartOffset: number;
  /** The first offset to replicate, and its epoch. */
  offset: number;
  epoch: number;
}

export class FollowedEntry {
  readonly followed: FollowedReplica;
  state: FollowedState = 'fetching';
  /** Whether the follower had all committed records at the leader's last response; false before the first response. */
  isInSync = false;
  tierStart: ReportedStart | undefined = undefined;
  isInSession = false;
  /** The position that the leader's session has. */
  sentEndOffset = -1;
  sentFlushedOffset = -1;
  sentLastEpoch = -1;
  sentLogStartOffset = -1;
  /** Set while the partition is not fetched. */
  backoff: Deadline | undefined = undefined;
  /** How often the leader has rejected the partition in this epoch. */
  rejectionCount = 0;
  readonly awaitedFlushes = new AwaitedFlushes();
  /** No request has included the partition yet. */
  isNew = true;
  isChanged = false;
  isRemoved = false;

  constructor(followed: FollowedReplica) {
    this.followed = followed;
  }
}

/**
 * The partitions of one fetcher. Invariant: an unchanged entry is either backing off outside the session, or in the
 * session at its current position. Building a request therefore visits only the changed entries.
 */
export class FetcherPartitions {
  private readonly entries = new Map<PartitionRow, FollowedEntry>();
  private readonly backoffs = new Deadlines();
  private changedEntries: FollowedEntry[] = [];

  get size(): number {
    return this.entries.size;
  }

  /** When the next backoff ends; Infinity if none does. */
  get nextResumeMs(): number {
    return this.backoffs.nextMs;
  }

  /** The changed entries, with those whose backoff has ended. Removed ones are included, so that the session forgets them. */
  changed(nowMs: number): readonly FollowedEntry[] {
    this.backoffs.fireDue(nowMs);
    return this.changedEntries;
  }

  takeChanged(nowMs: number): readonly FollowedEntry[] {
    this.backoffs.fireDue(nowMs);
    const taken = this.changedEntries;
    this.changedEntries = [];
    for (const entry of taken) entry.isChanged = false;
    return taken;
  }

  add(followed: FollowedReplica): FollowedEntry {
    this.remove(followed.row);
    const entry = new FollowedEntry(followed);
    this.entries.set(followed.row, entry);
    followed.log.watch(() => this.markChanged(entry));
    this.markChanged(entry);
    return entry;
  }

  remove(row: PartitionRow): void {
    const entry = this.entries.get(row);
    if (entry !== undefined) this.drop(entry);
  }

  drop(entry: FollowedEntry): void {
    if (entry.isRemoved) return;
    this.entries.delete(entry.followed.row);
    this.resume(entry);
    entry.isRemoved = true;
  }

  clear(): void {
    for (const entry of this.entries.values()) this.drop(entry);
  }

  markChanged(entry: FollowedEntry): void {
    if (entry.isChanged || entry.isRemoved) return;
    entry.isChanged = true;
    this.changedEntries.push(entry);
  }

  /** Puts these entries ahead of those already marked as changed, such as ones that just received records. */
  markChangedFirst(entries: Iterable<FollowedEntry>): void {
    const later = this.changedEntries;
    this.changedEntries = [];
    for (const entry of entries) this.markChanged(entry);
    for (const entry of later) this.changedEntries.push(entry);
  }

  /** The partition is not fetched before this monotonic time. */
  backOff(entry: FollowedEntry, untilMs: number): void {
    if (entry.isRemoved) return;
    entry.backoff ??= new Deadline(() => this.resume(entry));
    this.backoffs.set(entry.backoff, untilMs);
    this.markChanged(entry);
  }

  resume(entry: FollowedEntry): void {
    if (entry.backoff !== undefined) this.backoffs.cancel(entry.backoff);
    entry.backoff = undefined;
    this.markChanged(entry);
  }
}
