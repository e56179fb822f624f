/**
 * The comparison that a replica makes before it takes records from another one, its *source*. A follower makes it with
 * its leader, and an elected replica with each peer that is ahead. Closed logs with equal summaries would pass every step
 * unchanged, so they skip it (../sleeping/closed-leaders.ts). Any other closed log is opened, and then makes it too.
 */

import { Backoff } from '../../base/backoff.ts';
import type { NodeId } from '../../base/brands.ts';
import { pause } from '../../base/pause.ts';
import { noUncleanEpochs } from '../../log/manifest/manifest.ts';
import { ForkCheck, maxFailedAttempts, peerFailures } from '../comparing/fork-check.ts';
import type { PeerRole } from '../comparing/peer-logs.ts';
import { type PeerLogs, retriableErrors } from '../comparing/peer-logs.ts';
import type { ReplicationOutcome } from '../following/followed-log.ts';
import type { FollowedPartition } from '../following/follower.ts';
import { raiseUncleanEpochs } from '../following/unclean-history.ts';

/** `later`: the step must be repeated. `forked`: the peer is from another history, and must not be copied. */
export type Agreement = 'agreed' | 'later' | 'forked';

/**
 * - epochs: takes over the source's unclean epochs.
 * - forks: removes the epochs that the source does not share.
 * - compaction: replicates the log again if it cannot be continued with the source's compacted records.
 * - start: lets an empty log begin where the source does.
 */
export type ComparisonStep = 'epochs' | 'forks' | 'compaction' | 'start';

export interface ComparedSource {
  readonly node: NodeId;
  readonly role: PeerRole;
  /** Its log was written before the controllers were restored. It may extend the local one, but never truncates it. */
  readonly hasLaterEpoch?: boolean;
}

const firstRetryMs = 50;
const maxRetryMs = 1000;

export class SourceComparison {
  private readonly peers: PeerLogs;
  private readonly source: ComparedSource;
  private readonly follower: FollowedPartition;
  private readonly remaining: ComparisonStep[];
  private readonly forkCheck: ForkCheck;
  private readonly knownUnclean: number;
  private failedAttempts = 0;

  constructor(peers: PeerLogs, source: ComparedSource, follower: FollowedPartition, steps: readonly ComparisonStep[]) {
    this.peers = peers;
    this.source = source;
    this.follower = follower;
    this.remaining = [...steps];
    this.forkCheck = new ForkCheck(peers, source.node, follower);
    this.knownUnclean = follower.partition.log.evidence.uncleanEpochs.unclean;
  }

  /** Takes the remaining steps in order, up to the first that does not agree. */
  async attempt(): Promise<Agreement> {
    const { remaining, follower } = this;
    for (; remaining.length > 0 && follower.isCurrent; remaining.shift()) {
      const agreement = await this[remaining[0]]();
      if (agreement !== 'agreed') return agreement;
    }
    return follower.isCurrent ? 'agreed' : 'later';
  }

  /** Resolves with true when every step has agreed, and with false if the replica no longer follows in this epoch. */
  async untilAgreed(): Promise<boolean> {
    const { follower } = this;
    const backoff = new Backoff(firstRetryMs, maxRetryMs);
    while ((await this.attempt()) !== 'agreed' && follower.isCurrent)
      await pause(follower.partition.host.clock, backoff.nextMs());
    return follower.isCurrent;
  }

  private async epochs(): Promise<Agreement> {
    const { follower } = this;
    const { partition, leaderEpoch } = follower;
    const { node, role } = this.source;
    const { code, offset, uncleanEpochs } = await this.peers.latestOf(node, follower, role);
    if (!follower.isCurrent || retriableErrors.has(code)) return 'later';
    // An assumed unclean epoch is permanent and spreads to the other replicas, so a passing failure must not cause one.
    if (peerFailures.has(code) && (role === 'replica' || ++this.failedAttempts <= maxFailedAttempts)) return 'later';
    // Apache Kafka does not tell, so any of its epochs may be unclean. Empty logs stay without files.
    const assumed = offset === 0 && follower.endOffset === 0 ? noUncleanEpochs : { unclean: leaderEpoch };
    await raiseUncleanEpochs(partition, leaderEpoch, uncleanEpochs ?? assumed);
    follower.knowsUncleanEpochs = uncleanEpochs !== undefined;
    return 'agreed';
  }

