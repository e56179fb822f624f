import type { Checksum } from '../../base/codec.ts';
import { flushesEveryAppend } from '../../base/log-config.ts';
import type { Finished } from '../../log/common/log-error.ts';
import type { StrayReason } from '../../log/recovery/stray-log.ts';
import type { CompactionState } from '../../protocol/compaction-state.ts';
import { errorCode } from '../../protocol/errors.ts';
import { followerLacksSpace } from '../appending/disk-admission.ts';
import { truncationOffsetFor } from '../common/replicated-batches.ts';
import { setLogAside } from '../copying/old-copies.ts';
import type { FetchWaiter } from '../partition/fetch-waiters.ts';
import type { Partition } from '../partition/partition.ts';
import { truncationFailed } from '../partition/resignation.ts';
import { publishTruncation, restartLog } from '../partition/restart-log.ts';
import type { FollowedLeader, FollowerLog, LeaderRecords, ReplicationOutcome, TierStart } from './followed-log.ts';
import { FollowerAppends } from './follower-appends.ts';
import type { SourceCheck } from './source-check.ts';
import { reasonToKeep } from './unclean-history.ts';

/**
 * A partition's log while another node leads it in one epoch. The leader epoch provides fencing: calls after it has
 * ended change nothing.
 */
export class FollowedPartition implements FollowerLog {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly leader: FollowedLeader | undefined;
  /** The leader lacks committed records that this replica has. */
  hasRefusedTruncation = false;
  knowsUncleanEpochs = false;
  private readonly appends: FollowerAppends;
  private hasEnded = false;
  private hasFlushed = false;
  private waiter: FetchWaiter | undefined;

  constructor(partition: Partition, leaderEpoch: number, checksum: Checksum, leader?: FollowedLeader) {
    this.leader = leader;
    this.partition = partition;
    this.leaderEpoch = leaderEpoch;
    this.appends = new FollowerAppends(this, checksum);
  }

  /**
   * Calls `ready` when nothing changes the log any more: no append from this node's time as leader is being written,
   * and no replication or truncation for an earlier leader is in flight.
   */
  begin(ready: () => void): void {
    this.partition.whenReplicationIdle(() => {
      if (!this.isCurrent) return;
      this.write(false, () => {
        if (!this.isCurrent) return;
        if (this.partition.log.epochs.latest >= 0) ready();
        // Without leader epochs the point of divergence cannot be found, so the log is truncated to the high watermark.
        else
          this.truncateToOffset(this.partition.log.highWatermark, (outcome) =>
            outcome === 'ok' ? ready() : undefined,
          );
      });
    });
  }

  /** Stops following. Another fetcher may take over the remaining work in the same epoch. */
  end(): void {
    this.hasEnded = true;
    this.waiter?.end();
  }

  watch(onChanged: () => void): void {
    this.waiter = this.partition.followerWaiters.begin(onChanged);
  }

  get isCurrent(): boolean {
    if (this.hasEnded) return false;
    const { role, leaderEpoch, isOnline } = this.partition;
    return role === 'follower' && leaderEpoch === this.leaderEpoch && isOnline && !this.partition.isBecomingLeader;
  }

  get isOnline(): boolean {
    return this.partition.isOnline && this.partition.disk?.isOnline() !== false;
  }

  get isThrottled(): boolean {
    return this.partition.throttle.isFollowerThrottled;
  }

  get isPaused(): boolean {
    return this.lacksSpace(0);
  }

  get hasConsumers(): boolean {
    return this.partition.replication.hasConsumers;
  }

  lacksSpace(bytes: number): boolean {
    return followerLacksSpace(this.partition, this.leader?.mustHaveCommitted === true, bytes);
  }

  get endOffset(): number {
    return this.partition.log.logEndOffset;
  }

  get flushedOffset(): number {
    return this.partition.log.committableOffset;
  }

  get needsFlush(): boolean {
    return this.flushedOffset < this.endOffset && this.partition.replication.lag === 0;
  }

  flush(done: () => void): void {
    const { partition } = this;
    partition.log.whenCommittable((error) => {
      this.hasFlushed = true;
      if (error !== null) partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
      else if (partition.isOnline) partition.logChanged('appended');
      done();
    });
  }

  /** No leader counts a replica that is behind its high watermark, so not even an older one is misled by such a fetch. */
  write(isBehind: boolean, done: Finished): void {
    const { log, logConfig } = this.partition;
    const mayFetchAhead = isBehind || this.leader?.countsFlushes === true;
    // What it copies to catch up is flushed in the segments, because the journal would write it a second time.
    const isCatchingUp = isBehind || (this.leader?.mustHaveCommitted === false && !this.hasFlushed);
    if (mayFetchAhead && !flushesEveryAppend(logConfig)) log.write(done, isCatchingUp);
    else log.submit(done);
  }

  get lastEpoch(): number {
    return this.partition.log.epochs.latest;
  }

  get logStartOffset(): number {
    return this.partition.log.logStartOffset;
  }

  get sourceCheck(): SourceCheck {
    return this.appends.sourceCheck;
  }

  /** `source` is the replica that has sent the records. */
  append(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void, source = this.leader?.id ?? -1): void {
    this.appends.append(records, done, source);
  }

  truncateTo(leaderEpoch: number, endOffset: number, done: (outcome: ReplicationOutcome) => void): void {
    this.truncateToOffset(truncationOffsetFor(this.partition.log, leaderEpoch, endOffset), done);
  }

