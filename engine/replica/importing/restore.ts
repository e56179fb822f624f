/** A leader appends batches from a backup unchanged, as a follower appends its leader's (docs/decisions/0047). */

import type { Checksum } from '../../base/codec.ts';
import { restoreKey } from '../../base/restore.ts';
import { decodeProducerSnapshot } from '../../log/producers/producer-snapshot.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { RestoreBatchesRequest } from '../../protocol/generated/write-txn-markers-request.js';
import type { RestoreBatchesResponse } from '../../protocol/generated/write-txn-markers-response.js';
import { restoreError } from '../../protocol/restore-error.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { Append } from '../appending/append.ts';
import type { Partition } from '../partition/partition.ts';
import { isReplicated, stageCopies, truncateLeader, validationError } from './copied-batches.ts';

type Done = (response: RestoreBatchesResponse) => void;

/**
 * Responds when the in-sync replicas have the whole log. Only a step without batches waits for their disks, because a restore
 * ends with one, and resumes from the end of the log after a crash.
 */
export function restoreStep(partition: Partition, step: RestoreBatchesRequest, done: Done): void {
  const completed = (_tag: number, code: number): void =>
    done(code === 0 ? responseOf(partition, wait.endOffset) : restoreError(code));
  const wait = new Append(emptyBytes, 0, 0, -1, { written: () => {}, completed }, 0, Math.max(step.timeoutMs, 0));
  wait.origin = 'replication';
  wait.awaitsFlush = step.batches.length === 0;
  const error = validateRequest(partition, step, wait);
  if (error !== null) {
    done(error);
    return;
  }
  const { log } = partition;
  const { checksum } = partition.host;
  if (step.afterOffset === log.nextOffset) {
    const isToBegin = step.beginOffset > log.nextOffset && log.nextOffset === log.logStartOffset;
    const fault =
      (isToBegin ? beginningError(partition, step, checksum) : null) ??
      validationError(step.batches, isToBegin ? step.beginOffset : log.nextOffset, partition.leaderEpoch, checksum);
    if (fault !== null) {
      done(restoreError(errorCode.INVALID_RECORD, `The batches for ${partition.name} are refused: ${fault}.`));
      return;
    }
    if (isToBegin) {
      begin(partition, step, done);
      return;
    }
    stageCopies(partition, step.batches);
  }
  wait.endOffset = log.nextOffset;
  log.write((error) => partition.written([wait], error === null ? 0 : errorCode.KAFKA_STORAGE_ERROR));
}

function responseOf(partition: Partition, endOffset: number): RestoreBatchesResponse {
  return { errorCode: 0, errorMessage: null, endOffset, isReplicated: isReplicated(partition, endOffset) };
}

function validateRequest(
  partition: Partition,
  { source, topic }: RestoreBatchesRequest,
  wait: Append,
): RestoreBatchesResponse | null {
  const code = partition.appendError(wait);
  if (code !== 0) return restoreError(code, partition.appendErrorDetail(code)?.message);
  if (source !== '' && source === partition.settings.restoreSource) return null;
  const why =
    partition.settings.restoreSource === '' ? `has no ${restoreKey}` : 'is being restored from another source';
  return restoreError(errorCode.POLICY_VIOLATION, `The topic ${topic} ${why}.`);
}

function beginningError(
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

/** Followers find their offset out of range, and restart at the same offset. */
function begin(partition: Partition, step: RestoreBatchesRequest, done: Done): void {
  const localLogStartOffset = step.beginOffset;
  const bare = { logStartOffset: localLogStartOffset, epochs: [], producerSnapshot: null };
  truncateLeader(
    partition,
    (finished) => partition.log.beginWith({ ...(step.tiered ?? bare), localLogStartOffset }, finished),
    (wasTried) => {
      if (wasTried) restoreStep(partition, { ...step, afterOffset: step.beginOffset }, done);
      else done(restoreError(errorCode.REQUEST_TIMED_OUT));
    },
  );
}
