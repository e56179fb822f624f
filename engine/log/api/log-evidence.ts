import { isDurable } from '../../base/log-config.ts';
import type { LogSummary } from '../../protocol/log-summary.ts';
import type { Finished } from '../common/log-error.ts';
import type { ExpectedEnd } from '../evidence/expected-end.ts';
import type { UncleanEpochs } from '../evidence/unclean-epochs.ts';
import { expectedEndFileName } from '../files/file-names.ts';
import { findVanishedFiles } from '../recovery/missing-segments.ts';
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
    const { durableMarker, files, config } = this.state;
    if (durableMarker.value === 'present') return 'durable';
    return isDurable(config) && !files.isMade && this.state.offsets.logEndOffset === 0 ? 'unwritten' : 'cached';
  }

  /** Null unless committed records may be missing from the end of the log. */
  get expectedEnd(): ExpectedEnd | null {
    return this.state.expectedEnd.value;
  }

  /** Whether recovery has removed a corrupt or incomplete batch. */
  get hadBrokenEnd(): boolean {
    return this.state.end.wasBroken;
  }

  /** The stray logs from a power failure that wait until this replica is in sync. */
  get recoveredStrays(): readonly { readonly id: string }[] {
    return this.state.recoveredStrays.value;
  }

  /** Whether stray logs from a power failure wait until this replica is in sync. */
  get hasRecoveredStrays(): boolean {
    return this.state.recoveredStrays.value.length > 0;
  }

  get uncleanEpochs(): UncleanEpochs {
    return this.state.uncleanEpochs.value;
  }

  /** See `summaryOf`. */
  get summary(): LogSummary | null {
    return summaryOf(this.state);
  }

  /** Durably records that the log has lost the records up to `offset`. It must not be in use yet. */
  expectEnd(offset: number, flushedOffset: number, done: Finished): void {
    this.state.expectedEnd.raise(offset, flushedOffset, done);
  }

  /** Records, only in memory, that the log may have lost records without any evidence. */
  doubtEnd(): void {
    this.state.expectedEnd.suspect(this.state.offsets.logEndOffset);
  }

  /** The log was compared with the other replicas, and lacks nothing that they have. */
  confirmEnd(done: Finished): void {
    const { state } = this;
    const remove = (finish: Finished) =>
      state.isClosed || state.violation() ? finish(null) : state.files.removeDurably(expectedEndFileName, finish);
    if (state.expectedEnd.clear()) state.flushes.runUntilDone(remove, done);
    else done(null);
  }

  /** The epochs apply at once, and are durable when `done` is called. */
  setUncleanEpochs(epochs: UncleanEpochs, done: Finished): void {
    const { state } = this;
    state.uncleanEpochs.adopt(epochs);
    exclusively(
      this.state,
      (finish) => (state.isClosed ? finish(null) : state.uncleanEpochs.store(finish)),
      done,
      true,
    );
  }

  /** See `findVanishedFiles`. */
  checkFiles(done: () => void): void {
    findVanishedFiles(this.state, done);
  }
}
