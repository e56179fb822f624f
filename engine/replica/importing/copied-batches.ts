/** How a leader appends another cluster's batches unchanged, for a restore or a mirror (docs/decisions/0047). */

import type { Checksum } from '../../base/codec.ts';
import { limits } from '../../base/limits.ts';
import type { Finished } from '../../log/common/log-error.ts';
import { isContradicted } from '../../protocol/records/batch-neighbours.ts';
import * as view from '../../protocol/records/batch-view.ts';
import { hasDelayMark } from '../../protocol/records/delay-marks.ts';
import { isIntactStoredBatch, StoredHeader } from '../../protocol/records/old-batches.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';
import type { Partition } from '../partition/partition.ts';
import { quiesce } from '../partition/quiesce.ts';
import { truncationFailed } from '../partition/resignation.ts';
import { publishTruncation } from '../partition/restart-log.ts';

/** How long to wait for a log to become quiescent. */
const holdMs = 1000;
/** zstd. */
const lastCodec = 4;

/**
 * Runs `truncate` with exclusive access to the leader's log. Followers detect the change on their next fetch. Calls
 * `done(false)`, having done nothing, if the log was busy or the leader changed.
 */
export function truncateLeader(
  partition: Partition,
  truncate: (finished: Finished) => void,
  done: (wasTried: boolean) => void,
): void {
  const { log, leaderEpoch, host } = partition;
  const { nextOffset } = log;
  quiesce(partition, host.clock, holdMs, (isQuiescent) => {
    const isSame = partition.leaderEpoch === leaderEpoch && partition.isOnline && partition.log === log;
    if (!isQuiescent || !isSame || log.nextOffset !== nextOffset) {
      if (isQuiescent) partition.release();
      done(false);
      return;
    }
    const release = (): void => {
      partition.release();
      partition.whenOpen(() => done(true));
    };
    const { highWatermark } = log;
    truncate((error) => {
      if (error !== null) {
        truncationFailed(partition, error);
        release();
        return;
      }
      if (partition.role === 'leader') log.epochs.assign(partition.leaderEpoch);
      partition.leadership?.truncated(log.logEndOffset);
      publishTruncation(partition, highWatermark, release);
    });
  });
}

/**
 * Whether every in-sync replica has these records, on disk if the topic is durable. The high watermark cannot be used after
 * a truncation, since it moves with the leader's log.
 */
export function isReplicated({ log, leadership, sleepState }: Partition, endOffset: number): boolean {
  sleepState.wake();
  const isBehind = (id: number) => (leadership?.stateOf(id)?.flushedOffset ?? log.committableOffset) < endOffset;
  return log.committableOffset >= endOffset && leadership?.maximalIsr.some(isBehind) !== true;
}

/** The leader's own epoch always begins at the end of the log, so that followers find their truncation point. */
export function stageCopies(partition: Partition, batches: Uint8Array): void {
  if (batches.length === 0) return;
  const { log } = partition;
  log.epochs.withdraw();
  const walk = walkStored(batches);
  while (walk.next()) {
    if (hasDelayMark(batches, walk.at)) partition.expectDelays();
    log.stage(batches, walk.at, walk.sizeBytes);
  }
  log.epochs.assign(partition.leaderEpoch);
}

/** What is wrong with the first invalid batch; null if all are valid. Their epochs must be below `epochLimit`. */
export function validationError(batches: Uint8Array, fromOffset: number, epochLimit: number, checksum: Checksum) {
  const header = new StoredHeader();
  const walk = walkStored(batches);
  let nextOffset = fromOffset;
  let previousEpoch = -1;
  while (walk.next()) {
    if (!isIntactStoredBatch(batches, walk.at, checksum)) return `the one after offset ${nextOffset} has a wrong CRC`;
    const { bytes, at, isOld } = header.open(batches, walk.at, nextOffset);
    const baseOffset = view.batchBaseOffset(bytes, at);
    if (walk.sizeBytes > limits.oversizeBytes) return `the batch at offset ${baseOffset} is too large to be replicated`;
    if (!view.batchOffsetsAreSafe(bytes, at) || baseOffset < nextOffset || view.batchLastOffsetDelta(bytes, at) < 0) {
      return `offset ${baseOffset} cannot follow offset ${nextOffset - 1}`;
    }
    const epoch = view.batchPartitionLeaderEpoch(bytes, at);
    if (!isOld && epoch >= epochLimit) return `leader epoch ${epoch} is not below the partition's ${epochLimit}`;
    if (isContradicted(batches, walk.at, baseOffset, previousEpoch)) {
      return `leader epoch ${epoch} at offset ${baseOffset} contradicts the neighbouring batches`;
    }
    previousEpoch = epoch;
    const fault = isOld ? null : recordError(bytes, at);
    if (fault !== null) return `the one at offset ${baseOffset} has bad records (${fault})`;
    nextOffset = view.batchNextOffset(bytes, at);
  }
  return walk.stopped === 'end' ? null : `the bytes after offset ${nextOffset - 1} are not a complete batch`;
}

/** Compressed records are not decompressed: a broker has validated them, and the CRC shows that they are unchanged. */
function recordError(bytes: Uint8Array, at: number): string | null {
  const count = view.batchRecordCount(bytes, at);
  if (count < 0 || count > view.batchLastOffsetDelta(bytes, at) + 1) return 'record count';
  const codec = view.batchCodec(bytes, at);
  if (codec !== 0) return codec > lastCodec ? 'codec' : null;
  const cursor = new RecordCursor();
  cursor.openBatch(bytes, at);
  while (cursor.next()) if (cursor.offset > view.batchLastOffset(bytes, at)) return 'offset delta';
  return cursor.fault;
}
