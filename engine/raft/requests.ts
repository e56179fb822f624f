import { backoffDelayMs } from '../base/backoff.ts';
import type { LeaderEpoch, NodeId } from '../base/brands.ts';
import { emptySnapshot, type RaftCore } from './core.ts';
import { loseContact } from './leader-comparison.ts';
import { noteEmptyVoter, noteObserverEnd, noteVoterEnd } from './log-loss.ts';
import { isBehind, reachesBound } from './loss-states.ts';
import type {
  BeginEpochRequest,
  EndEpochRequest,
  FetchRequest,
  FetchSnapshotRequest,
  OffsetAndEpoch,
  RaftError,
  RaftRequest,
  VoteRequest,
} from './types.ts';
import { handleChangeVoters } from './voter-changes.ts';
import { sameReplica } from './voter-set.ts';

/** The cap on a fetch's wait time, regardless of the request. */
const maxFetchWaitMs = 5_000;
/** Fetches beyond this number complete without waiting. */
const maxParkedFetches = 10_000;

export function handleRequest(core: RaftCore, id: number, request: RaftRequest) {
  switch (request.kind) {
    case 'vote':
      return handleVote(core, id, request);
    case 'begin-epoch':
      return handleBeginEpoch(core, id, request);
    case 'end-epoch':
      return handleEndEpoch(core, id, request);
    case 'fetch':
      return handleFetch(core, id, request);
    case 'fetch-snapshot':
      return handleFetchSnapshot(core, id, request);
    case 'update-voter':
    case 'add-voter':
    case 'remove-voter':
      return handleChangeVoters(core, id, request);
  }
}

function handleVote(core: RaftCore, id: number, request: VoteRequest) {
  const respond = (error: RaftError, granted: boolean): void =>
    core.respond(id, { kind: 'vote', ...core.reply(error), granted });
  if (request.epoch < core.epoch) return respond('fenced-epoch', false);
  if (request.candidate.id === core.local.id || request.lastEpoch > request.epoch || request.lastOffset < 0) {
    return respond('invalid-request', false);
  }
  if (request.epoch > core.epoch) core.becomeUnattached(request.epoch);
  if (!sameReplica(request.voter, core.local)) return respond('invalid-voter-key', false);
  noteVoterEnd(core, request);
  const granted = canGrantVote(core, request);
  if (granted && !request.preVote) core.voteFor(request.candidate);
  // A node that requests a pre-vote has lost the leader too, so its earlier response is outdated. A voter with a
  // loss does not ask again, because the two may refuse each other.
  const asksAgain = !granted && request.preVote && core.loss === undefined;
  if (asksAgain && core.role.name === 'prospective') core.role.ballot.forget(request.candidate.id);
  respond('none', granted);
}

function canGrantVote(core: RaftCore, request: VoteRequest): boolean {
  const { end, role, loss } = core;
  const theirs = { offset: request.lastOffset, epoch: request.lastEpoch };
  const upToDate = !isBehind(theirs, end) && (loss === undefined || reachesBound(theirs, loss.state));
  if (request.preVote) {
    // A node in touch with a leader rejects the pre-vote: a replica that was partitioned away must not depose the
    // leader when it returns.
    if (role.name === 'leader' || (role.name === 'follower' && role.hasFetched)) return false;
    return upToDate;
  }
  if (role.name !== 'unattached' && role.name !== 'prospective') return false;
  if (core.voted !== null) return sameReplica(core.voted, request.candidate);
  return core.leaderId === -1 && upToDate;
}

/**
 * Handles a claim, from any node, that `leaderId` leads the epoch. @returns false if it contradicts what this node
 * knows.
 */
