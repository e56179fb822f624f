/** Handles AlterMirroredLogs on the leader of a mirrored partition (docs/decisions/0054). */

import { joinedBytes } from '../../base/joined-bytes.ts';
import { markerEpochOf } from '../../base/mirror.ts';
import { inOrder } from '../../log/common/continuation.ts';
import type { Finished } from '../../log/common/log-error.ts';
import { errorCode } from '../../protocol/errors.ts';
import type {
  AlterMirroredLogsRequest,
  MirroredLogChange,
} from '../../protocol/generated/write-txn-markers-request.js';
import type { MirroredLog } from '../../protocol/generated/write-txn-markers-response.js';
import { mirrorAction, mirroredLogError } from '../../protocol/mirror-actions.ts';
import { BatchBuilder } from '../../protocol/records/batch-builder.ts';
import { controlRecordType, endTxnMarkerValue } from '../../protocol/records/control-records.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { Append } from '../appending/append.ts';
import { diskRejection, diskRejectsBytes } from '../appending/disk-admission.ts';
import { beginsBefore } from '../common/replicated-batches.ts';
import type { Partition } from '../partition/partition.ts';
import { restartLog } from '../partition/restart-log.ts';
import { isReplicated, stageCopies, truncateLeader, validationError } from './copied-batches.ts';

type Done = (log: MirroredLog) => void;
type Request = Omit<AlterMirroredLogsRequest, 'partitions'>;

const replicationCheckMs = 20;
/** The partitions with an append in progress. */
const appending = new WeakSet<Partition>();

/** The partition must be open, online and led by this broker. */
export function alterMirroredLog(partition: Partition, request: Request, change: MirroredLogChange, done: Done): void {
  const { action } = request;
  const error = validateRequest(partition, request);
  if (error !== null) done(error);
  else if (action === mirrorAction.describe) describe(partition, done);
  else if (action === mirrorAction.stop) stop(partition, Math.max(request.timeoutMs, 0), done);
  else if (action === mirrorAction.append && request.timeoutMs > 0 && appending.has(partition))
    done(mirroredLogError(errorCode.REQUEST_TIMED_OUT));
  else if (change.afterOffset !== partition.log.nextOffset) done(stateOf(partition));
  else if (action === mirrorAction.append) {
    appending.add(partition);
    append(partition, change, (log) => {
      appending.delete(partition);
      done(log);
    });
  } else if (action === mirrorAction.truncate || action === mirrorAction.skip)
    truncate(partition, action, change, done);
  else done(mirroredLogError(errorCode.INVALID_REQUEST, `There is no action ${action}.`));
}

/** No log ends at offset -1, so such an append only asks whether an earlier one has ended. */
export function isAppendCheck({ action, timeoutMs }: Request, { afterOffset }: MirroredLogChange): boolean {
  return action === mirrorAction.append && timeoutMs > 0 && afterOffset === -1;
}

/** Errors about the mirror are retriable, because this broker may not have the latest metadata yet. */
function validateRequest(partition: Partition, { mirror: name, action }: Request): MirroredLog | null {
  const code = partition.readError(-1) || (partition.log.failure === null ? 0 : errorCode.KAFKA_STORAGE_ERROR);
  if (code !== 0) return mirroredLogError(code);
  const { mirror } = partition;
  const isStop = action === mirrorAction.stop;
  // Another command has made the topic writable, so it has already stopped this partition.
  if (mirror === undefined && isStop) return stateOf(partition);
  const refuse = (message: string) => mirroredLogError(errorCode.NOT_ENOUGH_REPLICAS, message);
  if (mirror?.name !== name) return refuse(`The topic ${partition.identity.topic} does not belong to mirror ${name}.`);
  if (mirror.isStopped === isStop || action === mirrorAction.describe) return null;
  return refuse(`The mirror ${name} is ${isStop ? 'not stopped yet' : 'stopped'}.`);
}

function stateOf({ log }: Partition): MirroredLog {
  return { ...mirroredLogError(0), logStartOffset: log.logStartOffset, endOffset: log.nextOffset };
}

function describe(partition: Partition, done: Done): void {
  const { log } = partition;
  const epochs = log.epochs.entries.filter(({ startOffset }) => startOffset < log.nextOffset);
  const state = { ...stateOf(partition), epochs, cleanedOffset: log.cleanedOffset };
  log.lookup.lastSegmentTime((error, maxTimestampMs) => {
    done(error === null ? { ...state, maxTimestampMs } : mirroredLogError(errorCode.KAFKA_STORAGE_ERROR));
  });
}

