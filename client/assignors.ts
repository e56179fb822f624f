import type { TopicPartition } from './cluster.ts';

export interface Subscriber {
  readonly memberId: string;
  /** Set for a static member, which keeps its sort position when it rejoins with a new member ID. */
  readonly instanceId: string | null;
  readonly topics: readonly string[];
}

/** Partitions by member id. */
export type PartitionsByMember = ReadonlyMap<string, readonly TopicPartition[]>;
/** Partition counts by topic; a topic that does not exist has none. */
export type PartitionCounts = ReadonlyMap<string, number>;

/** The names and results match Apache Kafka's assignors. */
export const assignors = { range, roundrobin } as const;
export type AssignorName = keyof typeof assignors;

function sortMembers(subscribers: readonly Subscriber[]): Subscriber[] {
  const nameOf = ({ instanceId, memberId }: Subscriber): string => instanceId ?? memberId;
  // Static members come first, as with Apache Kafka.
  return subscribers.toSorted((a, b) => {
    if ((a.instanceId === null) !== (b.instanceId === null)) return a.instanceId === null ? 1 : -1;
    return nameOf(a) < nameOf(b) ? -1 : 1;
  });
}

/**
 * Splits each topic into equal consecutive ranges. The first members get one extra partition if there is a remainder.
 */
function range(subscribers: readonly Subscriber[], counts: PartitionCounts): PartitionsByMember {
  const members = sortMembers(subscribers);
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

/** Assigns all partitions round-robin, skipping members that do not subscribe to the topic. */
function roundrobin(subscribers: readonly Subscriber[], counts: PartitionCounts): PartitionsByMember {
  const members = sortMembers(subscribers);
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
