/**
 * A replica that may have lost records that it acknowledged is not a candidate, and votes as if it had the longest log
 * that it can have had. It is an ordinary replica again once its log is that long ("Protocol-Aware Recovery for
 * Consensus-Based Storage", FAST 2018). A leader lowers that bound, and so do the log ends of all other voters.
 * This file decides when the events of loss-states.ts happen, and docs/internals/raft.md explains why they are safe.
 */
import type { LeaderEpoch, NodeId, Offset } from '../base/brands.ts';
import type { RaftCore } from './core.ts';
import { type LogLoss, laterEnd, mayLackRecords, reachesBound } from './loss-states.ts';
import type { FetchRequest, OffsetAndEpoch, VoteRequest, Wait } from './types.ts';

/** How long a replica waits for a leader if a power failure explains its loss, in fetch timeouts. */
const tornWriteTimeouts = 5;
/** A leader resigns within two of its check-quorum timeouts, each of which is 1.5 fetch timeouts. */
const lostVoteTimeouts = 3;
/** Before records are given up, intact voters have this long to elect a leader, and brokers to report longer logs. */
const graceTimeouts = 2;

/** What a voter with a loss has learned about the other copies of the log since it last heard from a leader. */
export class LogEnds {
  readonly ofVoters = new Map<NodeId, OffsetAndEpoch>();
  /** The voters that have requested a vote in any epoch, and so are running. */
  readonly heard = new Set<NodeId>();
  /** The voters that the logs of other voters name. */
  readonly named = new Set<NodeId>();
  /** When the last of the voters reported. */
  completeMs: number | undefined;
  /** The highest offset that an observer knows to be committed. */
  observed: { readonly id: NodeId; readonly offset: Offset } = { id: -1, offset: 0 };
}

/** What a pre-vote says about the voters. Only an intact log of a dynamic quorum can show that one was removed. */
export function voterReport({ voters, loss, knownCommitted }: RaftCore): Pick<VoteRequest, 'voterIds'> {
  if (loss !== undefined || voters.latestOffset < 0) return {};
  const earlier = voters.latestOffset < knownCommitted ? [] : (voters.committedBefore?.voters ?? []);
  return { voterIds: [...new Set([...voters.latest.voters, ...earlier].map(({ id }) => id))] };
}

/**
 * The voters whose epochs and logs count. An empty log knows only the initial voters, so it omits those that the
 * other logs have removed, unless they still request votes or have successors that it cannot ask.
 */
export function awaitedVoters({ voters, end, local, logEnds: { named, heard } }: RaftCore): NodeId[] {
  const ids = voters.latest.voters.map(({ id }) => id);
  if (end.offset > 0 || !named.has(local.id) || [...named].some((id) => !ids.includes(id))) return ids;
  return ids.filter((id) => named.has(id) || heard.has(id));
}

/** Whether the replica can have neither voted nor acknowledged anything in this epoch before its loss. */
function isAfterLoss(epoch: LeaderEpoch, { state }: LogLoss): boolean {
  return state.name !== 'vote-unknown' && epoch > state.epoch;
}

/**
 * A replica that has forgotten its vote may have deposed the leader that it finds. It fetches only from a leader that
 * has kept a majority without it.
 */
export function mayFetch(core: RaftCore): boolean {
  if (core.loss?.state.name !== 'vote-unknown' || !core.options.canBeVoter) return true;
  return core.due(core.startedMs + lostVoteTimeouts * core.options.fetchTimeoutMs);
}

/**
 * The leader has answered a fetch, so it no longer counts what this replica acknowledged earlier. Every committed
 * record is before its epoch or below its high watermark.
 */
export function boundLoss(core: RaftCore, highWatermark: Offset): void {
  core.advanceLoss({ type: 'leader-responded', bound: { offset: Math.max(0, highWatermark), epoch: core.epoch } });
}

/**
 * All other voters have responded to a pre-vote in this epoch, and none leads it. So this replica has neither voted nor
 * acknowledged anything in a later epoch, and it moves the quorum to the next one, which fences all earlier leaders.
 */
export function fenceLostEpochs(core: RaftCore, loss: LogLoss): void {
  if (isAfterLoss(core.epoch, loss)) return;
  core.advanceLoss({ type: 'no-leader', bound: { offset: 'unknown', epoch: core.epoch } });
  core.becomeUnattached(core.epoch + 1);
  core.becomeProspective();
}

/** A voter in a later epoch takes no more records from the leaders that this replica may have acknowledged. */
export function noteVoterEnd(
  core: RaftCore,
  { candidate, epoch, lastOffset, lastEpoch, voterIds = [] }: VoteRequest,
): void {
  if (core.loss === undefined || !core.voters.latest.has(candidate)) return;
  core.logEnds.heard.add(candidate.id);
  for (const id of voterIds) core.logEnds.named.add(id);
  if (isAfterLoss(epoch, core.loss)) core.logEnds.ofVoters.set(candidate.id, { offset: lastOffset, epoch: lastEpoch });
}

