/** Loads the directory of a log into its state, and recovers it if necessary. */

import type { DirectoryEntry, DiskError } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { isDurable } from '../../base/log-config.ts';
import { batchLastOffset } from '../../protocol/records/batch-view.ts';
import { writeActiveIndexes } from '../append/active-indexes.ts';
import { newSegment } from '../append/roll.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { type Finished, isBadSector, isUnusableFile, LogError } from '../common/log-error.ts';
import { LeaderEpochs } from '../epochs/leader-epochs.ts';
import {
  classifyFiles,
  completeSwap,
  type DirectoryFiles,
  finishSwaps,
  removeIndexes,
  removeLeftovers,
  removeSwap,
  withoutSwap,
} from '../files/directory-files.ts';
import {
  compactionFileName,
  delayFileName,
  durableMarkerFileName,
  expectedEndFileName,
  fileSuffix,
  journalIdFileName,
  leaderEpochFileName,
  offsetFileName,
  parseOffsetFileName,
  partitionMetadataFileName,
  recoveredStraysFileName,
  uncleanEpochFileName,
} from '../files/file-names.ts';
import { hasFlippedBit, parsePartitionMetadata, partitionMetadataMaxBytes } from '../files/partition-metadata.ts';
import { loadCreationTime } from '../lookup/segment-age.ts';
import { scanBatches } from '../segments/batch-scanner.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import { loadCompactionCheckpoint } from '../state/compaction-history.ts';
import type { LogState } from '../state/log-state.ts';
import { setAsideMergedSegments } from './merged-segments.ts';
import { findMissingSegments } from './missing-segments.ts';
import { removeStraySnapshots, restoreProducers } from './producer-replay.ts';
import {
  findEnd,
  type LogWriter,
  type RecoveryOptions,
  rebuildEpochs,
  recoverSegments,
  removeDurably,
} from './recovery.ts';

export interface LoadOptions extends RecoveryOptions {
  /** True if the log directory has a clean shutdown marker, or this process closed the log itself. */
  readonly cleanShutdown: boolean;
  /** From the checkpoint files, like `recoveryPoint`; 0 if they have no line for the log. */
  readonly logStartOffset: number;
  readonly highWatermark: number;
  /**
   * A gap in this log always means lost records: it is a future log, whose missing records are copied again, or the
   * metadata log, which is never compacted.
   */
  readonly hasNoGaps?: boolean;
  /** This process has had the log open, so a `partition.metadata` that does not name its topic is corrupt. */
  readonly wasOpen?: boolean;
}

/** Initializes a log without records at its start offset. */
export function beginEmpty({ offsets, producers }: LogState): void {
  offsets.restartAt(offsets.logStartOffset);
  offsets.flush(offsets.logStartOffset);
  producers.clear(offsets.logStartOffset);
}

export class LogLoader {
  readonly #state: LogState;
  readonly #options: LoadOptions;
  #files: DirectoryFiles = classifyFiles([]);
  #epochsAreLost = false;
  /** Everything from this offset on was verified batch by batch; producer snapshots beyond it are not used. */
  #recoveredFrom = Number.POSITIVE_INFINITY;

  constructor(state: LogState, options: LoadOptions) {
    this.#state = state;
    this.#options = options;
  }

