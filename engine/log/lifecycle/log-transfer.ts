/**
 * Transfers an open log between threads as plain data. Nothing is written or flushed, so its durability is unchanged.
 */

import { assert } from '../../base/assert.ts';
import { countActiveIndexes } from '../append/active-indexes.ts';
import type { Finished } from '../common/log-error.ts';
import type { PlainData } from '../common/plain-data.ts';
import type { EpochStart } from '../epochs/epoch-checkpoint.ts';
import type { PartitionFiles } from '../files/partition-files.ts';
import { ProducerSnapshotEncoder } from '../producers/producer-snapshot.ts';
import type { ProducersData } from '../producers/producer-state.ts';
import { importSegment, type SegmentData } from '../segments/segment.ts';
import type { OffsetValues } from '../state/log-offsets.ts';
import type { LogState } from '../state/log-state.ts';
import { closeFiles } from './close.ts';

const stateFiles = ['journalId', 'compaction'] as const;

type EncodedSnapshot = { readonly endOffset: number; readonly bytes: Uint8Array };

export interface LogData {
  readonly end: PlainData<LogState['end']>;
  readonly activity: PlainData<LogState['activity']>;
  readonly offsets: OffsetValues;
  readonly files: Pick<PartitionFiles, 'isMade' | 'areNamesDirty'>;
  readonly manifest: ReturnType<LogState['manifest']['export']>;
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
    end: state.end.export(),
    activity: state.activity.export(),
    offsets: { ...state.offsets },
    files: { isMade: state.files.isMade, areNamesDirty: state.files.areNamesDirty },
    manifest: state.manifest.export(),
    values: Object.fromEntries(stateFiles.map((name) => [name, state[name].value])) as LogData['values'],
    segments: state.segments.map((segment) => segment.export(segment === state.activeSegment)),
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
  state.end.import(data.end);
  state.activity.import(data.activity);
  state.offsets.resume(data.offsets);
  state.manifest.import(data.manifest);
  if (data.files.isMade) state.files.found();
  state.files.noteNames(data.files.areNamesDirty);
  state.files.noteInheritedNames(data.files.areNamesDirty);
  for (const name of stateFiles) state[name].adopt(data.values[name] as never);
  for (const segment of data.segments)
    state.replaceSegments(state.segments.length, 0, importSegment(state.disk, state.directory, segment));
  countActiveIndexes(state);
  state.epochs.replaceWith(data.epochs.entries, data.epochs.isDirty);
  state.producers.import(data.producers);
  const pending = data.snapshots.pending.map(({ endOffset, bytes }) => ({
    endOffset,
    producers: new ProducerSnapshotEncoder(bytes),
  }));
  state.snapshots.add(data.snapshots.offsets, pending);
}
