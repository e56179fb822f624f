/** A broker's background work. Each round prepares it, starts it with one request, and waits for its result. */
import { globSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import pMap from 'p-map';
import type { TopicPartition } from '#client/cluster.ts';
import { electLeaders } from '#client/elect-leaders.ts';
import { commitOffsets } from '#client/groups.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { type EverydayLoad, type LoadStage, scaled, timed } from './deployments.ts';
import { configureTopic, type EventCodec, EventTopic, eventBatch, firstNode } from './event-topic.ts';

const offsetsPartition = { topic: '__consumer_offsets', partition: 0 };
const dayMs = 86_400_000;
const timeoutMs = 300_000;
/** A rolled segment is flushed in the background, which is not the work being measured. */
const settlingMs = 300;

async function poll(what: string, isDone: () => boolean | Promise<boolean>, intervalMs = 20): Promise<void> {
  for (const endMs = performance.now() + timeoutMs; !(await isDone()); await sleep(intervalMs))
    if (performance.now() > endMs) throw new Error(`${what} has not finished after ${timeoutMs / 1000} s`);
}

const segmentsOf = ({ nodes }: LoadStage, topic: string): string[] =>
  globSync(`${nodes.directory}/node-${firstNode}/${topic}-*/*.log`);

/**
 * Turns on the compaction of a topic whose segments have been rolled, and waits until each partition has shrunk. The
 * measurement begins after the first, to leave out the wait for the cleaner's next check.
 */
async function compact(stage: LoadStage, topic: string) {
  const sizeOf = (files: readonly string[]) =>
    files.reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0);
  const logs = [...Map.groupBy(segmentsOf(stage, topic), dirname).values()].map((files) => ({
    files,
    sizeBytes: sizeOf(files),
  }));
  const cleanedCount = () => logs.filter(({ files, sizeBytes }) => sizeOf(files) < 0.75 * sizeBytes).length;
  const untilCleaned = (count: number) => poll(`the compaction of ${topic}`, () => cleanedCount() >= count, 10);
  await sleep(settlingMs);
  await configureTopic(stage.admin, topic, { 'cleanup.policy': 'compact' });
  await untilCleaned(1);
  return timed(stage, () => untilCleaned(logs.length));
}

/** Each of three partitions has one segment, with three records for each key, on average. */
export function compaction(codec: EventCodec, batchCount: number, recordCount: number): EverydayLoad {
  return async (stage) => {
    const length = scaled(stage, batchCount);
    const old = () => eventBatch(codec, recordCount, (length * recordCount) / 3, Date.now() - 2 * dayMs);
    const batches = await Promise.all(Array.from({ length }, old));
    return async () => {
      await using topic = await EventTopic.create(stage.admin, 3, { 'segment.ms': `${dayMs}` });
      await topic.fill(batches);
      // Its timestamp rolls the segment.
      await topic.produce([await eventBatch(codec, 1)]);
      return await compact(stage, topic.name);
    };
  };
}

/** Returns a function that commits 100 offsets for one of `groupCount` groups. */
async function committer({ admin, cleanup }: LoadStage, groupCount: number) {
  const { partitions } = cleanup.use(await EventTopic.create(admin, 100));
  const commit = (offset: number) =>
    commitOffsets(
      admin,
      `group-${offset % groupCount}`,
      partitions.map((each) => ({ ...each, offset, leaderEpoch: -1, metadata: '' })),
    );
  await withRetries(() => commit(0));
  return commit;
}

/** Groups with consecutive numbers take turns among the three partitions. */
export const offsetsCompaction: EverydayLoad = async (stage) => {
  const { topic } = offsetsPartition;
  const commit = await committer(stage, 3 * scaled(stage, 50));
  const commitToEach = () => Promise.all([0, 1, 2].map((offset) => withRetries(() => commit(offset))));
  await commitToEach();
  return async () => {
    await configureTopic(stage.admin, topic, { 'cleanup.policy': 'delete', 'segment.ms': `${dayMs}` });
    await sleep(settlingMs);
    await pMap(Array(scaled(stage, 7500)).keys(), commit, { concurrency: 16 });
    const old = new Set(segmentsOf(stage, topic));
    const rolled = () => segmentsOf(stage, topic).filter((file) => !old.has(file));
    await configureTopic(stage.admin, topic, { 'segment.ms': '1' });
    await poll('the roll', () => commitToEach().then(() => new Set(rolled().map(dirname)).size === 3));
    return compact(stage, topic);
  };
};

