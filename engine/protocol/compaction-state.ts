/**
 * Compaction *purges* a tombstone or a transaction marker when it removes it after its delete horizon. A replica that
 * copies a log around such an offset would keep a deleted key, or a transaction without an end. Each log therefore
 * knows what compaction has done to it, and passes that on with its records (docs/internals/compaction.md).
 */
import { assert } from '../base/assert.ts';
import type { LeaderEpoch } from '../base/brands.ts';

/** What compaction has done to a log, on this replica or on those that it has copied from. */
export interface CompactionState {
  /** Changes with every purge. */
  readonly generation: number;
  /** No tombstone was purged from this offset on. */
  readonly purgedTombstoneOffset: number;
  /** No transaction marker was purged from this offset on. */
  readonly purgedMarkerOffset: number;
  /** The tombstones below this offset have removed their keys, so the log does not need them. */
  readonly cleanOffset: number;
  /** Compaction has relied only on the records below this offset. */
  readonly compactedOffset: number;
  /** The leader epoch of the last of those records, or `truncatedEpoch`. */
  readonly compactedEpoch: LeaderEpoch;
  /** A log that ends below this offset may have values that this one has lost; see `withoutHistoryFrom`. */
  readonly lossOffset: number;
}

/** What a replica sends with its records. */
export interface SourceCompaction extends CompactionState {
  /** Nothing may be purged from this offset on, because a replica is copying it. -1 if none is. */
  readonly retainedOffset: number;
  /** The size of the log, which only a replica that compares itself gets. It has a tag of its own on the wire. */
  readonly logBytes?: number | undefined;
}

/** What one cleaning has relied on, and what it has purged so far. */
export type CleaningEffect = Omit<CompactionState, 'generation' | 'lossOffset'>;

/** The records that compaction has relied on were truncated. */
export const truncatedEpoch = -2;

export const neverCompacted: CompactionState = {
  generation: 0,
  purgedTombstoneOffset: 0,
  purgedMarkerOffset: 0,
  cleanOffset: 0,
  compactedOffset: 0,
  compactedEpoch: -1,
  lossOffset: 0,
};

/** The checkpoint file has them in this order. */
export const compactionFields = Object.keys(neverCompacted) as (keyof CompactionState)[];

export function isSameCompaction(a: CompactionState, b: CompactionState): boolean {
  return compactionFields.every((field) => a[field] === b[field]);
}

export function isConsistentCompaction(state: CompactionState): boolean {
  const { purgedTombstoneOffset, purgedMarkerOffset, cleanOffset, compactedOffset } = state;
  return purgedTombstoneOffset <= cleanOffset && Math.max(purgedMarkerOffset, cleanOffset) <= compactedOffset;
}

/**
 * The offset below which a cleaning may purge. While a replica copies the range of earlier purges, nothing is purged,
 * because it could not tell a harmless purge from one that it has missed.
 */
export function purgeLimit(state: CompactionState, firstDirtyOffset: number, retainedOffset: number): number {
  const limit = Math.min(firstDirtyOffset, retainedOffset);
  return limit > state.purgedTombstoneOffset && retainedOffset >= state.purgedMarkerOffset ? limit : 0;
}

export function afterCleaning(state: CompactionState, effect: CleaningEffect): CompactionState {
  return checked({
    generation: nextGeneration(state, effect.purgedTombstoneOffset > 0 || effect.purgedMarkerOffset > 0),
    purgedTombstoneOffset: Math.max(state.purgedTombstoneOffset, effect.purgedTombstoneOffset),
    purgedMarkerOffset: Math.max(state.purgedMarkerOffset, effect.purgedMarkerOffset),
    cleanOffset: Math.max(state.cleanOffset, effect.cleanOffset),
    ...furthest(state, effect),
    lossOffset: state.lossOffset,
  });
}

/** The state of a log that ends at `endOffset`, once it has appended records of `source`. */
export function afterCopying(
  state: CompactionState,
  source: CompactionState,
  endOffset: number,
  isEmpty: boolean,
): CompactionState {
  const own = isEmpty ? { ...source, purgedTombstoneOffset: 0, purgedMarkerOffset: 0 } : state;
  // The log keeps its own records below its end, and gets those of the source from there on.
  const merged = (ours: number, theirs: number): number => (theirs > endOffset ? theirs : Math.min(ours, endOffset));
  const purgedTombstoneOffset = merged(own.purgedTombstoneOffset, source.purgedTombstoneOffset);
  const purgedMarkerOffset = merged(own.purgedMarkerOffset, source.purgedMarkerOffset);
  const hasPurged =
    purgedTombstoneOffset !== state.purgedTombstoneOffset || purgedMarkerOffset !== state.purgedMarkerOffset;
  return checked({
    generation: nextGeneration(state, hasPurged),
    purgedTombstoneOffset,
    purgedMarkerOffset,
    cleanOffset: Math.min(own.cleanOffset, Math.max(source.cleanOffset, endOffset)),
    ...furthest(own, source.compactedOffset > endOffset ? source : own),
    lossOffset: source.lossOffset > endOffset ? source.lossOffset : own.lossOffset,
  });
}

/**
 * The log goes on without the records from `offset` on, although compaction has removed older values because of them.
 * Every replica that has records may still have such a value, so this counts as a purge of the record at `offset`.
 */
export function withoutHistoryFrom(state: CompactionState, offset: number, epoch: LeaderEpoch): CompactionState {
  return {
    generation: nextGeneration(state, true),
    purgedTombstoneOffset: offset + 1,
    purgedMarkerOffset: Math.min(state.purgedMarkerOffset, offset),
    cleanOffset: offset + 1,
    compactedOffset: offset + 1,
    compactedEpoch: epoch,
    lossOffset: offset + 1,
  };
}

/** The state of a log whose records were all removed. */
export function afterEmptying(state: CompactionState): CompactionState {
  return { ...neverCompacted, generation: nextGeneration(state, true) };
}

/** Whether a log with records up to `endOffset` may have a key whose tombstone the source has purged. */
export function hasMissedTombstones(state: CompactionState, endOffset: number, source: CompactionState): boolean {
  return source.purgedTombstoneOffset > Math.max(endOffset, state.cleanOffset);
}

/** Whether a log has compacted its records because of others that it has since truncated. */
export function hasTruncatedHistory(state: CompactionState, endOffset: number): boolean {
  return state.compactedEpoch === truncatedEpoch && endOffset < state.compactedOffset;
}

function furthest(a: CleaningEffect, b: CleaningEffect) {
  const { compactedOffset, compactedEpoch } = b.compactedOffset > a.compactedOffset ? b : a;
  return { compactedOffset, compactedEpoch };
}

function nextGeneration({ generation }: CompactionState, hasChanged: boolean): number {
  return hasChanged ? (generation + 1) & 0x7fffffff : generation;
}

function checked(state: CompactionState): CompactionState {
  assert(
    isConsistentCompaction(state),
    'compaction: only the clean section is purged, and it lies within the compacted one',
  );
  return state;
}
