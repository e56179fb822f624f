import type { AssignedPartitions } from '../consumer/assign/types.ts';

/** The name used in `group.share.assignors` and ShareGroupDescribe. */
export const assignorName = 'simple';

export interface ShareSubscriber {
  readonly memberId: string;
  /** Topic ids. */
  readonly subscribed: readonly string[];
  /** The current target assignment. */
  readonly assignment: AssignedPartitions;
}

/** A member whose new target assignment is being built. */
interface Assignee {
  readonly before: AssignedPartitions;
  readonly target: Map<string, number[]>;
}

/** A partition, with the members that get it. */
interface PartitionAssignees {
  readonly topicId: string;
  readonly partition: number;
  readonly takers: Set<Assignee>;
}

/**
 * Assigns every partition to the same number of members: the smallest number that leaves no member without a partition.
 * The loads of members differ by one at most, and members keep their partitions where possible. If all members have the
 * same subscription, its topics are balanced together; otherwise each topic is balanced by itself. `assignable` has the
 * initialized partitions. Returns the target assignments by member id.
 */
export function assignShares(
  members: readonly ShareSubscriber[],
  assignable: AssignedPartitions,
): ReadonlyMap<string, AssignedPartitions> {
  const takers = members.map(({ assignment }): Assignee => ({ before: assignment, target: new Map() }));
  const byTopic = new Map<string, Assignee[]>();
  for (const [index, { subscribed }] of members.entries()) {
    for (const topicId of subscribed) {
      if (!byTopic.has(topicId)) byTopic.set(topicId, []);
      byTopic.get(topicId)!.push(takers[index]!);
    }
  }
  if (byTopic.values().every(({ length }) => length === takers.length)) spread(takers, [...byTopic.keys()], assignable);
  else for (const [topicId, subscribers] of byTopic) spread(subscribers, [topicId], assignable);
  return new Map(members.map(({ memberId }, index) => [memberId, takers[index]!.target]));
}

function spread(takers: readonly Assignee[], topicIds: readonly string[], assignable: AssignedPartitions): void {
  const byTopic = new Map(topicIds.map((topicId) => [topicId, partitionsOf(topicId, assignable)]));
  const places = [...byTopic.values().flatMap((some) => some.values())];
  if (places.length === 0) return;
  const sharing = Math.ceil(takers.length / places.length);
  const min = Math.floor((sharing * places.length) / takers.length);
  /** How many members still get one partition more than `min`. */
  let more = (sharing * places.length) % takers.length;
  const loads = new Map(takers.map((taker) => [taker, 0]));
  const give = (place: PartitionAssignees, taker: Assignee): void => {
    place.takers.add(taker);
    if (loads.get(taker) === min) more -= 1;
    loads.set(taker, loads.get(taker)! + 1);
  };
  // No member keeps its extra partition before all have kept their fair share.
  for (const max of [min, min + 1]) {
    for (const taker of takers) {
      for (const place of heldPartitions(taker, byTopic)) {
        if (loads.get(taker) === max || (loads.get(taker) === min && more === 0)) break;
        if (place.takers.size < sharing && !place.takers.has(taker)) give(place, taker);
      }
    }
  }
  // If partitions are shared, the min load is 1. A member below it has no partition yet, so it cannot get the same one
  // twice.
  const vacancies = places.flatMap((place) => new Array<PartitionAssignees>(sharing - place.takers.size).fill(place));
  let next = 0;
  for (let needy = takers; needy.length > 0; ) {
    needy = needy.filter((taker) => loads.get(taker)! < min);
    for (const taker of needy) give(vacancies[next++]!, taker);
  }
  const light = new Set(takers.filter((taker) => loads.get(taker) === min));
  for (const place of vacancies.slice(next)) {
    const taker = light.values().find((each) => !place.takers.has(each))!;
    light.delete(taker);
    give(place, taker);
  }
  for (const { topicId, partition, takers: all } of places) {
    for (const { target } of all) {
      if (!target.has(topicId)) target.set(topicId, []);
      target.get(topicId)!.push(partition);
    }
  }
}

function partitionsOf(topicId: string, assignable: AssignedPartitions): Map<number, PartitionAssignees> {
  return new Map(assignable.get(topicId)?.map((partition) => [partition, { topicId, partition, takers: new Set() }]));
}

/** The partitions that a member had until now. It iterates over the smaller of the two sets of topics. */
function* heldPartitions(
  { before }: Assignee,
  byTopic: ReadonlyMap<string, ReadonlyMap<number, PartitionAssignees>>,
): Iterable<PartitionAssignees> {
  for (const topicId of (before.size < byTopic.size ? before : byTopic).keys()) {
    for (const partition of before.get(topicId) ?? []) {
      const place = byTopic.get(topicId)?.get(partition);
      if (place !== undefined) yield place;
    }
  }
}
