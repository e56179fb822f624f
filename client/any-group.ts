/** Operations on a group of unknown type: consumer, share or streams. */
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribedGroup, TaskIds } from '#engine/protocol/generated/streams-group-describe-response.js';
import type { Client } from './client.ts';
import type { PartitionOffset } from './delete-records.ts';
import { KafkaError } from './errors.ts';
import {
  describeGroup,
  findCoordinator,
  type GroupDescription,
  type GroupMemberDescription,
  groupOffsets,
  setGroupOffsets,
} from './groups.ts';
import { describeShareGroup, setShareGroupOffsets, shareGroupOffsets } from './share-groups.ts';
import { describeStreamsGroup, partitionsOfTasks } from './streams-groups.ts';

/** Tasks as Kafka Streams names them: `0_3` is partition 3 of subtopology 0. */
export interface MemberTasks {
  readonly active: readonly string[];
  readonly standby: readonly string[];
  readonly warmUp: readonly string[];
}

export interface AnyMember extends GroupMemberDescription {
  /** Only in streams groups, where the assignment is the input of the member's active tasks. */
  readonly tasks?: MemberTasks;
}

export interface AnyGroup extends GroupDescription {
  readonly type: 'consumer' | 'share' | 'streams';
  readonly members: readonly AnyMember[];
}

/** Whether the coordinator has no such group of the requested type, or does not support the type. */
function isOtherType(error: unknown): boolean {
  if (!(error instanceof KafkaError)) return false;
  return error.code === errorCode.GROUP_ID_NOT_FOUND || error.code === errorCode.UNSUPPORTED_VERSION;
}

async function orNull<T>(response: Promise<T>): Promise<T | null> {
  try {
    return await response;
  } catch (error) {
    if (isOtherType(error)) return null;
    throw error;
  }
}

/** Throws KafkaError. */
export async function describeAnyGroup(client: Client, group: string): Promise<AnyGroup> {
  try {
    return { ...(await describeGroup(client, group)), type: 'consumer' };
  } catch (error) {
    if (!isOtherType(error)) throw error;
    const share = await orNull(describeShareGroup(client, group));
    if (share !== null) return { ...share, type: 'share' };
    const streams = await orNull(describeStreams(client, group));
    if (streams !== null) return streams;
    throw error;
  }
}

async function describeStreams(client: Client, group: string): Promise<AnyGroup> {
  const coordinator = await findCoordinator(client, group);
  const found = await describeStreamsGroup(client, group);
  const { groupState: state, groupEpoch: epoch, assignmentEpoch: targetEpoch, assignorName } = found;
  const members = streamsMembers(found);
  return { type: 'streams', group, state, assignor: assignorName ?? '', coordinator, epoch, targetEpoch, members };
}

export function streamsMembers(group: DescribedGroup): AnyMember[] {
  const names = (tasks: readonly TaskIds[]): string[] =>
    tasks.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => `${subtopologyId}_${partition}`));
  return group.members.map(
    ({ memberId, instanceId, clientId, clientHost, memberEpoch, assignment, targetAssignment }) => ({
      memberId,
      instanceId,
      clientId,
      clientHost,
      epoch: memberEpoch,
      isUpgraded: null,
      assignment: partitionsOfTasks(group, assignment.activeTasks),
      targetAssignment: partitionsOfTasks(group, targetAssignment.activeTasks),
      tasks: {
        active: names(assignment.activeTasks),
        standby: names(assignment.standbyTasks),
        warmUp: names(assignment.warmupTasks),
      },
    }),
  );
}

async function isShareGroup(client: Client, group: string): Promise<boolean> {
  return (await orNull(describeShareGroup(client, group))) !== null;
}

/** A group's committed offsets, or a share group's start offsets. Throws KafkaError. */
export async function anyGroupOffsets(client: Client, group: string): Promise<readonly PartitionOffset[]> {
  if (!(await isShareGroup(client, group))) return groupOffsets(client, group);
  return (await shareGroupOffsets(client, group)).flatMap(({ topic, partition, startOffset: offset }) =>
    offset === null ? [] : { topic, partition, offset },
  );
}

/** A nonexistent group is created as a consumer group. Throws KafkaError. */
export async function setAnyGroupOffsets(
  client: Client,
  group: string,
  offsets: readonly PartitionOffset[],
): Promise<void> {
  await ((await isShareGroup(client, group)) ? setShareGroupOffsets : setGroupOffsets)(client, group, offsets);
}
