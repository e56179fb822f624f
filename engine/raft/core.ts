import { assert } from '../base/assert.ts';
import type { LeaderEpoch, NodeId, Offset } from '../base/brands.ts';
import type { Random } from '../base/random.ts';
import type { ForkSearch } from '../forks/fork-search.ts';
import { RaftLeadership } from './leadership.ts';
import { awaitedVoters, fenceLostEpochs, LogEnds } from './log-loss.ts';
import { type LogLoss, type LossEvent, nextLoss } from './loss-states.ts';
import type {
  ComparedSample,
  ControlRecord,
  ElectionState,
  Obstacle,
  OffsetAndEpoch,
  RaftEffect,
  RaftError,
  RaftLogView,
  RaftOptions,
  RaftRequest,
  RaftResponse,
  ReplicaKey,
  Voter,
} from './types.ts';
import { Ballot, highestKraftVersion, sameReplica, type VoterHistory, VoterSet } from './voter-set.ts';

export type Role =
  /** No leader is known. A voter will start an election. */
  | { readonly name: 'unattached'; readonly deadlineMs: number }
  /** Runs a pre-vote, which changes no node's epoch (KIP-996). */
  | { readonly name: 'prospective'; readonly ballot: Ballot; readonly deadlineMs: number }
  | { readonly name: 'candidate'; readonly ballot: Ballot; readonly deadlineMs: number; backoffUntilMs: number }
  | { readonly name: 'leader'; readonly leadership: RaftLeadership }
  | {
      readonly name: 'follower';
      readonly leaderId: NodeId;
      fetchDeadlineMs: number;
      hasFetched: boolean;
      /** The log has reached the leader's high watermark at the last fetch, so it has the committed voters. */
      isCaughtUp: boolean;
      /** The comparison with the leader's log since the last loss of contact (leader-comparison.ts). */
      comparison: ForkSearch<ComparedSample> | undefined;
      /** The leader's snapshot, if it has replaced the batches that this comparison asked for. */
      coveringSnapshot: OffsetAndEpoch | null;
      /** The earliest time for the next request to update this node's voter entry. */
      nextVoterChangeMs: number;
      /** With kraft.version 0, whether the leader has received this voter's details, which are not in the log. */
      hasToldLeader: boolean;
      snapshot: { readonly id: OffsetAndEpoch; positionBytes: number } | null;
    }
  /** This node has given up leadership of the epoch, and notifies the other voters. */
  | { readonly name: 'resigned'; readonly deadlineMs: number; readonly unaware: Set<NodeId>; preferred: ReplicaKey[] };

/** The last snapshot that this process has downloaded, and the leader that sent it. */
export interface DownloadedSnapshot {
  readonly id: OffsetAndEpoch;
  readonly leaderId: NodeId;
}

export type Follower = Extract<Role, { name: 'follower' }>;

export interface PeerExchange {
  /** The request in flight; each peer has at most one. */
  correlation: number;
  request: RaftRequest | null;
  deadlineMs: number;
  notBeforeMs: number;
}

export interface ParkedFetch {
  readonly id: number;
  readonly offset: Offset;
  readonly highWatermark: Offset;
  readonly deadlineMs: number;
}

