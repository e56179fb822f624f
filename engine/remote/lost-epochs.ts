import type { EpochStart } from '../log/epochs/epoch-checkpoint.ts';
import { epochsBetween } from './lineage.ts';
import type { PartitionCatalog } from './partition-catalog.ts';
import { segmentState } from './segment-metadata.ts';
import type { LogView } from './shard-services.ts';

type KnownEpochs = Pick<LogView, 'epochs' | 'logStartOffset' | 'localLogStartOffset'>;

/**
 * The epochs of tiered records before the log's first epoch, if any. A log whose `leader-epoch-checkpoint` is missing
 * or corrupt rebuilds only the epochs on local disk, and would mistake its tiered segments for those of another
 * lineage. If the tier has several lineages, the one with the latest epoch has replaced the others.
 */
export function lostEpochs(catalog: PartitionCatalog | undefined, view: KnownEpochs): EpochStart[] {
  const { logStartOffset, localLogStartOffset, epochs } = view;
  if (catalog === undefined) return [];
  // A follower with no records on disk has no epoch at all.
  const first = epochs[0] ?? { epoch: Number.POSITIVE_INFINITY, startOffset: localLogStartOffset };
  const found: EpochStart[] = [];
  let lastEpoch = first.epoch;
  for (let nextOffset = Math.min(first.startOffset, localLogStartOffset); nextOffset > logStartOffset; ) {
    const entry = epochBefore(catalog, nextOffset, lastEpoch);
    if (entry === undefined) break;
    if (found.at(-1)?.epoch === entry.epoch) found.pop();
    nextOffset = Math.max(entry.startOffset, logStartOffset);
    lastEpoch = entry.epoch;
    found.push({ epoch: lastEpoch, startOffset: nextOffset });
  }
  return found.reverse();
}

/**
 * Adds the lost epochs to a view of the log, for reads. The log itself recovers them only on the leader, in its next
 * round.
 */
export function withLostEpochs<Log extends KnownEpochs>(catalog: PartitionCatalog | undefined, log: Log): Log {
  const lost = lostEpochs(catalog, log);
  const last = lost.at(-1);
  if (last === undefined) return log;
  return { ...log, epochs: [...lost, ...log.epochs.filter(({ epoch }) => epoch > last.epoch)] };
}

/** The latest epoch up to `lastEpoch` that has the record before `nextOffset`, and how far back the tier has it. */
function epochBefore({ segments }: PartitionCatalog, nextOffset: number, lastEpoch: number): EpochStart | undefined {
  let epoch = -1;
  let startOffset = nextOffset;
  // From the last segment back, so that one pass follows an epoch through all of its segments.
  for (let at = segments.length - 1; at >= 0; at--) {
    const segment = segments[at];
    if (segment.state !== segmentState.copyFinished || segment.startOffset >= nextOffset) continue;
    if (segment.endOffset < startOffset - 1) continue;
    const last = epochsBetween(segment.epochs, segment.startOffset, Math.min(segment.endOffset + 1, nextOffset)).at(-1);
    if (last === undefined || last.epoch > lastEpoch) continue;
    if (last.epoch === epoch) startOffset = Math.min(startOffset, last.startOffset);
    else if (last.epoch > epoch && segment.endOffset >= nextOffset - 1) ({ epoch, startOffset } = last);
  }
  return epoch < 0 ? undefined : { epoch, startOffset };
}
