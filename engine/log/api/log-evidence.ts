import { isDurable } from '../../base/log-config.ts';
import type { LogSummary } from '../../protocol/log-summary.ts';
import type { Finished } from '../common/log-error.ts';
import type { ExpectedEnd, ListedStray, UncleanEpochs } from '../manifest/manifest.ts';
import { findVanishedFiles } from '../scrub/vanished-files.ts';
import { exclusively } from '../state/log-locks.ts';
import type { LogState } from '../state/log-state.ts';
import { summaryOf } from '../state/summary.ts';

/**
 * What a power failure can take from a log, as far as its files show.
 * - cached: records that it has acknowledged.
 * - durable: only records that it has not acknowledged.
 * - unwritten: nothing, because its topic is durable and it has never had a record.
 */
export type LogDurability = 'cached' | 'durable' | 'unwritten';

/** What shows whether a log may have lost records, or may differ from the other replicas. */
export class LogEvidence {
  private readonly state: LogState;

  constructor(state: LogState) {
    this.state = state;
  }

  get durability(): LogDurability {
    const { manifest, files, config } = this.state;
    if (manifest.durability === 'durable') return 'durable';
    return isDurable(config) && !files.isMade && this.state.offsets.logEndOffset === 0 ? 'unwritten' : 'cached';
  }

  /** Null unless committed records may be missing from the end of the log. */
  get expectedEnd(): ExpectedEnd | null {
    return this.state.manifest.expectedEnd;
  }

  /** Null unless the log ended too early when it was opened. See `LogEnd.lack`. */
  get lackedEnd(): LogState['end']['lack'] {
    return this.state.end.lack;
  }

  /** Whether the manifest excuses checkpoints beyond the end of the log, until `confirmTruncation`. */
  get isTruncating(): boolean {
    return this.state.manifest.isTruncating;
  }

  /** No checkpoint has an offset beyond the end of the log any more. */
  confirmTruncation(done: Finished): void {
    this.state.whileOpen((finish) => this.state.manifest.confirmTruncation(finish), done);
  }

  /** Whether recovery has removed a corrupt or incomplete batch. */
  get hadBrokenEnd(): boolean {
    return this.state.end.wasBroken;
  }

  /** The stray logs that wait until this replica is in sync. */
  get strays(): readonly ListedStray[] {
    return this.state.manifest.strays;
  }

  get uncleanEpochs(): UncleanEpochs {
    return this.state.manifest.uncleanEpochs;
  }

  /** See `summaryOf`. */
  get summary(): LogSummary | null {
    return summaryOf(this.state);
  }

  /** Durably records that the log has lost the records up to `offset`. It must not be in use yet. */
  expectEnd(offset: number, flushedOffset: number, done: Finished): void {
    this.state.manifest.expectEnd(offset, flushedOffset, done);
  }

  /** Records, only in memory, that the log may have lost records without any evidence. */
  doubtEnd(): void {
    this.state.manifest.suspectEnd();
  }

  /** Another program has changed the segments since the log was closed. */
  noteForeignChange(): void {
    this.state.journalId.doubt();
  }

  /** The log was compared with the other replicas, and lacks nothing that they have. */
  confirmEnd(done: Finished): void {
    const { state } = this;
    const store = (finish: Finished) =>
      state.isClosed || state.violation() ? finish(null) : state.manifest.store(finish);
    if (state.manifest.confirmEnd()) state.flushes.runUntilDone(store, done);
    else done(null);
  }

  /** The epochs apply at once, and are durable when `done` is called. */
  setUncleanEpochs(epochs: UncleanEpochs, done: Finished): void {
    const { state } = this;
    state.manifest.adoptUncleanEpochs(epochs);
    exclusively(this.state, (finish) => (state.isClosed ? finish(null) : state.manifest.store(finish)), done, true);
  }

  /** See `findVanishedFiles`. */
  checkFiles(done: () => void): void {
    findVanishedFiles(this.state, done);
  }
}
