import { uuidToBytes } from '../../../protocol/uuid.ts';
import { noOwner, PartitionOwners } from './partition-owners.ts';
import { TopicSubscribers } from './topic-subscribers.ts';
import type { AssignedPartitions, AssignmentTask } from './types.ts';

/** Overlapping subscriptions may take many rounds to converge. Each round roughly halves the imbalance. */
const maxRounds = 16;

interface Topic {
  readonly topicId: string;
  readonly partitions: number;
  /** In ascending order. */
  readonly subscribers: number[];
}

/**
 * Assigns partitions to members with different subscriptions. Each member keeps its partitions, and the least loaded
 * get the unowned ones. Partitions then move from the most loaded members to the least loaded, as long as that improves
 * the balance.
 */
export function assignHeterogeneous(task: AssignmentTask): Map<string, AssignedPartitions> {
  const topics = topicsOf(task).sort(scarcestFirst);
  const places = new PartitionOwners(
    task,
    topics.map(({ topicId }) => topicId),
  );
  const order = new TopicSubscribers(places.sizes);
  for (const [topic, { subscribers }] of topics.entries()) {
    let isBegun = false;
    for (let partition = places.starts[topic]!; partition < places.starts[topic + 1]!; partition++) {
      if (places.owners[partition] !== noOwner) continue;
      if (!isBegun) order.begin(subscribers);
      isBegun = true;
      places.give(partition, order.nextLeastLoaded());
    }
  }
  balance(topics, places, order);
  return places.assignments();
}

function topicsOf({ members, topics }: AssignmentTask): Topic[] {
  const byId = new Map<string, Topic>();
  for (const [member, { subscribed }] of members.entries()) {
    for (const topicId of subscribed) {
      const known = byId.get(topicId);
      if (known !== undefined) known.subscribers.push(member);
      else byId.set(topicId, { topicId, partitions: topics.get(topicId)?.partitions ?? 0, subscribers: [member] });
    }
  }
  return [...byId.values()];
}

/** Topics with many partitions for few subscribers come first, because later topics can still even out the loads. */
function scarcestFirst(a: Topic, b: Topic): number {
  const byShare = b.partitions / b.subscribers.length - a.partitions / a.subscribers.length;
  if (byShare !== 0) return byShare;
  return a.subscribers.length - b.subscribers.length || compareIds(a.topicId, b.topicId);
}

/** Compares like Java's UUID, as two signed longs. */
function compareIds(a: string, b: string): number {
  const [one, other] = [a, b].map((id) => {
    const bytes = new Uint8Array(16);
    uuidToBytes(id, bytes, 0);
    return new DataView(bytes.buffer);
  }) as [DataView, DataView];
  for (const at of [0, 8]) {
    const [x, y] = [one.getBigInt64(at), other.getBigInt64(at)];
    if (x !== y) return x < y ? -1 : 1;
  }
  return 0;
}

/** Visits the topics in turn, until none has changed in a whole round. */
function balance(topics: readonly Topic[], places: PartitionOwners, order: TopicSubscribers): void {
  const shared = [...topics.keys()].filter((topic) => topics[topic]!.subscribers.length > 1);
  /** For each member, the last partition of the topic that it can give away; for each partition, the one before it. */
  const last = new Int32Array(places.sizes.length).fill(noOwner);
  const before = new Int32Array(places.count);
  let left = shared.length;
  for (let step = 0; left > 0 && step < maxRounds * shared.length; step++) {
    const topic = shared[step % shared.length]!;
    const isChanged = order.begin(topics[topic]!.subscribers) > 1 && balanceTopic(places, topic, order, last, before);
    left = isChanged ? shared.length - 1 : left - 1;
  }
}

function balanceTopic(
  places: PartitionOwners,
  topic: number,
  order: TopicSubscribers,
  last: Int32Array,
  before: Int32Array,
): boolean {
  const [start, end] = [places.starts[topic]!, places.starts[topic + 1]!];
  for (let partition = start; partition < end; partition++) {
    const owner = places.owners[partition]!;
    before[partition] = last[owner]!;
    last[owner] = partition;
  }
  const owners = places.owners.slice(start, end);
  let isChanged = false;
  for (;;) {
    const giver = order.nextMostLoaded((member) => last[member] !== noOwner);
    if (giver === -1) break;
    const taker = order.nextLeastLoaded();
    if (order.isBalanced) break;
    const partition = last[giver]!;
    last[giver] = before[partition]!;
    places.give(partition, taker);
    isChanged = true;
  }
  for (const owner of owners) last[owner] = noOwner;
  return isChanged;
}
