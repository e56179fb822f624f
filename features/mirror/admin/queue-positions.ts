/**
 * How far a share group has come at the source. Only a start offset can be set here, so records that are finished
 * beyond it run again. Apache Kafka stores a start offset only with the next acknowledgement, so the one that it reports
 * is too low even for a drained queue. Each function throws KafkaError or NoResponse.
 */
import { isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { type ShareOffset, shareGroupOffsets } from '#client/share-groups.ts';
import { readFinishedRanges } from '#client/share-state.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { countText } from '../../common/text/count-text.ts';
import type { PartitionPosition } from './group-positions.ts';

export interface QueuePosition extends PartitionPosition {
  /** How many records beyond `offset` are finished. If the source does not count them, this is their maximum. */
  readonly finishedCount: number;
  readonly isCounted: boolean;
  /** Their offsets, if the source reveals them. */
  readonly finished: readonly { readonly firstOffset: number; readonly lastOffset: number }[] | null;
}

interface QueueReading {
  /** Whether to read the state of single records, which takes two requests for each partition. */
  readonly readsState: boolean;
  /** An offset below which all records were finished at an earlier time; -1 if none is known. */
  readonly earlierOffset: (partition: TopicPartition) => number;
}

const maxReadings = 5;

/**
 * Advances the reported start offsets to the first record that may be unfinished. A position below the earlier one is
 * read again, because a job that arrives during a reading, or a request that fails, looks like a reset. If it stays
 * lower, it is taken for one, which skips no job.
 */
export async function queuePositions(
  source: Client,
  group: string,
  reported: readonly PartitionPosition[],
  reading: QueueReading,
): Promise<QueuePosition[]> {
  const positions = await readOnce(source, group, reported, reading);
  const isInDoubt = (each: QueuePosition) => each.finished === null && each.offset < reading.earlierOffset(each);
  for (let count = 1; count < maxReadings && positions.some(isInDoubt); count++) {
    const indexes = [...positions.keys().filter((index) => isInDoubt(positions[index]))];
    const doubted = indexes.map((index) => reported[index]);
    for (const [at, position] of (await readOnce(source, group, doubted, reading)).entries())
      positions[indexes[at]] = position;
  }
  return positions;
}

async function readOnce(
  source: Client,
  group: string,
  reported: readonly PartitionPosition[],
  { readsState, earlierOffset }: QueueReading,
): Promise<QueuePosition[]> {
  // The end offsets are read before the lag, so that new records do not count as finished.
  const ends = await source.admin.tryOffsets(
    reported.map(({ topic, partition }) => ({ topic, partition, at: 'latest' })),
  );
  const endOffsets = ends.map((end) => (isError(end) ? null : end.offset));
  const isAtEnd = reported.every(({ offset }, index) => offset === endOffsets[index]);
  const states = new Map(
    (isAtEnd ? [] : await shareGroupOffsets(source, group)).map((each) => [partitionName(each), each]),
  );
  const positions: QueuePosition[] = [];
  await inParallel(reported.entries(), requestsAtOnce, async ([index, first]) => {
    const state = states.get(partitionName(first));
    // The topics task reports a partition without an end offset.
    const counted = countedPosition(first, state, endOffsets[index] ?? first.offset);
    const needsState = readsState && counted.finishedCount > 0 && state?.leaderEpoch != null;
    const stored = needsState ? await readFinishedRanges(source, group, first, state.leaderEpoch!) : null;
    positions[index] =
      stored === null
        ? withEarlierOffset(counted, earlierOffset(first))
        : withRanges({ ...counted, offset: stored.startOffset }, stored.ranges);
  });
  return positions;
}

/** Pure. */
export function countedPosition(
  reported: PartitionPosition,
  state: Pick<ShareOffset, 'startOffset' | 'lag'> | undefined,
  endOffset: number,
): QueuePosition {
  const [offset, lag] = [state?.startOffset ?? reported.offset, state?.lag ?? null];
  const finishedCount = Math.max(0, endOffset - offset - (lag ?? 0));
  const position = { ...reported, offset, finishedCount, isCounted: lag !== null, finished: null };
  return lag === 0 ? { ...position, offset: offset + finishedCount, finishedCount: 0 } : position;
}

/** A queue that was drained earlier keeps that position when new records arrive, unless it was reset since. Pure. */
export function withEarlierOffset(position: QueuePosition, offset: number): QueuePosition {
  const passedCount = offset - position.offset;
  if (!position.isCounted || passedCount <= 0 || passedCount > position.finishedCount) return position;
  return { ...position, offset, finishedCount: position.finishedCount - passedCount };
}

/** Pure. */
export function withRanges(position: QueuePosition, ranges: NonNullable<QueuePosition['finished']>): QueuePosition {
  let { offset } = position;
  for (const { firstOffset, lastOffset } of ranges)
    if (firstOffset <= offset) offset = Math.max(offset, lastOffset + 1);
  const finished = ranges.filter(({ firstOffset }) => firstOffset > offset);
  return { ...position, offset, finishedCount: countFrom(finished, offset), isCounted: true, finished };
}

function countFrom(ranges: NonNullable<QueuePosition['finished']>, offset: number): number {
  return ranges.reduce((sum, each) => sum + Math.max(0, each.lastOffset + 1 - Math.max(each.firstOffset, offset)), 0);
}

/** How many finished records a worker would still get, if its group has this start offset here. Pure. */
export function repeatedCount({ offset, finishedCount, finished }: QueuePosition, localOffset: number): number {
  const from = Math.max(offset, localOffset);
  return finished === null ? Math.max(0, offset + finishedCount - from) : countFrom(finished, from);
}

/** Why the group cannot move without repeating records, or null. `local` has its start offsets here. Pure. */
export function redeliveryText(
  group: string,
  positions: readonly QueuePosition[],
  local: readonly PartitionPosition[],
): string | null {
  const offsets = new Map(local.map((each) => [partitionName(each), each.offset]));
  const countOf = (position: QueuePosition) => repeatedCount(position, offsets.get(partitionName(position)) ?? -1);
  const repeating = positions.filter((position) => countOf(position) > 0);
  if (repeating.length === 0) return null;
  const count = countText(
    repeating.reduce((sum, position) => sum + countOf(position), 0),
    'finished record',
  );
  const waiver = 'To accept that, start its workers here, or promote with --waive-groups.';
  if (repeating.some(({ isCounted }) => !isCounted))
    return `Share group ${group} would get up to ${count} again, because the source does not report its lag. ${waiver}`;
  if (repeating.every(({ finished }) => finished !== null))
    return `Share group ${group} would get ${count} again, because only its start offsets are copied. Let it finish the earlier records at the source. ${waiver}`;
  return `Share group ${group} would get ${count} again, because the source does not tell which they are. Let it finish all records at the source, or allow the mirror's user ClusterAction there. ${waiver}`;
}
