/**
 * A log whose older records are in tiered storage starts with the state derived from them: leader epochs and producers.
 */

import { logLimits } from '../../base/limits.ts';
import { createFirstSegment } from '../append/first-segment.ts';
import { inOrder } from '../common/continuation.ts';
import { type Finished, isUnusableFile, type LogDone, LogError } from '../common/log-error.ts';
import type { EpochStart } from '../epochs/epoch-checkpoint.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { decodeProducerSnapshot } from '../producers/producer-snapshot.ts';
import { ProducerTable } from '../producers/producer-table.ts';
import type { LogState } from '../state/log-state.ts';
import { clearLog } from './truncation.ts';

export interface LogBeginning {
  /** Used only by a tiered log; other logs start at `localLogStartOffset`. */
  readonly logStartOffset: number;
  /** The offset of the next record. */
  readonly localLogStartOffset: number;
  /** In ascending order. Epochs that begin at or after the local log start offset are omitted. */
  readonly epochs: readonly EpochStart[];
  /** The `.snapshot` file of the producer state at the local log start offset; null if there are no producers. */
  readonly producerSnapshot: Uint8Array | null;
}

/**
 * Removes every record and starts the log from scratch. The empty segment's file is created last, so a crash leaves
 * either the complete starting state or none of it. A corrupt snapshot changes nothing. Runs with `writes` and
 * `flushes` held.
 */
export function beginLog(state: LogState, beginning: LogBeginning, done: Finished) {
  const { localLogStartOffset: offset, producerSnapshot } = beginning;
  const { checksum } = state.environment;
  const producers =
    producerSnapshot === null ? new ProducerTable() : decodeProducerSnapshot(producerSnapshot, checksum);
  if (producers === null)
    return done(new LogError('corrupt', `the producer snapshot for ${state.directory} at offset ${offset} is damaged`));
  const logStartOffset = state.config.isTiered ? Math.min(beginning.logStartOffset, offset) : offset;
  const removeRecords = (next: Finished): void => clearLog(state, logStartOffset, offset, next);
  const takeState = (next: Finished): void => {
    for (const { epoch, startOffset } of beginning.epochs) {
      if (startOffset < offset) state.epochs.assign(epoch, startOffset);
    }
    state.epochs.truncateFromStart(logStartOffset);
    state.producers.load(producers, offset);
    state.snapshots.take(state.producers, offset);
    state.offsets.restartAt(logStartOffset, offset);
    createFirstSegment(state, next);
  };
  inOrder([removeRecords, takeState, (next) => state.manifest.endTruncation(next)], done);
}

/** Reads what a future log needs in order to start at the same offset as this log. */
export function readBeginning(state: LogState, done: LogDone<LogBeginning>): void {
  const { offsets, localLogStartOffset } = state;
  const bare = {
    logStartOffset: offsets.logStartOffset,
    localLogStartOffset,
    epochs: [...state.epochs.entries()],
    producerSnapshot: null,
  };
  const path = state.files.path(offsetFileName(localLogStartOffset, fileSuffix.snapshot));
  state.disk.readFile(path, logLimits.snapshotFileBytes, (error, bytes) => {
    if (state.localLogStartOffset !== localLogStartOffset) return done(new LogError('gone', `${path} is gone`), bare);
    if (error !== null) return done(isUnusableFile(error) ? null : error, bare);
    const isIntact = decodeProducerSnapshot(bytes, state.environment.checksum) !== null;
    return done(null, isIntact ? { ...bare, producerSnapshot: bytes } : bare);
  });
}
