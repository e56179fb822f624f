import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { GroupMemberDescription } from '#client/groups.ts';

/** Finds the member of a group that reads a partition. */
export function assignedMembers(
  members: readonly GroupMemberDescription[],
): (of: TopicPartition) => GroupMemberDescription | undefined {
  const byPartition = new Map(
    members.flatMap((member) => member.assignment.map((each) => [partitionName(each), member] as const)),
  );
  return (of) => byPartition.get(partitionName(of));
}
