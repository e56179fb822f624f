/** Takes over the summaries that the last process has left in a log directory (docs/internals/summaries.md). */

import { setImmediate as nextTurn } from 'node:timers/promises';
import type { DirectoryId, NodeId, PartitionRow } from '../base/brands.ts';
import type { Checksum } from '../base/codec.ts';
import { joinedBytes } from '../base/joined-bytes.ts';
import type { Logger } from '../base/logger.ts';
import { completed } from '../base/promised.ts';
import { readIfUsable } from '../log/files/disk-promises.ts';
import {
  decodeSummaryEntry,
  decodeSummaryHeader,
  encodeSummaryHeader,
  type SummaryEntry,
  slotBytes,
  summaryFileName,
} from '../log/files/summary-file.ts';
import { assignedDirectory } from '../metadata/columns/assigned-directory.ts';
import { endDoubt } from '../metadata/columns/partition-runtime.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import { summaryFlag } from '../metadata/columns/summary-table.ts';
import { directoryId as specialDirectory } from '../protocol/uuid.ts';
import { directoryWord } from '../replica/common/log-directory.ts';
import type { NodeDirectory } from './log-directories.ts';

/** The slots of eight million logs. */
const maxFileBytes = 1 << 30;
/** How many slots are read per turn, because heartbeats and the metadata quorum share this thread. */
const slotsPerTurn = 2000;

export interface SummaryStart {
  readonly checksum: Checksum;
  /** By index; undefined for a directory that was offline from the start. */
  readonly directoryIds: readonly (DirectoryId | undefined)[];
  readonly brokerEpoch: number;
  /**
   * The epoch that the controller last registered, if every directory has all that was written under it. Otherwise -1, as
   * after a system crash or a restore.
   */
  readonly intactEpoch: number;
}

export interface SummaryReading extends SummaryStart {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly logger: Logger;
}

/** See `SummaryStart.intactEpoch`. */
export function intactEpochOf(epochOfDirectories: number, registeredEpoch: number | undefined): number {
  return epochOfDirectories === registeredEpoch ? epochOfDirectories : -1;
}

/**
 * Publishes the valid summaries of the logs that were found in the directory, and replaces the file by one that has only
 * those, under the new broker epoch. No log may be open yet. Throws DiskError.
 */
export async function inheritSummaries(directory: NodeDirectory, index: number, reading: SummaryReading) {
  const { checksum, directoryIds, brokerEpoch, metadata } = reading;
  const directoryId = directoryIds[index];
  if (directoryId === undefined) return;
  const stored = await readIfValid(directory, directoryId, reading);
  const slots = [encodeSummaryHeader({ directoryId, brokerEpoch }, checksum)];
  for (let at = slotBytes; at < stored.length; at += slotBytes) {
    if (at % (slotsPerTurn * slotBytes) === 0) await nextTurn();
    const slot = stored.subarray(at, at + slotBytes);
    const entry = decodeSummaryEntry(slot, checksum);
    const row = entry === null ? -1 : rowOf(entry, index, reading);
    if (row < 0) continue;
    metadata.summaries.setSlot(row, { directory: index, index: slots.push(slot) - 1 });
    metadata.summaries.mark(row, summaryFlag.inherited | summaryFlag.unchecked);
    // After a kill, nothing shows whether the whole directory was put back to an earlier moment of the same process.
    if (!directory.isClean && metadata.partitions.replicaCount(row) > 1)
      metadata.runtime.setEndDoubt(row, endDoubt.mayLackRecords);
    metadata.summaries.set(row, metadata.runtime, entry!.summary);
  }
  await completed((done) => directory.disk.replaceFile(summaryFileName, joinedBytes(slots), done));
  Atomics.store(new Int32Array(directory.logsWord), directoryWord.summarySlots, slots.length);
}

/** To be called when every log is closed, and before the clean shutdown is marked. Throws DiskError. */
export async function flushSummaries({ disk, logsWord }: NodeDirectory): Promise<void> {
  if (!new Int32Array(logsWord)[directoryWord.summarySlots]) return;
  await completed((done) => disk.syncFile(summaryFileName, (error) => done(error?.code === 'ENOENT' ? null : error)));
}

/** Empty unless the file was kept up to date by the last process that has used this directory. */
async function readIfValid({ disk, path, logsWord }: NodeDirectory, directoryId: DirectoryId, reading: SummaryReading) {
  const { intactEpoch, checksum, logger } = reading;
  const none = new Uint8Array(0);
  const bytes = (await readIfUsable(disk, summaryFileName, maxFileBytes)) ?? none;
  const header = decodeSummaryHeader(bytes.subarray(0, slotBytes), checksum);
  if (header?.directoryId === directoryId && header.brokerEpoch === intactEpoch && intactEpoch >= 0) return bytes;
  if (Atomics.load(new Int32Array(logsWord), directoryWord.logs) > 0) {
    const fields = { directory: path, summariesEpoch: header?.brokerEpoch, intactEpoch };
    logger.info(fields, 'a log directory has no valid summaries, so each of its logs is opened once');
  }
  return none;
}

/** -1 if the entry must not be used. */
function rowOf({ topicId, partition, summary }: SummaryEntry, index: number, reading: SummaryReading): PartitionRow {
  const { topics, partitions, runtime, summaries } = reading.metadata;
  const topicRow = topics.findByIdUuid(topicId);
  const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
  if (row < 0 || runtime.logDirectory(row) !== index || runtime.futureDirectory(row) >= 0) return -1;
  // A log that was reported as lost has to be opened, or nobody would learn whether it has recovered.
  if (assignedDirectory(partitions, row, reading.nodeId) === specialDirectory.lost) return -1;
  // The checkpoints may lag behind a summary. If they are ahead, the summary is from an earlier copy of the file.
  const isOlder =
    runtime.highWatermark(row) > summary.logEndOffset || runtime.logStartOffset(row) > summary.logStartOffset;
  return isOlder || summaries.slotOf(row) !== null ? -1 : row;
}
