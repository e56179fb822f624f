/**
 * Finds the segments before the active one whose file is missing or empty. A missing one stays in the log as an empty
 * segment without a file, so that readers fail there and the log start offset stays until it is repaired. Nothing is
 * written or removed for it, so the next start finds it again.
 */

import { newSegment } from '../append/roll.ts';
import { eachInOrder } from '../common/continuation.ts';
import type { Finished, LogDone } from '../common/log-error.ts';
import { removeIndexes } from '../files/directory-files.ts';
import { fileSuffix, offsetFileName, parseOffsetFileName } from '../files/file-names.ts';
import { findBatch } from '../lookup/find-batch.ts';
import { missingRecords } from '../lookup/gaps.ts';
import { loadIndexes } from '../lookup/index-loader.ts';
import { segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

export interface SegmentEvidence {
  readonly names: ReadonlySet<string>;
  /** The base offsets of the orphaned indexes that are still on disk, ascending. */
  readonly orphans: readonly number[];
  /** A power failure may have lost segments beyond this offset, and kept their indexes. */
  readonly durableOffset: number;
  readonly cleanShutdown: boolean;
  /** The leader epochs are lost, and other replicas may know where the log starts. */
  readonly isStartInDoubt: boolean;
}

/** Runs while the log is being opened, after its end has been found. */
export function findMissingSegments(state: LogState, evidence: SegmentEvidence, done: Finished): void {
  const check = (baseOffset: number, next: Finished): void =>
    isMissing(state, baseOffset, evidence, (error, isLost) => {
      if (error !== null) return next(error);
      if (!isLost) return removeIndexes(state.files, baseOffset, next);
      addMissing(state, baseOffset, evidence);
      return next(null);
    });
  eachInOrder(evidence.orphans.toReversed(), check, (error) => {
    if (error !== null) return done(error);
    checkStart(state, evidence);
    return reportEmpty(state, done);
  });
}

/**
 * Finds first segments that have left no index. Without the leader epochs, only a checkpoint is left, which may be old
 * or lost. The other replicas are asked then too, because followers would otherwise delete the only copies.
 */
function checkStart(state: LogState, evidence: SegmentEvidence): void {
  // Tiering may have been disabled while the log was closed.
  if (state.config.isTiered || state.config.deletesTierOnDisable) return;
  const startOffset = evidence.isStartInDoubt ? state.offsets.logStartOffset : recordedStart(state);
  if (startOffset >= (state.segments[0]?.baseOffset ?? 0) || mayHaveDeletedFirst(state, evidence)) return;
  addMissing(state, startOffset, evidence);
  state.segments[0].expectEnd(state.segments[0].knownEndOffset, evidence.isStartInDoubt);
}

/** The first leader epoch begins at the log start offset, and its file may be more recent than the checkpoint. */
function recordedStart({ offsets, epochs }: LogState): number {
  return Math.max(offsets.logStartOffset, epochs.entries()[0]?.startOffset ?? Number.POSITIVE_INFINITY);
}

/** Apache Kafka and earlier releases record the log start offset only some time after retention has raised it. */
function mayHaveDeletedFirst({ config, segments }: LogState, { names, cleanShutdown }: SegmentEvidence): boolean {
  if (cleanShutdown || !config.cleanupDelete) return false;
  const isBefore = (name: string) =>
    (parseOffsetFileName(name)?.offset ?? Number.POSITIVE_INFINITY) < segments[0].baseOffset;
  return [...names].some((name) => name.endsWith(fileSuffix.log + fileSuffix.deleted) && isBefore(name));
}

function isMissing(state: LogState, baseOffset: number, evidence: SegmentEvidence, done: LogDone<boolean>) {
  const at = segmentIndexFor(state.segments, baseOffset);
  const [previous, following] = [state.segments[at], state.segments[at + 1]];
  if (following === undefined || following.baseOffset <= state.offsets.logStartOffset) return done(null, false);
  if (previous === undefined) {
    // The name of a log's first segment is durable before a second one is written, so only retention explains this.
    const wasRenamed = evidence.names.has(offsetFileName(baseOffset, fileSuffix.log + fileSuffix.deleted));
    const mayBeDeleted = wasRenamed && mayHaveDeletedFirst(state, evidence);
    return done(null, !mayBeDeleted || recordedStart(state) < following.baseOffset);
  }
  if (following.baseOffset > evidence.durableOffset) return done(null, false);
  // Compaction may have merged the segment into the previous one.
  return loadIndexes(state, previous, (loadError) => {
    if (loadError !== null) return done(null, true);
    return findBatch(state, previous, previous.indexes!.offsets, baseOffset, (error, batch) =>
      done(null, error !== null || batch.sizeBytes === 0),
    );
  });
}

function addMissing(state: LogState, baseOffset: number, { names }: SegmentEvidence): void {
  const at = segmentIndexFor(state.segments, baseOffset) + 1;
  const segment = newSegment(state, baseOffset, state.environment.clock.wallMs());
  segment.found(names.has(offsetFileName(baseOffset, fileSuffix.transactionIndex)));
  segment.markFlushed();
  segment.expectEnd(state.segments[at].baseOffset);
  state.replaceSegments(at, 0, segment);
}

/** Starts the repair of the empty segments that once had records. */
function reportEmpty(state: LogState, done: Finished): void {
  eachInOrder(
    state.segments.slice(0, -1).filter(({ sizeBytes }) => sizeBytes === 0),
    (segment, next) =>
      loadIndexes(state, segment, (loadError) => {
        const error = missingRecords(state, segment, 0) ?? loadError;
        if (segment.mayBeDeleted) state.suspect(segment.baseOffset);
        else if (error !== null) state.reportDamage(segment.baseOffset, error);
        next(null);
      }),
    done,
  );
}

/**
 * Starts the repair of files that have vanished from an open log. Reads do not notice that while a file is open. It
 * takes no lock, so that the log stays idle; a file that is being renamed at worst causes a needless verification.
 */
export function findVanishedFiles(state: LogState, done: () => void) {
  const written = state.segments.filter(({ sizeBytes }) => sizeBytes > 0);
  const withAborts = new Set(written.filter(({ indexState, isFlushed }) => indexState.mayHaveAborts && isFlushed));
  if (written.length === 0 || state.isClosed || state.maintenance.cleaning !== null) return done();
  state.disk.list(state.directory, (error, entries) => {
    if (error !== null && error.code !== 'ENOENT') {
      if (state.disk.isOnline()) state.environment.logger.warn({ err: error }, 'the files of a log cannot be listed');
      return done();
    }
    const names = new Set(error === null ? entries.map(({ name }) => name) : []);
    for (const segment of written) {
      const lacks = (suffix: string) => !segment.isGone && !names.has(offsetFileName(segment.baseOffset, suffix));
      if (lacks(fileSuffix.log)) state.suspect(segment.baseOffset);
      else if (withAborts.has(segment) && lacks(fileSuffix.transactionIndex)) state.suspect(-1);
    }
    return done();
  });
}
