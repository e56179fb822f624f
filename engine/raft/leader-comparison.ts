/**
 * Raft never takes back a committed record, but an operator can: by restoring or emptying the directories of the
 * controllers. A replica therefore compares its log with the leader's whenever it gains contact, before it acknowledges
 * or appends anything. It refuses a leader that lacks its committed records, because it may have their only copy.
 */
import { type LeaderEpoch, zeroUuid } from '../base/brands.ts';
import { type BatchMatch, compareBatches, ForkSearch } from '../forks/fork-search.ts';
import type { Follower, RaftCore } from './core.ts';
import type { ComparedSample, FetchRequest, FetchResponse, OffsetAndEpoch, RaftResponse, ReplicaKey } from './types.ts';

/** A deposed leader resigns within three fetch timeouts. */
const olderLeaderTimeouts = 5;

/** A leader serves requests without a replica ID, and takes them for no acknowledgement. */
export const noReplica: ReplicaKey = { id: -1, directoryId: zeroUuid };

export function readOnlyFetch(epoch: LeaderEpoch, from: OffsetAndEpoch): FetchRequest {
  const position = { offset: from.offset, lastEpoch: from.epoch };
  return { kind: 'fetch', replica: noReplica, epoch, ...position, highWatermark: -1, maxWaitMs: 0 };
}

/** The batch to compare next; undefined if the follower may replicate. */
export function nextSample({ log }: RaftCore, role: Follower): ComparedSample | undefined {
  if (role.comparison === undefined) {
    role.comparison = new ForkSearch([log.snapshotSample(), ...log.samples()].filter((each) => each !== undefined));
    role.coveringSnapshot = null;
  }
  return role.comparison.next;
}

/**
 * The leader's snapshot, if it covers this whole log and has prevented the comparison. The replica then takes it,
 * because the leader's next records could otherwise continue a log of another history.
 */
export function snapshotInsteadOfLog(core: RaftCore, { coveringSnapshot }: Follower): OffsetAndEpoch | null {
  if (coveringSnapshot === null || coveringSnapshot.offset < core.end.offset) return null;
  return hasOnlyLeadersSnapshot(core) ? null : coveringSnapshot;
}

/**
 * Loading a large snapshot outlasts the contact with the leader, so the replica would download it again and again. The
 * epoch may have changed, because a leader that needs this voter resigns during the load.
 */
function hasOnlyLeadersSnapshot({ downloadedSnapshot: last, leaderId, end }: RaftCore): boolean {
  return last !== null && last.leaderId === leaderId && last.id.offset === end.offset && last.id.epoch === end.epoch;
}

/** The replica has only the leader's snapshot, so there is nothing to compare while their contact lasts. */
export function noteInstalledSnapshot(role: Follower): void {
  role.comparison = role.hasFetched ? new ForkSearch([]) : undefined;
  role.coveringSnapshot = null;
}

/** The next process that responds at the leader's address may have other files. */
export function loseContact(role: Follower): void {
  role.hasFetched = false;
  role.comparison = undefined;
}

/** Handles the response to a fetch of the search's next sample. Nothing is truncated before the search has ended. */
export function compareSample(
  core: RaftCore,
  role: Follower,
  search: ForkSearch<ComparedSample>,
  response: FetchResponse,
) {
  const sample = search.next!;
  if (omitsCommittedRecords(sample, response) || correctEpochBefore(search, sample, response)) return;
  role.coveringSnapshot = response.snapshot ?? role.coveringSnapshot;
  const match = matchOf(sample, response);
  // The first leader of a reused epoch wrote the sample, even if the second one's snapshot hides the difference.
  search.record(match === 'unknown' && sample.epoch === core.reusedEpoch ? 'forked' : match);
  // Within an epoch that is not shared, the search goes on with the first batch.
  if (match === 'absent' || (sample.isFirstOfEpoch && search.unsharedEpoch === sample.epoch))
    insertEndOfEpoch(core, search, sample, response.diverging);
  const mayGoOn = response.diverging === null || mayDiscardAfter(core, sharedEnd(core, response.diverging));
  if (!mayGoOn || (search.next === undefined && !discardUnshared(core, search))) role.comparison = undefined;
  else if (search.next === undefined) core.reusedEpoch = undefined;
}

/** A snapshot does not say whether its last record begins an epoch. If so, the leader names the epoch before it. */
function correctEpochBefore(
  search: ForkSearch<ComparedSample>,
  sample: ComparedSample,
  response: FetchResponse,
): boolean {
  const before = response.diverging ?? response.snapshot;
  if ('crc' in sample || before?.offset !== sample.before.offset || before.epoch >= sample.before.epoch) return false;
  search.record('unknown');
  search.insert({ ...sample, before });
  return true;
}

/**
 * The leader lacks the sample, so the last batch that the logs can share is compared next. The leader's snapshot may
 * have replaced the first batch of that epoch, and the replica would then continue a log of another history.
 */
