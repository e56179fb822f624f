import { isOfEarlierTopic } from '../../groups/offset-calls.ts';
import type { TopicDirectory } from '../../metadata/columns/topic-directory.ts';
import type { GroupMachines } from '../groups/group-machines.ts';
import type { ShardShareState } from '../share/state/shard-share-state.ts';
import type { MonitoredGroup } from './consumer-lag.ts';

export function* monitoredGroups(
  groups: GroupMachines,
  shares: ShardShareState,
  topics: TopicDirectory,
): Iterable<MonitoredGroup> {
  // Stopped groups keep their offsets for long, so they come last, and cannot use up the room of running ones.
  const stopped: MonitoredGroup[] = [];
  for (const group of coordinatedGroups(groups)) {
    if (group.members === 0 && !group.isShare) stopped.push(group);
    else yield group;
  }
  yield* sharePartitions(shares, topics);
  yield* stopped;
}

/** The groups that a shard coordinates, with their committed offsets. Share groups have none. */
function* coordinatedGroups(machines: GroupMachines): Iterable<MonitoredGroup> {
  for (const { groups, batched, offsets, topics: current } of machines.loaded()) {
    const monitored = (group: string, members: number): MonitoredGroup => {
      const topics = [...offsets.ofGroup(group)];
      const count = topics.reduce((sum, [, partitions]) => sum + partitions.size, 0);
      const positions = () =>
        topics.flatMap(([topic, partitions]) =>
          [...partitions].flatMap(([partition, stored]) =>
            stored.offset < 0 || isOfEarlierTopic(stored, topic, current)
              ? []
              : [{ topic, partition, offset: Number(stored.offset) }],
          ),
        );
      return { group, isShare: false, members, count, positions };
    };
    for (const [id, { members }] of groups) if (!batched.has(id)) yield monitored(id, members.size);
    for (const [id, { type, group }] of batched)
      yield { ...monitored(id, group.members.size), isShare: type === 'share' };
  }
}

/** The share partitions whose state a shard keeps, each as a part of its group. A partition that no member has read yet has no position. */
function* sharePartitions({ machines }: ShardShareState, topics: TopicDirectory): Iterable<MonitoredGroup> {
  for (const { states } of machines.loaded()) {
    for (const { key, value } of states.values()) {
      const row = topics.findByIdUuid(key.topicId);
      if (row < 0 || value.startOffset < 0) continue;
      const finished = Math.max(0, value.deliveryCompleteCount);
      const position = { topic: topics.nameOf(row), partition: key.partition, offset: value.startOffset, finished };
      yield { group: key.groupId, isShare: true, members: null, count: 1, positions: () => [position] };
    }
  }
}