export function acceptLeader(core: RaftCore, leaderId: NodeId, epoch: LeaderEpoch): boolean {
  if (epoch < core.epoch) return true;
  if (epoch > core.epoch) {
    if (leaderId >= 0 && leaderId !== core.local.id) core.becomeFollower(epoch, leaderId);
    else core.becomeUnattached(epoch);
    return true;
  }
  if (leaderId < 0) return true;
  if (core.leaderId !== -1 && core.leaderId !== leaderId) return false;
  const { name } = core.role;
  // A message that names this node as the epoch's leader is correct if it led that epoch, even after it has resigned
  // and even in a vote for the next epoch.
  if (leaderId === core.local.id) return core.leaderId === core.local.id;
  if (name === 'unattached' || name === 'candidate' || (name === 'prospective' && core.leaderId === -1)) {
    core.becomeFollower(epoch, leaderId);
  }
  return true;
}

function handleBeginEpoch(core: RaftCore, id: number, request: BeginEpochRequest) {
  const respond = (error: RaftError): void => core.respond(id, { kind: 'begin-epoch', ...core.reply(error) });
  if (request.epoch < core.epoch) return respond('fenced-epoch');
  if (request.leaderId === core.local.id || request.leaderId < 0) return respond('invalid-request');
  if (!acceptLeader(core, request.leaderId, request.epoch)) return respond('invalid-request');
  if (core.role.name === 'prospective') core.becomeFollower(request.epoch, request.leaderId);
  if (!sameReplica(request.voter, core.local)) return respond('invalid-voter-key');
  respond('none');
}

function handleEndEpoch(core: RaftCore, id: number, request: EndEpochRequest) {
  const respond = (error: RaftError): void => core.respond(id, { kind: 'end-epoch', ...core.reply(error) });
  if (request.epoch < core.epoch) return respond('fenced-epoch');
  if (request.leaderId === core.local.id || !acceptLeader(core, request.leaderId, request.epoch)) {
    return respond('invalid-request');
  }
  const { role, options } = core;
  if (role.name === 'follower' && role.leaderId === request.leaderId) {
    // Preferred successors become candidates in order, the first immediately. Other voters wait for them.
    const place = request.preferred.findIndex((key) => sameReplica(key, core.local));
    const position = place === -1 ? Math.max(1, request.preferred.length) : place;
    const backoffMs =
      position === 0 ? 0 : backoffDelayMs(options.retryBackoffMs, options.electionBackoffMaxMs, position);
    role.fetchDeadlineMs = core.nowMs + backoffMs + (position === 0 ? 0 : core.random.below(options.retryBackoffMs));
    loseContact(role);
  }
  respond('none');
}

export function leaderError(core: RaftCore, epoch: LeaderEpoch): RaftError {
  if (epoch < core.epoch) return 'fenced-epoch';
  if (epoch > core.epoch) return 'unknown-epoch';
  return core.role.name === 'leader' ? 'none' : 'not-leader';
}

function handleFetch(core: RaftCore, id: number, request: FetchRequest) {
  noteObserverEnd(core, request);
  noteEmptyVoter(core, request);
  const error = leaderError(core, request.epoch);
  if (error !== 'none') return core.respond(id, core.emptyFetch(error));
  const valid = request.offset >= 0 && request.lastEpoch >= 0 && request.lastEpoch <= request.epoch;
  if (!valid || core.role.name !== 'leader') return core.respond(id, core.emptyFetch('invalid-request'));
  const response = core.emptyFetch('none');
  const position = findPosition(core, request.offset, request.lastEpoch);
  if (position.kind === 'snapshot') return core.respond(id, { ...response, snapshot: position.id });
  if (position.kind === 'diverging') return core.respond(id, { ...response, diverging: position.end });
  const { replica, offset, highWatermark } = request;
  const waitMs = core.parked.length < maxParkedFetches ? Math.min(request.maxWaitMs, maxFetchWaitMs) : 0;
  // Park the fetch first, because the commit may end this leadership, which completes all parked requests.
  core.parked.push({ id, offset, highWatermark, deadlineMs: core.nowMs + waitMs });
  if (replica.id !== core.local.id) core.role.leadership.fetched(replica, offset, core.end.offset, core.nowMs);
  commitAsLeader(core);
}

