/** Reads the end offsets of both clusters for the `OffsetBarrier`. */
import { isError, partitionName } from '#client/call-leaders.ts';
import type { OffsetRequest } from '#client/list-offsets.ts';
import { backoffDelayMs } from '#engine/base/backoff.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MirroredTopicReport } from '#engine/protocol/mirror-report.ts';
import { pause } from '../../common/pause.ts';
import type { PartitionPosition } from '../admin/group-positions.ts';
import { Findings } from './findings.ts';
import { type LocalEnd, type OffsetBarrier, SourceSnapshot } from './offset-barrier.ts';
import { topicSelection } from './selection.ts';
import { isOriginal, listSource } from './source-topics.ts';
import type { SyncContext } from './sync-context.ts';

/** A mirror that keeps up has the records within this time, which saves waiting for the next run. */
const maxWaitMs = 1000;

export interface Arrival {
  /** See `OffsetBarrier.pass`. */
  readonly arrived: SourceSnapshot | null;
  /** The partitions for which the offsets that were just read wait. */
  readonly awaited: readonly string[];
}

/** `positions` must have been read before this call. `reports` are those of the brokers here. */
export async function awaitRecords(
  context: SyncContext,
  barrier: OffsetBarrier,
  positions: Iterable<readonly [string, readonly PartitionPosition[]]>,
  reports: readonly MirroredTopicReport[],
): Promise<Arrival> {
  const requests = await copiedPartitions(context, reports);
  const found = await context.fromSource((source) => source.admin.tryOffsets(requests));
  const ends = found.map((end, at) => [partitionName(requests[at]!), isError(end) ? Infinity : end.offset] as const);
  const fresh = new SourceSnapshot(positions, new Map(ends), performance.now());
  const deadlineMs = fresh.atMs + Math.min(maxWaitMs, context.definition.refreshIntervalMs);
  const local = new Map<string, LocalEnd>();
  for (let attempt = 0; ; attempt++) {
    const names = new Set(fresh.awaited(local));
    const wanted = requests.filter((each) => names.has(partitionName(each)));
    for (const [name, end] of await readLocalEnds(context, wanted)) local.set(name, end);
    const awaited = fresh.awaited(local);
    if (awaited.length === 0 || performance.now() >= deadlineMs)
      return { arrived: barrier.pass(fresh, local), awaited };
    await pause(backoffDelayMs(10, maxWaitMs / 4, attempt), context.signal);
  }
}

/**
 * The source's partitions whose records will arrive, including those that the topics task has yet to add. Failed ones
 * wait for an operator, and `status` and `failover` report them.
 */
async function copiedPartitions(
  context: SyncContext,
  reports: readonly MirroredTopicReport[],
): Promise<OffsetRequest[]> {
  const { topics } = await listSource(context, null);
  const [own, isSelected] = [context.ownTopics(), topicSelection(context.definition)];
  const failed = new Set(
    reports.flatMap(({ topic, failures }) => failures.map(({ partition }) => partitionName({ topic, partition }))),
  );
  return [...topics.values()].flatMap((source) => {
    const { name: topic, partitionCount: length } = source;
    const isNew = isSelected(topic) && source.errorCode === errorCode.NONE && !context.listed.topics.has(topic);
    if (!(own.has(topic) ? isOriginal(own.get(topic)!, source, new Findings()) : isNew)) return [];
    const all = Array.from({ length }, (_, partition) => ({ topic, partition, at: 'latest' as const }));
    return all.filter((each) => !failed.has(partitionName(each)));
  });
}

async function readLocalEnds(context: SyncContext, wanted: readonly OffsetRequest[]): Promise<[string, LocalEnd][]> {
  const own = context.ownTopics();
  const requests = wanted.filter(({ topic, partition }) => partition < (own.get(topic)?.partitionCount ?? 0));
  const { admin } = context.local;
  const [highs, stables] = await Promise.all([
    admin.tryOffsets(requests),
    admin.tryOffsets(requests, 'read_committed'),
  ]);
  return requests.flatMap((request, at): [string, LocalEnd][] => {
    const [high, stable] = [highs[at]!, stables[at]!];
    if (isError(high) || isError(stable)) return [];
    return [[partitionName(request), { highWatermark: high.offset, lastStableOffset: stable.offset }]];
  });
}
