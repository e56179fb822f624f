/**
 * The relations between the parts of a log (docs/internals/log.md). They concern only what this process has computed, so
 * no contents of a file violate one: whatever damage or an older release leaves is recovered or repaired instead.
 */

import type { LogConfig } from '../../base/log-config.ts';
import type { LeaderEpochs } from '../epochs/leader-epochs.ts';
import type { EntryTable } from '../indexes/entry-table.ts';
import type { ProducerSnapshots } from '../producers/producer-snapshots.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { Segment } from '../segments/segment.ts';
import type { SegmentIndexes } from '../segments/segment-indexes.ts';
import type { LogOffsets } from './log-offsets.ts';

/** The parts of `LogState` that must agree. */
export interface LogParts {
  readonly phase: string;
  readonly offsets: LogOffsets;
  readonly segments: readonly Segment[];
  readonly epochs: Readonly<LeaderEpochs>;
  readonly producers: Readonly<ProducerState>;
  readonly snapshots: Readonly<ProducerSnapshots>;
  readonly config: LogConfig;
}

/** Names the first relation that does not hold. Without `isExhaustive`, it takes constant time. */
export function violatedInvariant(log: LogParts, isExhaustive: boolean): string | null {
  const ofOffsets = checkOffsets(log.offsets);
  if (ofOffsets !== null || log.phase !== 'open') return ofOffsets;
  const ofEnd = checkEnd(log);
  if (ofEnd !== null || !isExhaustive) return ofEnd;
  return checkSegments(log) ?? checkEpochs(log) ?? checkProducers(log);
}

/** The comparisons are negated, so that NaN violates them too. */
function checkOffsets(offsets: LogOffsets): string | null {
  const { logStartOffset, highWatermark, logEndOffset } = offsets;
  if (!(logStartOffset <= highWatermark)) return 'log start offset <= high watermark';
  if (!(highWatermark <= logEndOffset)) return 'high watermark <= log end offset';
  if (!(logEndOffset <= offsets.stagedEndOffset)) return 'log end offset <= staged end offset';
  if (!(offsets.flushedOffset <= logEndOffset)) return 'flushed offset <= log end offset';
  if (!(offsets.cleanedOffset <= logEndOffset)) return 'cleaned offset <= log end offset';
  return null;
}

/** What the next append relies on. */
function checkEnd({ offsets: { logStartOffset, stagedEndOffset }, segments }: LogParts): string | null {
  if (segments.length === 0) return logStartOffset === stagedEndOffset ? null : 'a log without segments is empty';
  const active = segments[segments.length - 1];
  if (active.isGone) return 'the active segment is in use';
  if (!(active.baseOffset <= stagedEndOffset)) return 'base offset of the active segment <= staged end offset';
  if (!(active.sizeBytes <= active.size.stagedBytes)) return 'written bytes <= staged bytes';
  return null;
}

function checkSegments({ segments, offsets, config }: LogParts): string | null {
  if (!config.isTiered && segments[0]?.baseOffset > offsets.logStartOffset)
    return 'the first segment contains the log start offset, unless the log is tiered';
  for (let at = 0; at < segments.length; at++) {
    const { baseOffset, sizeBytes, isGone, isFlushed, indexes } = segments[at];
    const { stagedBytes, warmFromBytes } = segments[at].size;
    const isActive = at === segments.length - 1;
    const endOffset = isActive ? offsets.stagedEndOffset : segments[at + 1].baseOffset;
    if (!isActive && baseOffset >= endOffset) return 'base offsets ascend';
    if (isGone) return 'no segment of the log is gone';
    if (sizeBytes > stagedBytes) return 'written bytes <= staged bytes';
    if (sizeBytes < stagedBytes && endOffset <= offsets.logEndOffset) return 'only unwritten offsets have staged bytes';
    if (isFlushed && (isActive || sizeBytes < stagedBytes)) return 'a flushed segment is sealed and written';
    if (isActive && indexes === null) return 'the indexes of the active segment are loaded';
    // Batches from before the log was opened are indexed by their headers, in which any offset may be corrupt.
    const maxEndOffset = warmFromBytes === 0 ? endOffset : Number.POSITIVE_INFINITY;
    const relation = indexes === null ? null : checkIndexes(indexes, stagedBytes, maxEndOffset);
    if (relation !== null) return relation;
  }
  return null;
}

/** Entries that were read from a file may be corrupt, which only costs a lookup time or starts a repair. */
function checkIndexes({ offsets, times, transactions }: SegmentIndexes, stagedBytes: number, endOffset: number) {
  const newest = ({ table }: { table: EntryTable }) => (table.persistedCount < table.count ? table.count - 1 : -1);
  const [offset, time, abort] = [newest(offsets), newest(times), newest(transactions)];
  if (offset >= 0 && (offsets.positionAt(offset) >= stagedBytes || offsets.offsetAt(offset) >= endOffset))
    return 'the offset index ends within its segment';
  if (time >= 0 && times.offsetAt(time) >= endOffset) return 'the time index ends within its segment';
  if (abort >= 0 && transactions.at(abort).lastOffset >= endOffset) return 'an abort is indexed with its marker';
  return null;
}

function checkEpochs({ epochs, offsets }: LogParts): string | null {
  let previous = { epoch: -1, startOffset: offsets.logStartOffset };
  for (const entry of epochs.entries()) {
    if (entry.epoch <= previous.epoch) return 'leader epochs ascend';
    if (entry.startOffset < previous.startOffset) return 'leader epochs begin in order, from the log start offset on';
    if (entry.startOffset > offsets.stagedEndOffset) return 'start offset of a leader epoch <= staged end offset';
    previous = entry;
  }
  return null;
}

/** The state may end beyond the log, if the replay has read a corrupt header or an overlapping segment. */
function checkProducers({ producers, snapshots, offsets: { stagedEndOffset } }: LogParts): string | null {
  if (producers.mapEndOffset < stagedEndOffset) return 'the producer state covers every staged batch';
  const firstOffsets = producers.openTransactions.map(({ firstOffset }) => firstOffset);
  if (!ascends([...firstOffsets, producers.mapEndOffset])) return 'open transactions begin in order, within the log';
  if (!ascends([...snapshots.offsets, stagedEndOffset + 1])) return 'producer snapshots ascend, within the log';
  if (!snapshots.pending.every(({ endOffset }) => snapshots.offsets.includes(endOffset)))
    return 'an unwritten producer snapshot is listed';
  return null;
}

function ascends(offsets: readonly number[]): boolean {
  return offsets.every((offset, at) => at === 0 || offsets[at - 1] < offset);
}
