import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brands.ts';
import { type ConfiguredMinIsr, minIsr, pendingReplicas } from '../../base/min-isr.ts';
import type { AssignedReplicas } from '../../base/reassignment.ts';
import type { SentExpansion } from '../../metadata/columns/sent-expansions.ts';
import type { BrokerStates } from '../common/host.ts';
import type { AlterPartitionResult, IsrMember, ProposedChange } from '../common/isr-change.ts';
import { majorityOf, type QuorumSets, quorumOffset, quorumSetsOf } from './flush-quorum.ts';
import {
  beginEpoch,
  type FollowerReport,
  type FollowerState,
  forgetPosition,
  hasFlushedToJoin,
  longAgo,
  newFollower,
  noteFetch,
  shifted,
} from './follower-state.ts';

/** The committed metadata of a partition that this node leads. */
export interface Assignment extends AssignedReplicas {
  readonly isr: readonly NodeId[];
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  /** The election was unclean. */
  readonly isRecovering?: boolean;
  /** See `PartitionLeaderAndIsr.replacedLeader`. */
  readonly replacedLeader?: NodeId;
}

/** The offsets of the leader's own log. */
export interface LeaderOffsets {
  readonly logEndOffset: number;
  /** What is flushed, or all that is written if the topic uses write caching. */
  readonly committableOffset: number;
  readonly highWatermark: number;
}

/** An ISR change that was requested and has no response yet, so it may already be in effect. */
type ProposedIsr =
  | { readonly kind: 'shrink'; readonly isr: readonly NodeId[] }
  | { readonly kind: 'expansion'; readonly isr: readonly NodeId[]; readonly follower: IsrMember }
  /** The controller has made changes that the metadata does not show yet, so any replica may be in the ISR. */
  | { readonly kind: 'unpublished'; readonly isr: readonly NodeId[] };

/** The leader's state, serialized for transfer between threads. */
export interface LeadershipData
  extends Pick<
    Leadership,
    | 'leaderEpoch'
    | 'partitionEpoch'
    | 'epochStartOffset'
    | 'isr'
    | 'pendingReplicas'
    | 'quorumSets'
    | 'minorityOffset'
    | 'reassignedOffset'
  > {
  readonly followers: readonly FollowerState[];
}

/** The controller rejects a follower for as long as its disk is full, so repeated requests back off. */
const rejectionBackoff = { stepMs: 500, maxMs: 10_000 };
/** The high watermark waits only this long for a follower that the controller has rejected. */
const rejectedLagMs = 500;

/**
 * What a leader knows about its followers: their positions, the ISR, and the pending ISR change. A follower that lags
 * for too long leaves the ISR, which makes the partition under-replicated. The class is pure: time is an argument.
 * While a change is in flight, every replica that may be in the ISR holds back the high watermark.
 */
export class Leadership {
  readonly nodeId: NodeId;
  /** Every fetch searches them, which takes fewer memory accesses than a map does. */
  followers: readonly FollowerState[] = [];
  leaderEpoch = -1;
  partitionEpoch = -1;
  /** The offset at which this epoch of leadership begins. */
  epochStartOffset = 0;
  /** The committed ISR. */
  isr: readonly NodeId[] = [];
  /**
   * The replicas that are being added, and have not been in sync since the last published assignment. One that leaves the
   * ISR again still counts towards the minimum, because the controller may have completed the reassignment meanwhile.
   */
  pendingReplicas: readonly NodeId[] = [];
  /** During a reassignment, the first one is its target. */
  quorumSets: QuorumSets = [];
  /** Below this offset, records may have been committed although no majority had flushed them. */
  minorityOffset = 0;
  /** Below this offset, records may have been committed before the reassignment, and so without a quorum of its target. */
  reassignedOffset = 0;
  /** The partition epoch in which `confirmRemoval` has proposed. */
  private confirmedEpoch = -1;
  private proposed: ProposedIsr | null = null;
  private readonly brokers: BrokerStates;
  private readonly lagTimeMaxMs: () => number;

