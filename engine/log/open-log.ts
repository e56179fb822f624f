import type { Uuid } from '../base/brands.ts';
import type { DirectoryEntry, Disk, DiskError, Done } from '../base/disk.ts';
import { logLimits } from '../base/limits.ts';
import { isDurable, type LogConfig } from '../base/log-config.ts';
import { batchLastOffset } from '../protocol/records/batch-view.ts';
import { writeActiveIndexes } from './append/active-indexes.ts';
import { newSegment } from './append/roll.ts';
import { eachInOrder, inOrder } from './common/continuation.ts';
import { type Finished, isBadSector, isUnusableFile, type LogDone, LogError } from './common/log-error.ts';
import { LeaderEpochs } from './epochs/leader-epochs.ts';
import { loadDurableMarker } from './evidence/durable-marker.ts';
import { loadExpectedEnd, storeExpectedEnd } from './evidence/expected-end.ts';
import { loadRecoveredStrays } from './evidence/recovered-strays.ts';
import { assumeUncleanEpochs, loadUncleanEpochs } from './evidence/unclean-epochs.ts';
import {
  classifyFiles,
  completeSwap,
  type DirectoryFiles,
  finishSwaps,
  removeIndexes,
  removeLeftovers,
  removeSwap,
  withoutSwap,
} from './files/directory-files.ts';
import {
  delayFileName,
  fileSuffix,
  journalIdFileName,
  leaderEpochFileName,
  offsetFileName,
  parseOffsetFileName,
  partitionDirectoryName,
  partitionMetadataFileName,
} from './files/file-names.ts';
import {
  hasFlippedBit,
  parsePartitionMetadata,
  partitionMetadataMaxBytes,
  writePartitionMetadata,
} from './files/partition-metadata.ts';
import { PreloadedDisk } from './files/preloaded-disk.ts';
import { closeFiles } from './lifecycle/close.ts';
import { importLog, type LogData } from './lifecycle/log-transfer.ts';
import { PartitionLog } from './partition-log.ts';
import { findMissingSegments } from './recovery/missing-segments.ts';
import { removeStraySnapshots, restoreProducers } from './recovery/producer-replay.ts';
import {
  findEnd,
  type LogWriter,
  type RecoveryOptions,
  rebuildEpochs,
  recoverSegments,
  removeDurably,
} from './recovery/recovery.ts';
import { scanBatches } from './segments/batch-scanner.ts';
import { segmentIndexFor } from './segments/segment.ts';
import { loadCompactionCheckpoint } from './state/compaction-checkpoint.ts';
import { type LogEnvironment, LogState } from './state/log-state.ts';

export interface OpenLogOptions extends RecoveryOptions {
  readonly disk: Disk;
  readonly environment: LogEnvironment;
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid;
  readonly config: LogConfig;
  /** True if the log directory has a clean shutdown marker, or this process closed the log itself. */
  readonly cleanShutdown: boolean;
  /** From the checkpoint files; 0 if they have no line for the log. */
  readonly recoveryPoint: number;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly cleanedOffset?: number;
  /**
   * A gap in this log always means lost records: it is a future log, whose missing records are copied again, or the
   * metadata log, which is never compacted.
   */
  readonly hasNoGaps?: boolean;
  /** The metadata log, whose start offset is on disk in the name of a snapshot. */
  readonly startsAtSnapshot?: boolean;
  /** This process has had the log open, so a `partition.metadata` that does not name its topic is corrupt. */
  readonly wasOpen?: boolean;
  /** The name of the log's directory, `topic-N` by default. */
  readonly directory?: string;
}

/**
 * Opens a partition's log, or prepares one without a directory (the first append creates that). After an unclean
 * shutdown everything from the recovery point on is verified. Fails with `other-topic` if the directory belongs to
 * another topic.
 */
