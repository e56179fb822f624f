/** Completes or undoes the swaps of cleaned segments that a crash has interrupted. */
import type { DiskError } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { batchLastOffset } from '../../protocol/records/batch-view.ts';
import { eachInOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { completeSwap, type DirectoryFiles, finishSwaps, removeSwap, withoutSwap } from '../files/directory-files.ts';
import { fileSuffix, offsetFileName, parseOffsetFileName } from '../files/file-names.ts';
import { scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import type { LogState } from '../state/log-state.ts';

export function resolveSwaps(state: LogState, files: DirectoryFiles, done: Finished): void {
  eachInOrder(
    files.swaps,
    (baseOffset, next) => resolveSwap(state, files, baseOffset, next),
    (error) => (error === null ? finishSwaps(state.files, files.lateSwaps.map(withoutSwap), done) : done(error)),
  );
}

/** A swap file replaces the segments from its base offset to its last record. */
function resolveSwap(state: LogState, files: DirectoryFiles, baseOffset: number, done: Finished): void {
  scanSwap(state, baseOffset, (error, endOffset, isWhole) => {
    if (error !== null && error.code !== 'EIO') return done(error);
    // The swap file was durable before it was renamed. If it is not intact and all old segments still exist, they are kept.
    const isSound = isWhole && !mayBeCut(files, baseOffset, endOffset);
    if (!isSound && files.segments.includes(baseOffset)) return removeSwap(state.files, baseOffset, done);
    const replaced = files.segments.filter((offset) => offset >= baseOffset && offset < endOffset);
    return completeSwap(state.files, baseOffset, replaced, done);
  });
}

/**
 * A swap file that was cut between two batches looks intact. So one that does not end where a segment begins is used
 * only if a segment within its range is already deleted.
 */
function mayBeCut({ segments, swaps, leftovers }: DirectoryFiles, baseOffset: number, endOffset: number): boolean {
  const isDeletedSource = (name: string): boolean => {
    const { offset = -1, suffix } = parseOffsetFileName(name) ?? {};
    return suffix === fileSuffix.log + fileSuffix.deleted && offset > baseOffset && offset < endOffset;
  };
  return ![...segments, ...swaps].includes(endOffset) && !leftovers.some(isDeletedSource);
}

/** Finds where a swap file's last batch ends, and whether the whole file is intact. */
function scanSwap(
  state: LogState,
  baseOffset: number,
  done: (error: DiskError | null, endOffset: number, isWhole: boolean) => void,
): void {
  const path = state.files.path(offsetFileName(baseOffset, fileSuffix.log) + fileSuffix.swap);
  let endOffset = baseOffset + 1;
  state.disk.size(path, (sizeError, sizeBytes) => {
    if (sizeError !== null) return done(sizeError, endOffset, false);
    const file = state.disk.file(path);
    return scanBatches(
      state.disk,
      scanRequest({ file, sizeBytes, baseOffset }, 0, logLimits.recoveryChunkBytes, state.environment.checksum),
      (bytes, at) => {
        endOffset = batchLastOffset(bytes, at) + 1;
        return true;
      },
      (error, _endBytes, outcome) =>
        state.disk.close(file, (closeError) =>
          done(error ?? closeError, endOffset, outcome === 'end' && sizeBytes > 0),
        ),
    );
  });
}