/** Deletes 100 segments in each of 100 partitions. */
export const retention: EverydayLoad = async (stage) => async () => {
  await using topic = await EventTopic.create(stage.admin, scaled(stage, 100), {
    'segment.ms': '1000',
    'segment.index.bytes': '4096',
  });
  const startMs = Date.now() - dayMs;
  for (let index = 0; index < 100; index++)
    await topic.produce([await eventBatch('none', 3, 1e6, startMs + 2000 * index)]);
  await topic.produce([await eventBatch('none', 1)]);
  if (segmentsOf(stage, topic.name).length <= 100 * topic.partitions.length)
    throw new Error('too few segments were rolled');
  await untilIdle(stage);
  const leftCount = () => globSync(`${stage.nodes.directory}/node-${firstNode}/${topic.name}-*/*.log*`).length;
  return await timed(stage, async () => {
    await configureTopic(stage.admin, topic.name, { 'retention.ms': `${dayMs / 2}` });
    await poll('retention', async () => (await topic.offsets('earliest')).every((offset) => offset === 300), 100);
    await poll('the removal of files', () => leftCount() === topic.partitions.length, 200);
  });
};

/** Waits until the nodes use less than a tenth of a core. */
function untilIdle(stage: LoadStage): Promise<void> {
  return poll('the flush', async () => (await timed(stage, () => sleep(500)))['broker CPU ms'] < 50);
}

async function reassign({ admin }: LoadStage, partitions: readonly TopicPartition[], replicas: readonly number[]) {
  const failures = await alterReassignments(
    admin,
    partitions.map((each) => ({ ...each, replicas })),
    true,
  );
  if (failures.length > 0) throw new Error(`a reassignment was refused: ${JSON.stringify(failures[0])}`);
  await poll('a reassignment', async () => (await listReassignments(admin)).size === 0, 50);
}

/** Each round moves 500 MB to the next node, whose replicas start empty and catch up. */
export function reassignment(partitionCount: number): EverydayLoad {
  return async (stage) => {
    const topic = stage.cleanup.use(await EventTopic.create(stage.admin, partitionCount));
    const batch = await eventBatch('none', 45);
    await topic.fill(Array(scaled(stage, 5e8 / batch.length / partitionCount)).fill(batch));
    const { ids } = stage.nodes;
    let round = 0;
    return async () => {
      const figures = await timed(stage, () => reassign(stage, topic.partitions, [ids[++round % ids.length]]));
      await sleep(settlingMs);
      return figures;
    };
  };
}

/** Each round moves the coordinator of 2,000 groups to another node, which loads a million records. */
export const coordinatorLoad: EverydayLoad = async (stage) => {
  const { admin, nodes } = stage;
  await pMap(Array(scaled(stage, 10_000)).keys(), await committer(stage, scaled(stage, 2000)), { concurrency: 16 });
  const isLoadedOn = async (node: number) => {
    const request = { groups: [{ groupId: 'group-0', topics: null }] };
    const [{ errorCode, topics }] = (await admin.call(apiKey.OffsetFetch, request, { node })).groups;
    return errorCode === 0 && topics.length > 0;
  };
  return async () => {
    const current = (await Promise.all(nodes.ids.map(isLoadedOn))).indexOf(true);
    // Only two nodes take turns, so that they warm up sooner.
    const next = nodes.ids[current === 0 ? 1 : 0];
    await reassign(stage, [offsetsPartition], [next, ...nodes.ids.filter((id) => id !== next)]);
    return timed(stage, async () => {
      await electLeaders(admin, 'PREFERRED', [offsetsPartition]);
      await poll('the load', () => isLoadedOn(next));
    });
  };
};
