import type { NodeId } from '../base/brands.ts';
import type { RaftCore } from './core.ts';
import {
  compareSample,
  discardAfter,
  loseContact,
  mayDiscardAfter,
  nextSample,
  noteOlderLeader,
  sharedEnd,
  snapshotInsteadOfLog,
} from './leader-comparison.ts';
import { boundLoss } from './log-loss.ts';
import { acceptLeader } from './requests.ts';
import type {
  FetchRequest,
  FetchResponse,
  FetchSnapshotRequest,
  FetchSnapshotResponse,
  RaftRequest,
  RaftResponse,
  ReplicatedBatch,
  VoteRequest,
  VoteResponse,
} from './types.ts';

/** @param from the peer that responded. */
export function handleResponse(core: RaftCore, from: number, request: RaftRequest, response: RaftResponse): void {
  const peer = core.peer(from);
  if (response.error !== 'none') peer.notBeforeMs = core.nowMs + core.options.retryBackoffMs;
  const epochBefore = core.epoch;
  const isAccepted = acceptLeader(core, response.leaderId, response.epoch);
  if (!isAccepted || (response.kind === 'fetch' && response.epoch < core.epoch)) noteOlderLeader(core, from, response);
  // If a response contradicts what this node has persisted about the leader, the other node is wrong. Its vote still
  // counts, or voters that remember different leaders of an epoch would never elect one in the next.
  if (!isAccepted && response.kind !== 'vote') return;
  if (core.epoch !== epochBefore || response.error === 'fenced-epoch') return;
  if (request.kind === 'vote' && response.kind === 'vote') handleVoteResponse(core, from, request, response);
  else if (request.kind === 'fetch' && response.kind === 'fetch') handleFetchResponse(core, request, response);
  else if (request.kind === 'fetch-snapshot' && response.kind === 'fetch-snapshot') {
    handleSnapshotResponse(core, request, response);
  } else if (response.kind === 'begin-epoch' && (response.error === 'none' || response.error === 'invalid-voter-key')) {
    // A node that came back with another disk rejects the key of its old one, but it knows the leader by now.
    if (core.role.name !== 'leader') return;
    for (const replica of core.role.leadership.peers()) if (replica.key.id === from) replica.acknowledgedEpoch = true;
  } else if (response.kind === 'end-epoch' && response.error === 'none' && core.role.name === 'resigned') {
    core.role.unaware.delete(from);
  } else if (request.kind === 'update-voter' && response.error === 'none' && core.role.name === 'follower') {
    core.role.hasToldLeader = from === core.role.leaderId;
  }
}

/**
 * Handles a dropped or refused connection. If the peer was the leader, a follower retries once and then starts a
 * pre-vote instead of waiting for the fetch timeout. Voters in contact with the leader reject it (KIP-996), so one
 * broken connection cannot depose a leader.
 */
export function handleDisconnect(core: RaftCore, from: number, request: RaftRequest): void {
  const { retryBackoffMs } = core.options;
  core.peer(from).notBeforeMs = core.nowMs + retryBackoffMs;
  const { role } = core;
  const isFetch = request.kind === 'fetch' || request.kind === 'fetch-snapshot';
  if (role.name === 'follower' && from === role.leaderId && isFetch) {
    loseContact(role);
    role.fetchDeadlineMs = Math.min(role.fetchDeadlineMs, core.nowMs + 2 * retryBackoffMs + spreadMs(core));
  }
  if (role.name === 'candidate' && request.kind === 'vote' && request.epoch === core.epoch) {
    role.ballot.silent(from);
    backOffIfElectionLost(core, role);
  }
}

/**
 * If the leader's host is unreachable, a follower waits `silenceMs` from the leader's last response, not the whole
 * fetch timeout. Another response restores that timeout.
 */
export function handleSilentHosts(core: RaftCore, ids: readonly NodeId[], silenceMs: number): void {
  const { role, silentHosts: before } = core;
  core.silentHosts = new Set(ids);
  if (role.name !== 'follower' || before.has(role.leaderId) || !core.silentHosts.has(role.leaderId)) return;
  const soonerMs = Math.max(core.nowMs, role.fetchDeadlineMs - core.options.fetchTimeoutMs + silenceMs);
  role.fetchDeadlineMs = Math.min(role.fetchDeadlineMs, soonerMs + spreadMs(core));
}

/**
 * Voters that lost the same leader start elections at random times, because they would otherwise compete with each
 * other.
 */
function spreadMs(core: RaftCore): number {
  return core.random.below(Math.max(1, Math.floor(core.options.electionTimeoutMs / 10)));
}

/** A candidate that can no longer win backs off for a random time, so that it does not compete with others. */
function backOffIfElectionLost(core: RaftCore, role: Extract<RaftCore['role'], { name: 'candidate' }>): void {
  if (!role.ballot.isMajorityUnreachable || role.backoffUntilMs >= 0) return;
  role.backoffUntilMs = core.nowMs + core.random.below(Math.max(1, core.options.electionBackoffMaxMs));
}