/**
 * A voter of a dynamic quorum that has lost its snapshots knows no voters, so it never sends a pre-vote, and a replica
 * with a damaged log would wait for its report for ever. Its fetch from offset 0 shows as well that its log is empty. A
 * replica with an empty disk does not take that for a report, because it may not know all voters either.
 */
export function noteEmptyVoter({ loss, voters, logEnds }: RaftCore, { replica, epoch, offset }: FetchRequest): void {
  if (loss === undefined || loss.cause.kind === 'empty-disk' || offset > 0 || !voters.latest.has(replica)) return;
  if (isAfterLoss(epoch, loss) && !logEnds.ofVoters.has(replica.id))
    logEnds.ofVoters.set(replica.id, { offset: 0, epoch: 0 });
}

/** Older fetch versions have no high watermark, and its default lies beyond every log. */
export function noteObserverEnd(core: RaftCore, { replica, offset, highWatermark }: FetchRequest): void {
  if (core.loss === undefined || highWatermark > offset || highWatermark <= core.logEnds.observed.offset) return;
  if (!core.voters.latest.has(replica)) core.logEnds.observed = { id: replica.id, offset: highWatermark };
}

/** An operator lets the replica take part in elections with what it has. */
export function acceptLoss(core: RaftCore): void {
  if (core.loss === undefined) return;
  if (mayLackRecords(core.end, core.loss.cause)) core.emit({ type: 'records-lost', end: core.end });
  core.advanceLoss({ type: 'accepted' });
}

export function pollLoss(core: RaftCore): void {
  if (core.loss === undefined) return;
  if (core.role.name === 'follower' && core.role.hasFetched) core.logEnds = new LogEnds();
  else if (core.isVoter()) core.setObstacle(settleOnBestLog(core, core.loss));
  const { loss, end, startedMs, options } = core;
  if (core.flushedOffset === end.offset && reachesBound(end, loss.state)) core.advanceLoss({ type: 'caught-up' });
  else if (loss.cause.kind === 'torn-write' && core.due(startedMs + tornWriteTimeouts * options.fetchTimeoutMs))
    core.advanceLoss({ type: 'timed-out' });
  // The pre-vote of a replica that has just recovered could not make it a candidate.
  if (core.role.name === 'prospective' && core.mayBecomeCandidate()) core.becomeProspective();
}

/** Lowers the bound to the best log once all voters have reported theirs. Returns what prevents that. */
function settleOnBestLog(core: RaftCore, loss: LogLoss): Wait | null {
  const { logEnds, options } = core;
  const voters = awaitedVoters(core);
  const cause = loss.cause.kind;
  const ids = voters.filter((id) => id !== core.local.id && !logEnds.ofVoters.has(id));
  const silent = ids.filter((id) => !logEnds.heard.has(id));
  if (ids.length > 0) return { kind: 'absent-voters', cause, ids: silent.length > 0 ? silent : ids };
  const best = [...logEnds.ofVoters.values()].reduce(laterEnd, core.end);
  if (!isAfterLoss(core.epoch, loss) || reachesBound(best, loss.state)) return null;
  const outcome = outcomeOf(core, loss, best);
  const isInDoubt = outcome !== 'complete';
  logEnds.completeMs ??= core.nowMs;
  if (isInDoubt && !core.due(logEnds.completeMs + graceTimeouts * options.fetchTimeoutMs)) return null;
  const { id, offset: brokerOffset } = logEnds.observed;
  if (best.offset < brokerOffset) return { kind: 'longer-on-broker', cause, id, brokerOffset, bestOffset: best.offset };
  if (isInDoubt && cause === 'bad-records') return { kind: 'bad-records', cause };
  // The lost records may have added the controllers that only the configuration names.
  if (isInDoubt && options.bootstrapServers > voters.length) return { kind: 'voters-in-doubt', cause };
  if (outcome === 'may-lack-records') core.emit({ type: 'records-lost', end: best });
  core.advanceLoss({ type: 'logs-reported', bound: best });
  return null;
}

/**
 * What is known about the best log. `held-by-others`: every majority includes a voter that has kept its disk, so the
 * log has all committed records, provided that this replica knows the right voters.
 */
function outcomeOf(core: RaftCore, { state, cause }: LogLoss, best: OffsetAndEpoch) {
  if (!mayLackRecords(best, cause)) return 'complete';
  // An empty disk normally proves nothing. But a node that is catching up has already heard of a longer log, from a leader
  // or a voter. If that replica has lost its disk since, the best log lacks records that may have been committed.
  if (cause.kind !== 'empty-disk' || state.name === 'catching-up') return 'may-lack-records';
  // If all logs are empty, the cluster is new.
  if (best.offset === 0) return 'complete';
  const emptyCount = 1 + [...core.logEnds.ofVoters.values()].filter(({ offset }) => offset === 0).length;
  return emptyCount <= awaitedVoters(core).length / 2 ? 'held-by-others' : 'may-lack-records';
}
