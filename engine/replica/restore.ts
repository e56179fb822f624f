/** A leader appends batches from a backup unchanged, as a follower appends its leader's (docs/decisions/0047). */
import type { Checksum } from '../base/codec.ts';
import { restoreKey } from '../base/restore.ts';
import { decodeProducerSnapshot } from '../log/producer-snapshot.ts';
import { errorCode } from '../protocol/errors.ts';
import type { RestoreBatchesRequest } from '../protocol/generated/write-txn-markers-request.js';
import type { RestoreBatchesResponse } from '../protocol/generated/write-txn-markers-response.js';
import * as view from '../protocol/records/batch-view.ts';
import { hasDelayMark } from '../protocol/records/delay-marks.ts';
import { isIntactStoredBatch, StoredHeader } from '../protocol/records/old-batches.ts';
import { RecordCursor } from '../protocol/records/record-cursor.ts';
import { walkStored } from '../protocol/records/split-batches.ts';
import { restoreError } from '../protocol/restore-error.ts';
import { emptyBytes } from '../protocol/types.ts';
import { Append } from './append.ts';
import type { Partition } from './partition.ts';
import { quiesce } from './quiesce.ts';

type Done = (response: RestoreBatchesResponse) => void;

/** How long to wait for an empty log to become quiescent. */
const holdMs = 1000;
/** zstd. */
const lastCodec = 4;

/**
 * Consumers wait until a restore has ended, because they would mistake the partial log for the whole and reset their
 * offsets.
 */
export function consumerError({ restoreSource }: Partition): number {
  return restoreSource === '' ? 0 : errorCode.OFFSET_NOT_AVAILABLE;
}

/** Responds when the in-sync replicas have the whole log, whether this step has added to it or not. */
export function restoreStep(partition: Partition, step: RestoreBatchesRequest, done: Done): void {
  const completed = (_tag: number, code: number): void =>
    done(code === 0 ? responseOf(partition, wait.endOffset) : restoreError(code));
  const wait = new Append(emptyBytes, 0, 0, -1, { written: () => {}, completed }, 0, Math.max(step.timeoutMs, 0));
  wait.origin = 'replication';
  const error = errorOf(partition, step, wait);
  if (error !== null) {
    done(error);
    return;
  }
  const { log } = partition;
  const { checksum } = partition.host;
  if (step.afterOffset === log.nextOffset) {
    const isToBegin = step.beginOffset > log.nextOffset && log.nextOffset === log.logStartOffset;
    const fault =
      (isToBegin ? beginningFault(partition, step, checksum) : null) ??
      faultOf(step.batches, isToBegin ? step.beginOffset : log.nextOffset, partition, checksum);
    if (fault !== null) {
      done(restoreError(errorCode.INVALID_RECORD, `The batches for ${partition.name} are refused: ${fault}.`));
      return;
    }
    if (isToBegin) {
      begin(partition, step, done);
      return;
    }
    stage(partition, step.batches);
  }
  wait.endOffset = log.nextOffset;
  log.submit((error) => partition.written([wait], error === null ? 0 : errorCode.KAFKA_STORAGE_ERROR));
}

function responseOf({ leadership, sleepState }: Partition, endOffset: number): RestoreBatchesResponse {
  sleepState.wake();
  const isBehind = (id: number): boolean => (leadership?.followers.get(id)?.endOffset ?? endOffset) < endOffset;
  return { errorCode: 0, errorMessage: null, endOffset, isReplicated: leadership?.maximalIsr.some(isBehind) !== true };
}

function errorOf(
  partition: Partition,
  { source, topic }: RestoreBatchesRequest,
  wait: Append,
): RestoreBatchesResponse | null {
  const code = partition.appendError(wait);
  if (code !== 0) return restoreError(code);
  if (source !== '' && source === partition.restoreSource) return null;
  const why = partition.restoreSource === '' ? `has no ${restoreKey}` : 'is being restored from another source';
  return restoreError(errorCode.POLICY_VIOLATION, `The topic ${topic} ${why}.`);
}

