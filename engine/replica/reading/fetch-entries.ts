/** Fills in the non-record fields of a partition's Fetch entry (engine/replica/reading/fetch-entry.ts). */

import { putWide } from '../../base/words.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { errorCode } from '../../protocol/errors.ts';
import { fetchEntry } from './fetch-entry.ts';

export function failEntry(words: Int32Array, at: number, code: number): void {
  words[at + fetchEntry.errorCode] = code;
  words[at + fetchEntry.readable] = 0;
  words[at + fetchEntry.divergingEpoch] = -1;
  words[at + fetchEntry.isIdle] = 0;
  putWide(words, at + fetchEntry.highWatermark, -1);
  putWide(words, at + fetchEntry.lastStableOffset, -1);
  putWide(words, at + fetchEntry.logStartOffset, -1);
}

/** Whether there is something to report besides records. */
export function mustReport(words: Int32Array, at: number): boolean {
  const isElsewhere = words[at + fetchEntry.preferredReplica] !== -1;
  return words[at + fetchEntry.errorCode] !== 0 || words[at + fetchEntry.divergingEpoch] !== -1 || isElsewhere;
}

/** Whether the reader's last epoch diverges from the leader's log, so that it must truncate (KIP-320, KIP-595). */
export function diverges(words: Int32Array, at: number, log: PartitionLog, fetchOffset: number): boolean {
  const lastFetchedEpoch = words[at + fetchEntry.lastFetchedEpoch]!;
  if (lastFetchedEpoch < 0) return false;
  const isInLog = fetchOffset >= log.logStartOffset && fetchOffset <= log.logEndOffset;
  if (isInLog && lastFetchedEpoch === log.epochs.latest) return false;
  const end = log.epochs.endOffsetFor(lastFetchedEpoch);
  if (end.epoch < 0 || end.endOffset < 0 || fetchOffset < log.logStartOffset) {
    failEntry(words, at, errorCode.OFFSET_OUT_OF_RANGE);
    return true;
  }
  if (end.epoch === lastFetchedEpoch && end.endOffset >= fetchOffset) return false;
  words[at + fetchEntry.divergingEpoch] = end.epoch;
  putWide(words, at + fetchEntry.divergingEndOffset, end.endOffset);
  return true;
}