function handleVoteResponse(core: RaftCore, from: number, request: VoteRequest, response: VoteResponse): void {
  const { role } = core;
  if (response.error !== 'none' || (response.isAssumed === true && core.loss !== undefined)) return;
  if (role.name === 'prospective' && request.preVote) {
    role.ballot.record(from, response.granted);
    const isLeaderAlive = from === response.leaderId && from === core.leaderId;
    if (core.loss !== undefined && isLeaderAlive) core.becomeFollower(core.epoch, from);
    else core.countPreVotes(role.ballot);
  } else if (role.name === 'candidate' && !request.preVote && request.epoch === core.epoch) {
    role.ballot.record(from, response.granted);
    if (role.ballot.won) core.becomeLeader(role.ballot);
    else backOffIfElectionLost(core, role);
  }
}

function handleFetchResponse(core: RaftCore, request: FetchRequest, response: FetchResponse): void {
  const { role } = core;
  if (role.name !== 'follower' || response.error !== 'none' || response.epoch !== core.epoch) return;
  // The request went to a bootstrap server or a former leader: a node that responds without error in this epoch is the
  // leader.
  if (request.epoch !== core.epoch) return;
  role.fetchDeadlineMs = core.nowMs + core.options.fetchTimeoutMs;
  role.hasFetched = true;
  core.olderLeaderSinceMs = undefined;
  const sample = nextSample(core, role);
  const { diverging } = response;
  // A fetch that has only discovered the leader is neither a comparison nor replication.
  const isExpected =
    sample === undefined
      ? request.replica.id === core.local.id && request.offset === core.end.offset
      : request.offset === sample.before.offset;
  if (!isExpected || (diverging !== null && (diverging.epoch < 0 || diverging.offset < 0))) return;
  const snapshot = response.snapshot ?? snapshotInsteadOfLog(core, role);
  if (sample !== undefined) compareSample(core, role, role.comparison!, response);
  else if (diverging !== null) discardAfter(core, sharedEnd(core, diverging));
  else if (snapshot !== null) {
    if (mayDiscardAfter(core, snapshot)) role.snapshot = { id: snapshot, positionBytes: 0 };
    // If the download fails, the leader may have another snapshot by then.
    role.comparison = undefined;
  } else {
    core.setObstacle(null);
    boundLoss(core, response.highWatermark);
    appendAsFollower(core, response.batches);
    core.advanceHighWatermark(Math.min(response.highWatermark, core.end.offset));
    role.isCaughtUp = response.highWatermark >= 0 && core.end.offset >= response.highWatermark;
  }
}

/** Appends the batches that continue the log, except those of an epoch that this node does not know yet. */
function appendAsFollower(core: RaftCore, batches: readonly ReplicatedBatch[]): void {
  let { offset, epoch } = core.end;
  const taken: ReplicatedBatch[] = [];
  for (const batch of batches) {
    const continues = batch.baseOffset === offset && batch.lastOffset >= batch.baseOffset;
    if (!continues || batch.epoch < epoch || batch.epoch > core.epoch) break;
    taken.push(batch);
    offset = batch.lastOffset + 1;
    epoch = batch.epoch;
  }
  if (taken.length === 0) return;
  core.emit({ type: 'append-batches', batches: taken });
  core.end = { offset, epoch };
  for (const batch of taken) if (batch.control !== null) core.applyControl(batch.control, batch.baseOffset);
}

function handleSnapshotResponse(core: RaftCore, request: FetchSnapshotRequest, response: FetchSnapshotResponse): void {
  const { role } = core;
  if (role.name !== 'follower' || role.snapshot === null || response.epoch !== core.epoch) return;
  const { snapshot } = role;
  if (snapshot.id.offset !== request.snapshot.offset || snapshot.id.epoch !== request.snapshot.epoch) return;
  if (response.error === 'none') {
    role.fetchDeadlineMs = core.nowMs + core.options.fetchTimeoutMs;
    role.hasFetched = true;
  }
  const end = response.positionBytes + response.bytes.length;
  const fits = response.positionBytes === snapshot.positionBytes && end <= response.sizeBytes;
  if (response.error !== 'none' || !fits || (response.bytes.length === 0 && end < response.sizeBytes)) {
    // The snapshot is gone, or the response is not the requested part: fetches again to learn which snapshot to take.
    role.snapshot = null;
    return;
  }
  core.emit({
    type: 'snapshot-bytes',
    id: snapshot.id,
    positionBytes: snapshot.positionBytes,
    bytes: response.bytes,
  });
  snapshot.positionBytes = end;
  if (end < response.sizeBytes) return;
  core.isInstalling = true;
  core.downloadedSnapshot = { id: snapshot.id, leaderId: core.leaderId };
  core.emit({ type: 'snapshot-complete', id: snapshot.id });
}