  constructor(nodeId: NodeId, brokers: BrokerStates, lagTimeMaxMs: () => number) {
    this.nodeId = nodeId;
    this.brokers = brokers;
    this.lagTimeMaxMs = lagTimeMaxMs;
  }

  /** A change of the ISR is in flight. */
  get isChanging(): boolean {
    return this.proposed !== null;
  }

  /** All replicas that may be in the ISR. */
  get maximalIsr(): readonly NodeId[] {
    return this.proposed === null || this.proposed.kind === 'shrink' ? this.isr : this.proposed.isr;
  }

  /** The follower that the change in flight adds to the ISR. */
  get proposedFollower(): IsrMember | null {
    return this.proposed?.kind === 'expansion' ? this.proposed.follower : null;
  }

  /** `shiftMs` is added to all times. */
  export(shiftMs: number): LeadershipData {
    assert(this.proposed === null, 'partition: a leader is exported while its ISR changes');
    const { leaderEpoch, partitionEpoch, epochStartOffset, isr, pendingReplicas } = this;
    const { quorumSets, minorityOffset, reassignedOffset } = this;
    const followers = this.followers.map((follower) => shifted(follower, shiftMs));
    const flushes = { quorumSets, minorityOffset, reassignedOffset };
    return { leaderEpoch, partitionEpoch, epochStartOffset, isr, pendingReplicas, ...flushes, followers };
  }

  import({ followers, ...fields }: LeadershipData, shiftMs: number): void {
    Object.assign(this, fields);
    this.followers = followers.map((follower) => shifted(follower, shiftMs));
  }

  /**
   * Applies a published assignment, as after an election or a reassignment. Returns false if it is older than the known
   * one.
   */
  assign(assignment: Assignment, endOffset: number, nowMs: number): boolean {
    assert(assignment.replicas.includes(this.nodeId), 'partition: a leader must be one of the replicas');
    if (assignment.partitionEpoch < this.partitionEpoch || assignment.leaderEpoch < this.leaderEpoch) return false;
    const isNewEpoch = assignment.leaderEpoch > this.leaderEpoch;
    this.pendingReplicas = pendingReplicas(assignment.addingReplicas ?? [], assignment.isr);
    const sets = quorumSetsOf(assignment);
    if (isNewEpoch || String(sets[0]) !== String(this.quorumSets[0])) this.reassignedOffset = endOffset;
    this.quorumSets = sets;
    // An AlterPartition response already reported this state, so it must not clear a later proposal.
    if (!isNewEpoch && assignment.partitionEpoch === this.partitionEpoch) return true;
    // Each leader has its own epoch. If one was skipped here, another node may have led in it, and followers may have
    // truncated their logs to match that node.
    const isNewLeader = this.leaderEpoch === -1 || assignment.leaderEpoch > this.leaderEpoch + 1;
    this.followers = assignment.replicas
      .filter((id) => id !== this.nodeId)
      .map((id) => this.stateOf(id) ?? newFollower(id));
    if (isNewEpoch) {
      this.epochStartOffset = this.minorityOffset = endOffset;
      for (const follower of this.followers) {
        const isInSync = assignment.isr.includes(follower.id);
        beginEpoch(follower, isNewLeader, isInSync ? nowMs : longAgo, endOffset);
      }
    } else {
      // The high watermark must not wait for a follower that the controller removed from the ISR, as after a disk
      // failure.
      for (const follower of this.followers) {
        if (this.isr.includes(follower.id) && !assignment.isr.includes(follower.id)) follower.lastCaughtUpMs = longAgo;
      }
    }
    this.leaderEpoch = assignment.leaderEpoch;
    this.partitionEpoch = assignment.partitionEpoch;
    this.setIsr(assignment.isr);
    this.proposed = null;
    return true;
  }

