import { beginEpoch } from '../append/restored-producers.ts';
import type { EpochStart } from '../epochs/epoch-checkpoint.ts';
import type { EpochEndOffset } from '../epochs/leader-epochs.ts';
import type { LogState } from '../state/log-state.ts';

/** The leader epochs of a log. */
export class LogEpochs {
  private readonly state: LogState;

  constructor(state: LogState) {
    this.state = state;
  }

  /** Where each leader epoch begins, from the log start on. */
  get entries(): readonly EpochStart[] {
    return this.state.epochs.entries();
  }

  get latest(): number {
    return this.state.epochs.latestEpoch;
  }

  /** End of the largest epoch at or below `epoch` (OffsetForLeaderEpoch). */
  endOffsetFor(epoch: number): EpochEndOffset {
    return this.state.epochs.endOffsetFor(epoch, this.state.offsets.logEndOffset);
  }

  /** Epoch of the record at `offset`, or -1. */
  forOffset(offset: number): number {
    return this.state.epochs.epochForOffset(offset);
  }

  /** Starts a leader epoch at the log end offset, even before the epoch has a batch. */
  assign(epoch: number): void {
    beginEpoch(this.state, epoch, this.state.offsets.stagedEndOffset);
    this.state.check();
  }

  /** Undoes `assign` while the epoch has no batch, so that restored batches with older epochs can be staged. */
  withdraw(): void {
    this.state.epochs.truncateFromEnd(this.state.offsets.stagedEndOffset);
  }

  /** Puts the epochs of tiered records before those that were rebuilt from disk. */
  prepend(earlier: readonly EpochStart[]): void {
    this.state.observer?.beforeStartChange();
    this.state.epochs.prepend(earlier);
    this.state.epochs.truncateFromStart(this.state.offsets.logStartOffset);
    this.state.check();
  }
}
