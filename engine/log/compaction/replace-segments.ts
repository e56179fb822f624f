import { assert } from '../../base/assert.ts';
import { DiskError } from '../../base/disk.ts';
import { afterCleaning, type CleaningEffect } from '../../protocol/compaction-state.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { type Finished, type LogDone, LogError, type LogFailure } from '../common/log-error.ts';
import { finishSwaps, removeSwap } from '../files/directory-files.ts';
import { fileSuffix, offsetFileName, segmentSuffixes } from '../files/file-names.ts';
import { maxTransactionBytes } from '../lookup/index-loader.ts';
import { retireSegments } from '../retention/segment-deletion.ts';
import { createSegment, type Segment } from '../segments/segment.ts';
import { emptyIndexes, sparseTables } from '../segments/segment-indexes.ts';
import { compactionOf, storeCompactionState } from '../state/compaction-history.ts';
import type { LogState } from '../state/log-state.ts';
import type { CleanedSegment, ReplaceVerdict } from './cleaning-request.ts';

/**
 * Replaces segments with the cleaned segment that was made from them. Its durable `.cleaned` files are first renamed to
 * `.swap`. The swap is committed once the last of these renames is durable: after a later crash, the next start
 * completes the remaining steps. Then the old files become `.deleted`, and the new ones get their final names. Reads
 * use the new segment as soon as the swap is committed. Runs with `flushes` held; a failure of the disk takes
 * the directory offline.
 */
export function replaceSegments(
  state: LogState,
  cleaned: CleanedSegment,
  effect: CleaningEffect,
  done: LogDone<ReplaceVerdict>,
) {
  if (state.check() !== null || !state.mayBeCleaned) return done(null, 'stop');
  const first = state.segments.findIndex((segment) => segment.baseOffset === cleaned.baseOffset);
  if (first < 0 || !areSourcesPresent(state, cleaned, first))
    return done(null, isAnySourcePresent(state, cleaned) ? 'stop' : 'gone');
  const endOffset = state.segments[first + cleaned.sources.length].baseOffset;
  assert(endOffset <= state.offsets.highWatermark, 'only committed records may be compacted');
  // The effect is stored first, or a crash could leave a log that does not tell its followers of a purge.
  return storeCompactionState(state, afterCleaning(compactionOf(state), effect), (error) =>
    error === null ? swapInSegment(state, cleaned, first, done) : done(error, 'stop'),
  );
}

/** The swap itself. The sources are sealed, and begin at index `first` of the log's segments. */
export function swapInSegment(state: LogState, cleaned: CleanedSegment, first: number, done: LogDone<ReplaceVerdict>) {
  const segment = segmentOf(state, cleaned);
  const suffixes = segmentSuffixes.filter((suffix) => suffix !== fileSuffix.transactionIndex || cleaned.hasAborts);
  return loadCleaned(state, segment, (error) => {
    // A repair of batches copies the transaction index as it is.
    const sources = state.segments.slice(first, first + cleaned.sources.length);
    if (sources.some(({ indexState }) => indexState.mayLackAborts)) segment.markAbortsIncomplete();
    if (error === null) swap(state, segment, first, cleaned.sources.length, suffixes, done);
    else state.disk.close(segment.file, () => done(error, 'stop'));
  });
}

function swap(
  state: LogState,
  segment: Segment,
  first: number,
  count: number,
  suffixes: readonly string[],
  done: LogDone<ReplaceVerdict>,
): void {
  const toSwap = (suffix: string, next: Finished) =>
    state.disk.rename(segment.path(suffix) + fileSuffix.cleaned, segment.path(suffix) + fileSuffix.swap, next);
  const ended: Finished = (error) => {
    if (error === null) {
      state.loadedIndexes.note(segment, state.environment.checksum);
      state.manifest.storeLater();
    } else failed(state, segment, error);
    done(error ?? state.violation(), 'replaced');
  };
  inOrder(
    [(next) => state.journalId.revoke(state.segments, next), (next) => eachInOrder(suffixes, toSwap, next)],
    (error) => {
      if (error instanceof DiskError && error.code === 'ENOENT') {
        // Another program has removed a file. The old segments are untouched, so the directory need not go offline.
        const close = (next: Finished) => state.disk.close(segment.file, next);
        return inOrder([close, (next) => removeSwap(state.files, segment.baseOffset, next)], (undoError) =>
          undoError === null ? done(error, 'stop') : ended(undoError),
        );
      }
      if (error !== null) return ended(error);
      state.noteRemoval();
      // A file that vanishes from now on is repaired like any other file of the log.
      const names = suffixes.map((suffix) => offsetFileName(segment.baseOffset, suffix));
      const retire = (next: Finished) => retireSegments(state, state.replaceSegments(first, count, segment), next);
      return inOrder([retire, (next) => finishSwaps(state.files, names, next)], ended);
    },
  );
}

/** Whether the segments that were cleaned are still in the log, next to each other, and none of them is active. */
function areSourcesPresent(state: LogState, cleaned: CleanedSegment, first: number): boolean {
  const { segments } = state;
  if (first + cleaned.sources.length >= segments.length) return false;
  return cleaned.sources.every((baseOffset, index) => segments[first + index].baseOffset === baseOffset);
}

/** Any source segment that remains is still dirty, so the cleaning must not report success. */
function isAnySourcePresent({ segments }: LogState, { sources }: CleanedSegment): boolean {
  return segments.some(({ baseOffset }) => sources.includes(baseOffset));
}

/** The new segment, with the file name that it has when the swap is committed. */
function segmentOf(state: LogState, cleaned: CleanedSegment): Segment {
  const name = offsetFileName(cleaned.baseOffset, fileSuffix.log) + fileSuffix.cleaned;
  const nowMs = state.environment.clock.wallMs();
  const segment = createSegment(state.directory, state.disk.file(state.files.path(name)), cleaned.baseOffset, nowMs);
  segment.size.found(cleaned.sizeBytes);
  segment.times.noteBatch(cleaned.maxTimestampMs, cleaned.offsetOfMaxTimestamp);
  segment.endAt(cleaned.endOffset);
  segment.indexState.found(cleaned.hasAborts ? 0 : null);
  segment.markFlushed();
  return segment;
}

/** The indexes cannot be found while files are being renamed, so they are loaded beforehand. */
function loadCleaned(state: LogState, segment: Segment, done: Finished): void {
  const indexes = emptyIndexes(segment.baseOffset);
  const tables = sparseTables(indexes);
  if (segment.indexState.mayHaveAborts) tables.push([fileSuffix.transactionIndex, indexes.transactions.table]);
  eachInOrder(
    tables,
    ([suffix, table], next) => {
      const path = segment.path(suffix) + fileSuffix.cleaned;
      state.disk.readFile(path, maxTransactionBytes(segment), (error, bytes) => {
        if (error === null) table.adopt(bytes);
        next(error);
      });
    },
    (error) => {
      segment.indexState.load(indexes);
      const isSane = error !== null || (indexes.offsets.isSane(segment.sizeBytes) && indexes.times.isSane());
      done(isSane ? error : new LogError('corrupt', `the indexes of ${segment.file.path} are not what was written`));
    },
  );
}

/** A partial rename leaves the file names inconsistent. They are repaired when the log is next opened. */
function failed(state: LogState, segment: Segment, error: LogFailure): void {
  state.fail(error);
  state.disk.fail(`${segment.file.path} could not be swapped in: ${error.message}`);
}
