/** The voters change one at a time, as records of the log (KIP-853). */
import { assert } from '../base/assert.ts';
import { zeroUuid } from '../base/brands.ts';
import type { Follower, RaftCore } from './core.ts';
import type { RaftLeadership, ReplicaProgress } from './leadership.ts';
import { leaderError, respondToParked } from './requests.ts';
import type {
  AddVoterRequest,
  ChangeVotersRequest,
  KraftUpgradeRejection,
  RaftError,
  RemoveVoterRequest,
  ReplicaKey,
  UpdateVoterRequest,
  Voter,
} from './types.ts';
import { sameReplica, type VoterSet } from './voter-set.ts';

/** An observer must have been caught up within this time to become a voter. */
const caughtUpMs = 3_600_000;

export function handleChangeVoters(core: RaftCore, id: number, request: ChangeVotersRequest) {
  const respond = (error: RaftError): void => core.respond(id, { kind: 'change-voters', ...core.reply(error) });
  const error = leaderError(core, 'epoch' in request ? request.epoch : core.epoch);
  if (error !== 'none') return respond(error);
  if (core.role.name !== 'leader') return respond('not-leader');
  if (request.kind === 'update-voter' && !isValidVoter(core, request.voter)) return respond('invalid-request');
  const { leadership } = core.role;
  if (!leadership.announced || leadership.pendingVotersOffset >= 0) return respond('busy');
  if (core.voters.kraftVersion < 1) return respond(handleStaticVoterChange(leadership, request));
  const changed = changedVoters(core, leadership, request);
  if (typeof changed === 'string') return respond(changed);
  if (changed.equals(core.voters.latest)) return respond('none');
  core.appendControl([{ kind: 'voters', voters: changed.voters }]);
  leadership.pendingVotersOffset = core.end.offset - 1;
  if (request.kind === 'add-voter' && !request.ackWhenCommitted) respond('none');
  else {
    const deadlineMs = request.kind === 'update-voter' ? Number.POSITIVE_INFINITY : core.nowMs + request.timeoutMs;
    core.pendingVoterChanges.push({ id, offset: core.end.offset - 1, deadlineMs });
  }
  respondToParked(core);
}

/** Whether a voter has a directory ID and a controller endpoint, and supports the current kraft.version. */
function isValidVoter(core: RaftCore, { directoryId, endpoints, minKraftVersion, maxKraftVersion }: Voter): boolean {
  const { kraftVersion } = core.voters;
  const [listener] = core.options.endpoints;
  const isReached = listener === undefined || endpoints.some(({ name }) => name === listener.name);
  const isKnown = minKraftVersion >= 0 && minKraftVersion <= kraftVersion && kraftVersion <= maxKraftVersion;
  return directoryId !== zeroUuid && isReached && isKnown;
}

/** Static voters (kraft.version 0) may only update their own details, for a later upgrade to dynamic voters. */
function handleStaticVoterChange(leadership: RaftLeadership, request: ChangeVotersRequest): RaftError {
  if (request.kind !== 'update-voter') return 'unsupported-version';
  return leadership.tell(request.voter) ? 'none' : 'voter-not-found';
}

/** Returns why the static quorum cannot be upgraded to this kraft.version, or null if it can. */
export function kraftUpgradeError(core: RaftCore, version: number): KraftUpgradeRejection | null {
  if (core.role.name !== 'leader') return 'not-leader';
  if (version === core.voters.kraftVersion) return null;
  if (version < core.voters.kraftVersion) return 'downgrade';
  return core.role.leadership.told.supports(version) ? null : 'not-supported-by-all';
}

/** Converts static voters to dynamic ones (KIP-853), using the details that they reported. */
export function upgradeKraftVersion(core: RaftCore, version: number): void {
  assert(core.role.name === 'leader' && kraftUpgradeError(core, version) === null, 'kraft.version cannot be raised');
  if (version === core.voters.kraftVersion) return;
  const { leadership } = core.role;
  core.appendControl([
    { kind: 'kraft-version', version },
    { kind: 'voters', voters: leadership.told.voters },
  ]);
  leadership.pendingVotersOffset = core.end.offset - 1;
  respondToParked(core);
}

function changedVoters(core: RaftCore, leadership: RaftLeadership, request: ChangeVotersRequest): VoterSet | RaftError {
  switch (request.kind) {
    case 'add-voter':
      return withAddedVoter(core, leadership, request);
    case 'remove-voter':
      if (hasLiveDuplicate(core, leadership, request.voter)) return 'busy';
      return core.voters.latest.removed(request.voter) ?? 'voter-not-found';
    case 'update-voter':
      return core.voters.latest.updated(request.voter) ?? 'voter-not-found';
  }
}

