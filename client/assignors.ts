import type { TopicPartition } from './cluster.ts';

export interface Subscriber {
  readonly memberId: string;
  /** Of a static member: it keeps its place in the order when it comes back with another member id. */
  readonly instanceId: string | null;
  readonly topics: readonly string[];
}

/** Partitions by member id. */
export type PartitionsByMember = ReadonlyMap<string, readonly TopicPartition[]>;
/** Partition counts by topic; topics that do not exist are absent. */
export type PartitionCounts = ReadonlyMap<string, number>;

/** Named as by Apache Kafka's consumers, which deal partitions out in the same way. */
export const assignors = { range, roundrobin } as const;
export type AssignorName = keyof typeof assignors;

function inOrder(subscribers: readonly Subscriber[]): Subscriber[] {
  const nameOf = ({ instanceId, memberId }: Subscriber): string => instanceId ?? memberId;
  // Static members come first, as with Apache Kafka.
  return subscribers.toSorted((a, b) => {
    if ((a.instanceId === null) !== (b.instanceId === null)) return a.instanceId === null ? 1 : -1;
    return nameOf(a) < nameOf(b) ? -1 : 1;
  });
}

/** Each topic's partitions in rows as long as each other, or one longer for the first members. */
function range(subscribers: readonly Subscriber[], counts: PartitionCounts): PartitionsByMember {
  const members = inOrder(subscribers);
  const assignment = new Map(members.map(({ memberId }) => [memberId, [] as TopicPartition[]]));
  for (const [topic, count] of counts) {
    const subscribed = members.filter(({ topics }) => topics.includes(topic));
    const [min, longer] = [Math.floor(count / subscribed.length), count % subscribed.length];
    let partition = 0;
    for (const [index, { memberId }] of subscribed.entries()) {
      const end = partition + min + (index < longer ? 1 : 0);
      for (; partition < end; partition++) assignment.get(memberId)!.push({ topic, partition });
    }
  }
  return assignment;
}

/** All partitions of all topics to one member after the other; those that did not subscribe to the topic are passed over. */
function roundrobin(subscribers: readonly Subscriber[], counts: PartitionCounts): PartitionsByMember {
  const members = inOrder(subscribers);
  const assignment = new Map(members.map(({ memberId }) => [memberId, [] as TopicPartition[]]));
  let turn = 0;
  for (const [topic, count] of [...counts].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (!members.some(({ topics }) => topics.includes(topic))) continue;
    for (let partition = 0; partition < count; partition++) {
      while (!members[turn % members.length]!.topics.includes(topic)) turn++;
      assignment.get(members[turn++ % members.length]!.memberId)!.push({ topic, partition });
    }
  }
  return assignment;
}