  private async forks(): Promise<Agreement> {
    const { follower } = this;
    const { node: leader, role, hasLaterEpoch } = this.source;
    const finding = await this.forkCheck.run(role);
    if (finding.kind === 'retry' || !follower.isCurrent) return 'later';
    const { partition, endOffset } = follower;
    if (finding.kind === 'none' || finding.kind === 'refused') {
      if (role === 'replica') return 'agreed';
      if (finding.kind === 'refused') {
        const message = 'a replica follows its leader without comparing their records';
        partition.host.replication.lines.info(partition.name, { leader, errorCode: finding.errorCode }, message);
      }
      // A former leader may have begun an epoch without writing in it. The leader rejects every fetch with a later epoch.
      const isAhead = follower.lastEpoch > follower.leaderEpoch;
      return isAhead ? changed((done) => follower.truncateToOffset(endOffset, done)) : 'agreed';
    }
    const { kind, offset, epoch, peer } = finding;
    // The history of the elected replica wins, so it is the peer that sets its records aside, once it follows.
    if (role === 'replica' && (kind === 'fork' || hasLaterEpoch === true)) return 'forked';
    const agreement = await changed((done) => follower.truncateToOffset(offset, done, kind === 'fork'));
    if (agreement !== 'agreed' || role === 'replica' || partition.mirror !== undefined) return agreement;
    if (kind === 'fork')
      partition.host.logger.warn(
        { partition: partition.name, leader, epoch, firstOffset: offset, endOffset, leaderEndOffset: peer.endOffset },
        "this replica had records from another history of the partition than its leader's, as happens when controllers are restored or start without their volumes. It has moved them to a stray log, which kafka-dump-log.sh can read",
      );
    // Only the history that was given up may have deleted the records before this log's start. The leader may have others
    // at those offsets, which this replica would otherwise never fetch.
    const startsLater = follower.endOffset === follower.logStartOffset && follower.logStartOffset > peer.startOffset;
    return startsLater && !partition.logConfig.isTiered
      ? changed((done) => follower.beginAt(peer.startOffset, done))
      : 'agreed';
  }

  private async compaction(): Promise<Agreement> {
    const { sourceCheck } = this.follower;
    const { node, role } = this.source;
    // An elected replica checks the source's offsets with each response, because no fetch admits it to the ISR.
    const outcome = await (role === 'leader'
      ? sourceCheck.beforeFetching(this.peers, node)
      : sourceCheck.compareHistory(this.peers, node));
    return outcome === 'ok' || outcome === 'emptied' ? 'agreed' : 'later';
  }

  /**
   * An empty log has no batch to compare. If the source's unclean epochs show that the partition has gone on without some
   * records, it may have done so below this log's start offset, and the replica would never fetch the new records there.
   * Any other empty log keeps its offsets, because it may be elected.
   */
  private async start(): Promise<Agreement> {
    const { follower } = this;
    const { log, logConfig, mirror } = follower.partition;
    const hasGoneOn = follower.knowsUncleanEpochs && log.evidence.uncleanEpochs.unclean > this.knownUnclean;
    const isEmpty = log.logStartOffset > 0 && log.logEndOffset === log.logStartOffset;
    if (!hasGoneOn || !isEmpty || logConfig.isTiered || mirror !== undefined) return 'agreed';
    const start = await this.peers.startOf(this.source.node, follower);
    if (start < 0 || !follower.isCurrent) return 'later';
    return start >= log.logStartOffset ? 'agreed' : changed((done) => follower.beginAt(start, done));
  }
}

function changed(change: (done: (outcome: ReplicationOutcome) => void) => void): Promise<Agreement> {
  return new Promise((done) => change((outcome) => done(outcome === 'ok' ? 'agreed' : 'later')));
}