  /**
   * Takes over an expansion that an earlier object sent, as on a shard that has died, and that may yet be committed.
   * Returns true if it must be sent again, because only the controller's response can settle it. A shrink needs no such
   * care, because the high watermark waits for the larger ISR anyway.
   */
  resume(sent: SentExpansion | null, nowMs: number): boolean {
    if (sent === null || sent.partitionEpoch < this.partitionEpoch || this.proposed !== null) return false;
    if (sent.partitionEpoch > this.partitionEpoch)
      this.proposed = { kind: 'unpublished', isr: [this.nodeId, ...this.followers.map(({ id }) => id)] };
    else if (sent.follower !== null) this.proposeExpansion(sent.follower);
    for (const { id } of this.followers) if (!this.isr.includes(id)) this.wasCaughtUpAt(id, nowMs);
    return this.proposedFollower !== null;
  }

  get isFullyReplicated(): boolean {
    return this.isr.length > this.followers.length;
  }

  /** Records a follower's fetch. Returns false if the broker is not a follower, or its broker epoch is stale. */
  fetched(id: NodeId, report: FollowerReport, endOffset: number, nowMs: number): boolean {
    const follower = this.stateOf(id);
    if (follower === undefined || !this.isCurrentEpoch(id, report.brokerEpoch)) return false;
    noteFetch(follower, report, endOffset, nowMs);
    return true;
  }

  /**
   * The follower's disk is full, so it is not about to join the ISR, however close it has come. Waiting for it would stop
   * all commits for replica.lag.time.max.ms.
   */
  paused(id: NodeId): void {
    const follower = this.stateOf(id);
    if (follower !== undefined && !this.mayBeInIsr(id)) follower.lastCaughtUpMs = longAgo;
  }

  /**
   * Called when the leader's own log is truncated, which happens only in a mirror. Followers ahead of it must truncate
   * too.
   */
  truncated(endOffset: number): void {
    this.epochStartOffset = Math.min(this.epochStartOffset, endOffset);
    this.minorityOffset = Math.min(this.minorityOffset, endOffset);
    this.reassignedOffset = Math.min(this.reassignedOffset, endOffset);
    for (const follower of this.followers) {
      if (follower.endOffset > endOffset) forgetPosition(follower);
      follower.lastFetchLeaderEndOffset = Math.min(follower.lastFetchLeaderEndOffset, endOffset);
    }
  }

  /**
   * The partition was asleep, so its in-sync followers did not have to fetch. Each was caught up when it was last heard
   * from, and its lag time counts from then.
   */
  endSleep(heardMs: (id: NodeId) => number): void {
    for (const { id } of this.followers) this.wasCaughtUpAt(id, heardMs(id));
  }