/** The state of the machine and its transitions. requests.ts, responses.ts and poll.ts handle the events. */
export class RaftCore {
  readonly options: RaftOptions;
  readonly log: RaftLogView;
  readonly random: Random;
  readonly voters: VoterHistory;
  epoch: LeaderEpoch;
  /** Leader of `epoch`, -1 if none is known. */
  leaderId: NodeId;
  voted: ReplicaKey | null;
  /** Undefined if the replica is intact. See loss-states.ts. */
  loss: LogLoss | undefined;
  logEnds = new LogEnds();
  /** See leader-comparison.ts. */
  olderLeaderSinceMs: number | undefined;
  /** An epoch that has had two leaders. It is set until the log has been compared with that of the second. */
  reusedEpoch: LeaderEpoch | undefined;
  /** An earlier process saw the records below this offset committed. */
  committedAtStart: Offset = -1;
  role: Role;
  highWatermark: Offset = -1;
  end: OffsetAndEpoch;
  flushedOffset: Offset;
  nowMs = 0;
  startedMs = 0;
  /** When `poll` wants to be called again. */
  wakeMs = Number.POSITIVE_INFINITY;
  /** A leader's snapshot is being installed. Until that is done, this node knows neither its log nor its voters. */
  isInstalling = false;
  downloadedSnapshot: DownloadedSnapshot | null = null;
  readonly peers = new Map<NodeId, PeerExchange>();
  /** Nodes whose hosts are unreachable. This only changes which nodes are asked, and when. */
  silentHosts: ReadonlySet<NodeId> = new Set();
  parked: ParkedFetch[] = [];
  /** Requests to change the voters, which complete when the record at `offset` is committed. */
  pendingVoterChanges: { readonly id: number; readonly offset: Offset; readonly deadlineMs: number }[] = [];
  /** A process replaces a voter at most once, so that it undoes neither its own removal nor its own replacement. */
  voterReplacement: 'undecided' | 'begun' | 'over' = 'undecided';
  #effects: RaftEffect[] = [];
  #persisted: ElectionState;
  #obstacle: Obstacle | null = null;
  #nextCorrelation = 1;

  constructor(options: RaftOptions, log: RaftLogView, random: Random, voters: VoterHistory, state: ElectionState) {
    this.options = options;
    this.log = log;
    this.random = random;
    this.voters = voters;
    this.end = log.end();
    this.flushedOffset = this.end.offset;
    this.epoch = state.epoch;
    this.leaderId = state.leaderId;
    this.voted = state.voted;
    this.loss = state.loss;
    this.#persisted = state;
    this.role = { name: 'unattached', deadlineMs: 0 };
  }

  get local(): ReplicaKey {
    return this.options.local;
  }

  /** The entry that this node should have in the voter set. */
  get ownVoter(): Voter {
    const { local, endpoints } = this.options;
    return { ...local, endpoints, minKraftVersion: 0, maxKraftVersion: highestKraftVersion };
  }

  isVoter(): boolean {
    return this.options.canBeVoter && this.voters.latest.has(this.local);
  }

  /**
   * A removed voter may still become a candidate until its removal is known to be committed. It may be the only node
   * with that record, and would then refuse its vote to every other candidate. Its own vote does not count (Ongaro's
   * thesis, 4.2.2).
   */
  mayBecomeCandidate(): boolean {
    if (this.loss !== undefined) return false;
    if (this.isVoter()) return true;
    return this.options.canBeVoter && this.voters.committedBefore?.has(this.local) === true;
  }

  /** A voter with a loss requests pre-votes too. They report its log end, and the responses report the epochs. */
  mayBecomeProspective(): boolean {
    return this.loss === undefined ? this.mayBecomeCandidate() : this.isVoter();
  }

  get knownCommitted(): Offset {
    return Math.max(this.highWatermark, this.committedAtStart);
  }

  takeEffects(): RaftEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  emit(effect: RaftEffect): void {
    this.#effects.push(effect);
  }

  /** Whether `deadlineMs` has passed; if not, `poll` will check again by then. */
  due(deadlineMs: number): boolean {
    if (this.nowMs >= deadlineMs) return true;
    this.wakeMs = Math.min(this.wakeMs, deadlineMs);
    return false;
  }

  randomElectionDeadline(): number {
    const base = this.options.electionTimeoutMs;
    return this.nowMs + base + this.random.below(Math.max(1, base));
  }

  // Transitions

  becomeUnattached(epoch: LeaderEpoch, leaderId: NodeId = -1): void {
    assert(epoch >= this.epoch, 'the epoch goes back');
    if (epoch > this.epoch) this.voted = null;
    this.#transitionTo(epoch, leaderId, { name: 'unattached', deadlineMs: this.randomElectionDeadline() });
  }

