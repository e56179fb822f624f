import type { LeaderEpoch, NodeId, Offset } from '../base/brands.ts';
import type { ReplicaKey, Voter } from './types.ts';
import { sameReplica, type VoterSet } from './voter-set.ts';

/** Observers that have not fetched for this long are forgotten. */
const observerSessionMs = 300_000;
/** More observers than this are served, but not remembered. */
const maxObservers = 10_000;

/** What the leader knows about one replica. Times are those of `step`; -1 for never. */
export interface ReplicaProgress {
  /** For a static voter, this names the directory from which it last fetched. */
  key: ReplicaKey;
  /** The offset up to which the follower has acknowledged, and therefore flushed; -1 before the first fetch. */
  endOffset: Offset;
  lastFetchMs: number;
  lastCaughtUpMs: number;
  /** The leader's log end when the replica last fetched. */
  leaderEndAtFetch: Offset;
  /** The replica knows this epoch's leader: it has acknowledged BeginQuorumEpoch, or has fetched. */
  acknowledgedEpoch: boolean;
}

function newProgress(key: ReplicaKey): ReplicaProgress {
  return {
    key,
    endOffset: -1,
    lastFetchMs: -1,
    lastCaughtUpMs: -1,
    leaderEndAtFetch: -1,
    acknowledgedEpoch: false,
  };
}

/** A leader's state for one epoch: replica progress, the committed offset and the check-quorum timer. */
export class RaftLeadership {
  readonly epoch: LeaderEpoch;
  /** Offset of this epoch's first batch (the leader change message). */
  readonly epochStart: Offset;
  /** The high watermark has passed the offset at which the listeners are told that this node leads. */
  announced = false;
  nextBeginEpochMs = 0;
  /** Offset of a voters record that is not yet committed, or -1. */
  pendingVotersOffset: Offset = -1;
  /**
   * With kraft.version 0, what the voters reported about themselves, because the log has nothing about configured
   * voters (KIP-853).
   */
  told: VoterSet;
  readonly #local: ReplicaKey;
  readonly #checkQuorumMs: number;
  #set: VoterSet;
  #voters: ReplicaProgress[] = [];
  readonly #observers = new Map<string, ReplicaProgress>();
  #fetchedSinceCheck = new Set<NodeId>();
  checkQuorumDeadlineMs: number;

  constructor(
    epoch: LeaderEpoch,
    epochStart: Offset,
    local: ReplicaKey,
    voters: VoterSet,
    fetchTimeoutMs: number,
    nowMs: number,
  ) {
    this.epoch = epoch;
    this.epochStart = epochStart;
    this.#local = local;
    this.#set = voters;
    this.told = voters;
    this.#checkQuorumMs = fetchTimeoutMs * 1.5;
    this.checkQuorumDeadlineMs = nowMs + this.#checkQuorumMs;
    this.votersChanged(voters, nowMs);
  }