function insertEndOfEpoch(
  { log }: RaftCore,
  search: ForkSearch<ComparedSample>,
  unshared: ComparedSample,
  diverging: OffsetAndEpoch | null,
): void {
  const sample = log.sampleBefore(Math.min(unshared.before.offset, diverging?.offset ?? unshared.before.offset));
  if (sample !== undefined && sample.before.offset > (search.next?.before.offset ?? -1)) search.insert(sample);
}

/** A leader that sends none of the records that it has committed shows no fork. The sample is then fetched again. */
function omitsCommittedRecords(sample: ComparedSample, { snapshot, diverging, batches, highWatermark }: FetchResponse) {
  return snapshot === null && diverging === null && batches.length === 0 && highWatermark > sample.before.offset;
}

/** A snapshot ends between two batches. The replica would otherwise continue its log right after the other history's. */
function endsInside(sample: ComparedSample, { offset, epoch }: OffsetAndEpoch): boolean {
  return 'crc' in sample && epoch === sample.epoch && sample.before.offset < offset && offset <= sample.lastOffset;
}

function matchOf(sample: ComparedSample, { snapshot, batches, epoch }: FetchResponse): BatchMatch {
  if (snapshot !== null) return endsInside(sample, snapshot) ? 'forked' : 'unknown';
  // A leader has all records of its own epoch.
  if (batches.length === 0) return sample.epoch === epoch ? 'forked' : 'absent';
  if ('crc' in sample) return compareBatches(sample, batches[0]);
  // Apache Kafka's snapshot has the timestamp of the following batch if that begins a transaction.
  return batches.slice(0, 2).some(({ timestampMs }) => timestampMs === sample.timestampMs) ? 'same' : 'forked';
}

function discardUnshared(core: RaftCore, { unsharedEpoch: epoch, isFork }: ForkSearch<ComparedSample>): boolean {
  if (epoch === undefined) return true;
  const endOffset = core.end.offset;
  if (!discardAfter(core, provenEndOfEpoch(core, epoch - 1))) return false;
  if (isFork) core.emit({ type: 'epoch-reused', epoch, firstOffset: core.end.offset, endOffset });
  return true;
}

/** How much of this log a leader can have that has responded with this diverging epoch. */
export function sharedEnd(core: RaftCore, theirs: OffsetAndEpoch): OffsetAndEpoch {
  const ours = provenEndOfEpoch(core, theirs.epoch);
  return ours.epoch === theirs.epoch && ours.offset > theirs.offset ? theirs : ours;
}

/** If the snapshot has records of a later epoch, nothing is known to precede them. */
function provenEndOfEpoch({ log }: RaftCore, epoch: LeaderEpoch): OffsetAndEpoch {
  const end = log.endOfEpoch(epoch);
  return end.epoch <= epoch ? end : { offset: 0, epoch: 0 };
}

/** Whether the log may be truncated to this end. If not, the leader is reported as an obstacle. */
export function mayDiscardAfter(core: RaftCore, { offset }: OffsetAndEpoch): boolean {
  if (offset >= core.knownCommitted) return true;
  core.setObstacle({ kind: 'leader-lacks-records', id: core.leaderId, epoch: core.epoch });
  core.peer(core.leaderId).notBeforeMs = core.nowMs + core.options.fetchTimeoutMs;
  return false;
}

/** Truncates the log. Returns false instead if that would take back committed records. */
export function discardAfter(core: RaftCore, end: OffsetAndEpoch): boolean {
  if (!mayDiscardAfter(core, end)) return false;
  core.truncate(end);
  return true;
}

/**
 * Handles a response that contradicts this replica's epoch or leader. A voter deposes the leader of an older epoch, but
 * not a second leader of its own epoch, and an observer deposes neither. Any voter may name an outdated leader, so only
 * the leader's own responses count.
 */
export function noteOlderLeader(core: RaftCore, from: number, response: RaftResponse): void {
  const { leaderId, epoch } = response;
  const isFromLeader = from === leaderId || (response.kind === 'fetch' && response.highWatermark >= 0);
  if (leaderId < 0 || !isFromLeader || (core.isVoter() && epoch < core.epoch)) return;
  core.olderLeaderSinceMs ??= core.nowMs;
  if (core.nowMs < core.olderLeaderSinceMs + olderLeaderTimeouts * core.options.fetchTimeoutMs) return;
  // A controller never lowers its epoch, because it may have voted in it.
  const mayEnterEpoch = leaderId !== core.local.id && (epoch === core.epoch || !core.options.canBeVoter);
  if (mayEnterEpoch && canCompareWithLeaderOf(core, epoch)) core.replaceLeader(epoch, leaderId);
  else core.setObstacle({ kind: 'older-leader', id: leaderId, epoch });
}

/** Whether the comparison can show that only the stored election, and not the committed log, contradicts the leader. */
function canCompareWithLeaderOf({ end, highWatermark, log }: RaftCore, epoch: LeaderEpoch): boolean {
  if (end.epoch !== epoch) return end.epoch < epoch;
  // A running replica has applied its records of that epoch. A starting one can give them up, but must then have an
  // earlier batch to compare.
  const oldest = log.samples().at(0);
  if (highWatermark >= 0 || oldest === undefined) return false;
  return oldest.epoch < epoch || !oldest.isFirstOfEpoch || oldest.before.offset === 0;
}