  becomeFollower(epoch: LeaderEpoch, leaderId: NodeId): void {
    assert(epoch >= this.epoch && leaderId >= 0 && leaderId !== this.local.id, 'cannot follow');
    this.voted = null;
    this.#transitionTo(epoch, leaderId, {
      name: 'follower',
      leaderId,
      fetchDeadlineMs: this.nowMs + this.options.fetchTimeoutMs,
      hasFetched: false,
      isCaughtUp: false,
      comparison: undefined,
      coveringSnapshot: null,
      // The first few fetches may bring a newer voter set.
      nextVoterChangeMs: this.nowMs + this.options.fetchTimeoutMs,
      hasToldLeader: false,
      snapshot: null,
    });
  }

  /** Gives up the stored epoch and leader, which are those of another history of the quorum. */
  replaceLeader(epoch: LeaderEpoch, leaderId: NodeId): void {
    assert(epoch === this.epoch || !this.options.canBeVoter, 'only a broker may return to an earlier epoch');
    this.olderLeaderSinceMs = undefined;
    this.downloadedSnapshot = null;
    if (epoch === this.epoch && epoch === this.end.epoch) this.reusedEpoch = epoch;
    this.epoch = epoch;
    this.leaderId = -1;
    this.becomeFollower(epoch, leaderId);
  }

  becomeProspective(): void {
    assert(this.mayBecomeProspective(), 'only voters become candidates');
    assert(this.role.name !== 'leader', 'a leader must resign before it becomes a candidate');
    const ballot = new Ballot(this.epoch, this.voters.latest);
    ballot.record(this.local.id, true);
    this.#transitionTo(this.epoch, this.leaderId, {
      name: 'prospective',
      ballot,
      deadlineMs: this.randomElectionDeadline(),
    });
    this.countPreVotes(ballot);
  }

  countPreVotes(ballot: Ballot): void {
    if (this.loss !== undefined) {
      if (awaitedVoters(this).every((id) => ballot.hasResponded(id))) fenceLostEpochs(this, this.loss);
    } else if (ballot.won) this.becomeCandidate();
    else if (ballot.lost) this.becomeUnattached(this.epoch, this.leaderId);
  }

  becomeCandidate(): void {
    assert(this.mayBecomeCandidate(), 'only voters become candidates');
    const ballot = new Ballot(this.epoch + 1, this.voters.latest);
    ballot.record(this.local.id, true);
    this.voted = this.local;
    this.#transitionTo(this.epoch + 1, -1, {
      name: 'candidate',
      ballot,
      deadlineMs: this.randomElectionDeadline(),
      backoffUntilMs: -1,
    });
    if (ballot.won) this.becomeLeader(ballot);
  }

  becomeLeader(ballot: Ballot): void {
    assert(ballot.won && ballot.epoch === this.epoch, 'not elected');
    const ownVote = this.voted !== null && sameReplica(this.voted, this.local);
    assert(ownVote, 'a leader must have recorded its vote for itself');
    const set = this.voters.latest;
    const start = this.end.offset;
    this.voted = null;
    const leadership = new RaftLeadership(this.epoch, start, this.local, set, this.options.fetchTimeoutMs, this.nowMs);
    leadership.flushed(this.flushedOffset);
    leadership.tell(this.ownVoter);
    // An earlier change of the voters is committed with this epoch's first record. After that, a leader that is no
    // longer a voter resigns.
    if (this.voters.committedBefore !== undefined) leadership.pendingVotersOffset = this.voters.latestOffset;
    this.#transitionTo(this.epoch, this.local.id, { name: 'leader', leadership });
    const key = (voter: ReplicaKey): ReplicaKey => ({ id: voter.id, directoryId: voter.directoryId });
    const records: ControlRecord[] = [
      {
        kind: 'leader-change',
        leaderId: this.local.id,
        voters: set.voters.map(key),
        granting: ballot.granting().map(key),
      },
    ];
    if (this.voters.kraftVersion > 0) records.push(...this.#votersAtEpochStart(set));
    this.appendControl(records);
  }

  /** Dynamic voters must be in the log, with this node's own current endpoints (KIP-853). */
  #votersAtEpochStart(set: VoterSet): ControlRecord[] {
    const mine = set.byId(this.local.id);
    if (mine === undefined) return [];
    const current =
      this.options.endpoints.length === 0 ? set : (set.updated({ ...mine, endpoints: this.options.endpoints }) ?? set);
    if (this.voters.latestOffset >= 0 && current.equals(set)) return [];
    return [
      { kind: 'kraft-version', version: this.voters.kraftVersion },
      { kind: 'voters', voters: current.voters },
    ];
  }

  becomeResigned(): void {
    const unaware = new Set<NodeId>();
    for (const voter of this.voters.latest.voters) if (voter.id !== this.local.id) unaware.add(voter.id);
    const preferred = this.role.name === 'leader' ? this.role.leadership.successors() : [];
    this.#transitionTo(this.epoch, this.leaderId, {
      name: 'resigned',
      deadlineMs: this.randomElectionDeadline(),
      unaware,
      preferred,
    });
  }

  #transitionTo(epoch: LeaderEpoch, leaderId: NodeId, role: Role): void {
    assert(epoch > this.epoch || this.leaderId === -1 || this.leaderId === leaderId, 'an epoch has one leader');
    const before = this.role;
    const leaderBefore = this.leaderIdForResponse();
    const epochBefore = this.epoch;
    this.epoch = epoch;
    this.leaderId = leaderId;
    this.role = role;
    if (epoch > epochBefore) this.olderLeaderSinceMs = undefined;
    this.peers.clear();
    const passedOver = this.#discardTransitionEffects();
    this.#persist(passedOver.has('persist'));
    if (before.name === 'leader') {
      this.#failWaiting();
      this.emit({ type: 'resigned', epoch: before.leadership.epoch });
    }
    if (passedOver.has('leader') || epoch !== epochBefore || this.leaderIdForResponse() !== leaderBefore) {
      this.emit({ type: 'leader', leaderId: this.leaderIdForResponse(), epoch });
    }
  }

  /**
   * A role that is entered and left within one step has sent nothing yet. Its effects are dropped, and the next role
   * emits its own.
   */
  #discardTransitionEffects(): Set<RaftEffect['type']> {
    const taken = new Set<RaftEffect['type']>();
    for (;;) {
      const type = this.#effects.at(-1)?.type;
      if (type !== 'persist' && type !== 'leader') return taken;
      taken.add(type);
      this.#effects.pop();
    }
  }

  #persist(isOwed: boolean): void {
    const { epoch, leaderId, voted, loss } = this;
    const state: ElectionState = { epoch, leaderId, voted, ...(loss && { loss }) };
    const last = this.#persisted;
    const sameVote =
      state.voted === last.voted ||
      (state.voted !== null && last.voted !== null && sameReplica(state.voted, last.voted));
    const isKept = sameVote || state.epoch > last.epoch || state.voted === null || last.voted === null;
    assert(isKept, 'a recorded vote must stay as long as its epoch');
    if (!isOwed && epoch === last.epoch && leaderId === last.leaderId && sameVote && loss === last.loss) return;
    this.#persisted = state;
    this.emit({ type: 'persist', state });
  }

  advanceLoss(event: LossEvent): void {
    if (this.loss === undefined) return;
    this.loss = nextLoss(this.loss, event);
    this.#persist(false);
    if (this.loss === undefined) this.setObstacle(null);
  }

  setObstacle(obstacle: Obstacle | null): void {
    if (obstacle === this.#obstacle || JSON.stringify(obstacle) === JSON.stringify(this.#obstacle)) return;
    this.#obstacle = obstacle;
    this.emit({ type: 'obstacle', obstacle });
  }

  /** Casts this epoch's vote, which is final. */
  voteFor(candidate: ReplicaKey): void {
    assert(this.voted === null || sameReplica(this.voted, candidate), 'two votes in one epoch');
    this.voted = candidate;
    this.#transitionTo(this.epoch, -1, { name: 'unattached', deadlineMs: this.randomElectionDeadline() });
  }

  // The log

  appendControl(records: readonly ControlRecord[]): void {
    const base = this.end.offset;
    this.emit({ type: 'append-control', epoch: this.epoch, records });
    this.end = { offset: base + records.length, epoch: this.epoch };
    this.applyControl(records, base);
  }

  applyControl(records: readonly ControlRecord[], baseOffset: Offset): void {
    records.forEach((record, index) => {
      if (record.kind === 'kraft-version') this.voters.addKraftVersion(baseOffset + index, record.version);
      if (record.kind === 'voters') this.voters.add(baseOffset + index, new VoterSet(record.voters));
    });
    if (records.some((record) => record.kind === 'voters')) this.votersChanged();
  }

  votersChanged(): void {
    if (this.role.name === 'leader') this.role.leadership.votersChanged(this.voters.latest, this.nowMs);
    this.emit({ type: 'voters', voters: this.voters.latest.voters });
  }

  truncate(to: OffsetAndEpoch): void {
    assert(to.offset >= this.highWatermark, 'a committed record would be truncated');
    assert(to.offset <= this.end.offset, 'a truncation must not lengthen the log');
    assert(this.role.name !== 'leader', 'a leader must keep its whole log');
    this.emit({ type: 'truncate', offset: to.offset });
    this.end = to;
    this.flushedOffset = Math.min(this.flushedOffset, to.offset);
    if (this.voters.truncate(to.offset)) this.votersChanged();
  }

  advanceHighWatermark(offset: Offset): void {
    if (offset <= this.highWatermark) return;
    assert(offset <= this.end.offset, 'the high watermark must not pass the end of the log');
    this.highWatermark = offset;
    this.voters.trim(offset);
    if (this.voterReplacement === 'begun' && this.isVoter() && this.voters.committedBefore === undefined) {
      this.voterReplacement = 'over';
    }
    this.emit({ type: 'high-watermark', offset });
  }

  // Messages

  /** The leader id to put in responses. A node that led this epoch and has resigned must not be fetched from. */
  leaderIdForResponse(): NodeId {
    return this.leaderId === this.local.id && this.role.name !== 'leader' ? -1 : this.leaderId;
  }

  peer(id: NodeId): PeerExchange {
    let peer = this.peers.get(id);
    if (peer === undefined) {
      peer = { correlation: 0, request: null, deadlineMs: 0, notBeforeMs: 0 };
      this.peers.set(id, peer);
    }
    return peer;
  }

  /** Sends, unless a request to this peer is in flight or the peer must not be asked again yet. */
  send(to: NodeId, request: RaftRequest): boolean {
    const peer = this.peer(to);
    if (peer.request !== null) {
      if (!this.due(peer.deadlineMs)) return false;
      peer.request = null;
    }
    if (!this.due(peer.notBeforeMs)) return false;
    const acknowledges = request.kind === 'fetch' ? request.offset : 0;
    assert(acknowledges <= this.flushedOffset, 'a fetch must acknowledge only flushed records');
    peer.correlation = this.#nextCorrelation++;
    peer.request = request;
    peer.deadlineMs = this.nowMs + this.options.requestTimeoutMs;
    this.due(peer.deadlineMs);
    this.emit({ type: 'send', correlation: peer.correlation, to, request });
    return true;
  }

  respond(id: number, response: RaftResponse, readFrom: Offset = -1): void {
    this.emit({ type: 'respond', id, response, readFrom });
  }

  reply(error: RaftError): { error: RaftError; leaderId: NodeId; epoch: LeaderEpoch } {
    return { error, leaderId: this.leaderIdForResponse(), epoch: this.epoch };
  }

  #failWaiting(): void {
    const parked = this.parked;
    this.parked = [];
    for (const fetch of parked) this.respond(fetch.id, this.emptyFetch('not-leader'));
    const waiting = this.pendingVoterChanges;
    this.pendingVoterChanges = [];
    for (const each of waiting) this.respond(each.id, { kind: 'change-voters', ...this.reply('not-leader') });
  }

  emptyFetch(error: RaftError): Extract<RaftResponse, { kind: 'fetch' }> {
    return {
      kind: 'fetch',
      ...this.reply(error),
      highWatermark: this.role.name === 'leader' ? this.highWatermark : -1,
      diverging: null,
      snapshot: null,
      batches: [],
    };
  }
}

export function emptySnapshot(core: RaftCore, error: RaftError, snapshot: OffsetAndEpoch) {
  const kind = 'fetch-snapshot' as const;
  return { kind, ...core.reply(error), snapshot, sizeBytes: -1, positionBytes: 0, bytes: new Uint8Array(0) };
}