  votersChanged(set: VoterSet, nowMs: number): void {
    const before = this.#voters;
    this.#voters = set.voters.map((voter) => {
      const known = before.find((each) => sameReplica(each.key, voter));
      const observed = this.#observers.get(observerName(voter));
      this.#observers.delete(observerName(voter));
      return known ?? observed ?? newProgress({ id: voter.id, directoryId: voter.directoryId });
    });
    for (const old of before) {
      if (!set.has(old.key)) this.#observers.set(observerName(old.key), old);
    }
    this.#set = set;
    // Restart the check-quorum timeout, even if this node was the only voter before.
    this.#fetchedSinceCheck.clear();
    this.checkQuorumDeadlineMs = nowMs + this.#checkQuorumMs;
  }

  /** Records a voter's endpoints and supported kraft.version range. Returns false for a non-voter. */
  tell(voter: Voter): boolean {
    const told = this.told.replaced(voter);
    this.told = told ?? this.told;
    return told !== null;
  }

  get voters(): readonly ReplicaProgress[] {
    return this.#voters;
  }

  observers(nowMs: number): ReplicaProgress[] {
    for (const [name, observer] of this.#observers) {
      if (nowMs - observer.lastFetchMs > observerSessionMs) this.#observers.delete(name);
    }
    return [...this.#observers.values()];
  }

  /** The voters other than this node. */
  peers(): ReplicaProgress[] {
    return this.#voters.filter((each) => !this.#isLocal(each.key));
  }

  /** A replica fetches from `offset` on, so it has flushed everything below. */
  fetched(key: ReplicaKey, offset: Offset, leaderEnd: Offset, nowMs: number): void {
    const voter = this.#voter(key);
    const replica = voter ?? this.#observer(key, nowMs);
    if (replica === undefined) return;
    if (offset >= leaderEnd) replica.lastCaughtUpMs = nowMs;
    else if (replica.leaderEndAtFetch > 0 && offset >= replica.leaderEndAtFetch) {
      replica.lastCaughtUpMs = Math.max(replica.lastCaughtUpMs, replica.lastFetchMs);
    }
    replica.endOffset = offset;
    replica.leaderEndAtFetch = leaderEnd;
    this.#recordContact(replica, voter !== undefined, nowMs);
  }

  /** A snapshot fetch proves that the replica is alive, regardless of its log. */
  fetchedSnapshot(key: ReplicaKey, nowMs: number): void {
    const voter = this.#voter(key);
    const replica = voter ?? this.#observer(key, nowMs);
    if (replica !== undefined) this.#recordContact(replica, voter !== undefined, nowMs);
  }

  #recordContact(replica: ReplicaProgress, isVoter: boolean, nowMs: number): void {
    replica.lastFetchMs = nowMs;
    replica.acknowledgedEpoch = true;
    if (!isVoter || this.#isLocal(replica.key)) return;
    this.#fetchedSinceCheck.add(replica.key.id);
    const others = this.#set.majority - (this.#voters.some((each) => this.#isLocal(each.key)) ? 1 : 0);
    if (this.#fetchedSinceCheck.size >= others) {
      this.#fetchedSinceCheck.clear();
      this.checkQuorumDeadlineMs = nowMs + this.#checkQuorumMs;
    }
  }

  /** When a replica was last caught up, or -1 for never. */
  lastCaughtUpMs(key: ReplicaKey): number {
    return this.#observers.get(observerName(key))?.lastCaughtUpMs ?? -1;
  }

  flushed(offset: Offset): void {
    const local = this.#voters.find((each) => this.#isLocal(each.key));
    if (local !== undefined) local.endOffset = offset;
  }

  /** The offset that a majority of voters has flushed, if it lies in this epoch; -1 otherwise. */
  committedOffset(): Offset {
    const ends = this.#voters.map((each) => each.endOffset).sort((a, b) => b - a);
    const agreed = ends[this.#set.majority - 1];
    // A leader counts replicas only for records of its own epoch; older ones are committed with the first of these.
    return agreed > this.epochStart ? agreed : -1;
  }

  /** Whether this node needs other voters to remain the leader. */
  hasOtherVoters(): boolean {
    return this.#voters.some((each) => !this.#isLocal(each.key));
  }

  /** The other voters in order of preference as successors, most caught up first. */
  successors(): ReplicaKey[] {
    return this.peers()
      .sort((a, b) => b.endOffset - a.endOffset || a.key.id - b.key.id)
      .map((each) => each.key);
  }

  #isLocal(key: ReplicaKey): boolean {
    return sameReplica(key, this.#local);
  }

  /** The progress of the voter that has fetched. A static voter is identified by its ID alone, whatever its disk. */
  #voter(key: ReplicaKey): ReplicaProgress | undefined {
    const entry = this.#set.byId(key.id);
    if (entry === undefined || !sameReplica(entry, key)) return undefined;
    const voter = this.#voters.find((each) => each.key.id === key.id)!;
    // A new disk lacks what the old one has acknowledged, so that must no longer count towards a commit.
    if (!sameReplica(voter.key, key)) Object.assign(voter, newProgress(key));
    voter.key = key;
    // An upgrade of kraft.version would otherwise make the old disk a voter.
    if (!this.told.has(key)) this.tell(entry);
    return voter;
  }

  #observer(key: ReplicaKey, nowMs: number): ReplicaProgress | undefined {
    if (key.id < 0) return undefined;
    const name = observerName(key);
    let observer = this.#observers.get(name);
    if (observer === undefined) {
      if (this.#observers.size >= maxObservers && this.observers(nowMs).length >= maxObservers) return undefined;
      observer = newProgress(key);
      this.#observers.set(name, observer);
    }
    return observer;
  }
}

function observerName(key: ReplicaKey | Voter): string {
  return `${key.id}/${key.directoryId}`;
}
