import { assert } from '../../base/assert.ts';
import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import { batchBaseOffset, batchLastOffset, isIntactBatch } from '../../protocol/records/batch-view.ts';
import { persistIndexes } from '../append/index-files.ts';
import { endsOfRestores, forgetRestored } from '../append/restored-producers.ts';
import { writeSnapshots } from '../append/state-files.ts';
import { eachInOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { removeSnapshots } from '../files/directory-files.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { TransactionIndex } from '../indexes/transaction-index.ts';
import { endOffsetOf, missingRecords } from '../lookup/gaps.ts';
import { loadIndexes } from '../lookup/index-loader.ts';
import { decodeProducerSnapshot } from '../producers/producer-snapshot.ts';
import { scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { warnIfBroken } from './broken-batches.ts';

/**
 * Restores the state of the producers up to the log end: first from the newest intact snapshot at or below
 * `trustedOffset`, then batch by batch. Aborted transactions that are missing in loaded transaction indexes are added.
 */
export function restoreProducers(state: LogState, trustedOffset: number, done: Finished): void {
  loadSnapshot(state, trustedOffset, (error) => {
    if (error !== null) return done(error);
    const config = state.config;
    const expiredCount = state.producers.removeExpired(state.environment.clock.wallMs(), config.producerIdExpirationMs);
    return replay(state, (replayError) => {
      // A producer that had expired according to the snapshot may have returned in the replay, without its last batches.
      if (expiredCount > 0) state.producers.entries().markIncomplete();
      done(replayError);
    });
  });
}

/**
 * Restores the producers of an open log again, after a repair of batches that the last replay skipped. If that fails,
 * the log keeps the producers that it had. Runs with `writes` and `flushes` held and nothing staged.
 */
export function restoreProducersAgain(state: LogState, done: Finished): void {
  assert(
    state.offsets.stagedEndOffset === state.offsets.logEndOffset,
    'producers are restored while batches are staged',
  );
  const known = state.producers.export();
  state.holdStableOffset(
    [(next) => writeSnapshots(state, next), (next) => restoreProducers(state, state.offsets.logEndOffset, next)],
    (error) => {
      if (error !== null) state.producers.import(known);
      done(error);
    },
  );
}

function loadSnapshot(state: LogState, trustedOffset: number, done: Finished): void {
  const candidates = state.snapshots.offsets.filter((offset) => offset <= trustedOffset);
  state.producers.clear(state.localLogStartOffset);
  repeat((again) => {
    const offset = candidates.pop();
    if (offset === undefined) return done(null);
    const name = offsetFileName(offset, fileSuffix.snapshot);
    return state.files.read(name, logLimits.snapshotFileBytes, done, (bytes) => {
      const producers = bytes && decodeProducerSnapshot(bytes, state.environment.checksum);
      if (producers === null) {
        const path = state.files.path(name);
        state.environment.logger.warn({ path }, 'producer snapshot not usable, the log is replayed instead');
        state.snapshots.forget((other) => other === offset);
        return state.disk.remove(path, (removeError) => (removeError !== null ? done(removeError) : again()));
      }
      state.producers.load(producers, offset);
      return done(null);
    });
  });
}

function replay(state: LogState, done: Finished) {
  const from = Math.max(state.producers.mapEndOffset, state.localLogStartOffset);
  const finish: Finished = (error) => {
    state.producers.advanceTo(state.offsets.logEndOffset);
    done(error);
  };
  if (from >= state.offsets.logEndOffset) return finish(null);
  const first = Math.max(0, segmentIndexFor(state.segments, from));
  return eachInOrder(state.segments.slice(first), (segment, next) => replaySegment(state, segment, from, next), finish);
}

function replaySegment(state: LogState, segment: Segment, from: number, done: Finished): void {
  if (segment === state.activeSegment && segment.baseOffset > from) {
    state.producers.advanceTo(segment.baseOffset);
    state.snapshots.take(state.producers, segment.baseOffset);
  }
  // A segment that was not recovered already has its aborted transactions in its index file.
  const isIndexed = segment.indexState.mayHaveAborts && segment.indexes === null;
  const found = new TransactionIndex();
  const restoreEnds = endsOfRestores(state);
  const request = scanRequest(segment, segment.indexes?.offsets.positionFor(from) ?? 0, logLimits.scanChunkBytes);
  const ended = warnIfBroken(state, segment, 'producers', (error) =>
    error === null ? recordAborted(state, segment, found, done) : done(error),
  );
  // The offsets of a batch that fails its CRC may be wrong, so only the next batch tells where it ends.
  let skippedEndOffset = 0;
  let isLastCorrupt = false;
  let nextOffset = Math.max(from, segment.baseOffset);
  scanBatches(
    state.disk,
    { ...request, wantsRecords: true },
    (bytes, at, length, _position, isWhole) => {
      if (batchLastOffset(bytes, at) < from) return true;
      if (isLastCorrupt) skippedEndOffset = batchBaseOffset(bytes, at);
      // A corrupt header can name a producer that never wrote here. Larger batches are not verified, because a
      // truncation would then have to read their whole segment.
      isLastCorrupt = isWhole && !isIntactBatch(bytes, at, at + length, state.environment.checksum);
      nextOffset = batchLastOffset(bytes, at) + 1;
      if (restoreEnds.includes(batchBaseOffset(bytes, at))) forgetRestored(state);
      const aborted = state.producers.apply(bytes, at);
      state.producers.highWatermarkMoved(state.offsets.highWatermark);
      if (aborted !== null && !isIndexed) found.append(aborted);
      return true;
    },
    (error, endBytes, outcome) => {
      if (isLastCorrupt || skippedEndOffset > 0) state.suspect(segment.baseOffset);
      if (isLastCorrupt || outcome !== 'end' || missingRecords(state, segment, nextOffset) !== null)
        skippedEndOffset = endOffsetOf(state, segment);
      if (skippedEndOffset > 0) state.producers.skipUntil(skippedEndOffset);
      ended(error, endBytes, outcome);
    },
  );
}

/** Adds missing aborted transactions to a segment's index. */
function recordAborted(state: LogState, segment: Segment, found: TransactionIndex, done: Finished) {
  const { count } = found.table;
  if (count === 0) return done(null);
  return loadIndexes(state, segment, (error) => {
    if (error !== null) return done(error);
    for (let i = 0; i < count; i++) segment.indexState.restoreAbort(found.at(i));
    return segment === state.activeSegment ? done(null) : persistIndexes(state, segment, false, done);
  });
}

/**
 * Removes snapshots beyond `trustedOffset` (they may describe records that a crash undid), and earlier ones that belong
 * to no segment; the newest is kept.
 */
export function removeStraySnapshots(state: LogState, trustedOffset: number, done: Finished): void {
  const bases = new Set(state.segments.map((segment) => segment.baseOffset));
  const newest = state.snapshots.offsets.findLast((offset) => offset <= trustedOffset);
  const strays = state.snapshots.forget(
    (offset) => offset > trustedOffset || (offset !== newest && !bases.has(offset)),
  );
  removeSnapshots(state.files, strays, done);
}