function beginningFault(
  partition: Partition,
  { tiered, beginOffset }: RestoreBatchesRequest,
  checksum: Checksum,
): string | null {
  if (tiered === null) return null;
  if (!partition.logConfig.isTiered) return 'the topic has no tiered storage';
  if (tiered.logStartOffset < 0 || tiered.logStartOffset > beginOffset) return 'the log start is out of range';
  const isOrdered = tiered.epochs.every(({ epoch, startOffset }, index, all) => {
    const before = all[index - 1] ?? { epoch: -1, startOffset: 0 };
    return epoch > before.epoch && epoch < partition.leaderEpoch && startOffset >= before.startOffset;
  });
  if (!isOrdered) return 'the leader epochs are not in order';
  return decodeProducerSnapshot(tiered.producerSnapshot, checksum) === null ? 'the producer snapshot is damaged' : null;
}

/** Followers are told that the leader does not have their offset, and begin there too. */
function begin(partition: Partition, step: RestoreBatchesRequest, done: Done): void {
  const { log, leaderEpoch } = partition;
  quiesce(partition, partition.host.clock, holdMs, (isQuiescent) => {
    const isSame = partition.leaderEpoch === leaderEpoch && partition.isOnline && partition.log === log;
    if (!isQuiescent || !isSame) {
      if (isQuiescent) partition.release();
      done(restoreError(errorCode.REQUEST_TIMED_OUT));
      return;
    }
    const localLogStartOffset = step.beginOffset;
    const bare = { logStartOffset: localLogStartOffset, epochs: [], producerSnapshot: null };
    log.beginWith({ ...(step.tiered ?? bare), localLogStartOffset }, (error) => {
      if (error !== null) partition.replicationFailed(error);
      else {
        if (partition.role === 'leader') log.assignEpoch(partition.leaderEpoch);
        partition.logChanged('truncated');
      }
      partition.release();
      partition.whenOpen(() => restoreStep(partition, { ...step, afterOffset: step.beginOffset }, done));
    });
  });
}

/** The leader's own epoch always begins at the end of the log, so that followers find their truncation point. */
function stage(partition: Partition, batches: Uint8Array): void {
  if (batches.length === 0) return;
  const { log } = partition;
  log.withdrawEpoch();
  const walk = walkStored(batches);
  while (walk.next()) {
    if (hasDelayMark(batches, walk.at)) partition.expectDelays();
    log.stage(batches, walk.at, walk.sizeBytes);
  }
  log.assignEpoch(partition.leaderEpoch);
}

/** What is wrong with the first invalid batch; null if all are valid. */
function faultOf(batches: Uint8Array, fromOffset: number, { leaderEpoch }: Partition, checksum: Checksum) {
  const header = new StoredHeader();
  const walk = walkStored(batches);
  let nextOffset = fromOffset;
  while (walk.next()) {
    if (!isIntactStoredBatch(batches, walk.at, checksum)) return `the one after offset ${nextOffset} has a wrong CRC`;
    const { bytes, at, isOld } = header.open(batches, walk.at, nextOffset);
    const baseOffset = view.batchBaseOffset(bytes, at);
    if (!view.batchOffsetsAreSafe(bytes, at) || baseOffset < nextOffset || view.batchLastOffsetDelta(bytes, at) < 0) {
      return `offset ${baseOffset} cannot follow offset ${nextOffset - 1}`;
    }
    const epoch = view.batchPartitionLeaderEpoch(bytes, at);
    if (!isOld && epoch >= leaderEpoch) return `leader epoch ${epoch} is not below the partition's ${leaderEpoch}`;
    const fault = isOld ? null : recordFault(bytes, at);
    if (fault !== null) return `the one at offset ${baseOffset} has bad records (${fault})`;
    nextOffset = view.batchNextOffset(bytes, at);
  }
  return walk.stopped === 'end' ? null : `the bytes after offset ${nextOffset - 1} are no whole batch`;
}

/** Compressed records are not inflated: a broker has checked them, and the CRC shows that they have not changed. */
function recordFault(bytes: Uint8Array, at: number): string | null {
  const count = view.batchRecordCount(bytes, at);
  if (count < 0 || count > view.batchLastOffsetDelta(bytes, at) + 1) return 'record count';
  const codec = view.batchCodec(bytes, at);
  if (codec !== 0) return codec > lastCodec ? 'codec' : null;
  const cursor = new RecordCursor();
  cursor.openBatch(bytes, at);
  while (cursor.next()) if (cursor.offset > view.batchLastOffset(bytes, at)) return 'offset delta';
  return cursor.fault;
}
