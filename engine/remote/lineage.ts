import type { EpochStart } from '../log/epochs/epoch-checkpoint.ts';
import type { RemoteSegment } from './segment-metadata.ts';

/**
 * The history of one replica's log. After an unclean election the tier may hold segments of another history, with other
 * records at the same offsets; leader epochs tell them apart.
 */
export interface Lineage {
  /** From the log start on, ascending: the contents of `leader-epoch-checkpoint`. */
  readonly epochs: readonly EpochStart[];
  readonly logEndOffset: number;
}

/**
 * The last offset up to which a segment has the records of this history; -1 if it has none of them, or only records
 * before the log start. Two logs with the same epoch at an offset are equal up to that offset.
 */
export function matchingEndOffset(segment: RemoteSegment, { epochs, logEndOffset }: Lineage): number {
  for (let at = segment.epochs.length - 1; at >= 0; at--) {
    const { epoch, startOffset } = segment.epochs[at];
    const own = indexOfEpoch(epochs, epoch);
    if (own < 0) continue;
    const endOffset = Math.min(
      (segment.epochs[at + 1]?.startOffset ?? segment.endOffset + 1) - 1,
      (epochs[own + 1]?.startOffset ?? logEndOffset) - 1,
    );
    if (endOffset >= Math.max(startOffset, epochs[own].startOffset)) return endOffset;
  }
  return -1;
}

function indexOfEpoch(epochs: readonly EpochStart[], epoch: number): number {
  let low = 0;
  let high = epochs.length - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    if (epochs[middle].epoch === epoch) return middle;
    if (epochs[middle].epoch < epoch) low = middle + 1;
    else high = middle - 1;
  }
  return -1;
}

/** The epochs that have records from `startOffset` to before `nextOffset`; the first begins no earlier than that. */
export function epochsBetween(epochs: readonly EpochStart[], startOffset: number, nextOffset: number): EpochStart[] {
  return epochs
    .filter((entry, at) => {
      const endOffset = Math.min(epochs[at + 1]?.startOffset ?? nextOffset, nextOffset);
      return endOffset > Math.max(entry.startOffset, startOffset);
    })
    .map((entry) => ({ epoch: entry.epoch, startOffset: Math.max(entry.startOffset, startOffset) }));
}