function append(partition: Partition, { batches, offset }: MirroredLogChange, done: Done): void {
  const { log, host } = partition;
  if (batches.length > 0 && diskRejectsBytes(partition, batches.length)) {
    done(mirroredLogError(errorCode.KAFKA_STORAGE_ERROR, diskRejection(partition)?.message));
    return;
  }
  const fromOffset = log.nextOffset;
  const begin = batches.length === 0 ? -1 : beginsBefore(log, batches);
  const fault = validationError(
    batches,
    begin < 0 ? fromOffset : begin,
    markerEpochOf(partition.leaderEpoch),
    host.checksum,
  );
  const staged = (): void => {
    if (batches.length > 0) partition.countAppended(batches.length, log.nextOffset - fromOffset);
    write(partition, (code) => {
      const start = Math.min(offset, log.highWatermark);
      const mayDelete = code === 0 && partition.isOpen && start > log.logStartOffset;
      if (mayDelete && log.retention.deleteRecordsBefore(start)) partition.logChanged('start');
      done(code === 0 ? stateOf(partition) : mirroredLogError(code));
    });
  };
  if (fault !== null) done(mirroredLogError(errorCode.INVALID_RECORD, `A batch was rejected: ${fault}.`));
  else if (begin >= 0)
    changeLog(partition, (finished) => startLogInsideBatch(partition, begin, batches, finished), staged, done);
  else {
    stageCopies(partition, batches);
    staged();
  }
}

/** The empty log starts inside the first batch. It is held meanwhile, so that no reader sees its offsets decrease. */
function startLogInsideBatch(partition: Partition, baseOffset: number, batches: Uint8Array, finished: Finished): void {
  const { log } = partition;
  const { logStartOffset } = log;
  const stage = (next: Finished): void => {
    // The replica may have been removed during the truncation.
    if (log.isClosed) next(null);
    else {
      stageCopies(partition, batches);
      log.submit(next);
    }
  };
  inOrder([(next) => log.truncateFully(baseOffset, next), stage], (error) => {
    if (error === null && !log.isClosed) {
      log.setHighWatermark(logStartOffset);
      log.retention.deleteRecordsBefore(logStartOffset);
    }
    finished(error);
  });
}

function truncate(partition: Partition, action: number, { offset }: MirroredLogChange, done: Done): void {
  const { log, host, name } = partition;
  const from = log.nextOffset;
  const isSkip = action === mirrorAction.skip;
  if (offset < 0 || offset === from || offset > from !== isSkip) {
    const message = `Offset ${offset} is not ${isSkip ? 'above' : 'below'} the log end offset ${from} of ${name}.`;
    done(mirroredLogError(errorCode.OFFSET_OUT_OF_RANGE, message));
    return;
  }
  const changed = (): void => {
    if (from > 0) host.logger.warn({ partition: name, from, to: log.nextOffset }, 'a mirrored log was truncated');
    done(stateOf(partition));
  };
  const task = (finished: Finished) =>
    isSkip ? restartLog(partition, offset, finished) : log.truncateTo(offset, finished);
  changeLog(partition, task, changed, done);
}

function changeLog(partition: Partition, task: (finished: Finished) => void, changed: () => void, done: Done): void {
  truncateLeader(partition, task, (wasTried) => {
    const code = wasTried ? partition.readError(-1) : errorCode.REQUEST_TIMED_OUT;
    if (code === 0) changed();
    else done(mirroredLogError(code));
  });
}

/** The aborted transactions are in the response even if the wait fails, because a retry would not find them. */
function stop(partition: Partition, timeoutMs: number, done: Done): void {
  const { log, host } = partition;
  const untilMs = host.clock.monotonicMs() + timeoutMs;
  const open = [...log.producers.openTransactions];
  const markers = open.map(({ producerId }, index) => {
    const { epoch: producerEpoch, coordinatorEpoch } = log.producers.entryOf(producerId)!;
    const place = { baseOffset: log.nextOffset + index, partitionLeaderEpoch: markerEpochOf(partition.leaderEpoch) };
    const producer = { producerId: BigInt(producerId), producerEpoch, isTransactional: true, isControl: true };
    return new BatchBuilder({ ...producer, ...place })
      .appendControl(host.clock.wallMs(), controlRecordType.abort, endTxnMarkerValue(Math.max(coordinatorEpoch, 0)))
      .build(host.checksum);
  });
  const aborted = open.map(({ producerId, firstOffset }) => ({ producerId: BigInt(producerId), firstOffset }));
  for (const { producerId, firstOffset } of aborted) {
    const fields = { partition: partition.name, producerId: String(producerId), firstOffset };
    host.logger.warn(fields, 'aborting a mirrored transaction, because its mirror is stopped');
  }
  stageCopies(partition, joinedBytes(markers));
  const endOffset = log.nextOffset;
  const check = (written: number): void => {
    const code = written || partition.readError(-1);
    if (code !== 0) done({ ...mirroredLogError(code), aborted });
    else if (endOffset === 0 || isReplicated(partition, endOffset)) done({ ...stateOf(partition), aborted });
    else if (host.clock.monotonicMs() >= untilMs) check(errorCode.REQUEST_TIMED_OUT);
    else host.clock.schedule(replicationCheckMs, () => check(0));
  };
  write(partition, (written) => {
    // After the cutover, no mirror would raise the log start offset again if a crash lost it.
    if (written === 0 && log.logStartOffset > 0) host.writeCheckpoints('log-starts', () => check(0));
    else check(written);
  });
}

/** Calls `done` when the staged batches are in the log. */
function write(partition: Partition, done: (code: number) => void): void {
  const sink = { written: () => {}, completed: (_tag: number, code: number) => done(code) };
  const wait = new Append(emptyBytes, 0, 0, 1, sink, 0);
  partition.log.write((error) => partition.written([wait], error === null ? 0 : errorCode.KAFKA_STORAGE_ERROR));
}