export function openLog(options: OpenLogOptions, done: LogDone<PartitionLog>): void {
  const state = emptyState(options);
  state.logStartOffset = options.logStartOffset;
  state.startsAtSnapshot = options.startsAtSnapshot ?? false;
  state.cleanedOffset = options.cleanedOffset ?? 0;
  listDirectory(state, (error, entries) => {
    if (error !== null && error.code !== 'ENOENT') return done(error, new PartitionLog(state));
    if (error !== null) {
      beginAt(state, options.logStartOffset);
      return done(null, new PartitionLog(state));
    }
    return new LogLoader(state, options).run(entries, (openError) => {
      state.disk = options.disk;
      if (openError === null) return done(null, new PartitionLog(state));
      // A retry uses new file objects. Report the original error.
      const isDamaged = isBadSector(openError) && options.hasNoGaps !== true;
      const failure = isDamaged ? new LogError('damaged', openError.message) : openError;
      return closeFiles(state, () => done(failure, new PartitionLog(state)));
    });
  });
}

type LogLocation = Pick<
  OpenLogOptions,
  'disk' | 'environment' | 'topic' | 'partition' | 'topicId' | 'config' | 'directory'
>;

/** Resumes a log that another thread of this process has exported. No file is read. */
export function resumeLog(options: LogLocation, data: LogData): PartitionLog {
  const state = emptyState(options);
  importLog(state, data);
  return new PartitionLog(state);
}

function emptyState(options: LogLocation): LogState {
  const directory = options.directory ?? partitionDirectoryName(options.topic, options.partition);
  return new LogState(
    options.disk,
    options.environment,
    options.topic,
    options.partition,
    options.topicId,
    directory,
    options.config,
    logLimits.producersPerPartition,
  );
}

/** Lists the log's directory, and preloads its small files if the disk supports that. */
function listDirectory(state: LogState, done: Done<readonly DirectoryEntry[]>): void {
  const { disk, directory } = state;
  if (disk.readDirectory === undefined) disk.list(directory, done);
  else {
    disk.readDirectory(directory, (error, entries) => {
      if (error === null) state.disk = new PreloadedDisk(disk, directory, entries);
      done(error, entries);
    });
  }
}

/** Initializes an empty log that starts at `offset`. */
function beginAt(state: LogState, offset: number): void {
  state.logEndOffset = offset;
  state.stagedEndOffset = offset;
  state.highWatermark = offset;
  state.flushedOffset = offset;
  state.producers.clear(offset);
}

class LogLoader {
  readonly #state: LogState;
  readonly #options: OpenLogOptions;
  #files: DirectoryFiles = classifyFiles([]);
  #epochsAreLost = false;
  /** Everything from this offset on was verified batch by batch; producer snapshots beyond it are not used. */
  #recoveredFrom = Number.POSITIVE_INFINITY;

  constructor(state: LogState, options: OpenLogOptions) {
    this.#state = state;
    this.#options = options;
  }

