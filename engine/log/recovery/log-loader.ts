/** Loads the directory of a log into its state, and recovers it if necessary. */

import type { DirectoryEntry } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { isDurable } from '../../base/log-config.ts';
import { writeActiveIndexes } from '../append/active-indexes.ts';
import { newSegment } from '../append/roll.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import { type Finished, isBadSector, LogError } from '../common/log-error.ts';
import { LeaderEpochs } from '../epochs/leader-epochs.ts';
import { classifyFiles, type DirectoryFiles, removeLeftovers } from '../files/directory-files.ts';
import {
  compactionFileName,
  delayFileName,
  fileSuffix,
  leaderEpochFileName,
  offsetFileName,
  parseOffsetFileName,
} from '../files/file-names.ts';
import { transactionIndexEntryBytes } from '../indexes/transaction-index.ts';
import { missingRecords } from '../lookup/gaps.ts';
import { loadCreationTime } from '../lookup/segment-age.ts';
import { allUncleanEpochs, type SegmentLayout } from '../manifest/manifest.ts';
import { type RequiredRecords, verdictOf } from '../manifest/verdict.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import { loadCompactionCheckpoint } from '../state/compaction-history.ts';
import type { LogState } from '../state/log-state.ts';
import { type FoundLayout, loadManifest, lostLayout, noLayout } from './manifest-loader.ts';
import { removeStraySnapshots, restoreProducers } from './producer-replay.ts';
import { findEnd, type RecoveryOptions, rebuildEpochs, recoverSegments } from './recovery.ts';
import { SegmentCheck } from './segment-check.ts';
import { finishSettingAside, setAside } from './set-aside.ts';
import { resolveSwaps } from './swaps.ts';
import { removeDurably } from './truncation.ts';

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
  /** An earlier process has left the log, so no journal has entries of it any more. */
  readonly isFirstOpen?: boolean;
  /** That of the log directory; 0 if Apache Kafka is not known to have used it. */
  readonly generation?: number;
  /** The log is damaged, so its segments are moved to a stray log without being read, and it opens empty. */
  readonly setAside?: boolean;
}

export class LogLoader {
  readonly #state: LogState;
  readonly #options: LoadOptions;
  readonly #hasOtherReplicas: boolean;
  #files: DirectoryFiles = classifyFiles([]);
  #layout: FoundLayout = noLayout;
  #required!: RequiredRecords;
  #check!: SegmentCheck;
  #epochsAreLost = false;
  /** Everything from this offset on was verified batch by batch; producer snapshots beyond it are not used. */
  #recoveredFrom = Number.POSITIVE_INFINITY;
  /** No file had to be removed or renamed. */
  #isTidy = true;

  constructor(state: LogState, options: LoadOptions) {
    this.#state = state;
    this.#options = options;
    this.#hasOtherReplicas = (options.replicaCount ?? 0) > 1;
  }

  /** For a log without a directory. */
  beginEmpty(): void {
    this.#required = this.#requirements();
    this.#restart();
    this.#judgeEnd();
  }

  /** `entries` is null if a log that is set aside has lost its directory. */
  run(entries: readonly DirectoryEntry[] | null, done: Finished): void {
    const { files, manifest } = this.#state;
    this.#files = classifyFiles(entries ?? []);
    if (entries !== null) files.found();
    // Version 4 shows only in `loadState` that it was setting the log aside.
    const mustSetAside = () => this.#options.setAside === true || manifest.isSettingAside;
    const load = [this.#loadSegments, this.#loadEnd, this.#loadState].map((step) => step.bind(this));
    inOrder(
      [
        (next) => this.#loadManifest(next),
        (next) => this.#finishInterrupted(next),
        (next) => (mustSetAside() ? this.#listSegments(next) : inOrder(load, next)),
        (next) => (mustSetAside() ? this.#setAside(next) : this.#conclude(next)),
      ],
      done,
    );
  }

  /** Reads no record and no index, because any of them may be what keeps the log from opening. */
  #listSegments(done: Finished): void {
    const state = this.#state;
    const { names, segments, snapshots, orphans } = this.#files;
    state.snapshots.add(snapshots);
    const add = (baseOffset: number, next: Finished): void =>
      this.#addSegment(baseOffset, (error) => {
        // An empty segment is deleted, so one whose size is unreadable must not pass for one.
        if (error !== null) state.activeSegment!.size.found(Math.max(1, state.activeSegment!.sizeBytes));
        next(null);
      });
    inOrder(
      [
        (next) => eachInOrder(segments, add, next),
        (next) =>
          removeLeftovers(
            state.files,
            [...orphans, leaderEpochFileName].filter((name) => names.has(name)),
            next,
          ),
        (next) => (state.delayFile.value ? state.delayFile.remove(next) : next(null)),
        (next) => (names.has(compactionFileName) ? loadCompactionCheckpoint(state, next) : next(null)),
      ],
      done,
    );
  }

