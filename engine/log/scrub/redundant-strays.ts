/** Decides what becomes of the stray logs that a replica has listed in its manifest. */

import type { Disk } from '../../base/disk.ts';
import { DiskError } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { completed, promised } from '../../base/promised.ts';
import * as view from '../../protocol/records/batch-view.ts';
import type { Flusher } from '../append/flusher.ts';
import { LogError } from '../common/log-error.ts';
import { classifyFiles } from '../files/directory-files.ts';
import { entriesOf, nullIfMissing, sizeOf, withFile } from '../files/disk-promises.ts';
import {
  deletedDirectoryName,
  fileSuffix,
  offsetFileName,
  parseDirectoryName,
  strayDirectoryName,
  strayIdOf,
} from '../files/file-names.ts';
import { scanFrom } from '../lookup/scan-from.ts';
import type { OldCopy } from '../manifest/manifest.ts';
import type { OwnStray } from '../manifest/manifest-file.ts';
import { findIntactBatch } from '../recovery/broken-batches.ts';
import { type SegmentSuffix, strayMessages } from '../recovery/stray-log.ts';
import { type BatchVisitor, scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import { segmentIndexFor } from '../segments/segment.ts';
import { TolerantReader } from '../segments/tolerant-reader.ts';
import { compactionOf } from '../state/compaction-history.ts';
import type { LogState } from '../state/log-state.ts';

/** Whether the records of this epoch that the log lacks were certainly never committed. */
export type UncommittedTest = (epoch: number) => boolean;

/** Stands for consecutive batches, so that two logs are compared in constant memory. */
class BatchSum {
  firstOffset = -1;
  nextOffset = -1;
  sum = 0;

  add(bytes: Uint8Array, at: number): void {
    if (this.firstOffset < 0) this.firstOffset = view.batchBaseOffset(bytes, at);
    this.nextOffset = view.batchNextOffset(bytes, at);
    this.sum = Math.imul(this.sum ^ view.batchCrc(bytes, at), 0x01000193) + (this.nextOffset | 0);
  }
}

const messages = {
  crash: {
    deleted: 'a stray log is deleted, because the replica has all committed records again',
    kept: strayMessages.mayBeCommitted,
  },
  oldCopy: {
    deleted: 'the old copy of a replica was deleted',
    kept: 'the partition has gone on without records of the old copy of this replica; the stray log may be their only copy, so keep it until the owners of the topic have what they need',
  },
};

/**
 * Deletes each stray log whose records the log has again, or which were never committed, and leaves the others to the
 * operator. The log must be in sync, and must not be compacted meanwhile.
 */
export async function settleStrays(state: LogState, flusher: Flusher, isUncommitted: UncommittedTest): Promise<void> {
  const { disk, directory: log, environment } = state;
  const { strays } = state.manifest;
  const superseded = strays.filter(({ oldCopy }) => oldCopy !== undefined && supersedes(state, oldCopy));
  // A power failure must not take the log's records once their other copy is gone.
  await completed((done) => flusher.flush(done));
  for (const stray of strays.filter(({ oldCopy }) => !oldCopy?.isDamaged)) {
    const name = strayDirectoryName(state.topic, state.partition, stray.id);
    const fields = { directory: disk.root, log, stray: name };
    const isRedundant = stray.oldCopy
      ? superseded.includes(stray)
      : await holdsNothingElse(state, stray, name, isUncommitted).catch((error: unknown) => {
          if (state.isClosed || !(error instanceof LogError || error instanceof DiskError)) throw error;
          environment.logger.warn({ ...fields, err: error }, 'a stray log could not be compared with its log');
          return false;
        });
    if (isRedundant) await nullIfMissing(deleteStrayLog(disk, name));
    const { deleted, kept } = messages[stray.oldCopy ? 'oldCopy' : 'crash'];
    environment.logger[isRedundant ? 'info' : 'warn'](fields, isRedundant ? deleted : kept);
  }
  await completed((done) => state.whileOpen((finish) => state.manifest.forgetStrays(strays, finish), done));
}

export async function deleteStrayLog(disk: Disk, name: string): Promise<void> {
  // The new name makes the next start finish an interrupted deletion.
  const { topic, partition } = parseDirectoryName(name);
  const deleted = deletedDirectoryName(topic, partition, strayIdOf(name));
  await completed((done) => disk.rename(name, deleted, done));
  await completed((done) => disk.removeDirectory(deleted, done));
}

/** Whether the log continues the history of the old copy, which then has no record that a consumer needs. */
function supersedes(state: LogState, { endOffset, lastEpoch }: OldCopy): boolean {
  const { logStartOffset, logEndOffset } = state.offsets;
  const end = state.epochs.endOffsetFor(lastEpoch, logEndOffset);
  const { compactedOffset, lossOffset } = compactionOf(state);
  // Without the records that replaced them, the old copy's values are the latest that remain.
  const isComplete = logEndOffset >= compactedOffset && lossOffset <= endOffset;
  return endOffset <= logStartOffset || (isComplete && end.epoch === lastEpoch && end.endOffset >= endOffset);
}

async function holdsNothingElse(state: LogState, stray: OwnStray, name: string, isUncommitted: UncommittedTest) {
  const { disk } = state;
  const wasUncommitted = (epoch: number) => stray.isOfLastCrash === true && isUncommitted(epoch);
  for (const baseOffset of classifyFiles((await nullIfMissing(entriesOf(disk, name))) ?? []).segments) {
    const path = `${name}/${offsetFileName(baseOffset, fileSuffix.log)}`;
    const sizeBytes = await sizeOf(disk, path);
    if (!(await withFile(disk, path, (file) => isCovered(state, { file, baseOffset, sizeBytes }, wasUncommitted))))
      return false;
  }
  return true;
}

/** Goes through the runs of intact batches, because the file may have more holes. */
async function isCovered(state: LogState, segment: Parameters<typeof scanRequest>[0], isUncommitted: UncommittedTest) {
  const reader = new TolerantReader(state.disk);
  for (let fromBytes: number | undefined = 0; fromBytes !== undefined; ) {
    const shared = new BatchSum();
    let isMissing = false;
    const visit: BatchVisitor = (bytes, at) => {
      const [lastOffset, epoch] = [view.batchLastOffset(bytes, at), view.batchPartitionLeaderEpoch(bytes, at)];
      if (lastOffset < state.offsets.logStartOffset) return true;
      if (lastOffset < state.offsets.flushedOffset && state.epochs.epochForOffset(lastOffset) === epoch)
        shared.add(bytes, at);
      else isMissing = !isUncommitted(epoch);
      return !isMissing;
    };
    const request = scanRequest(segment, fromBytes, logLimits.recoveryChunkBytes, state.environment.checksum);
    const endBytes = await promised<number>((done) => scanBatches(reader, request, visit, done));
    // The leader may have compacted these batches, and then only their offsets and epochs can be compared.
    const isComparable = shared.firstOffset >= 0 && !state.config.cleanupCompact;
    if (isMissing || (isComparable && (await sumInLog(state, shared)) !== shared.sum)) return false;
    const next = await promised<SegmentSuffix | null>((done) =>
      findIntactBatch(state, reader, segment, endBytes, done),
    );
    fromBytes = next?.positionBytes;
  }
  return true;
}

/** The log's batches at these offsets were verified when they were copied. */
async function sumInLog(state: LogState, { firstOffset, nextOffset }: BatchSum): Promise<number> {
  const own = new BatchSum();
  const visit: BatchVisitor = (bytes, at) => {
    const baseOffset = view.batchBaseOffset(bytes, at);
    if (baseOffset >= firstOffset && baseOffset < nextOffset) own.add(bytes, at);
    return baseOffset < nextOffset;
  };
  for (const segment of state.segments.slice(Math.max(0, segmentIndexFor(state.segments, firstOffset)))) {
    if (segment.baseOffset >= nextOffset) break;
    await completed((done) => scanFrom(state, segment, firstOffset, logLimits.scanChunkBytes, visit, done));
  }
  return own.sum;
}