  run(entries: readonly DirectoryEntry[], done: Finished): void {
    const state = this.#state;
    state.isDirectoryMade = true;
    this.#files = classifyFiles(entries, this.#options.cleanShutdown);
    state.hadDelayFile = this.#files.names.has(delayFileName);
    state.hasJournalIdFile = this.#files.names.has(journalIdFileName);
    inOrder(
      [
        (next) => this.#checkTopic(next),
        (next) => loadExpectedEnd(state, this.#files.names, next),
        (next) => loadUncleanEpochs(state, this.#files.names, next),
        (next) => loadRecoveredStrays(state, this.#files.names, next),
        (next) => loadDurableMarker(state, this.#files.names, next),
        (next) => this.#checkLastSegment(next),
        (next) => removeLeftovers(state, this.#files.leftovers, next),
        (next) => eachInOrder(this.#files.swaps, (offset, each) => this.#finishSwap(offset, each), next),
        (next) => finishSwaps(state, this.#files.lateSwaps.map(withoutSwap), next),
        (next) => this.#listAfterSwaps(next),
        (next) => this.#findSegments(next),
        (next) => this.#loadEpochs(next),
        (next) => this.#findLogEnd(next),
        (next) => this.#findMissingSegments(next),
        (next) => this.#reconcileOffsets(next),
        (next) => (this.#epochsAreLost ? this.#replaceEpochs(next) : next(null)),
        (next) => this.#trim(next),
        (next) => loadCompactionCheckpoint(state, this.#files.names, next),
        (next) => removeStraySnapshots(state, this.#trustedOffset, next),
        (next) => restoreProducers(state, this.#trustedOffset, next),
        (next) => writeActiveIndexes(state, next),
      ],
      done,
    );
  }

  /** Snapshots up to this offset describe records that are certainly unchanged. */
  get #trustedOffset(): number {
    return Math.min(this.#recoveredFrom, this.#state.logEndOffset);
  }

  #checkTopic(done: Finished): void {
    const state = this.#state;
    const path = state.path(partitionMetadataFileName);
    state.disk.readFile(path, partitionMetadataMaxBytes, (error, bytes) => {
      if (error !== null && !isUnusableFile(error)) return done(error);
      const metadata = error === null ? parsePartitionMetadata(bytes) : null;
      if (metadata?.topicId === state.topicId) {
        state.hasNoGaps = metadata.hasNoGaps;
        return done(null);
      }
      if (metadata !== null && this.#options.wasOpen !== true && !hasFlippedBit(bytes, state.topicId)) {
        return done(new LogError('other-topic', `${state.directory} belongs to topic id ${metadata.topicId}`));
      }
      // A file that names no topic says as little as a missing one.
      if (error?.code !== 'ENOENT') state.environment.logger.warn({ path }, 'rewriting a corrupt partition.metadata');
      return writePartitionMetadata(state, done);
    });
  }

  /** An index beyond the last segment shows that the end of the log is missing. */
  #checkLastSegment(done: Finished): void {
    const { orphans, segments } = this.#files;
    const { replicaCount = 0, logStartOffset } = this.#options;
    const last = orphans.at(-1) ?? -1;
    const isMissing = replicaCount > 1 && last >= logStartOffset && last > (segments.at(-1) ?? -1);
    if (isMissing) storeExpectedEnd(this.#state, last, 0, done);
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
      if (!isSound && segments.includes(baseOffset)) return removeSwap(state, baseOffset, done);
      const replaced = segments.filter((offset) => offset >= baseOffset && offset < endOffset);
      const kept = segments.filter((offset) => !replaced.includes(offset));
      kept.push(baseOffset);
      kept.sort((a, b) => a - b);
      segments.splice(0, segments.length, ...kept);
      return completeSwap(state, baseOffset, replaced, done);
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
    state.snapshotOffsets = [...this.#files.snapshots];
    eachInOrder(
      this.#files.segments,
      (baseOffset, next) => {
        const segment = newSegment(state, baseOffset, nowMs);
        segment.indexes = null;
        segment.timeCheck = 'unchecked';
        segment.mayHaveAborts = this.#files.names.has(offsetFileName(baseOffset, fileSuffix.transactionIndex));
        state.segments.push(segment);
        state.disk.size(segment.file.path, (error, sizeBytes) => {
          if (error !== null) return next(error);
          segment.sizeBytes = Math.max(0, sizeBytes);
          segment.stagedBytes = segment.sizeBytes;
          segment.warmFromBytes = segment.sizeBytes;
          return next(null);
        });
      },
      (error) => {
        // The process that created these files may have died before syncing the directory.
        state.areNamesDirty = state.segments.length > 0;
        done(error);
      },
    );
  }

  #loadEpochs(done: Finished): void {
    const state = this.#state;
    state.disk.readFile(state.path(leaderEpochFileName), logLimits.epochFileBytes, (error, bytes) => {
      if (error !== null && !isUnusableFile(error)) return done(error);
      const epochs = error === null ? LeaderEpochs.fromFile(bytes) : null;
      if (epochs === null) this.#epochsAreLost = state.segments.length > 0;
      else state.epochs = epochs;
      return done(null);
    });
  }

  #findLogEnd(done: Finished) {
    const state = this.#state;
    if (state.segments.length === 0) {
      state.logEndOffset = state.logStartOffset;
      return done(null);
    }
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
    const offset = Math.max(state.logEndOffset + Number(isCut), state.snapshotOffsets.at(-1) ?? 0);
    if (replicaCount > 1 && offset > state.logEndOffset) storeExpectedEnd(state, offset, 0, done);
    else done(null);
  }

  get #writer(): LogWriter {
    if (this.#options.hasNoGaps === true) return 'gapless';
    if (this.#options.recoveryPoint > 0) return 'node';
    // No recovery point was recorded yet, or it is lost.
    return this.#state.hasNoGaps ? 'gapless' : 'unknown';
  }

  #recoverFrom(first: number, done: Finished): void {
    const { segments } = this.#state;
    this.#recoveredFrom = segments[first].baseOffset;
    // Unless compaction has merged it into the segment before, the offsets of an orphaned index are missing there.
    for (const offset of this.#files.orphans) {
      const at = segmentIndexFor(segments, offset);
      if (at >= first && at + 1 < segments.length) segments[at].knownEndOffset = offset + 1;
    }
    recoverSegments(this.#state, first, this.#writer, this.#options, done);
  }

  #findMissingSegments(done: Finished): void {
    const state = this.#state;
    const { cleanShutdown, recoveryPoint, highWatermark, hasNoGaps, replicaCount = 0 } = this.#options;
    const { names, segments } = this.#files;
    const orphans = this.#files.orphans.filter((offset) => !segments.includes(offset));
    const durableOffset = cleanShutdown ? Number.POSITIVE_INFINITY : Math.max(recoveryPoint, highWatermark);
    const isStartInDoubt = this.#epochsAreLost && replicaCount > 1;
    // Nothing repairs such a log in place.
    if (hasNoGaps === true) eachInOrder(orphans, (offset, next) => removeIndexes(state, offset, next), done);
    else findMissingSegments(state, { names, orphans, durableOffset, cleanShutdown, isStartInDoubt }, done);
  }

  #reconcileOffsets(done: Finished) {
    const state = this.#state;
    const first = state.segments[0];
    if (first !== undefined && !state.config.isTiered)
      state.logStartOffset = Math.max(state.logStartOffset, first.baseOffset);
    const recovered = Math.min(this.#options.recoveryPoint, state.logEndOffset);
    if (state.logEndOffset >= state.logStartOffset) {
      state.stagedEndOffset = state.logEndOffset;
      state.highWatermark = Math.min(
        Math.max(this.#options.highWatermark, state.localLogStartOffset),
        state.logEndOffset,
      );
      // The recovery point stays just below the end of the active segment, where the high watermark must not stop.
      state.flushedOffset = this.#options.cleanShutdown && isDurable(state.config) ? state.logEndOffset : recovered;
      const count = state.segments.length;
      for (let i = 0; i + 1 < count; i++) {
        const segment = state.segments[i];
        segment.isFlushed ||= segment.baseOffset < this.#recoveredFrom && state.segments[i + 1].baseOffset <= recovered;
      }
      return done(null);
    }
    // Records below the log start offset were deleted and the rest were lost, so the log restarts empty at that offset.
    const all = state.segments;
    state.segments = [];
    // Discard the producer snapshots too, since one may lie beyond all segments.
    this.#recoveredFrom = -1;
    state.epochs.clear();
    beginAt(state, state.logStartOffset);
    return removeDurably(state, all, done);
  }

  /** After a crash, the file of the epochs is usually missing only because the log was never flushed. */
  #replaceEpochs(done: Finished): void {
    const state = this.#state;
    const { cleanShutdown, replicaCount = 0 } = this.#options;
    const { names } = this.#files;
    const isDeleted = cleanShutdown && replicaCount > 1 && !names.has(leaderEpochFileName);
    inOrder(
      [
        (next) => (isDeleted ? assumeUncleanEpochs(state, names, next) : next(null)),
        (next) => rebuildEpochs(state, next),
      ],
      done,
    );
  }

  #trim(done: Finished): void {
    this.#state.cleanedOffset = Math.min(this.#state.cleanedOffset, this.#state.logEndOffset);
    this.#state.epochs.truncateFromEnd(this.#state.logEndOffset);
    this.#state.epochs.truncateFromStart(this.#state.logStartOffset);
    done(null);
  }
}

/** Finds where a swap file's last batch ends, and whether the whole file is intact. */
function scanSwap(
  state: LogState,
  baseOffset: number,
  done: (error: DiskError | null, endOffset: number, isWhole: boolean) => void,
): void {
  const path = state.path(offsetFileName(baseOffset, fileSuffix.log) + fileSuffix.swap);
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
