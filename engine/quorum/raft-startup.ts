import type { Offset, TimestampMs } from '../base/brands.ts';
import type { Checksum } from '../base/codec.ts';
import type { Disk } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { completed, promised } from '../base/promised.ts';
import { hasFile } from '../log/files/disk-promises.ts';
import {
  batchBaseOffset,
  batchIdentity,
  batchIsControl,
  batchLastOffset,
  isIntactBatch,
} from '../protocol/records/batch-view.ts';
import { BatchWalk } from '../protocol/records/split-batches.ts';
import { LogSampler } from '../raft/log-sampler.ts';
import type { ElectionState, OffsetAndEpoch, Voter } from '../raft/types.ts';
import { commitCheckpointFileName, readCommitCheckpoint } from './commit-checkpoint.ts';
import type { SnapshotId } from './metadata-log.ts';
import { readQuorumState } from './quorum-state-file.ts';
import type { RaftLog } from './raft-log.ts';
import { MetadataCorruptError, readControlBatch } from './raft-records.ts';
import { isSnapshotDamage, SnapshotStore } from './raft-snapshots.ts';
import type { SnapshotSettings } from './snapshot-manager.ts';

export const metadataLogDirectory = '__cluster_metadata-0';
/** While this file exists, the node warns about lost metadata and has the controller skip producer IDs. */
export const lossMarkerName = 'metadata-loss';
/** This file exists from when the node refuses a leader until it commits records, or waits for something else. */
export const conflictMarkerName = 'metadata-conflict';

/** What a directory contained when it was opened. */
export interface RaftStorage {
  readonly disk: Disk;
  readonly directory: string;
  readonly log: RaftLog;
  readonly snapshots: SnapshotStore;
  readonly election: ElectionState | null;
  /** The offset in the commit checkpoint; 0 without one. */
  readonly committedOffset: Offset;
  readonly sampler: LogSampler;
  readonly hasConflictMarker: boolean;
  readonly hasLossMarker: boolean;
  readonly votersInLog: readonly { readonly offset: Offset; readonly voters: readonly Voter[] }[];
  readonly kraftVersionsInLog: readonly { readonly offset: Offset; readonly version: number }[];
  /** Applies retention: removes old snapshots, and the log below the remaining ones. */
  clean(settings: SnapshotSettings, checksum: Checksum, nowMs: TimestampMs): Promise<void>;
}

/**
 * Opens `__cluster_metadata-0`: its snapshots, log, quorum-state and recorded voters. Throws MetadataCorruptError,
 * QuorumStateError or DiskError.
 *
 * @param openLog opens the log, recovered to its last intact batch and flushed; records below `logStartOffset` are not used.
 */
export async function openRaftStorage(
  disk: Disk,
  checksum: Checksum,
  logger: Logger,
  openLog: (logStartOffset: Offset) => Promise<RaftLog>,
): Promise<RaftStorage> {
  const directory = metadataLogDirectory;
  await promised<void>((done) => disk.makeDirectory(directory, done));
  const snapshots = await SnapshotStore.open(disk, directory);
  const log = await openLog(snapshots.ids[0]?.offset ?? 0);
  await fitLogToSnapshots(log, snapshots);
  const control = new ControlState();
  const { latest } = snapshots;
  if (latest !== null) await readSnapshotControl(snapshots, latest, checksum, control);
  const sampler = new LogSampler();
  if (latest !== null) sampler.reset(latest, control.lastTimestampMs);
  await readLog(log, latest?.offset ?? 0, checksum, logger, (bytes, at) => {
    if (batchIsControl(bytes, at)) control.take(bytes, at, (index) => batchBaseOffset(bytes, at) + index);
    sampler.appended(batchBaseOffset(bytes, at), batchLastOffset(bytes, at), batchIdentity(bytes, at));
  });
  return {
    disk,
    directory,
    log,
    snapshots,
    election: await readQuorumState(disk, directory),
    committedOffset: await commitWithin(log, disk),
    sampler,
    hasConflictMarker: await hasFile(disk, conflictMarkerName),
    hasLossMarker: await hasFile(disk, lossMarkerName),
    votersInLog: control.voters,
    kraftVersionsInLog: control.kraftVersions,
    clean: (settings, sum, nowMs) => cleanStorage(log, snapshots, settings, sum, nowMs),
  };
}

/** A checkpoint beyond the end of the log would otherwise be taken to cover the records that are fetched next. */
async function commitWithin(log: RaftLog, disk: Disk): Promise<Offset> {
  const { offset } = await readCommitCheckpoint(disk, metadataLogDirectory);
  if (offset <= log.end().offset) return offset;
  await completed((done) => disk.remove(`${metadataLogDirectory}/${commitCheckpointFileName}`, done));
  await completed((done) => disk.syncDirectory(metadataLogDirectory, done));
  return 0;
}

/** The log's first offset, with the epoch of the snapshot that ends there. */
export function startOfLog({ log, snapshots }: RaftStorage): OffsetAndEpoch {
  const offset = log.startOffset();
  return { offset, epoch: snapshots.ids.find((id) => id.offset === offset)?.epoch ?? 0 };
}

class ControlState {
  kraftVersions: { offset: Offset; version: number }[] = [];
  voters: { offset: Offset; voters: readonly Voter[] }[] = [];
  lastTimestampMs: TimestampMs = 0;