  #setAside(done: Finished): void {
    const state = this.#state;
    const { highWatermark } = this.#options;
    const oldCopy = { endOffset: highWatermark, lastEpoch: -1, sizeBytes: state.sizeBytes, isDamaged: true } as const;
    state.manifest.describeSegments(0);
    if (state.manifest.isSettingAside) finishSettingAside(state, done);
    else setAside(state, oldCopy, highWatermark, done);
  }

  #loadManifest(done: Finished): void {
    const { manifest, config, delayFile, journalId } = this.#state;
    const { names, segments } = this.#files;
    delayFile.adopt(names.has(delayFileName));
    loadManifest(this.#state, this.#files, this.#options.wasOpen === true, (error, layout) => {
      journalId.doubt();
      // The quorum has already compared the metadata log with its records, and nothing repairs that log in place.
      this.#layout = this.#state.startsAtSnapshot ? noLayout : layout;
      if (error !== null) return done(error);
      // A lost manifest may have had any doubt, and a returning replica would truncate the only copy of committed records.
      if (layout === 'lost' && segments.length > 0 && this.#hasOtherReplicas) {
        manifest.adoptUncleanEpochs(allUncleanEpochs);
        return manifest.expectEnd(0, 0, done);
      }
      // The topic is no longer durable, so its next records are acknowledged from the page cache.
      return manifest.isDurable && !isDurable(config) ? manifest.storeDurability(false, done) : done(null);
    });
  }

  /** Completes the deletions and swaps that the last process had begun. */
  #finishInterrupted(done: Finished): void {
    const state = this.#state;
    const { leftovers, swaps, lateSwaps, orphans } = this.#files;
    this.#isTidy = [leftovers, swaps, lateSwaps, orphans].every(({ length }) => length === 0);
    const listAgain = (next: Finished): void =>
      state.disk.list(state.directory, (error, entries) => {
        if (error === null) this.#files = classifyFiles(entries);
        next(error);
      });
    const resolve = swaps.length + lateSwaps.length > 0 ? [resolveSwaps.bind(null, state, this.#files), listAgain] : [];
    inOrder([(next) => removeLeftovers(state.files, leftovers, next), ...resolve], done);
  }

  #requirements(): RequiredRecords {
    const { config, manifest, offsets, segments } = this.#state;
    const found = this.#layout;
    const isRecorded = found !== 'lost' && 'segments' in found;
    const layout = isRecorded ? found : this.#layoutFrom(found === 'lost' ? noLayout : found);
    // Nobody else knows where a sole replica starts, and a tiered log deletes local segments without raising its start.
    const mayAsk = this.#hasOtherReplicas && !config.isTiered && !config.deletesTierOnDisable;
    const isStartUnknown = mayAsk && (isRecorded || found === 'lost');
    return {
      ...layout,
      startOffset: layout.startOffset ?? (isStartUnknown ? null : (segments[0]?.baseOffset ?? 0)),
      logStartOffset: offsets.logStartOffset,
      cleanedOffset: offsets.cleanedOffset,
      endOffset: Math.max(manifest.recordedOffset, manifest.isTruncating ? 0 : this.#options.highWatermark),
      isEndExact: this.#options.cleanShutdown && isRecorded && !manifest.isTruncating,
    };
  }

  /** Without a layout, the checkpoints still record what no cleaner has passed. */
  #layoutFrom({ losses, wasNeverCompacted }: typeof noLayout): SegmentLayout {
    const { config, offsets, segments } = this.#state;
    const { cleanShutdown, recoveryPoint, hasNoGaps, isAfterSystemCrash } = this.#options;
    // Apache Kafka's followers leave gaps in compacted topics, so those count only if a power failure explains them and
    // other replicas can fill them.
    const mayHaveOtherGaps = config.cleanupCompact && !(isAfterSystemCrash && this.#hasOtherReplicas);
    const firstOffset = segments[0]?.baseOffset ?? 0;
    let { contiguousOffset } = lostLayout;
    if (hasNoGaps) contiguousOffset = 0;
    else if (wasNeverCompacted && !config.cleanupCompact)
      contiguousOffset = Math.max(firstOffset, offsets.cleanedOffset);
    else if (!cleanShutdown && recoveryPoint > 0 && !mayHaveOtherGaps)
      contiguousOffset = Math.max(recoveryPoint, offsets.cleanedOffset);
    const flushedOffset = cleanShutdown ? contiguousOffset : Math.min(contiguousOffset, recoveryPoint);
    const listed = losses.filter(
      ({ baseOffset, endOffset }) => baseOffset >= firstOffset && endOffset <= flushedOffset,
    );
    return { startOffset: null, segments: listed, contiguousOffset };
  }

  #loadSegments(done: Finished): void {
    const state = this.#state;
    const { cleanShutdown, recoveryPoint, wasOpen } = this.#options;
    const { names, segments, snapshots, orphans } = this.#files;
    state.snapshots.add(snapshots);
    const check = (next: Finished): void => {
      const required = this.#requirements();
      const isCompacted = state.config.cleanupCompact || required.cleanedOffset > 0 || names.has(compactionFileName);
      const flushedOffset = Math.max(
        recoveryPoint,
        required.segments.at(-1)?.endOffset ?? 0,
        required.startOffset ?? 0,
      );
      this.#required = required;
      this.#check = new SegmentCheck(state, required, {
        flushedOffset: cleanShutdown ? Number.POSITIVE_INFINITY : flushedOffset,
        mayBeReplaced: isCompacted && wasOpen !== true,
        hasOtherReplicas: this.#hasOtherReplicas,
        wasClosed: cleanShutdown,
      });
      this.#check.run((error) => {
        // Nothing repairs a future log, and it would replace the intact one.
        const isUnusable = this.#options.hasNoGaps === true && this.#check.lackedOffset > 0;
        next(error ?? (isUnusable ? new LogError('corrupt', `${state.directory} lacks records`) : null));
      });
    };
    const removeOrphans = (next: Finished): void => {
      const isOfNoSegment = (name: string): boolean => {
        const { offset } = parseOffsetFileName(name)!;
        return state.segments[segmentIndexFor(state.segments, offset)]?.baseOffset !== offset;
      };
      // The process that created these files may have died before syncing the directory.
      state.files.noteNames(state.segments.length > 0);
      removeLeftovers(state.files, orphans.filter(isOfNoSegment), next);
    };
    const addAll = (next: Finished) => eachInOrder(segments, (offset, each) => this.#addSegment(offset, each), next);
    inOrder([addAll, check, removeOrphans], done);
  }

  #addSegment(baseOffset: number, done: Finished): void {
    const state = this.#state;
    const segment = newSegment(state, baseOffset, state.environment.clock.wallMs());
    segment.found(null);
    state.replaceSegments(state.segments.length, 0, segment);
    state.disk.size(segment.file.path, (error, sizeBytes) => {
      if (error !== null) return done(error);
      segment.size.found(Math.max(0, sizeBytes));
      if (!this.#files.names.has(offsetFileName(baseOffset, fileSuffix.transactionIndex))) return done(null);
      return state.disk.size(segment.path(fileSuffix.transactionIndex), (indexError, indexBytes) => {
        if (indexError === null) segment.found(Math.floor(Math.max(0, indexBytes) / transactionIndexEntryBytes));
        done(indexError);
      });
    });
  }

  #loadEnd(done: Finished): void {
    const state = this.#state;
    const loadEpochs = (next: Finished): void =>
      state.files.read(leaderEpochFileName, logLimits.epochFileBytes, next, (bytes) => {
        const epochs = bytes && LeaderEpochs.fromFile(bytes);
        if (epochs === null) this.#epochsAreLost = state.segments.length > 0;
        else state.epochs.replaceWith(epochs.entries(), false);
        next(null);
      });
    inOrder([loadEpochs, (next) => this.#findLogEnd(next), (next) => this.#reconcileOffsets(next)], done);
  }

  #findLogEnd(done: Finished) {
    const { segments } = this.#state;
    const { cleanShutdown, recoveryPoint } = this.#options;
    if (segments.length === 0) return done(null);
    // Recovery would end the log at a range that it lacks, although the segments after that one were flushed too.
    const verifiedOffset = Math.max(recoveryPoint, this.#check.lackedOffset);
    if (!cleanShutdown) return this.#recoverFrom(Math.max(0, segmentIndexFor(segments, verifiedOffset)), done);
    return findEnd(this.#state, this.#required, this.#options.highWatermark, (error, isWhole) => {
      if (error === null ? isWhole : !isBadSector(error)) return done(error);
      return this.#recoverFrom(segments.length - 1, done);
    });
  }

  #recoverFrom(first: number, done: Finished): void {
    this.#recoveredFrom = this.#state.segments[first].baseOffset;
    recoverSegments(this.#state, first, this.#required, this.#options, done);
  }

  #reconcileOffsets(done: Finished) {
    const state = this.#state;
    const { offsets, segments } = state;
    if (segments.length > 0 && !state.config.isTiered) offsets.advanceStart(segments[0].baseOffset);
    const { logEndOffset } = offsets;
    const recovered = Math.min(this.#options.recoveryPoint, logEndOffset);
    if (logEndOffset >= offsets.logStartOffset) {
      offsets.commit(Math.min(Math.max(this.#options.highWatermark, state.localLogStartOffset), logEndOffset));
      // The recovery point stays just below the end of the active segment, where the high watermark must not stop.
      offsets.flush(this.#options.cleanShutdown && isDurable(state.config) ? logEndOffset : recovered);
      for (let i = 0; i + 1 < segments.length; i++) {
        if (segments[i].baseOffset < this.#recoveredFrom && segments[i + 1].baseOffset <= recovered)
          segments[i].markFlushed();
      }
      return done(null);
    }
    // Records below the log start offset were deleted and the rest were lost, so the log restarts empty at that offset.
    const all = state.replaceSegments(0, segments.length);
    // Discard the producer snapshots too, since one may lie beyond all segments.
    this.#recoveredFrom = -1;
    state.epochs.clear();
    this.#restart();
    return removeDurably(state, all, done);
  }

  #restart(): void {
    const { offsets, producers } = this.#state;
    offsets.restartAt(offsets.logStartOffset);
    offsets.flush(offsets.logStartOffset);
    producers.clear(offsets.logStartOffset);
  }

  /** Loads what is derived from the records: leader epochs, the state of compaction, and producers. */
  #loadState(done: Finished): void {
    const state = this.#state;
    const { offsets, epochs } = state;
    // Snapshots up to this offset describe records that are certainly unchanged.
    const trustedOffset = Math.min(this.#recoveredFrom, offsets.logEndOffset);
    const trim = (next: Finished): void => {
      offsets.clean(offsets.cleanedOffset);
      epochs.truncateFromEnd(offsets.logEndOffset);
      epochs.truncateFromStart(offsets.logStartOffset);
      next(null);
    };
    inOrder(
      [
        (next) => (this.#epochsAreLost ? rebuildEpochs(state, next) : next(null)),
        trim,
        (next) => (this.#files.names.has(compactionFileName) ? loadCompactionCheckpoint(state, next) : next(null)),
        (next) => removeStraySnapshots(state, trustedOffset, next),
        (next) => loadCreationTime(state, next),
        (next) => restoreProducers(state, trustedOffset, next),
        (next) => writeActiveIndexes(state, next),
      ],
      done,
    );
  }

  /** Brings the manifest up to date, and starts the repairs. */
  #conclude(done: Finished): void {
    const state = this.#state;
    const { manifest, offsets, segments, snapshots } = state;
    const { recordedOffset } = manifest;
    const isWhole = this.#recoveredFrom === Number.POSITIVE_INFINITY && !this.#epochsAreLost;
    const hasSameFiles =
      snapshots.offsets.length === this.#files.snapshots.length && segments.length >= this.#files.segments.length;
    // Any file that loading has removed or rebuilt leaves something to flush.
    if (this.#options.cleanShutdown && this.#isTidy && isWhole && hasSameFiles) {
      state.end.foundAsClosed();
      state.files.noteNames(false);
    }
    for (const segment of new Set(this.#check.suspects))
      if (segment.baseOffset < this.#recoveredFrom || segment.wasGapReported) this.#report(segment);
    this.#judgeEnd();
    const { cleanShutdown, isFirstOpen = false } = this.#options;
    if (state.end.lack === null && (isFirstOpen || (cleanShutdown && isWhole))) state.journalId.resume();
    manifest.describeSegments(offsets.logEndOffset);
    // New records must not meet the entries of lost ones, and the same write keeps the doubt in their place.
    const isShort = offsets.logEndOffset < recordedOffset;
    if (isShort && this.#hasOtherReplicas) manifest.expectEnd(recordedOffset, 0, done);
    // Without its topic's ID, the directory could pass for that of a later topic with the same name.
    else if (isShort || manifest.storedSum < 0) manifest.store(done);
    else {
      // The manifest of a log that is as its close has left it is up to date.
      if (!state.end.isAsClosed || !this.#required.isEndExact || this.#check.suspects.length > 0) manifest.storeLater();
      done(null);
    }
  }

  #report(segment: Segment): void {
    const state = this.#state;
    const error = segment.mayBeDeleted ? null : missingRecords(state, segment, segment.endOffset);
    if (error !== null) state.reportDamage(segment.baseOffset, error);
    // Only a verification of the whole log can rebuild a transaction index.
    else state.suspect(segment.mayBeDeleted || segment.wasGapReported ? segment.baseOffset : -1);
  }

  #judgeEnd(): void {
    const { end, manifest, offsets, segments } = this.#state;
    const endOffset = segments.length === 0 ? null : offsets.logEndOffset;
    const { kind } = verdictOf(this.#required, { endOffset, next: null });
    if (kind === 'lacks') end.foundShort(this.#required.endOffset, manifest.recordedOffset);
    else if (kind === 'unknown' && this.#hasOtherReplicas) manifest.suspectEnd();
  }
}
