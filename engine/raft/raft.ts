import { assert, unreachable } from '../base/assert.ts';
import type { LeaderEpoch, NodeId, Offset } from '../base/brands.ts';
import type { Random } from '../base/random.ts';
import { RaftCore } from './core.ts';
import { noteInstalledSnapshot } from './leader-comparison.ts';
import type { ReplicaProgress } from './leadership.ts';
import { acceptLoss } from './log-loss.ts';
import { poll } from './poll.ts';
import { commitAsLeader, handleRequest, respondToParked } from './requests.ts';
import { handleDisconnect, handleResponse, handleSilentHosts } from './responses.ts';
import type {
  ElectionState,
  KraftUpgradeRejection,
  OffsetAndEpoch,
  RaftEffect,
  RaftEvent,
  RaftLogView,
  RaftOptions,
  Voter,
} from './types.ts';
import { kraftUpgradeError, upgradeKraftVersion } from './voter-changes.ts';
import { VoterHistory, VoterSet } from './voter-set.ts';

export interface RaftStart {
  readonly options: RaftOptions;
  readonly log: RaftLogView;
  readonly random: Random;
  /** The last persisted state, or null if the node has never been in the quorum. */
  readonly state: ElectionState | null;
  /** An earlier process saw the records below this offset committed. */
  readonly committedOffset?: Offset;
  /** Configured voters (controller.quorum.voters), in force if neither log nor snapshot has any. */
  readonly staticVoters: readonly Voter[];
  /** Voters records of the newest snapshot (at its last offset) and of the log after it, in order. */
  readonly votersInLog: readonly { readonly offset: Offset; readonly voters: readonly Voter[] }[];
  /** Like `votersInLog`, for kraft.version records. */
  readonly kraftVersionsInLog: readonly { readonly offset: Offset; readonly version: number }[];
}

/** For DescribeQuorum; times are those of `step`, -1 for never. */
export interface QuorumView {
  readonly leaderId: NodeId;
  readonly epoch: LeaderEpoch;
  readonly highWatermark: Offset;
  readonly voters: readonly ReplicaProgress[];
  readonly observers: readonly ReplicaProgress[];
}

/**
 * One replica of a KRaft quorum (KIP-595, 630, 853, 996). Events go in, effects come out; nothing else changes it, and
 * it reads only the log view and random numbers. Roles: unattached, prospective, candidate, leader, follower, resigned.
 * A replica outside of the voter set is an observer, and only ever unattached or follower.
 *
 * Invariants: messages never contradict what was persisted; an epoch has one leader, unless files were restored
 * (leader-comparison.ts); the high watermark never falls, and nothing below it is truncated; a fetch acknowledges only
 * flushed records.
 */
export class Raft {
  readonly #core: RaftCore;
  #started = false;

  constructor(start: RaftStart) {
    const history = new VoterHistory(new VoterSet(start.staticVoters));
    for (const { offset, version } of start.kraftVersionsInLog) history.addKraftVersion(offset, version);
    for (const { offset, voters } of start.votersInLog) history.add(offset, new VoterSet(voters));
    // Everything in a snapshot is committed.
    const snapshot = start.log.latestSnapshot();
    if (snapshot !== null) history.trim(snapshot.offset);
    const state = start.state ?? { epoch: 0, leaderId: -1, voted: null };
    this.#core = new RaftCore(start.options, start.log, start.random, history, state);
    this.#core.committedAtStart = start.committedOffset ?? -1;
  }