  run(entries: readonly DirectoryEntry[], done: Finished): void {
    const state = this.#state;
    this.#files = classifyFiles(entries, this.#options.cleanShutdown);
    const has = (name: string): boolean => this.#files.names.has(name);
    const ifPresent = (name: string, load: (next: Finished) => void) => (next: Finished) =>
      has(name) ? load(next) : next(null);
    state.files.found('present');
    state.delayFile.adopt(has(delayFileName));
    state.journalId.adopt(has(journalIdFileName) ? 'stale' : 'absent');
    state.durableMarker.adopt(has(durableMarkerFileName) ? 'present' : 'absent');
    inOrder(
      [
        (next) => this.#checkTopic(next),
        ifPresent(expectedEndFileName, (next) => state.expectedEnd.load(next)),
        ifPresent(uncleanEpochFileName, (next) => state.uncleanEpochs.load(next)),
        ifPresent(recoveredStraysFileName, (next) => state.recoveredStrays.load(state.environment.logger, next)),
        // The topic is no longer durable, so its next records are acknowledged from the page cache.
        ifPresent(durableMarkerFileName, (next) =>
          isDurable(state.config) ? next(null) : state.durableMarker.change(false, next),
        ),
        (next) => this.#checkLastSegment(next),
        (next) => removeLeftovers(state.files, this.#files.leftovers, next),
        (next) => eachInOrder(this.#files.swaps, (offset, each) => this.#finishSwap(offset, each), next),
        (next) => finishSwaps(state.files, this.#files.lateSwaps.map(withoutSwap), next),
        (next) => this.#listAfterSwaps(next),
        (next) => this.#findSegments(next),
        (next) => this.#setAsideMerged(next),
        (next) => this.#loadEpochs(next),
        (next) => this.#findLogEnd(next),
        (next) => this.#findMissingSegments(next),
        (next) => this.#reconcileOffsets(next),
        (next) => (this.#epochsAreLost ? this.#replaceEpochs(next) : next(null)),
        (next) => this.#trim(next),
        ifPresent(compactionFileName, (next) => loadCompactionCheckpoint(state, next)),
        (next) => removeStraySnapshots(state, this.#trustedOffset, next),
        (next) => loadCreationTime(state, next),
        (next) => restoreProducers(state, this.#trustedOffset, next),
        (next) => this.#noteIfAsClosed(next),
        (next) => writeActiveIndexes(state, next),
      ],
      done,
    );
  }

  /** Snapshots up to this offset describe records that are certainly unchanged. */
  get #trustedOffset(): number {
    return Math.min(this.#recoveredFrom, this.#state.offsets.logEndOffset);
  }

  /** A crash explains segments that are missing or have come back only beyond this offset. */
  get #durableOffset(): number {
    const { cleanShutdown, recoveryPoint, highWatermark } = this.#options;
    return cleanShutdown ? Number.POSITIVE_INFINITY : Math.max(recoveryPoint, highWatermark);
  }

  /** Any file that loading has removed or rebuilt leaves something to flush. */
  #noteIfAsClosed(done: Finished): void {
    const state = this.#state;
    const { leftovers, swaps, lateSwaps, orphans, snapshots, segments } = this.#files;
    const isTidy = [leftovers, swaps, lateSwaps, orphans].every(({ length }) => length === 0);
    const isWhole = this.#recoveredFrom === Number.POSITIVE_INFINITY && !this.#epochsAreLost;
    const hasSameFiles =
      state.snapshots.offsets.length === snapshots.length && state.segments.length >= segments.length;
    if (this.#options.cleanShutdown && isTidy && isWhole && hasSameFiles) {
      state.end.foundAsClosed();
      state.files.noteNames(false);
    }
    done(null);
  }

  #checkTopic(done: Finished): void {
    const state = this.#state;
    const path = state.files.path(partitionMetadataFileName);
    state.disk.readFile(path, partitionMetadataMaxBytes, (error, bytes) => {
      if (error !== null && !isUnusableFile(error)) return done(error);
      const metadata = error === null ? parsePartitionMetadata(bytes) : null;
      if (metadata?.topicId === state.files.topicId) {
        if (metadata.hasNoGaps) state.files.found('gapless');
        return done(null);
      }
      if (metadata !== null && this.#options.wasOpen !== true && !hasFlippedBit(bytes, state.files.topicId)) {
        return done(new LogError('other-topic', `${state.directory} belongs to topic id ${metadata.topicId}`));
      }
      // A file that names no topic says as little as a missing one.
      if (error?.code !== 'ENOENT') state.environment.logger.warn({ path }, 'rewriting a corrupt partition.metadata');
      return state.files.writeMetadata(false, done);
    });
  }

  /** An index beyond the last segment shows that the end of the log is missing. */
  #checkLastSegment(done: Finished): void {
    const { orphans, segments } = this.#files;
    const { replicaCount = 0, logStartOffset } = this.#options;
    const last = orphans.at(-1) ?? -1;
    const isMissing = replicaCount > 1 && last >= logStartOffset && last > (segments.at(-1) ?? -1);
    if (isMissing) this.#state.expectedEnd.raise(last, 0, done);
    else done(null);
  }

  /** A swap file replaces the segments from its base offset to its last record. */
  #finishSwap(baseOffset: number, done: Finished): void {
    const state = this.#state;
    const { segments } = this.#files;
    scanSwap(state, baseOffset, (error, endOffset, isWhole) => {
      if (error !== null && error.code !== 'EIO') return done(error);
      // The swap file was durable before it was renamed. If it is not intact and all old segments still exist, they are
      // kept.
      const isSound = isWhole && !this.#mayBeCut(baseOffset, endOffset);
      if (!isSound && segments.includes(baseOffset)) return removeSwap(state.files, baseOffset, done);
      const replaced = segments.filter((offset) => offset >= baseOffset && offset < endOffset);
      const kept = segments.filter((offset) => !replaced.includes(offset));
      kept.push(baseOffset);
      kept.sort((a, b) => a - b);
      segments.splice(0, segments.length, ...kept);
      return completeSwap(state.files, baseOffset, replaced, done);
    });
  }

  /**
   * A swap file that was cut between two batches looks intact. So one that does not end where a segment begins is used
   * only if a segment within its range is already deleted.
   */
  #mayBeCut(baseOffset: number, endOffset: number): boolean {
    const { segments, leftovers } = this.#files;
    const isDeletedSource = (name: string): boolean => {
      const { offset = -1, suffix } = parseOffsetFileName(name) ?? {};
      return suffix === fileSuffix.log + fileSuffix.deleted && offset > baseOffset && offset < endOffset;
    };
    return !segments.includes(endOffset) && !leftovers.some(isDeletedSource);
  }

