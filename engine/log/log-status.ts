import { isDurable } from '../base/log-config.ts';
import type { LogSummary } from '../protocol/log-summary.ts';
import type { LogFailure } from './common/log-error.ts';
import type { EpochStart } from './epochs/epoch-checkpoint.ts';
import type { EpochEndOffset } from './epochs/leader-epochs.ts';
import type { ExpectedEnd } from './evidence/expected-end.ts';
import type { UncleanEpochs } from './evidence/unclean-epochs.ts';
import type { ProducerState } from './producers/producer-state.ts';
import { segmentIndexFor } from './segments/segment.ts';
import type { OldCopy } from './state/compaction-checkpoint.ts';
import type { LogState } from './state/log-state.ts';
import { summaryOf } from './state/summary.ts';

/**
 * What a power failure can take from a log, as far as its files show.
 * - cached: records that it has acknowledged.
 * - durable: only records that it has not acknowledged.
 * - unwritten: nothing, because its topic is durable and it has never had a record.
 */
export type LogDurability = 'cached' | 'durable' | 'unwritten';

/** A log's in-memory status: its offsets, epochs, producers and size. `PartitionLog` adds the operations. */
export class LogStatus {
  protected readonly state: LogState;

  constructor(state: LogState) {
    this.state = state;
  }

  get isClosed(): boolean {
    return this.state.isClosed;
  }

  /** See `LogEnd.isRestarting`. */
  get isRestarting(): boolean {
    return this.state.end.isRestarting;
  }

  /** Path of the partition's directory in its log directory. */
  get directory(): string {
    return this.state.directory;
  }

  /** First offset that may be read, from disk or from the tier. */
  get logStartOffset(): number {
    return this.state.offsets.logStartOffset;
  }

  /** First offset that may be read from disk. Only a tiered log has offsets below it. */
  get localLogStartOffset(): number {
    return this.state.localLogStartOffset;
  }

  /** The last offset that is safely in the tier; -1 after the log was opened, until it is set. */
  get highestTieredOffset(): number {
    return this.state.offsets.highestTieredOffset;
  }

  /** Where each leader epoch begins, from the log start on. */
  get epochs(): readonly EpochStart[] {
    return this.state.epochs.entries();
  }

  /** The offset after the last written batch, up to which readers and followers see the log. */
  get logEndOffset(): number {
    return this.state.offsets.logEndOffset;
  }

  /** The offset that the next staged batch gets. */
  get nextOffset(): number {
    return this.state.offsets.stagedEndOffset;
  }

  /** All records below are durable. */
  get flushedOffset(): number {
    return this.state.offsets.flushedOffset;
  }

  /** The records below this offset may be acknowledged and committed, as far as this replica is concerned. */
  get committableOffset(): number {
    return this.state.committableOffset;
  }

  get durability(): LogDurability {
    const { durableMarker, files, config } = this.state;
    if (durableMarker.value === 'present') return 'durable';
    return isDurable(config) && !files.isMade && this.logEndOffset === 0 ? 'unwritten' : 'cached';
  }

  /** For the recovery point checkpoint: equal to `flushedOffset` or a little below. */
  get recoveryPoint(): number {
    return this.state.recoveryPoint;
  }

  get highWatermark(): number {
    return this.state.offsets.highWatermark;
  }

  /** The first offset of the oldest transaction with no marker below the high watermark, or else the high watermark. */
  get lastStableOffset(): number {
    return this.state.lastStableOffset;
  }

  get latestEpoch(): number {
    return this.state.epochs.latestEpoch;
  }

  /** Why nothing can be appended any more; null if appends work. */
  get failure(): LogFailure | null {
    return this.state.failure;
  }

  /** The log must stay open while it is being repaired, or has corrupt ranges that are recorded only in memory. */
  get isUnderRepair(): boolean {
    return this.state.maintenance.repairCount > 0 || this.state.maintenance.corruption?.isEmpty === false;
  }

  /** Null unless committed records may be missing from the end of the log. */
  get expectedEnd(): ExpectedEnd | null {
    return this.state.expectedEnd.value;
  }

  /** Whether recovery has removed a corrupt or incomplete batch. */
  get hadBrokenEnd(): boolean {
    return this.state.end.wasBroken;
  }

  /** Whether stray logs from a power failure wait until this replica is in sync. */
  get hasRecoveredStrays(): boolean {
    return this.state.recoveredStrays.value.length > 0;
  }

  get uncleanEpochs(): UncleanEpochs {
    return this.state.uncleanEpochs.value;
  }

  /** Whether the offset lies in a missing or empty segment before the first one that has records. */
  precedesStoredRecords(offset: number): boolean {
    const { segments } = this.state;
    const first = segments.find(({ sizeBytes }) => sizeBytes > 0) ?? segments.at(-1);
    return offset >= 0 && offset < (first?.baseOffset ?? 0);
  }

  /** Whether the records between two offsets lie in several segments, so that one read cannot return them all. */
  spansSegments(offset: number, upToOffset: number): boolean {
    const { segments } = this.state;
    return segmentIndexFor(segments, offset) < segmentIndexFor(segments, upToOffset - 1);
  }

  /** Whether the directory had a checkpoint of delayed records when the log was opened. */
  get hadDelayFile(): boolean {
    return this.state.delayFile.value;
  }

  isKnownCorrupt(offset: number): boolean {
    return this.state.maintenance.corruption?.containing(offset) !== undefined;
  }

  get isBeingCleaned(): boolean {
    return this.state.maintenance.cleaning !== null;
  }

  /** The bytes that this process has appended. */
  get appendedBytes(): number {
    return this.state.activity.appendedBytes;
  }

  /** It changes when retention, cleaning or a repair changes the log's size. */
  get removalCount(): number {
    return this.state.activity.removalCount;
  }

  get hasOpenTransaction(): boolean {
    return this.state.producers.hasOpenTransaction;
  }

  /** The producers, for DescribeProducers and tests. */
  get producers(): Readonly<ProducerState> {
    return this.state.producers;
  }

  get segmentCount(): number {
    return this.state.segments.length;
  }

  /** The size of all segments' `.log` files. */
  get sizeBytes(): number {
    return this.state.sizeBytes;
  }

  /** End of the largest epoch at or below `epoch` (OffsetForLeaderEpoch). */
  endOffsetFor(epoch: number): EpochEndOffset {
    return this.state.epochs.endOffsetFor(epoch, this.state.offsets.logEndOffset);
  }

  /** Epoch of the record at `offset`, or -1. */
  epochForOffset(offset: number): number {
    return this.state.epochs.epochForOffset(offset);
  }

  /** Records below this offset were compacted; for the cleaner's checkpoint. */
  get cleanedOffset(): number {
    return this.state.offsets.cleanedOffset;
  }

  /** No offset of the log's `CompactionState` is higher. */
  get compactedOffset(): number {
    return Math.max(this.state.compaction.value.state.compactedOffset, this.state.offsets.cleanedOffset);
  }

  /** False if the log was never compacted, and its topic's policy keeps it so. */
  get mayBeCompacted(): boolean {
    return this.state.config.cleanupCompact || this.compactedOffset > 0;
  }

  get oldCopies(): readonly OldCopy[] {
    return this.state.compaction.value.oldCopies;
  }

  /** See `summaryOf`. */
  get summary(): LogSummary | null {
    return summaryOf(this.state);
  }

  /** See `CompactedCopy.setAside`. */
  get isSettingAside(): boolean {
    return this.state.compaction.value.isSettingAside;
  }
}
