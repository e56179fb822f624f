import type { NodeId } from '../../base/brands.ts';
import type { Checksum } from '../../base/codec.ts';
import type { Finished } from '../../log/common/log-error.ts';
import type { StrayReason } from '../../log/recovery/stray-log.ts';
import { type CompactionState, neverCompacted, type SourceCompaction } from '../../protocol/compaction-state.ts';
import { errorCode } from '../../protocol/errors.ts';
import { batchPartitionLeaderEpoch } from '../../protocol/records/batch-view.ts';
import { hasDelayMark } from '../../protocol/records/delay-marks.ts';
import { isLegacyBatch } from '../../protocol/records/old-batches.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { followerLacksSpace, leadingMarkers } from '../appending/disk-admission.ts';
import {
  beginsBefore,
  continuesEpoch,
  followsGap,
  isUnconfirmed,
  isValidBatch,
  truncationOffsetFor,
} from '../common/replicated-batches.ts';
import { reasonToKeep } from '../comparing/unclean-history.ts';
import { confirmEnd } from '../copying/confirm-end.ts';
import { setLogAside } from '../copying/old-copies.ts';
import type { FetchWaiter } from '../partition/fetch-waiters.ts';
import type { Partition } from '../partition/partition.ts';
import { truncationFailed } from '../partition/resignation.ts';
import { checkpointLogStart, publishTruncation, restartLog } from '../partition/restart-log.ts';
import { SourceCheck } from './source-check.ts';

/**
 * The outcome of a replication step. `gone`: this node is no longer a follower in this epoch. `later`: the step must be
 * retried. `doubtful`: the records may have been overwritten in the socket, so only a copy of them can show corruption.
 */
export type ReplicationOutcome = 'ok' | 'corrupt' | 'doubtful' | 'later' | 'failed' | 'gone';

/** The position of a follower's log, as it reports it to its leader. */
export interface FollowerPosition {
  readonly endOffset: number;
  /** The epoch of the last record, -1 if there is none. */
  readonly lastEpoch: number;
  readonly logStartOffset: number;
}

/** Where a follower begins after the tiered segments. */
export interface TierStart {
  readonly logStartOffset: number;
  /** The first offset that need not come from the tier. */
  readonly offset: number;
  /** The epoch of the record before it. */
  readonly epoch: number;
}

/** A partition's part of the leader's response. */
export interface LeaderRecords {
  /** The records lie in `bytes` between these positions, which are equal if there are none. */
  readonly bytes: Uint8Array;
  readonly recordsStart: number;
  readonly recordsEnd: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly compaction?: SourceCompaction | undefined;
  /** The leader was allowed to send uncommitted records with sendfile, and may since have truncated them. */
  readonly mayBeOverwritten?: boolean | undefined;
}

/** The log of one partition as its fetcher sees it, in one epoch of the leader. */
export interface FollowedLog extends FollowerPosition {
  /** Calls `onChanged` when something other than the fetcher, such as retention, changes the position or a property. */
  watch(onChanged: () => void): void;
  /** False if its directory has failed. It must then stop fetching, so that the leader does not consider it in sync. */
  readonly isOnline: boolean;
  /** Whether the topic's configuration throttles it (KIP-73). */
  readonly isThrottled: boolean;
  /** Its directory is full. It keeps fetching a few bytes, for the log start offset and for transaction markers. */
  readonly isPaused?: boolean;
  /** Consumers read this replica, so they wait for every new high watermark to reach it. */
  readonly hasConsumers?: boolean;
  /**
   * Appends the leader's records unchanged, then takes over the leader's high watermark and log start. The bytes must
   * not change until `done`, but `records` itself may change when the call returns.
   */
  append(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void;
  /** This log diverges from the leader's, so it is truncated to the last offset on which they agree. */
  truncateTo(leaderEpoch: number, endOffset: number, done: (outcome: ReplicationOutcome) => void): void;
  /** The leader has none of this log's records any more: the log starts again, empty. */
  beginAt(offset: number, done: (outcome: ReplicationOutcome) => void): void;
  /** The log is empty, and replicates only what the tier does not have yet (KIP-1023). */
  readonly skipsTieredRecords: boolean;
  /**
   * Restarts the log, empty, after a tiered segment, provided that `isWanted` still holds once the segment's state is
   * read.
   */
  beginAfterTier(start: TierStart, isWanted: () => boolean, done: (outcome: ReplicationOutcome) => void): void;
  /** Truncates a log that is longer than the leader's. */
  truncateToOffset(offset: number, done: (outcome: ReplicationOutcome) => void): void;
}

/** What a follower knows about its leader. */
export interface FollowedLeader {
  readonly id: NodeId;
  /**
   * The leader must have every record below the follower's high watermark, because both are in the ISR. After an
   * unclean election the ISR holds only the leader.
   */
  readonly mustHaveCommitted: boolean;
  /** Called when a response of the leader shows that the replica lacks committed records. */
  readonly onLag?: (partition: Partition) => void;
}

const walk = walkStored(emptyBytes);

function copyOf(records: LeaderRecords): LeaderRecords {
  const { bytes, recordsStart, recordsEnd, highWatermark, logStartOffset, compaction, mayBeOverwritten } = records;
  return { bytes, recordsStart, recordsEnd, highWatermark, logStartOffset, compaction, mayBeOverwritten };
}

/**
 * A partition's log while another node leads it in one epoch. The leader epoch provides fencing: calls after it has
 * ended change nothing.
 */
export class FollowedPartition implements FollowedLog {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  private readonly checksum: Checksum;
  private readonly leader: FollowedLeader | undefined;
  /** The leader lacks committed records that this replica has. */
  hasRefusedTruncation = false;
  /** The replica that this one copies from has reported its unclean epochs. */
  knowsUncleanEpochs = false;
  private hasEnded = false;
  private hasCaughtUp = false;
  private reportedCorruptOffset = -1;
  private waiter: FetchWaiter | undefined;
  private check: SourceCheck | undefined;

