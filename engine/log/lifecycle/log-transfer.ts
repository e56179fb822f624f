/**
 * Transfers an open log between threads as plain data. Nothing is written or flushed, so its durability is unchanged.
 */

import { assert } from '../../base/assert.ts';
import { countActiveIndexes } from '../append/active-indexes.ts';
import { hasTail } from '../append/index-files.ts';
import type { Finished } from '../common/log-error.ts';
import type { EpochStart } from '../epochs/epoch-checkpoint.ts';
import type { PartitionFiles } from '../files/partition-files.ts';
import type { TableData } from '../indexes/entry-table.ts';
import { ProducerSnapshotEncoder } from '../producers/producer-snapshot.ts';
import type { ProducersData } from '../producers/producer-state.ts';
import { emptyIndexes, Segment } from '../segments/segment.ts';
import type { OffsetValues } from '../state/log-offsets.ts';
import type { LogState } from '../state/log-state.ts';
import { closeFiles } from './close.ts';

const logFields = [
  'lastFlushMs',
  'appendedBytes',
  'removalCount',
  'hadBrokenEnd',
  'isAsClosed',
  'isRestarting',
  'lastBatchChecksum',
  'lastBatchEndOffset',
  'removalDueMs',
] as const;
const stateFiles = [
  'expectedEnd',
  'uncleanEpochs',
  'recoveredStrays',
  'durableMarker',
  'journalId',
  'compaction',
] as const;

const segmentFields = [
  'sizeBytes',
  'stagedBytes',
  'maxTimestampMs',
  'offsetOfMaxTimestamp',
  'timeCheck',
  'knownEndOffset',
  'mayBeDeleted',
  'wasGapReported',
  'firstTimestampMs',
  'writtenMs',
  'rollJitterMs',
  'isTimeless',
  'bytesSinceIndexEntry',
  'warmFromBytes',
  'appendedBefore',
  'mayHaveAborts',
  'isFlushed',
  'hasUnflushedIndexes',
] as const;

interface SegmentData {
  readonly baseOffset: number;
  readonly createdMs: number;
  readonly path: string;
  readonly fields: Pick<Segment, (typeof segmentFields)[number]>;
  /** Null if the indexes are to be loaded from disk on demand. */
  readonly indexes: Readonly<Record<'offsets' | 'times' | 'transactions', TableData>> | null;
}

type EncodedSnapshot = { readonly endOffset: number; readonly bytes: Uint8Array };

export interface LogData {
  readonly fields: Pick<LogState, (typeof logFields)[number]>;
  readonly offsets: OffsetValues;
  readonly files: Pick<PartitionFiles, 'status' | 'areNamesDirty'>;
  readonly values: { readonly [Name in (typeof stateFiles)[number]]: LogState[Name]['value'] };
  readonly segments: readonly SegmentData[];
  readonly epochs: { readonly entries: readonly EpochStart[]; readonly isDirty: boolean };
  readonly producers: ProducersData;
  readonly snapshots: { readonly offsets: readonly number[]; readonly pending: readonly EncodedSnapshot[] };
}

/** Ends the use of an idle log on this thread. Another thread may use its files once `closed` has been called. */
export function exportLog(state: LogState, closed: Finished): LogData {
  assert(
    state.offsets.stagedEndOffset === state.offsets.logEndOffset && state.failure === null,
    'only an idle log can be exported',
  );
  const pending = state.snapshots.pending.map(({ endOffset, producers }) => {
    producers.encode(Number.POSITIVE_INFINITY);
    return { endOffset, bytes: producers.finish(state.environment.checksum) };
  });
  const data: LogData = {
    fields: pick(state, logFields),
    offsets: { ...state.offsets },
    files: pick(state.files, ['status', 'areNamesDirty']),
    values: Object.fromEntries(stateFiles.map((name) => [name, state[name].value])) as LogData['values'],
    segments: state.segments.map((segment) => exportSegment(segment, segment === state.activeSegment)),
    epochs: { entries: state.epochs.entries(), isDirty: state.epochs.isDirty },
    producers: state.producers.export(),
    snapshots: { offsets: state.snapshots.offsets, pending },
  };
  state.enter('closed');
  closeFiles(state, closed);
  return data;
}

/** Fills the state of a log that has not been opened. */
export function importLog(state: LogState, data: LogData): void {
  assert(state.segments.length === 0, 'a log is imported into an empty state');
  Object.assign(state, data.fields);
  state.offsets.resume(data.offsets);
  state.files.found(data.files.status);
  state.files.noteNames(data.files.areNamesDirty);
  for (const name of stateFiles) state[name].adopt(data.values[name] as never);
  for (const segment of data.segments) state.replaceSegments(state.segments.length, 0, importSegment(state, segment));
  countActiveIndexes(state);
  state.epochs.replaceWith(data.epochs.entries, data.epochs.isDirty);
  state.producers.import(data.producers);
  const pending = data.snapshots.pending.map(({ endOffset, bytes }) => ({
    endOffset,
    producers: new ProducerSnapshotEncoder(bytes),
  }));
  state.snapshots.add(data.snapshots.offsets, pending);
}

function exportSegment(segment: Segment, isActive: boolean): SegmentData {
  const { baseOffset, createdMs, file, indexes } = segment;
  const areNeeded = indexes !== null && (isActive || !segment.isFlushed || hasTail(indexes));
  return {
    baseOffset,
    createdMs,
    path: file.path,
    fields: pick(segment, segmentFields),
    indexes: areNeeded
      ? {
          offsets: indexes.offsets.table.export(),
          times: indexes.times.table.export(),
          transactions: indexes.transactions.table.export(),
        }
      : null,
  };
}

function importSegment(state: LogState, { baseOffset, createdMs, path, fields, indexes }: SegmentData): Segment {
  const segment = Object.assign(new Segment(state.directory, state.disk.file(path), baseOffset, createdMs), fields);
  if (indexes === null) return segment;
  segment.indexes = emptyIndexes(baseOffset);
  segment.indexes.offsets.table.import(indexes.offsets);
  segment.indexes.times.table.import(indexes.times);
  segment.indexes.transactions.table.import(indexes.transactions);
  return segment;
}

function pick<From, Key extends keyof From>(from: From, keys: readonly Key[]): Pick<From, Key> {
  return Object.fromEntries(keys.map((key) => [key, from[key]])) as Pick<From, Key>;
}
