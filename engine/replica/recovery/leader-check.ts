import { Backoff } from '../../base/backoff.ts';
import type { NodeId } from '../../base/brands.ts';
import { pause } from '../../base/pause.ts';
import { ForkCheck, type ForkFinding, maxFailedAttempts } from '../comparing/fork-check.ts';
import type { PeerLogs } from '../comparing/peer-logs.ts';
import type { ReplicationOutcome } from '../following/followed-log.ts';
import type { FollowedPartition } from '../following/follower.ts';
import { adoptUncleanEpochs } from '../following/unclean-history.ts';

const firstRetryMs = 50;
const maxRetryMs = 1000;

/** Takes over the leader's unclean epochs. Resolves with false if the follower no longer follows this leader. */
export async function awaitUncleanEpochs(peers: PeerLogs, leader: NodeId, follower: FollowedPartition) {
  const backoff = new Backoff(firstRetryMs, maxRetryMs);
  let failedAttempts = 0;
  const mayRetry = () => ++failedAttempts <= maxFailedAttempts;
  while (follower.isCurrent && !(await adoptUncleanEpochs(peers, leader, follower, 'leader', mayRetry)))
    await pause(follower.partition.host.clock, backoff.nextMs());
  return follower.isCurrent;
}

/**
 * Removes the epochs of a follower's log that its leader does not share, so that it cannot join the ISR with other
 * records. Resolves with true when the follower may fetch, and with false if it no longer follows this leader.
 */
export async function checkAgainstLeader(peers: PeerLogs, leader: NodeId, follower: FollowedPartition) {
  const check = new ForkCheck(peers, leader, follower);
  const backoff = new Backoff(firstRetryMs, maxRetryMs);
  while (follower.isCurrent) {
    const finding = await check.run('leader');
    if (!follower.isCurrent) break;
    if ((await removeUnshared(follower, leader, finding)) === 'ok') break;
    await pause(follower.partition.host.clock, backoff.nextMs());
  }
  while (follower.isCurrent) {
    const outcome = await follower.sourceCheck.beforeFetching(peers, leader);
    if (outcome === 'ok' || outcome === 'emptied') return true;
    await pause(follower.partition.host.clock, backoff.nextMs());
  }
  return false;
}

/**
 * An empty log has no batch to compare. If the partition has gone on without some records since `knownUnclean`, it may
 * have done so below this log's start offset, and the replica would never fetch the new records there. Any other empty
 * log keeps its offsets, because it may be elected. Resolves with false if the follower no longer follows this leader.
 */
export async function rewindEmptyLog(
  peers: PeerLogs,
  leader: NodeId,
  follower: FollowedPartition,
  knownUnclean: number,
) {
  const { log, logConfig, mirror, host } = follower.partition;
  const mayBeAhead =
    follower.knowsUncleanEpochs && log.evidence.uncleanEpochs.unclean > knownUnclean && log.logStartOffset > 0;
  if (!mayBeAhead || log.logEndOffset > log.logStartOffset || logConfig.isTiered || mirror !== undefined) return true;
  const backoff = new Backoff(firstRetryMs, maxRetryMs);
  while (follower.isCurrent) {
    const start = await peers.startOf(leader, follower);
    if (!follower.isCurrent || start >= log.logStartOffset) break;
    if (start >= 0 && (await new Promise((done) => follower.beginAt(start, done))) === 'ok') break;
    await pause(host.clock, backoff.nextMs());
  }
  return follower.isCurrent;
}

async function removeUnshared(
  follower: FollowedPartition,
  leader: NodeId,
  finding: ForkFinding,
): Promise<ReplicationOutcome> {
  if (finding.kind === 'retry') return 'later';
  const { partition, endOffset } = follower;
  if (finding.kind === 'refused') {
    const fields = { leader, errorCode: finding.errorCode };
    partition.host.replication.lines.info(
      partition.name,
      fields,
      'a replica follows its leader without comparing their records',
    );
  }
  if (finding.kind === 'none' || finding.kind === 'refused') {
    // A former leader may have begun an epoch without writing in it. The leader rejects every fetch with a later epoch.
    return follower.lastEpoch > follower.leaderEpoch
      ? new Promise<ReplicationOutcome>((done) => follower.truncateToOffset(endOffset, done))
      : 'ok';
  }
  const { kind, offset, epoch, peer } = finding;
  const outcome = await new Promise<ReplicationOutcome>((done) =>
    follower.truncateToOffset(offset, done, kind === 'fork'),
  );
  if (outcome !== 'ok' || partition.mirror !== undefined) return outcome;
  if (kind === 'fork')
    partition.host.logger.warn(
      { partition: partition.name, leader, epoch, firstOffset: offset, endOffset, leaderEndOffset: peer.endOffset },
      "this replica had records from another history of the partition than its leader's, as happens when controllers are restored or start without their volumes. It has moved them to a stray log, which kafka-dump-log.sh can read",
    );
  // Only the history that was given up may have deleted the records before this log's start. The leader may have others
  // at those offsets, which this replica would otherwise never fetch.
  const startsLater = follower.endOffset === follower.logStartOffset && follower.logStartOffset > peer.startOffset;
  return startsLater && !partition.logConfig.isTiered
    ? new Promise<ReplicationOutcome>((done) => follower.beginAt(peer.startOffset, done))
    : 'ok';
}