  take(bytes: Uint8Array, at: number, offsetOf: (index: number) => Offset): void {
    readControlBatch(bytes, at).forEach((record, index) => {
      if (record?.kind === 'kraft-version') {
        this.kraftVersions.push({ offset: offsetOf(index), version: record.version });
      }
      if (record?.kind === 'snapshot-header') this.lastTimestampMs = record.lastContainedLogTimestampMs;
      if (record?.kind === 'voters') this.voters.push({ offset: offsetOf(index), voters: record.voters });
    });
  }
}

/** After a crash the log may be shorter than a snapshot that came from a leader. */
async function fitLogToSnapshots(log: RaftLog, snapshots: SnapshotStore): Promise<void> {
  const { latest } = snapshots;
  const end = log.end();
  if (latest !== null && (end.offset < latest.offset || end.epoch < latest.epoch)) {
    await completed((done) => log.resetTo(latest, done));
  }
  const start = log.startOffset();
  if (start === 0) return;
  const fitting = snapshots.ids.find((id) => id.offset >= start);
  if (fitting === undefined) {
    throw new MetadataCorruptError(`the metadata log starts at ${start}, and no snapshot covers the earlier offsets`);
  }
  // A cleanup was interrupted after it had deleted whole segments, and the log must begin where a snapshot ends.
  if (fitting.offset > start) await completed((done) => log.startAt(fitting.offset, done));
}

/** A snapshot's voter set, or null, and its kraft.version. */
export async function readSnapshotVoters(
  snapshots: SnapshotStore,
  id: SnapshotId,
  checksum: Checksum,
): Promise<{ readonly voters: readonly Voter[] | null; readonly kraftVersion: number }> {
  const control = new ControlState();
  await readSnapshotControl(snapshots, id, checksum, control);
  return { voters: control.voters.at(-1)?.voters ?? null, kraftVersion: control.kraftVersions.at(-1)?.version ?? 0 };
}

async function readSnapshotControl(
  snapshots: SnapshotStore,
  id: SnapshotId,
  checksum: Checksum,
  control: ControlState,
): Promise<void> {
  await snapshots.read(id, checksum, (bytes, at) => {
    if (!batchIsControl(bytes, at)) return false;
    control.take(bytes, at, () => id.offset - 1);
    return true;
  });
}

async function readLog(
  log: RaftLog,
  from: Offset,
  checksum: Checksum,
  logger: Logger,
  visit: (bytes: Uint8Array, at: number) => void,
): Promise<void> {
  let next = Math.max(from, log.startOffset());
  while (next < log.end().offset) {
    const start = next;
    const bytes = await readFrom(log, start);
    const walk = new BatchWalk(bytes);
    let hasGap = false;
    while (walk.next() && !hasGap) {
      const lastOffset = batchLastOffset(bytes, walk.at);
      if (lastOffset < next) continue;
      const baseOffset = batchBaseOffset(bytes, walk.at);
      hasGap = baseOffset > next || !isIntactBatch(bytes, walk.at, bytes.length, checksum);
      if (hasGap) break;
      visit(bytes, walk.at);
      next = lastOffset + 1;
    }
    if (hasGap) {
      // The end of an older segment was not flushed when the power failed. Nothing after it was committed.
      logger.warn({ offset: next, end: log.end().offset }, 'the metadata log has a gap; it is truncated there');
      await completed((done) => log.truncate(next, done));
    } else if (next === start) throw new MetadataCorruptError(`the metadata log is corrupt at offset ${start}`);
  }
}

function readFrom(log: RaftLog, from: Offset): Promise<Uint8Array> {
  return promised<Uint8Array>((done) => log.read(from, log.end().offset, metadataLogLimits.readBytes, done));
}

async function cleanStorage(
  log: RaftLog,
  snapshots: SnapshotStore,
  settings: SnapshotSettings,
  checksum: Checksum,
  nowMs: TimestampMs,
): Promise<void> {
  for (;;) {
    const [oldest, next] = snapshots.ids;
    if (oldest === undefined || next === undefined) break;
    const totalBytes = snapshots.totalBytes + log.sizeBytes();
    const isLarge = settings.retentionBytes >= 0 && totalBytes > settings.retentionBytes;
    const isOld =
      settings.retentionMs >= 0 && nowMs - (await snapshotTime(snapshots, oldest, checksum)) > settings.retentionMs;
    if (!isLarge && !isOld) break;
    // Only records covered by the remaining snapshots may be deleted.
    await completed((done) => log.startAt(next.offset, done));
    await snapshots.remove(oldest);
  }
}

/** A damaged snapshot is of no use, so it counts as old. */
async function snapshotTime(snapshots: SnapshotStore, id: SnapshotId, checksum: Checksum): Promise<TimestampMs> {
  let timestampMs = 0;
  const reading = snapshots.read(id, checksum, (bytes, at) => {
    for (const record of batchIsControl(bytes, at) ? readControlBatch(bytes, at) : []) {
      if (record?.kind === 'snapshot-header') timestampMs = record.lastContainedLogTimestampMs;
    }
    return false;
  });
  await reading.catch((error: unknown) => {
    if (!isSnapshotDamage(error)) throw error;
  });
  return timestampMs;
}
