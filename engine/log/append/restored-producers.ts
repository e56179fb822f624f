/**
 * Producer state from restored records is discarded where those records end, which a jump in the leader epoch marks.
 * Otherwise the first batches of a live producer with the same ID would be mistaken for duplicates.
 */
import { restoreEpochStep } from '../../base/restore.ts';
import type { EpochStart } from '../epochs/epoch-checkpoint.ts';
import type { LogState } from '../state/log-state.ts';

function followsRestore(entries: readonly EpochStart[], index: number): boolean {
  return index > 0 && entries[index].epoch - entries[index - 1].epoch >= restoreEpochStep;
}

/** `offset` is the end of the log. */
export function beginEpoch(state: LogState, epoch: number, offset: number): void {
  state.epochs.assign(epoch, offset);
  const entries = state.epochs.entries();
  if (followsRestore(entries, entries.length - 1) && entries.at(-1)!.startOffset === offset) forgetRestored(state);
}

export function endsOfRestores(state: LogState): number[] {
  const entries = state.epochs.entries();
  return entries.filter((_, index) => followsRestore(entries, index)).map(({ startOffset }) => startOffset);
}

/** Open transactions are kept, because the restore may not have reached their markers yet. */
export function forgetRestored(state: LogState): void {
  state.producers.removeExpired(Number.POSITIVE_INFINITY, 0);
}