type Position =
  | { readonly kind: 'valid' }
  | { readonly kind: 'snapshot'; readonly id: OffsetAndEpoch }
  | { readonly kind: 'diverging'; readonly end: OffsetAndEpoch };

/**
 * Whether a follower's log that ends at `offset` in `epoch` is a prefix of this one; if not, where it must continue.
 */
function findPosition(core: RaftCore, offset: number, epoch: LeaderEpoch): Position {
  const start = core.log.start();
  const snapshot = core.log.latestSnapshot();
  if (offset < start.offset || epoch < start.epoch || (offset === start.offset && epoch !== start.epoch)) {
    if (snapshot !== null) return { kind: 'snapshot', id: snapshot };
  }
  if (offset === 0 && epoch === 0) return { kind: 'valid' };
  const end = epoch >= core.end.epoch ? core.end : core.log.endOfEpoch(epoch);
  if (end.epoch !== epoch || end.offset < offset) return { kind: 'diverging', end };
  // Voters that were rolled back use an epoch again, and may begin it at an earlier offset than this log does.
  const before = epoch > start.epoch ? core.log.endOfEpoch(epoch - 1) : start;
  return offset > start.offset && before.offset >= offset ? { kind: 'diverging', end: before } : { kind: 'valid' };
}

/** Advances the high watermark, and completes the requests that are satisfied or have timed out. */
export function commitAsLeader(core: RaftCore) {
  if (core.role.name !== 'leader') return;
  const { leadership } = core.role;
  core.advanceHighWatermark(leadership.committedOffset());
  if (!leadership.announced && core.highWatermark > leadership.epochStart) {
    leadership.announced = true;
    core.emit({ type: 'became-leader', epoch: leadership.epoch, epochStart: leadership.epochStart });
  }
  const committed = core.pendingVoterChanges.filter((each) => each.offset < core.highWatermark);
  core.pendingVoterChanges = core.pendingVoterChanges.filter((each) => each.offset >= core.highWatermark);
  for (const each of committed) core.respond(each.id, { kind: 'change-voters', ...core.reply('none') });
  respondToParked(core);
  if (leadership.pendingVotersOffset >= 0 && core.highWatermark > leadership.pendingVotersOffset) {
    leadership.pendingVotersOffset = -1;
    // A removed leader leads until its removal is committed, and no longer.
    if (!core.isVoter()) core.becomeResigned();
  }
}

export function respondToParked(core: RaftCore) {
  if (core.parked.length === 0 || core.role.name !== 'leader') return;
  const parked = core.parked;
  core.parked = [];
  for (const fetch of parked) {
    const hasRecords = fetch.offset < core.end.offset;
    if (!hasRecords && fetch.highWatermark >= core.highWatermark && !core.due(fetch.deadlineMs)) {
      core.parked.push(fetch);
    } else {
      const response = { ...core.emptyFetch('none'), highWatermark: core.highWatermark };
      core.respond(fetch.id, response, hasRecords ? fetch.offset : -1);
    }
  }
}

function handleFetchSnapshot(core: RaftCore, id: number, request: FetchSnapshotRequest) {
  const respond = (error: RaftError): void => core.respond(id, emptySnapshot(core, error, request.snapshot));
  const error = leaderError(core, request.epoch);
  if (error !== 'none') return respond(error);
  if (core.role.name !== 'leader' || request.positionBytes < 0) return respond('position-out-of-range');
  if (request.replica.id !== core.local.id) core.role.leadership.fetchedSnapshot(request.replica, core.nowMs);
  // The driver has the file: it adds bytes and size, or changes the response to snapshot-not-found.
  core.respond(id, { ...emptySnapshot(core, 'none', request.snapshot), positionBytes: request.positionBytes }, 0);
}
