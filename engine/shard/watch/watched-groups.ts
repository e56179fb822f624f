import type { GroupMachines } from '../groups/group-machines.ts';
import type { WatchedGroup } from './lag-finder.ts';

/** The groups that a shard coordinates, with their committed offsets. */
export function* watchedGroups(machines: GroupMachines): Iterable<WatchedGroup> {
  for (const { groups, batched, offsets } of machines.loaded()) {
    const watched = (group: string, members: number): WatchedGroup => {
      const topics = [...offsets.ofGroup(group)];
      const count = topics.reduce((sum, [, partitions]) => sum + partitions.size, 0);
      const positions = () =>
        topics.flatMap(([topic, partitions]) =>
          [...partitions].flatMap(([partition, { offset }]) =>
            offset < 0 ? [] : [{ topic, partition, offset: Number(offset) }],
          ),
        );
      return { group, isShare: false, members, count, positions };
    };
    for (const [id, { members }] of groups) if (!batched.has(id)) yield watched(id, members.size);
    for (const [id, { group }] of batched) yield watched(id, group.members.size);
  }
}