  /** A completed swap can add or remove the transaction index of a segment. */
  #listAfterSwaps(done: Finished): void {
    const { swaps, lateSwaps } = this.#files;
    if (swaps.length + lateSwaps.length === 0) done(null);
    else
      this.#state.disk.list(this.#state.directory, (error, entries) => {
        if (error === null) this.#files = { ...this.#files, names: classifyFiles(entries).names };
        done(error);
      });
  }

  #findSegments(done: Finished): void {
    const state = this.#state;
    const nowMs = state.environment.clock.wallMs();
    state.snapshots.add(this.#files.snapshots);
    eachInOrder(
      this.#files.segments,
      (baseOffset, next) => {
        const segment = newSegment(state, baseOffset, nowMs);
        segment.found(this.#files.names.has(offsetFileName(baseOffset, fileSuffix.transactionIndex)));
        state.replaceSegments(state.segments.length, 0, segment);
        state.disk.size(segment.file.path, (error, sizeBytes) => {
          if (error !== null) return next(error);
          segment.size.found(Math.max(0, sizeBytes));
          return next(null);
        });
      },
      (error) => {
        // The process that created these files may have died before syncing the directory.
        state.files.noteNames(state.segments.length > 0);
        done(error);
      },
    );
  }

  /** The check reads the end of every segment, so it is spared logs that were not compacted, or were open before. */
  #setAsideMerged(done: Finished): void {
    const state = this.#state;
    const mayBeMerged =
      state.config.cleanupCompact || state.offsets.cleanedOffset > 0 || this.#files.names.has(compactionFileName);
    if (mayBeMerged && this.#options.wasOpen !== true) setAsideMergedSegments(state, this.#durableOffset, done);
    else done(null);
  }

  #loadEpochs(done: Finished): void {
    const state = this.#state;
    state.files.read(leaderEpochFileName, logLimits.epochFileBytes, done, (bytes) => {
      const epochs = bytes && LeaderEpochs.fromFile(bytes);
      if (epochs === null) this.#epochsAreLost = state.segments.length > 0;
      else state.epochs.replaceWith(epochs.entries(), false);
      done(null);
    });
  }

  #findLogEnd(done: Finished) {
    const state = this.#state;
    if (state.segments.length === 0) return done(null);
    if (!this.#options.cleanShutdown) {
      return this.#recoverFrom(Math.max(0, segmentIndexFor(state.segments, this.#options.recoveryPoint)), done);
    }
    const { sizeBytes } = state.activeSegment!;
    const found: Finished = (error) => (error === null ? this.#checkClosedEnd(sizeBytes, done) : done(error));
    return findEnd(state, this.#options.highWatermark, (error, isWhole) => {
      if (error === null ? isWhole : !isBadSector(error)) return found(error);
      return this.#recoverFrom(state.segments.length - 1, found);
    });
  }

  /**
   * A clean shutdown tears no write, and leaves no producer snapshot beyond the end of the log. The checkpoint may not
   * show such a loss, because the high watermark of a follower lags.
   */
  #checkClosedEnd(foundBytes: number, done: Finished): void {
    const state = this.#state;
    const { replicaCount = 0 } = this.#options;
    const isCut = state.activeSegment!.sizeBytes < foundBytes;
    const offset = Math.max(state.offsets.logEndOffset + Number(isCut), state.snapshots.offsets.at(-1) ?? 0);
    if (replicaCount > 1 && offset > state.offsets.logEndOffset) state.expectedEnd.raise(offset, 0, done);
    else done(null);
  }

  get #writer(): LogWriter {
    if (this.#options.hasNoGaps === true) return 'gapless';
    if (this.#options.recoveryPoint > 0) return 'node';
    // No recovery point was recorded yet, or it is lost.
    return this.#state.files.status === 'gapless' ? 'gapless' : 'unknown';
  }

  #recoverFrom(first: number, done: Finished): void {
    const { segments } = this.#state;
    this.#recoveredFrom = segments[first].baseOffset;
    // Unless compaction has merged it into the segment before, the offsets of an orphaned index are missing there.
    for (const offset of this.#files.orphans) {
      const at = segmentIndexFor(segments, offset);
      if (at >= first && at + 1 < segments.length) segments[at].expectEnd(offset + 1);
    }
    const { names } = this.#files;
    const isOurs = this.#writer === 'node' || names.has(compactionFileName);
    const isUnindexed = ({ baseOffset }: Segment) =>
      isOurs && !names.has(offsetFileName(baseOffset, fileSuffix.offsetIndex));
    recoverSegments(this.#state, first, this.#writer, { ...this.#options, isUnindexed }, done);
  }

  #findMissingSegments(done: Finished): void {
    const state = this.#state;
    const { cleanShutdown, hasNoGaps, replicaCount = 0 } = this.#options;
    const { names, segments } = this.#files;
    const orphans = this.#files.orphans.filter((offset) => !segments.includes(offset));
    const durableOffset = this.#durableOffset;
    const isStartInDoubt = this.#epochsAreLost && replicaCount > 1;
    // Nothing repairs such a log in place.
    if (hasNoGaps === true) eachInOrder(orphans, (offset, next) => removeIndexes(state.files, offset, next), done);
    else findMissingSegments(state, { names, orphans, durableOffset, cleanShutdown, isStartInDoubt }, done);
  }

  #reconcileOffsets(done: Finished) {
    const state = this.#state;
    const first = state.segments[0];
    const { offsets } = state;
    if (first !== undefined && !state.config.isTiered) offsets.advanceStart(first.baseOffset);
    const { logEndOffset } = offsets;
    const recovered = Math.min(this.#options.recoveryPoint, logEndOffset);
    if (logEndOffset >= offsets.logStartOffset) {
      offsets.commit(Math.min(Math.max(this.#options.highWatermark, state.localLogStartOffset), logEndOffset));
      // The recovery point stays just below the end of the active segment, where the high watermark must not stop.
      offsets.flush(this.#options.cleanShutdown && isDurable(state.config) ? logEndOffset : recovered);
      const count = state.segments.length;
      for (let i = 0; i + 1 < count; i++) {
        const segment = state.segments[i];
        if (segment.baseOffset < this.#recoveredFrom && state.segments[i + 1].baseOffset <= recovered)
          segment.markFlushed();
      }
      return done(null);
    }
    // Records below the log start offset were deleted and the rest were lost, so the log restarts empty at that offset.
    const all = state.replaceSegments(0, state.segments.length);
    // Discard the producer snapshots too, since one may lie beyond all segments.
    this.#recoveredFrom = -1;
    state.epochs.clear();
    beginEmpty(state);
    return removeDurably(state, all, done);
  }

  /** After a crash, the file of the epochs is usually missing only because the log was never flushed. */
  #replaceEpochs(done: Finished): void {
    const state = this.#state;
    const { cleanShutdown, replicaCount = 0 } = this.#options;
    const { names } = this.#files;
    const hasRecords = state.offsets.logEndOffset > state.offsets.logStartOffset;
    const areDeleted = !names.has(leaderEpochFileName) && !names.has(uncleanEpochFileName);
    if (!cleanShutdown || replicaCount <= 1 || !hasRecords || !areDeleted) rebuildEpochs(state, done);
    else inOrder([(next) => state.uncleanEpochs.assumeAll(next), (next) => rebuildEpochs(state, next)], done);
  }

  #trim(done: Finished): void {
    this.#state.offsets.clean(this.#state.offsets.cleanedOffset);
    this.#state.epochs.truncateFromEnd(this.#state.offsets.logEndOffset);
    this.#state.epochs.truncateFromStart(this.#state.offsets.logStartOffset);
    done(null);
  }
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
    const { checksum } = state.environment;
    const range = { fromBytes: 0, toBytes: sizeBytes, fromOffset: baseOffset, baseOffset };
    return scanBatches(
      state.disk,
      { file, ...range, checksum, chunkBytes: logLimits.recoveryChunkBytes },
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
