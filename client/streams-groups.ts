/** Describes streams groups (KIP-1071). Their offsets are managed like those of consumer groups. */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribedGroup, TaskIds } from '#engine/protocol/generated/streams-group-describe-response.js';
import type { Client } from './client.ts';
import type { TopicPartition } from './cluster.ts';
import { throwIfError } from './errors.ts';

/** Throws KafkaError. */
export async function describeStreamsGroup(
  client: Client,
  group: string,
  { withDescription = false } = {},
): Promise<DescribedGroup> {
  const request = { groupIds: [group], includeTopologyDescription: withDescription };
  const [found] = (await client.call(apiKey.StreamsGroupDescribe, request, { coordinatorOf: { group } })).groups;
  throwIfError(found?.errorCode ?? errorCode.GROUP_ID_NOT_FOUND, `group ${group}`, found?.errorMessage);
  return found!;
}

/** The partitions that tasks of a group read. */
export function partitionsOfTasks({ topology }: DescribedGroup, tasks: readonly TaskIds[]): TopicPartition[] {
  return tasks.flatMap(({ subtopologyId, partitions }) => {
    const part = topology?.subtopologies?.find((each) => each.subtopologyId === subtopologyId);
    const topics = [...(part?.sourceTopics ?? []), ...(part?.repartitionSourceTopics ?? []).map(({ name }) => name)];
    return topics.flatMap((topic) => partitions.map((partition) => ({ topic, partition })));
  });
}

/** The application's external source topics. */
export function inputTopicsOf({ topology }: DescribedGroup): Set<string> {
  return new Set(topology?.subtopologies?.flatMap(({ sourceTopics }) => sourceTopics));
}

/** The repartition and changelog topics, excluding input topics that double as changelogs. */
export function internalTopicsOf(group: DescribedGroup): Set<string> {
  const parts = group.topology?.subtopologies ?? [];
  const topics = parts.flatMap((part) => [...part.repartitionSourceTopics, ...part.stateChangelogTopics]);
  return new Set(topics.map(({ name }) => name)).difference(inputTopicsOf(group));
}
