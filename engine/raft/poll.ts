import type { NodeId } from '../base/brands.ts';
import type { RaftCore, Role } from './core.ts';
import { loseContact, nextSample, readOnlyFetch } from './leader-comparison.ts';
import { mayFetch, pollLoss, voterReport } from './log-loss.ts';
import { respondToParked } from './requests.ts';
import type { OffsetAndEpoch, Voter } from './types.ts';
import { expireVoterChanges, sendOwnVoterUpdate } from './voter-changes.ts';

/** How long a leader may hold back a fetch that finds nothing new. */
const fetchMaxWaitMs = 500;

type RoleOf<N extends Role['name']> = Extract<Role, { name: N }>;

/** Handles the passing of time: deadlines that have passed, and requests that are due. */
export function poll(core: RaftCore) {
  core.wakeMs = Number.POSITIVE_INFINITY;
  if (core.isInstalling) return;
  let role: Role;
  do {
    pollLoss(core);
    role = core.role;
    pollRole(core, role);
  } while (core.role !== role);
}

function pollRole(core: RaftCore, role: Role) {
  switch (role.name) {
    case 'unattached':
      if (core.mayBecomeProspective() && core.due(role.deadlineMs)) core.becomeProspective();
      else fetchFromAnyone(core);
      return;
    case 'prospective':
      return pollProspective(core, role);
    case 'candidate':
      return pollCandidate(core, role);
    case 'leader':
      return pollLeader(core, role);
    case 'follower':
      return pollFollower(core, role);
    case 'resigned':
      return pollResigned(core, role);
  }
}

function others(core: RaftCore): Voter[] {
  return core.voters.latest.voters.filter((voter) => voter.id !== core.local.id);
}

function pollProspective(core: RaftCore, role: RoleOf<'prospective'>) {
  if (!core.mayBecomeProspective()) return core.becomeUnattached(core.epoch, core.leaderId);
  if (core.due(role.deadlineMs)) {
    if (core.leaderId >= 0 && core.leaderId !== core.local.id) core.becomeFollower(core.epoch, core.leaderId);
    else core.becomeUnattached(core.epoch, core.leaderId);
    return;
  }
  sendVotes(core, role, true);
}

function pollCandidate(core: RaftCore, role: RoleOf<'candidate'>) {
  if (!core.mayBecomeCandidate()) return core.becomeUnattached(core.epoch, core.leaderId);
  if (role.backoffUntilMs >= 0) {
    if (core.due(role.backoffUntilMs)) core.becomeProspective();
  } else if (core.due(role.deadlineMs)) core.becomeProspective();
  else sendVotes(core, role, false);
}

function sendVotes(core: RaftCore, role: RoleOf<'prospective' | 'candidate'>, preVote: boolean) {
  for (const voter of others(core)) {
    if (role.ballot.hasResponded(voter.id)) continue;
    core.send(voter.id, {
      kind: 'vote',
      candidate: core.local,
      epoch: core.epoch,
      voter: { id: voter.id, directoryId: voter.directoryId },
      lastOffset: core.end.offset,
      lastEpoch: core.end.epoch,
      preVote,
      ...(preVote && voterReport(core)),
    });
  }
}

function pollLeader(core: RaftCore, role: RoleOf<'leader'>) {
  const { leadership } = role;
  if (leadership.hasOtherVoters() && core.due(leadership.checkQuorumDeadlineMs)) return core.becomeResigned();
  respondToParked(core);
  expireVoterChanges(core);
  const periodic = leadership.hasOtherVoters() && core.due(leadership.nextBeginEpochMs);
  if (periodic) {
    leadership.nextBeginEpochMs = core.nowMs + core.options.fetchTimeoutMs / 2;
    core.due(leadership.nextBeginEpochMs);
  }
  for (const replica of leadership.peers()) {
    const silent = periodic && core.nowMs - replica.lastFetchMs >= core.options.fetchTimeoutMs / 2;
    if (replica.acknowledgedEpoch && !silent) continue;
    core.send(replica.key.id, {
      kind: 'begin-epoch',
      leaderId: core.local.id,
      epoch: core.epoch,
      voter: replica.key,
      endpoints: core.options.endpoints,
    });
  }
}

function pollFollower(core: RaftCore, role: RoleOf<'follower'>) {
  const late = core.due(role.fetchDeadlineMs);
  if (late && core.mayBecomeProspective()) return core.becomeProspective();
  // An observer that has lost contact with its leader must grant votes again: it may have been added as a voter without
  // knowing it, and be needed for a majority.
  if (late) loseContact(role);
  if (role.snapshot !== null) {
    core.send(role.leaderId, {
      kind: 'fetch-snapshot',
      replica: core.local,
      epoch: core.epoch,
      snapshot: role.snapshot.id,
      positionBytes: role.snapshot.positionBytes,
    });
  } else if (late) fetchFromAnyone(core);
  // Before starting an election, check whether the silent leader is still alive.
  else if (!sendOwnVoterUpdate(core, role))
    fetchFrom(core, role.leaderId, role.hasFetched ? fetchMaxWaitMs : 0, nextSample(core, role)?.before);
}

/**
 * A fetch acknowledges everything below its offset, so it waits until that is flushed. With `readOnlyFrom`, it
 * acknowledges nothing.
 */
function fetchFrom(core: RaftCore, to: NodeId, maxWaitMs: number, readOnlyFrom: OffsetAndEpoch | undefined) {
  if (core.flushedOffset < core.end.offset || !mayFetch(core)) return;
  const fetch = readOnlyFetch(core.epoch, readOnlyFrom ?? core.end);
  if (readOnlyFrom !== undefined) core.send(to, fetch);
  else core.send(to, { ...fetch, replica: core.local, highWatermark: core.knownCommitted, maxWaitMs });
}

/**
 * Discovers the leader by fetching from any node, because every response names it. Unreachable hosts are skipped while
 * there are other nodes to ask.
 */
function fetchFromAnyone(core: RaftCore) {
  const { silentHosts } = core;
  const voters = others(core);
  const responding = voters.filter(({ id }) => !silentHosts.has(id));
  const isChoosy = responding.length > 0 && responding.length < voters.length;
  for (const [id, peer] of core.peers) {
    // A bootstrap server, whose ID is negative, may be the unreachable host, and would then cost a request timeout.
    const mayBeSilent = isChoosy && (id < 0 || silentHosts.has(id));
    if (peer.request !== null && !mayBeSilent && !core.due(peer.deadlineMs)) return;
  }
  const { bootstrapServers } = core.options;
  // A voter must not acknowledge records that it has yet to compare.
  const readOnlyFrom = core.isVoter() && core.end.offset > 0 ? core.end : undefined;
  if (bootstrapServers > 0 && !isChoosy)
    return fetchFrom(core, -2 - core.random.below(bootstrapServers), 0, readOnlyFrom);
  const asked = isChoosy ? responding : voters;
  if (asked.length > 0) fetchFrom(core, asked[core.random.below(asked.length)].id, 0, readOnlyFrom);
}

function pollResigned(core: RaftCore, role: RoleOf<'resigned'>) {
  if (core.due(role.deadlineMs)) {
    if (core.mayBecomeProspective()) core.becomeProspective();
    else core.becomeUnattached(core.epoch, core.leaderId);
    return;
  }
  for (const id of role.unaware) {
    core.send(id, {
      kind: 'end-epoch',
      leaderId: core.local.id,
      epoch: core.epoch,
      preferred: role.preferred,
    });
  }
}