  /** Records that an in-sync follower was caught up at that time, although its fetch did not list the partition. */
  wasCaughtUpAt(id: NodeId, atMs: number): void {
    const follower = this.stateOf(id);
    if (follower === undefined || !this.mayBeInIsr(id)) return;
    follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, atMs);
  }

  /** Whether the follower is in the maximal ISR. */
  mayBeInIsr(id: NodeId): boolean {
    return this.maximalIsr.includes(id);
  }

  stateOf(id: NodeId): FollowerState | undefined {
    return this.followers.find((follower) => follower.id === id);
  }

  private isCurrentEpoch(id: NodeId, brokerEpoch: number): boolean {
    if (brokerEpoch === -1) return true;
    const current = this.brokers.activeEpoch(id);
    return current === undefined || current <= brokerEpoch;
  }

  /**
   * Commits what the replicas have written that are in sync, may be in sync, or are about to join the ISR, as far as a
   * quorum of them has flushed it. Returns the high watermark, which stays while the ISR is below its minimum (KIP-966).
   */
  commit(log: LeaderOffsets, minInsyncReplicas: ConfiguredMinIsr, nowMs: number): number {
    const { logEndOffset, committableOffset, highWatermark } = log;
    if (this.isr.length < this.effectiveMinIsr(minInsyncReplicas)) return highWatermark;
    let written = logEndOffset;
    let flushed = committableOffset;
    for (const follower of this.followers) {
      if (!this.isAwaited(follower, logEndOffset, nowMs)) continue;
      written = Math.min(written, follower.endOffset);
      flushed = Math.min(flushed, follower.flushedOffset);
    }
    if (written <= highWatermark) return highWatermark;
    let committed = flushed >= written ? written : Math.min(written, this.flushedByQuorums(log, nowMs));
    // Without a record of this epoch, an elected replica that lacks these could prefer another log for its later epoch.
    if (committed <= this.epochStartOffset) committed = Math.min(committed, flushed);
    if (!this.isFullyReplicated && !this.awaitsMajorities(logEndOffset, nowMs))
      this.minorityOffset = Math.max(this.minorityOffset, committed);
    return Math.max(committed, highWatermark);
  }

  private flushedByQuorums(log: LeaderOffsets, nowMs: number): number {
    const counts = (follower: FollowerState) => this.isAwaited(follower, log.logEndOffset, nowMs);
    return Math.min(...this.quorumSets.map((set) => quorumOffset(set, this.flushedOffsets(set, log, counts))));
  }

  private awaitsMajorities(endOffset: number, nowMs: number): boolean {
    for (const set of this.quorumSets) {
      let count = set.includes(this.nodeId) ? 1 : 0;
      for (const each of this.followers) if (set.includes(each.id) && this.isAwaited(each, endOffset, nowMs)) count++;
      if (count < majorityOf(set)) return false;
    }
    return true;
  }

  /** What all replicas have written that may be in the ISR. `endOffset` is the leader's. */
  writtenOffset(endOffset: number): number {
    return Math.min(...this.maximalIsr.map((id) => this.stateOf(id)?.endOffset ?? endOffset));
  }

  private isAwaited(follower: FollowerState, endOffset: number, nowMs: number): boolean {
    return this.mayBeInIsr(follower.id) || this.isJoining(follower, endOffset, nowMs);
  }

  private flushedOffsets(set: readonly NodeId[], log: LeaderOffsets, counts: (follower: FollowerState) => boolean) {
    const offsets = set.includes(this.nodeId) ? [log.committableOffset] : [];
    for (const follower of this.followers)
      if (set.includes(follower.id) && counts(follower)) offsets.push(follower.flushedOffset);
    return offsets;
  }

  /**
   * The lowest log start offset of the live replicas, or -1 if one has not fetched yet. `logStartOffset` is the
   * leader's.
   */
  lowWatermark(logStartOffset: number): number {
    let lowest = logStartOffset;
    for (const follower of this.followers) {
      if (follower.logStartOffset < lowest && this.brokers.isAlive(follower.id)) lowest = follower.logStartOffset;
    }
    return lowest;
  }

  /** Commits do not wait for the flush with which a follower ends its catching up, because that may be a large one. */
  private isJoining(follower: FollowerState, endOffset: number, nowMs: number): boolean {
    if (!hasFlushedToJoin(follower)) return false;
    if (follower.rejectionCount > 0 && nowMs - follower.lastCaughtUpMs > rejectedLagMs) return false;
    return this.isCaughtUp(follower, endOffset, nowMs) && this.isEligible(follower);
  }

  private isCaughtUp(follower: FollowerState, endOffset: number, nowMs: number): boolean {
    return follower.endOffset === endOffset || nowMs - follower.lastCaughtUpMs <= this.lagTimeMaxMs();
  }

  private lagsInFlushing({ flushedOffset, flushTarget, flushTargetMs }: FollowerState, nowMs: number): boolean {
    return flushedOffset < flushTarget && nowMs - flushTargetMs > this.lagTimeMaxMs();
  }

  /**
   * Broker fencing: a broker that is fenced, shutting down, or has registered again since its last fetch may not join
   * the ISR (KIP-841, KIP-903).
   */
  private isEligible({ id, brokerEpoch, lastFetchMs, nextExpansionMs }: FollowerState): boolean {
    if (lastFetchMs < nextExpansionMs) return false;
    const current = this.brokers.activeEpoch(id);
    return current !== undefined && (brokerEpoch === -1 || brokerEpoch === current);
  }

  effectiveMinIsr(minInsyncReplicas: ConfiguredMinIsr): number {
    return minIsr(minInsyncReplicas, this.followers.length + 1, this.pendingReplicas.length);
  }

  /** Whether the rack has a follower, but not the leader. */
  hasOnlyFollowersIn(rack: number): boolean {
    const { brokers } = this;
    return brokers.rackOf(this.nodeId) !== rack && this.followers.some(({ id }) => brokers.rackOf(id) === rack);
  }

  /**
   * The replica that a consumer in `rack` should read from: one that is in sync, in that rack, and has `offset`; if
   * there are several, the one that is furthest ahead. -1: the leader.
   */
  preferredReplica(rack: number, offset: number): NodeId {
    if (this.brokers.rackOf(this.nodeId) === rack) return -1;
    let best: FollowerState | undefined;
    for (const follower of this.followers) {
      const has = follower.endOffset >= offset && follower.logStartOffset <= offset;
      if (!has || !this.isr.includes(follower.id) || this.brokers.rackOf(follower.id) !== rack) continue;
      if (this.brokers.activeEpoch(follower.id) === undefined) continue;
      if (best === undefined || follower.endOffset > best.endOffset) best = follower;
    }
    return best?.id ?? -1;
  }

  /** The ISR with the follower added, if it may join now. To be called after each of its fetches. */
  expansion(id: NodeId, log: LeaderOffsets): ProposedChange | null {
    const follower = this.isFullyReplicated ? undefined : this.stateOf(id);
    if (follower === undefined || this.isr.includes(id)) return null;
    const { endOffset, flushedOffset, lastFetchMs } = follower;
    const isClose = endOffset >= log.highWatermark || this.isCaughtUp(follower, log.logEndOffset, lastFetchMs);
    const keepsUp = isClose && !this.lagsInFlushing(follower, lastFetchMs);
    follower.joinOffset = keepsUp ? Math.min(follower.joinOffset, log.highWatermark) : Number.POSITIVE_INFINITY;
    if (this.proposed !== null || endOffset < log.highWatermark || !this.isEligible(follower)) return null;
    // After a system crash, this replica may be the only one that a new leader asks for the commits of a small ISR.
    if (!hasFlushedToJoin(follower) || flushedOffset < this.minorityOffset) return null;
    if (this.awaitsTargetFor(id, log)) return null;
    return this.proposeExpansion({ brokerId: id, brokerEpoch: this.knownEpoch(id) ?? -1 });
  }

  /**
   * The controller completes a reassignment with any request in which all new replicas are in sync. It then removes the old
   * ones, so a quorum of the target must have flushed by then.
   */
  private removalWith(isr: readonly NodeId[], log: LeaderOffsets): 'none' | 'early' | 'safe' {
    const [target, original] = this.quorumSets;
    if (original === undefined || !target.every((id) => original.includes(id) || isr.includes(id))) return 'none';
    const flushed = quorumOffset(
      target,
      this.flushedOffsets(target, log, ({ id }) => isr.includes(id)),
    );
    return Math.max(flushed, 0) >= Math.min(this.reassignedOffset, log.highWatermark) ? 'safe' : 'early';
  }

  /** Whether this follower would complete a reassignment by joining, but too few replicas have reported their flushes. */
  awaitsTargetFor(id: NodeId, log: LeaderOffsets): boolean {
    return this.quorumSets.length > 1 && !this.isr.includes(id) && this.removalWith([...this.isr, id], log) === 'early';
  }

  /** Repeats the ISR, once, if a reassignment waits for no replica but only for this leader's word. */
  confirmRemoval(log: LeaderOffsets): 'none' | 'early' | 'proposed' {
    if (this.proposed !== null || this.confirmedEpoch === this.partitionEpoch) return 'none';
    const removal = this.removalWith(this.isr, log);
    if (removal !== 'safe') return removal;
    this.confirmedEpoch = this.partitionEpoch;
    this.propose({ kind: 'shrink', isr: this.isr });
    return 'proposed';
  }

  private proposeExpansion(follower: IsrMember): ProposedChange {
    return this.propose({ kind: 'expansion', isr: [...this.isr, follower.brokerId], follower });
  }

  /**
   * The ISR without the replicas that have lagged for too long. One that only flushes slowly stays while the minimum needs
   * it, because slow commits are better than none.
   */
  shrinking(log: LeaderOffsets, minInsyncReplicas: ConfiguredMinIsr, nowMs: number): ProposedChange | null {
    if (this.proposed !== null || this.isr.length < 2) return null;
    let isr = this.isr.filter((id) => {
      const follower = this.stateOf(id);
      return id === this.nodeId || (follower !== undefined && this.isCaughtUp(follower, log.logEndOffset, nowMs));
    });
    for (const follower of this.followers.toSorted((a, b) => a.flushedOffset - b.flushedOffset)) {
      if (isr.length > this.effectiveMinIsr(minInsyncReplicas) && this.lagsInFlushing(follower, nowMs))
        isr = isr.filter((id) => id !== follower.id);
    }
    const stays = isr.length === this.isr.length || this.removalWith(isr, log) === 'early';
    return stays ? null : this.propose({ kind: 'shrink', isr });
  }

  private propose(proposed: ProposedIsr): ProposedChange {
    assert(proposed.isr.includes(this.nodeId), 'partition: a leader must be in the ISR that it asks for');
    this.proposed = proposed;
    return this.proposal()!;
  }

  /** The pending change, to be sent again if the response was lost; null if none is wanted any more. */
  proposal(): ProposedChange | null {
    if (this.proposed === null || this.proposed.kind === 'unpublished') return null;
    const { leaderEpoch, partitionEpoch, proposedFollower } = this;
    const isr = this.proposed.isr.map((brokerId) => {
      // With a later broker epoch, a retry would add a follower that has restarted and lost its records since.
      if (brokerId === proposedFollower?.brokerId) return proposedFollower;
      const known = brokerId === this.nodeId ? this.brokers.activeEpoch(brokerId) : this.knownEpoch(brokerId);
      return { brokerId, brokerEpoch: known ?? -1 };
    });
    return { leaderEpoch, partitionEpoch, isr };
  }

  /** Falls back to the registered broker epoch for a replica that has not fetched from this leader yet. */
  private knownEpoch(id: NodeId): number | undefined {
    const epoch = this.stateOf(id)?.brokerEpoch ?? -1;
    return epoch === -1 ? this.brokers.activeEpoch(id) : epoch;
  }

  /** Withdraws a change that the controller has definitely rejected. */
  withdraw(asked: ProposedChange): void {
    if (!this.isCurrentProposal(asked)) return;
    for (const follower of this.followers) {
      if (this.isr.includes(follower.id) || !this.maximalIsr.includes(follower.id)) continue;
      const backoffMs = Math.min(rejectionBackoff.maxMs, rejectionBackoff.stepMs * follower.rejectionCount++);
      follower.nextExpansionMs = follower.lastFetchMs + backoffMs;
    }
    this.proposed = null;
    this.confirmedEpoch = -1;
  }

  private setIsr(isr: readonly NodeId[]): void {
    this.isr = isr;
    this.pendingReplicas = pendingReplicas(this.pendingReplicas, isr);
    for (const follower of this.followers) {
      if (!isr.includes(follower.id)) continue;
      follower.rejectionCount = 0;
      follower.joinOffset = Number.POSITIVE_INFINITY;
    }
  }

  /** The controller reports the state after the change. */
  altered(asked: ProposedChange, { isr, leaderEpoch, partitionEpoch }: AlterPartitionResult): boolean {
    if (!this.isCurrentProposal(asked) || leaderEpoch !== this.leaderEpoch || partitionEpoch < this.partitionEpoch)
      return false;
    this.setIsr(isr);
    this.partitionEpoch = partitionEpoch;
    this.proposed = null;
    return true;
  }

  /** Whether a response is still valid: nothing newer was published or proposed since the request. */
  isCurrentProposal({ leaderEpoch, partitionEpoch }: ProposedChange): boolean {
    return this.proposed !== null && this.leaderEpoch === leaderEpoch && this.partitionEpoch === partitionEpoch;
  }
}