  /** `isFork`: the records are from another history, in which any of them may have been committed. */
  truncateToOffset(offset: number, done: (outcome: ReplicationOutcome) => void, isFork = false): void {
    // An operator may truncate the leader of a mirrored partition.
    const mustHaveCommitted = this.leader?.mustHaveCommitted === true && this.partition.mirror === undefined;
    if (this.isCurrent && mustHaveCommitted && offset < this.partition.log.highWatermark) {
      this.refuseTruncation(offset);
      done('later');
      return;
    }
    const mayKeep = this.isCurrent && this.partition.mirror === undefined;
    const kept = !mayKeep ? null : isFork ? 'mayBeCommitted' : reasonToKeep(this, this.leader?.id, offset);
    if (kept !== null && this.lacksSpaceToSetAside(offset)) done('later');
    else this.change(offset, (finished) => this.truncate(offset, kept, isFork, finished), done);
  }

  private truncate(offset: number, kept: StrayReason | null, isFork: boolean, finished: Finished): void {
    const { log, host, identity } = this.partition;
    const committed = { firstOffset: offset, nextOffset: isFork ? log.logEndOffset : log.highWatermark };
    // The search sets whole epochs aside, some of whose records the leader may have too.
    const reason = isFork ? "this replica has forked from its leader's log within them" : 'its leader lacks them';
    if (kept !== null && offset < committed.nextOffset)
      host.abandoned(identity, committed, `${reason}; this broker keeps them in a stray log`);
    log.truncateTo(offset, finished, kept);
  }

  /** Whole segments are renamed, so at most one is copied. */
  private lacksSpaceToSetAside(offset: number): boolean {
    const { log, logConfig } = this.partition;
    return this.lacksSpace(Math.min(log.reader.bytesBetween(offset, log.logEndOffset), logConfig.segmentBytes));
  }

  private refuseTruncation(offset: number): void {
    const { host, log, name } = this.partition;
    host.replication.countLoss('refusedTruncations');
    if (this.hasRefusedTruncation) return;
    this.hasRefusedTruncation = true;
    host.logger.error(
      { partition: name, leader: this.leader?.id, offset, highWatermark: log.highWatermark },
      'the leader has lost committed records, so this replica refuses to truncate its log; stop the leader and elect this replica',
    );
  }

  beginAt(offset: number, done: (outcome: ReplicationOutcome) => void): void {
    this.change(offset, (finished) => restartLog(this.partition, offset, finished), done);
  }

  /** A member of the ISR could be elected, so it waits until it has left. */
  setAside(reason: string, done: (outcome: ReplicationOutcome) => void): void {
    // An operator may truncate the leader of a mirrored partition, whose followers would then all have to leave the ISR.
    if (this.leader?.mustHaveCommitted === true && this.partition.mirror === undefined) done('later');
    else this.change(null, (finished) => setLogAside(this.partition, reason, finished), done);
  }

  takeOverCompaction(source: CompactionState, done: (outcome: ReplicationOutcome) => void): void {
    this.change(null, (finished) => this.partition.log.copies.takeOver(source, finished), done);
  }

  get skipsTieredRecords(): boolean {
    const { log, logConfig, host } = this.partition;
    const isEmpty = log.logEndOffset === log.logStartOffset;
    return isEmpty && logConfig.isTiered && !logConfig.cleanupCompact && host.tier?.skipsTieredRecords === true;
  }

  beginAfterTier(start: TierStart, isWanted: () => boolean, done: (outcome: ReplicationOutcome) => void): void {
    const { logStartOffset, offset, epoch } = start;
    const { partition } = this;
    const { tier, replication } = partition.host;
    const later = (reason: string): void => {
      replication.lines.info(partition.name, { reason }, 'followers cannot start after the tiered segments yet');
      done('later');
    };
    // The leader has deleted more records since it reported its log start offset.
    if (offset <= logStartOffset) this.beginAt(offset, done);
    else if (tier === undefined) later('remote.log.storage.system.enable is false on this node');
    else {
      tier.beginning(partition, offset - 1, epoch, (found) => {
        if (!isWanted()) done('gone');
        else if (typeof found === 'string') later(found);
        else if (!partition.logConfig.isTiered) later('remote.storage.enable is false for the topic');
        else {
          const beginning = { ...found, logStartOffset };
          const fields = { partition: partition.name, logStartOffset, offset: found.localLogStartOffset };
          partition.host.logger.info(fields, 'a log starts after the tiered segments');
          this.change(found.localLogStartOffset, (finished) => partition.log.beginWith(beginning, finished), done);
        }
      });
    }
  }

  /** `offset` is where the log ends afterwards, or null if the task announces its own changes. */
  private change(
    offset: number | null,
    task: (finished: (error: Error | null) => void) => void,
    done: (outcome: ReplicationOutcome) => void,
  ): void {
    if (!this.isCurrent) {
      done('gone');
      return;
    }
    if (!this.partition.isOpen) {
      this.partition.whenOpen(() => this.change(offset, task, done));
      return;
    }
    const { partition } = this;
    const from = partition.log.logEndOffset;
    const ended = (outcome: ReplicationOutcome): void => {
      partition.replicationEnded();
      done(outcome);
    };
    const { highWatermark } = partition.log;
    partition.replicationBegan();
    // A flush that ended after a truncation would vouch for the records that get these offsets next.
    const afterFlushes: typeof task = (finished) =>
      partition.log.whenCommittable((error) => (error === null ? task(finished) : finished(error)));
    afterFlushes((error) => {
      partition.host.tier?.forget(partition);
      if (error !== null) {
        truncationFailed(partition, error);
        ended('failed');
      } else if (offset === null || offset === from) ended('ok');
      else {
        const fields = { partition: partition.name, from, to: partition.log.logEndOffset };
        partition.host.logger.info(fields, 'a log was truncated to the point where it agrees with its leader');
        publishTruncation(partition, highWatermark, () => ended('ok'));
      }
    });
  }
}
