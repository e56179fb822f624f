import { noOwner, PartitionOwners } from './partition-owners.ts';
import type { AssignedPartitions, AssignmentTask } from './types.ts';

/**
 * Assigns partitions to members that all subscribe to the same topics. Each member keeps its partitions up to its
 * quota. Members below their quota then get the remaining partitions in order, starting with the unowned ones.
 */
export function assignHomogeneous(task: AssignmentTask, topicIds: readonly string[]): Map<string, AssignedPartitions> {
  const places = new PartitionOwners(task, topicIds);
  const { sizes } = places;
  const quotas = quotasOf(places);
  const free = freePartitions(places, quotas);
  let next = 0;
  for (const [member, quota] of quotas.entries()) {
    for (let room = quota - sizes[member]!; room > 0; room--) {
      places.give(free[next]!, member);
      next += 1;
    }
  }
  return places.assignments();
}

/**
 * If the partitions do not divide evenly, the extra ones go first to members that already have an extra one, and then
 * to the last members.
 */
function quotasOf({ sizes, count }: PartitionOwners): Int32Array {
  const min = Math.floor(count / sizes.length);
  let longer = count % sizes.length;
  return sizes.map((size, member) => {
    const isLonger = longer > 0 && (size > min || sizes.length - member <= longer);
    if (isLonger) longer -= 1;
    return isLonger ? min + 1 : min;
  });
}

/** Partitions without an owner, followed by those that members must give away. */
function freePartitions({ owners, sizes }: PartitionOwners, quotas: Int32Array): number[] {
  const free: number[] = [];
  const surplus = new Map<number, number[]>();
  for (const [member, quota] of quotas.entries()) if (sizes[member]! > quota) surplus.set(member, []);
  const kept = new Int32Array(sizes.length);
  for (const [partition, owner] of owners.entries()) {
    if (owner === noOwner) free.push(partition);
    else if (kept[owner]! < quotas[owner]!) kept[owner]! += 1;
    else surplus.get(owner)!.push(partition);
  }
  for (const partitions of surplus.values()) for (const partition of partitions) free.push(partition);
  return free;
}