  constructor(partition: Partition, leaderEpoch: number, checksum: Checksum, leader?: FollowedLeader) {
    this.leader = leader;
    this.partition = partition;
    this.leaderEpoch = leaderEpoch;
    this.checksum = checksum;
  }

  /**
   * Calls `ready` when nothing changes the log any more: no append from this node's time as leader is being written,
   * and no replication or truncation for an earlier leader is in flight.
   */
  begin(ready: () => void): void {
    this.partition.whenReplicationIdle(() => {
      if (!this.isCurrent) return;
      this.partition.log.submit(() => {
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

  private lacksSpace(bytes: number): boolean {
    return followerLacksSpace(this.partition, this.leader?.mustHaveCommitted === true, bytes);
  }

  get endOffset(): number {
    return this.partition.log.logEndOffset;
  }

  get lastEpoch(): number {
    return this.partition.log.epochs.latest;
  }

  get logStartOffset(): number {
    return this.partition.log.logStartOffset;
  }

  get sourceCheck(): SourceCheck {
    this.check ??= new SourceCheck(this);
    return this.check;
  }

  /** `source` is the replica that has sent the records. */
  append(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void, source = this.leader?.id ?? -1): void {
    const { log, replication } = this.partition;
    const { compaction } = records;
    if (!this.isCurrent) {
      done('gone');
      return;
    }
    if (compaction !== undefined || Number.isFinite(replication.retainedOffset))
      replication.purgeHolds.leaderResponded(compaction?.retainedOffset ?? -1);
    // A replica in sync is beyond everything that either log has compacted.
    if (Math.max(log.cleaner.compactedOffset, compaction?.compactedOffset ?? 0) <= log.logEndOffset) {
      this.appendChecked(records, done);
      return;
    }
    const kept = copyOf(records);
    void this.sourceCheck
      .admit(source, compaction ?? neverCompacted, kept.recordsEnd > kept.recordsStart)
      .then((outcome) => {
        if (outcome === 'ok') this.appendChecked(kept, done);
        else done(outcome === 'emptied' ? 'ok' : outcome);
      });
  }

  private appendChecked(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void {
    if (this.lacksSpace(records.recordsEnd - records.recordsStart)) this.appendMarkers(records, done);
    else this.write(records, done);
  }

  private appendMarkers(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void {
    const markers = leadingMarkers(this.partition, records.bytes.subarray(records.recordsStart, records.recordsEnd));
    const recordsEnd = records.recordsStart + (markers?.length ?? 0);
    this.write({ ...copyOf(records), recordsEnd }, (outcome) => done(outcome === 'ok' ? 'later' : outcome));
  }

  private write(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void {
    const { partition } = this;
    if (!this.isCurrent) done('gone');
    else if (!partition.isOpen) partition.whenOpen(this.appendChecked.bind(this, copyOf(records), done));
    else if (records.recordsEnd === records.recordsStart && partition.log.failure === null) {
      this.adoptOffsets(records, true);
      done('ok');
    } else {
      const begin = beginsBefore(partition.log, records.bytes, records.recordsStart, records.recordsEnd);
      if (begin >= 0) this.appendFrom(begin, copyOf(records), done);
      else this.submit(records, done);
    }
  }

  private appendFrom(offset: number, records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void {
    this.beginAt(offset, (outcome) => {
      if (outcome === 'ok')
        this.appendChecked(records, (appended) => checkpointLogStart(this.partition, () => done(appended)));
      else done(outcome);
    });
  }

  private submit(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void {
    const { partition } = this;
    const offsets = { highWatermark: records.highWatermark, logStartOffset: records.logStartOffset };
    const outcome = this.stage(records) ? 'ok' : records.mayBeOverwritten === true ? 'doubtful' : 'corrupt';
    if (outcome === 'corrupt') this.reportCorruption();
    partition.replicationBegan();
    partition.log.submit((error) => {
      if (error !== null) partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
      else this.adoptOffsets(offsets, false);
      partition.replicationEnded();
      done(error !== null ? 'failed' : outcome);
    });
  }

  private adoptOffsets(offsets: Pick<LeaderRecords, 'highWatermark' | 'logStartOffset'>, isAtEnd: boolean): void {
    const { partition } = this;
    partition.replication.leaderResponded(this.leaderEpoch, offsets.highWatermark, offsets.logStartOffset);
    if (partition.replication.lag > 0) this.leader?.onLag?.(partition);
    else if (this.leader !== undefined) {
      // The high watermark of a new leader may lag, so it does not show that the lost records are back. Admission to
      // the ISR does (replica-fetchers.ts), and so does a sleeping leader (sleep-manager.ts).
      const { logEndOffset, evidence, copies } = partition.log;
      const { expectedEnd } = evidence;
      const isBack = expectedEnd !== null && (isAtEnd || logEndOffset >= expectedEnd.offset);
      // An old copy is deleted only in the ISR.
      if (copies.oldCopies.length > 0 ? this.leader.mustHaveCommitted : isBack) confirmEnd(partition);
      // The admission to the ISR may precede the leader's first response, or a restart of this shard.
      if (!this.hasCaughtUp && this.leader.mustHaveCommitted && (expectedEnd === null || isBack) && this.isCurrent) {
        this.hasCaughtUp = true;
        partition.host.uncleanRecovery?.caughtUp(partition, this.leader.id);
      }
    }
  }

  /** Stages whole batches up to the first invalid one. Returns false if there was one. */
  private stage({ bytes, recordsStart, recordsEnd, highWatermark, mayBeOverwritten }: LeaderRecords): boolean {
    const { log, mirror } = this.partition;
    const isExposed = mayBeOverwritten === true && log.epochs.latest === this.leaderEpoch && mirror === undefined;
    let hasGap = false;
    walk.reset(bytes, recordsStart, recordsEnd);
    while (walk.next()) {
      const { at, sizeBytes } = walk;
      if (!isValidBatch(log, this.checksum, bytes, at, recordsEnd)) return false;
      // No checksum covers the offset and the epoch, so a page with the start of another history's batch could precede
      // the rest of this one. The replica would then never find that it has diverged.
      if (isExposed && log.nextOffset >= highWatermark && !continuesEpoch(log, bytes, at)) return false;
      // Leave the batch for the next response, which starts with it and so has room for the batch that confirms its
      // offset.
      if (at > recordsStart && isUnconfirmed(log, bytes, at, recordsEnd)) return true;
      // This follower does not know the batch's epoch yet. It fetches the batch again when it does.
      const isFromLaterEpoch = !isLegacyBatch(bytes, at) && batchPartitionLeaderEpoch(bytes, at) > this.leaderEpoch;
      if (isFromLaterEpoch) return true;
      if (hasDelayMark(bytes, at)) this.partition.expectDelays();
      if (!hasGap && followsGap(log, bytes, at)) {
        hasGap = true;
        this.partition.readFailures.copiedGap(log.nextOffset);
      }
      log.stage(bytes, at, sizeBytes);
      this.partition.countReplicated(sizeBytes);
    }
    return walk.stopped !== 'corrupt';
  }

  /** Every attempt is counted, and each offset is logged once. */
  private reportCorruption(): void {
    const { host, log, name } = this.partition;
    host.replication.countLoss('corruptReplicaFetches');
    if (this.reportedCorruptOffset === log.nextOffset) return;
    this.reportedCorruptOffset = log.nextOffset;
    host.logger.error(
      { partition: name, leader: this.leader?.id, offset: log.nextOffset },
      'the leader has sent a corrupt batch, so this replica cannot catch up until the leader is repaired or replaced',
    );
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

  /** Empties the log, so that it is replicated again. A member of the ISR could be elected, so it waits until it has left. */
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
    task((error) => {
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