  step(event: RaftEvent, nowMs: number): RaftEffect[] {
    const core = this.#core;
    assert(this.#started !== (event.type === 'start'), 'start comes first, and once');
    core.nowMs = nowMs;
    this.#apply(event);
    poll(core);
    return core.takeEffects();
  }

  #apply(event: RaftEvent) {
    const core = this.#core;
    switch (event.type) {
      case 'start':
        this.#started = true;
        return this.#start();
      case 'tick':
        return;
      case 'request':
        return handleRequest(core, event.id, event.request);
      case 'response':
        return this.#onResponse(event.correlation, (from, request) =>
          handleResponse(core, from, request, event.response),
        );
      case 'no-response':
        return this.#onNoResponse(event.correlation);
      case 'silent-hosts':
        return handleSilentHosts(core, event.ids, event.silenceMs);
      case 'appended':
        assert(core.role.name === 'leader' && event.endOffset >= core.end.offset, 'only the leader appends');
        core.end = { offset: event.endOffset, epoch: core.epoch };
        return respondToParked(core);
      case 'flushed':
        return this.#flushed(event.offset);
      case 'snapshot-installed':
        return this.#installed(event.voters, event.kraftVersion);
      case 'snapshot-damaged':
        return this.#onSnapshotDamaged();
      case 'upgrade-kraft-version':
        return upgradeKraftVersion(core, event.version);
      case 'loss-accepted':
        return acceptLoss(core);
      case 'resign':
        if (core.role.name === 'leader' && core.epoch === event.epoch) core.becomeResigned();
        return;
      default:
        return unreachable(event);
    }
  }

  #start() {
    const core = this.#core;
    core.startedMs = core.nowMs;
    const isSoleVoter = core.voters.latest.isOnly(core.local) && core.isVoter();
    if (core.end.epoch > core.epoch) core.becomeUnattached(core.end.epoch);
    if (core.leaderId === core.local.id) {
      // Records from before the restart may be lost, so this node never leads the same epoch twice.
      core.becomeResigned();
      if (isSoleVoter) core.becomeProspective();
    } else if (isSoleVoter) core.becomeProspective();
    else if (core.leaderId >= 0) core.becomeFollower(core.epoch, core.leaderId);
    else core.becomeUnattached(core.epoch);
  }

  #onResponse(correlation: number, handle: (from: NodeId, request: RaftPeerRequest) => void) {
    for (const [from, peer] of this.#core.peers) {
      if (peer.request === null || peer.correlation !== correlation) continue;
      const { request } = peer;
      peer.request = null;
      return handle(from, request);
    }
  }

  #onNoResponse(correlation: number): void {
    const core = this.#core;
    this.#onResponse(correlation, (from, request) => handleDisconnect(core, from, request));
  }

  #flushed(offset: Offset): void {
    const core = this.#core;
    assert(offset <= core.end.offset, 'flushed beyond the end');
    if (offset <= core.flushedOffset) return;
    core.flushedOffset = offset;
    if (core.role.name === 'leader') core.role.leadership.flushed(offset);
    commitAsLeader(core);
  }

  #installed(voters: readonly Voter[] | null, kraftVersion: number): void {
    const core = this.#core;
    core.isInstalling = false;
    core.end = core.log.end();
    core.flushedOffset = core.end.offset;
    assert(core.end.offset >= core.highWatermark, 'a snapshot must have all committed records');
    core.voters.addKraftVersion(core.end.offset - 1, kraftVersion);
    if (voters !== null) {
      core.voters.add(core.end.offset - 1, new VoterSet(voters));
      core.votersChanged();
    }
    core.advanceHighWatermark(core.end.offset);
    if (core.role.name !== 'follower') return;
    core.role.snapshot = null;
    noteInstalledSnapshot(core.role);
  }

  /** Retries after a backoff, because the leader's disk may return the same corrupt bytes. */
  #onSnapshotDamaged(): void {
    const core = this.#core;
    core.isInstalling = false;
    core.downloadedSnapshot = null;
    if (core.role.name !== 'follower') return;
    core.role.snapshot = null;
    if (core.leaderId >= 0) core.peer(core.leaderId).notBeforeMs = core.nowMs + core.options.retryBackoffMs;
  }

  /** The latest time at which `step` needs a tick. */
  get nextDeadlineMs(): number {
    return this.#core.wakeMs;
  }

  get epoch(): LeaderEpoch {
    return this.#core.epoch;
  }

  get leaderId(): NodeId {
    return this.#core.leaderIdForResponse();
  }

  /** This node's vote in the current election, or -1. A leader has voted for itself, and a follower keeps no vote. */
  get votedId(): NodeId {
    const { voted, local } = this.#core;
    return this.leaderId === local.id ? local.id : (voted?.id ?? -1);
  }

  /** Whether this node may still lack records that it once acknowledged. */
  get hasLoss(): boolean {
    return this.#core.loss !== undefined;
  }

  get roleName(): string {
    return this.#core.role.name;
  }

  /** Whether this node leads and may write: between `became-leader` and `resigned`. */
  get canAppend(): boolean {
    return this.#core.role.name === 'leader' && this.#core.role.leadership.announced;
  }

  get highWatermark(): Offset {
    return this.#core.highWatermark;
  }

  get end(): OffsetAndEpoch {
    return this.#core.end;
  }

  get voters(): readonly Voter[] {
    return this.#core.voters.latest.voters;
  }

  get kraftVersion(): number {
    return this.#core.voters.kraftVersion;
  }

  /** Voters and kraft.version according to the log below `endOffset`. */
  votersAt(endOffset: Offset): { readonly kraftVersion: number; readonly voters: readonly Voter[] } {
    return this.#core.voters.at(endOffset);
  }

  kraftUpgradeError(version: number): KraftUpgradeRejection | null {
    return kraftUpgradeError(this.#core, version);
  }

  /** Null unless this node leads. */
  describe(nowMs: number): QuorumView | null {
    const { role, epoch, highWatermark, local } = this.#core;
    if (role.name !== 'leader') return null;
    return {
      leaderId: local.id,
      epoch,
      highWatermark,
      voters: role.leadership.voters,
      observers: role.leadership.observers(nowMs),
    };
  }
}

type RaftPeerRequest = Parameters<typeof handleResponse>[2];
