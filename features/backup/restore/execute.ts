/** Executes a restore plan. Topics are opened last, so an interrupted restore can resume at any point. */
import type { Client } from '#client/client.ts';
import { withRetries } from '#client/with-retries.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import type { BackupDestination } from '../format/destination.ts';
import { restoreAccess } from './access.ts';
import { restoreGroup } from './groups.ts';
import { pin, publish, tryReading } from './instant-restore.ts';
import type { PlannedTopic, RestorePlan } from './plan.ts';
import { skipProducerIds } from './producer-ids.ts';
import { restorePartition } from './restore-partition.ts';
import { createTopic, openTopics } from './target.ts';

export interface RestoreOutcome {
  readonly topicIds: ReadonlyMap<PlannedTopic, string>;
  readonly pins: readonly string[];
  /** Messages about leftovers that do no harm. */
  readonly warnings: readonly string[];
  /** Messages about problems that remain after all steps completed. */
  readonly problems: readonly string[];
}

export interface RestoreListener {
  copied(bytes: number): void;
  /** Reports whether any topics are still closed, pending the rest of the restore. */
  closed(areClosed: boolean): void;
}

/**
 * A broker handles one step at a time per connection, so each client in `lanes` restores its partitions sequentially.
 */
export async function execute(
  lanes: readonly Client[],
  place: BackupDestination,
  plan: RestorePlan,
  listener: RestoreListener,
): Promise<RestoreOutcome> {
  const client = lanes[0]!;
  const error = plan.nextProducerId === null ? null : await skipProducerIds(client, plan.nextProducerId);
  const warnings = error === null ? [] : [error];
  const pins = await pin(place, plan);
  const topicIds = new Map<PlannedTopic, string>();
  await inParallel(plan.topics, requestsAtOnce, async (topic) => {
    topicIds.set(topic, await createTopic(client, topic));
    listener.closed(true);
  });
  await publish(client, place, plan, topicIds);
  const free = [...lanes];
  const all = plan.topics.flatMap((topic) => topic.partitions.map((partition) => ({ topic, partition })));
  await inParallel(all, lanes.length, async ({ topic, partition }) => {
    const lane = free.pop()!;
    await restorePartition(lane, topic, partition, listener.copied);
    free.push(lane);
  });
  // The log start offset may fall inside the first batch.
  const starts = all.flatMap(({ topic, partition: { records, borrowed } }) => {
    const { partition, history } = records;
    return history.startOffset > 0 && borrowed.length === 0
      ? { topic: topic.name, partition, offset: history.startOffset }
      : [];
  });
  for (const some of inChunks(starts)) await withRetries(() => client.admin.deleteRecords(some));
  const problems: string[] = [];
  await inParallel(plan.groups, requestsAtOnce, async (group) => {
    const omission = await restoreGroup(client, group);
    if (omission !== null) problems.push(omission);
  });
  await openTopics(client, plan.topics);
  listener.closed(false);
  problems.push(...(await tryReading(client, plan)));
  await restoreAccess(client, plan.access);
  return { topicIds, pins, warnings, problems };
}
