import type { PartitionRow } from '../../base/brands.ts';
import { repeat } from '../../base/repeat.ts';
import type { Slices } from '../../base/slices.ts';
import type { RowQueue } from '../common/row-queue.ts';
import type { Partition } from '../partition/partition.ts';
import type { ShardReplicas } from './shard-replicas.ts';

/**
 * Opens unused logs, a few per directory at a time, passes each to `visit`, and closes it again unless it has come into
 * use. An already open partition is passed as is, and one whose log cannot be opened is skipped. The walk yields to
 * other events.
 *
 * @param atOnce how many logs of one directory are open at a time.
 * @param directoryDone called for each directory once all its logs are visited, even if it has none.
 * @param first the rows to visit first, by directory. More may be added during the walk.
 */
export function visitLogs(
  replicas: ShardReplicas,
  slices: Slices,
  rows: readonly PartitionRow[],
  atOnce: number,
  visit: (partition: Partition, next: () => void) => void,
  directoryDone: (index: number) => void,
  first: readonly RowQueue[] = [],
): void {
  const { runtime } = replicas.metadata;
  const walk = slices.walk();
  const queues: PartitionRow[][] = replicas.directories.map(() => []);
  for (const row of rows) queues[runtime.logDirectory(row)]?.push(row);
  queues.forEach((queue, index) => {
    let at = 0;
    const visitedEarly = new Set<PartitionRow>();
    const nextRow = (): PartitionRow | undefined => {
      const early = first[index]?.shift();
      if (early !== undefined) visitedEarly.add(early);
      while (visitedEarly.has(queue[at])) at += 1;
      return early ?? queue[at++];
    };
    let runners = atOnce;
    const run = (): void =>
      repeat((again) => {
        const row = nextRow();
        if (row !== undefined) {
          visitOne(replicas, row, visit, () => walk(again));
          return;
        }
        runners -= 1;
        if (runners === 0) directoryDone(index);
      });
    for (let runner = 0; runner < atOnce; runner++) run();
  });
}

function visitOne(
  replicas: ShardReplicas,
  row: PartitionRow,
  visit: (partition: Partition, next: () => void) => void,
  next: () => void,
): void {
  const { partitions, runtime } = replicas.metadata;
  // Rows may have been reused, and logs deleted, since the list was built.
  if (!partitions.isLive(row) || runtime.logDirectory(row) < 0 || !replicas.table.owns(row)) {
    next();
    return;
  }
  const wasLive = replicas.table.isLive(row);
  const found = replicas.open(row, partitions.topicGeneration(row));
  if (typeof found === 'number') {
    next();
    return;
  }
  const leave = (): void => {
    const isKept = found.usage.keptSinceMs !== Number.NEGATIVE_INFINITY;
    const isUsed = wasLive || found.usage.isRequested || isKept || !found.hasLog;
    if (isUsed || !replicas.dropIdle(found, next)) next();
  };
  found.whenOpen(() => {
    if (found.isOnline) visit(found, leave);
    else leave();
  });
}
