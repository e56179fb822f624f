import type { NodeId } from '../../base/brands.ts';
import type { Checksum } from '../../base/codec.ts';
import { neverCompacted } from '../../protocol/compaction-state.ts';
import { errorCode } from '../../protocol/errors.ts';
import { batchPartitionLeaderEpoch } from '../../protocol/records/batch-view.ts';
import { hasDelayMark } from '../../protocol/records/delay-marks.ts';
import { isLegacyBatch } from '../../protocol/records/old-batches.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { leadingMarkers } from '../appending/disk-admission.ts';
import { beginsBefore, continuesEpoch, followsGap, isUnconfirmed, isValidBatch } from '../common/replicated-batches.ts';
import { confirmEnd } from '../copying/confirm-end.ts';
import type { Partition } from '../partition/partition.ts';
import { checkpointLogStart } from '../partition/restart-log.ts';
import type { FollowedLeader, FollowerLog, LeaderRecords, ReplicationOutcome } from './followed-log.ts';
import { SourceCheck } from './source-check.ts';

const walk = walkStored(emptyBytes);

function copyOf(records: LeaderRecords): LeaderRecords {
  const { bytes, recordsStart, recordsEnd, highWatermark, logStartOffset, compaction, mayBeOverwritten } = records;
  return { bytes, recordsStart, recordsEnd, highWatermark, logStartOffset, compaction, mayBeOverwritten };
}

/** Validates the batches that another replica has sent, appends them unchanged, and takes over that replica's offsets. */
export class FollowerAppends {
  private readonly follower: FollowerLog;
  private readonly partition: Partition;
  private readonly leader: FollowedLeader | undefined;
  private readonly checksum: Checksum;
  private hasCaughtUp = false;
  private reportedCorruptOffset = -1;
  private check: SourceCheck | undefined;

  constructor(follower: FollowerLog, checksum: Checksum) {
    this.follower = follower;
    this.partition = follower.partition;
    this.leader = follower.leader;
    this.checksum = checksum;
  }

  get sourceCheck(): SourceCheck {
    this.check ??= new SourceCheck(this.follower);
    return this.check;
  }

  append(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void, source: NodeId): void {
    const { log, replication } = this.partition;
    const { compaction } = records;
    if (!this.follower.isCurrent) {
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
    if (this.follower.lacksSpace(records.recordsEnd - records.recordsStart)) this.appendMarkers(records, done);
    else this.write(records, done);
  }

  private appendMarkers(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void {
    const markers = leadingMarkers(this.partition, records.bytes.subarray(records.recordsStart, records.recordsEnd));
    const recordsEnd = records.recordsStart + (markers?.length ?? 0);
    this.write({ ...copyOf(records), recordsEnd }, (outcome) => done(outcome === 'ok' ? 'later' : outcome));
  }

  private write(records: LeaderRecords, done: (outcome: ReplicationOutcome) => void): void {
    const { partition } = this;
    if (!this.follower.isCurrent) done('gone');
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
    this.follower.beginAt(offset, (outcome) => {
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
    const isBehind = this.leader !== undefined && partition.log.nextOffset < offsets.highWatermark;
    this.follower.write(isBehind, (error) => {
      if (error !== null) partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
      else this.adoptOffsets(offsets, false);
      partition.replicationEnded();
      done(error !== null ? 'failed' : outcome);
    });
  }

  private adoptOffsets(offsets: Pick<LeaderRecords, 'highWatermark' | 'logStartOffset'>, isAtEnd: boolean): void {
    const { partition } = this;
    partition.replication.leaderResponded(this.follower.leaderEpoch, offsets.highWatermark, offsets.logStartOffset);
    if (partition.replication.lag > 0) this.leader?.onLag?.(partition);
    else if (this.leader !== undefined) {
      // The high watermark of a new leader may lag, so it does not show that the lost records are back. Admission to
      // the ISR does (replica-fetchers.ts), and so does a sleeping leader (sleep-manager.ts).
      const { logEndOffset, committableOffset, evidence, copies } = partition.log;
      const { expectedEnd } = evidence;
      // A power failure would otherwise take the copied records again, after the evidence of their loss is gone.
      const isKept = expectedEnd?.loss !== 'evident' || committableOffset >= Math.min(expectedEnd.offset, logEndOffset);
      const isBack = expectedEnd !== null && isKept && (isAtEnd || logEndOffset >= expectedEnd.offset);
      // Outside the ISR a new copy may still lack committed records, although it has reached the end of the old one.
      if (copies.oldCopies.length > 0 ? this.leader.mustHaveCommitted : isBack) confirmEnd(partition);
      // The admission to the ISR may precede the leader's first response, or a restart of this shard.
      if (
        (!this.hasCaughtUp || copies.oldCopies.length > 0) &&
        this.leader.mustHaveCommitted &&
        (expectedEnd === null || isBack) &&
        this.follower.isCurrent
      ) {
        this.hasCaughtUp = true;
        partition.host.uncleanRecovery?.caughtUp(partition, this.leader.id);
      }
    }
  }

  /** Stages whole batches up to the first invalid one. Returns false if there was one. */
  private stage({ bytes, recordsStart, recordsEnd, highWatermark, mayBeOverwritten }: LeaderRecords): boolean {
    const { log, mirror } = this.partition;
    const isExposed =
      mayBeOverwritten === true && log.epochs.latest === this.follower.leaderEpoch && mirror === undefined;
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
      const isFromLaterEpoch =
        !isLegacyBatch(bytes, at) && batchPartitionLeaderEpoch(bytes, at) > this.follower.leaderEpoch;
      if (isFromLaterEpoch) return true;
      if (hasDelayMark(bytes, at)) this.partition.expectDelays();
      if (!hasGap && followsGap(log, bytes, at)) {
        hasGap = true;
        this.partition.readFailures.copiedGap(log.nextOffset);
      }
      log.stage(bytes, at, sizeBytes);
      this.partition.host.replication.countReplicated(sizeBytes);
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
}