/**
 * Whether the voter and an observer with its node ID are both running. The observer then has a duplicate ID, and not a
 * new disk, so its request to take the voter's place must not remove a working voter.
 */
function hasLiveDuplicate(core: RaftCore, leadership: RaftLeadership, voter: ReplicaKey): boolean {
  const isLive = ({ lastFetchMs }: ReplicaProgress): boolean =>
    lastFetchMs >= 0 && core.nowMs - lastFetchMs < core.options.fetchTimeoutMs;
  return (
    leadership.voters.some((each) => sameReplica(each.key, voter) && isLive(each)) &&
    leadership.observers(core.nowMs).some((each) => each.key.id === voter.id && isLive(each))
  );
}

function withAddedVoter(core: RaftCore, leadership: RaftLeadership, { voter }: AddVoterRequest): VoterSet | RaftError {
  const { latest, kraftVersion } = core.voters;
  if (latest.byId(voter.id) !== undefined) return 'duplicate-voter';
  if (kraftVersion < voter.minKraftVersion || kraftVersion > voter.maxKraftVersion) return 'invalid-request';
  // A new voter counts for the majority at once. If it lagged far, nothing could be committed until it has the whole
  // log.
  const caughtUpAtMs = leadership.lastCaughtUpMs(voter);
  if (caughtUpAtMs < 0 || core.nowMs - caughtUpAtMs > caughtUpMs) return 'lagging';
  return latest.added(voter);
}

/** Requests whose change was not committed in time get an error; the change may still be committed. */
export function expireVoterChanges(core: RaftCore): void {
  const late = core.pendingVoterChanges.filter(({ deadlineMs }) => core.due(deadlineMs));
  if (late.length === 0) return;
  core.pendingVoterChanges = core.pendingVoterChanges.filter((each) => !late.includes(each));
  for (const { id } of late) core.respond(id, { kind: 'change-voters', ...core.reply('busy') });
}

/**
 * The request by which a follower updates its outdated endpoints, or joins the voter set (`autoJoin` and
 * `replacesVoter`). Null if neither is needed.
 */
function ownVoterChange(
  core: RaftCore,
  { hasToldLeader, isCaughtUp }: Follower,
): UpdateVoterRequest | AddVoterRequest | RemoveVoterRequest | null {
  const { local, endpoints, canBeVoter, autoJoin, replacesVoter, requestTimeoutMs } = core.options;
  if (!canBeVoter || endpoints.length === 0) return null;
  const own = core.ownVoter;
  const set = core.voters.latest;
  // Each new leader needs this voter's details, because they are not in the log.
  if (core.voters.kraftVersion < 1) {
    return hasToldLeader || !set.has(local) ? null : { kind: 'update-voter', epoch: core.epoch, voter: own };
  }
  const former: ReplicaKey | undefined = set.has(local) ? undefined : set.byId(local.id);
  // A log that lags may still list a voter that an operator has removed since.
  if (isCaughtUp && core.voterReplacement === 'undecided') {
    core.voterReplacement = replacesVoter && former !== undefined ? 'begun' : 'over';
  }
  if (set.has(local)) {
    const isAsTold = set.updated(own)?.equals(set) ?? true;
    return isAsTold ? null : { kind: 'update-voter', epoch: core.epoch, voter: own };
  }
  if (!autoJoin && core.voterReplacement !== 'begun') return null;
  // The node's disk was replaced, so the voter with the old directory ID will not return.
  if (former !== undefined) return { kind: 'remove-voter', voter: former, timeoutMs: requestTimeoutMs };
  return { kind: 'add-voter', voter: own, ackWhenCommitted: false, timeoutMs: requestTimeoutMs };
}

/** Periodically sends the request from `ownVoterChange`. @returns whether it is in flight instead of a fetch. */
export function sendOwnVoterUpdate(core: RaftCore, role: Follower): boolean {
  if (!role.hasFetched || !core.due(role.nextVoterChangeMs)) return false;
  const request = ownVoterChange(core, role);
  // Usually a fetch is in flight: this is sent after its response.
  if (request !== null && !core.send(role.leaderId, request)) return false;
  role.nextVoterChangeMs = core.nowMs + core.options.fetchTimeoutMs;
  core.due(role.nextVoterChangeMs);
  return request !== null;
}
