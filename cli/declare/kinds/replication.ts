/** Changes the number of replicas of topics that exist. */
import { partitionName } from '../../../client/ask-leaders.ts';
import type { Client } from '../../../client/client.ts';
import type { KnownPartition, KnownTopic } from '../../../client/cluster.ts';
import { alterReassignments, listReassignments } from '../../../client/reassignments.ts';
import { apiKey } from '../../../engine/protocol/api-table.ts';
import { CommandError } from '../../kit/command-error.ts';
import { inRequests, type Planning, type Step } from '../steps.ts';

/** A partition that is being moved counts with the replicas that it will have. */
export async function withTargetReplicas(client: Client, topics: readonly KnownTopic[]): Promise<KnownTopic[]> {
  const moves = await listReassignments(client);
  return topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((each) => {
      const move = moves.get(partitionName({ topic: topic.name, partition: each.partition }));
      return move ? { ...each, replicas: move.replicas.filter((id) => !move.removing.includes(id)) } : each;
    }),
  }));
}

export interface Placing {
  /** Of the brokers that run. */
  readonly racks: ReadonlyMap<number, string | null>;
  /** The replicas of the topic on each broker; `resized` keeps it up to date. */
  readonly loads: Map<number, number>;
}

/**
 * The replicas of a partition after some were added or removed. The leader and replicas in sync stay; other racks and
 * brokers with few replicas come first.
 */
export function resized(
  { replicas, leader, inSyncReplicas }: KnownPartition,
  count: number,
  placing: Placing,
): number[] {
  const { racks, loads } = placing;
  const isGrowing = count > replicas.length;
  const candidates = isGrowing ? [...racks.keys()] : replicas;
  const chosen = isGrowing ? [...replicas] : replicas.filter((id) => id === leader);
  for (const id of replicas) loads.set(id, (loads.get(id) ?? 0) - 1);
  while (chosen.length < count) {
    const behind = (id: number): number => Number(!inSyncReplicas.includes(id));
    const sameRack = (id: number): number => chosen.filter((other) => racks.get(other) === racks.get(id)).length;
    const load = (id: number): number => loads.get(id) ?? 0;
    const order = (a: number, b: number) =>
      behind(a) - behind(b) || sameRack(a) - sameRack(b) || load(a) - load(b) || a - b;
    chosen.push(candidates.filter((id) => !chosen.includes(id)).sort(order)[0]!);
  }
  for (const id of chosen) loads.set(id, (loads.get(id) ?? 0) + 1);
  return isGrowing ? chosen : replicas.filter((id) => chosen.includes(id));
}

export async function replicationSteps(
  { client, declared }: Planning,
  present: readonly KnownTopic[],
): Promise<Step[]> {
  const differs = ({ name, partitions }: KnownTopic): boolean => {
    const count = declared.topics.get(name)!.replication;
    return count !== undefined && partitions.some(({ replicas }) => replicas.length !== count);
  };
  if (!present.some(differs)) return [];
  const { brokers } = await client.call(apiKey.Metadata, { topics: [] });
  const racks = new Map(brokers.map(({ nodeId, rack }) => [nodeId, rack]));
  return (await withTargetReplicas(client, present)).filter(differs).map(({ name, partitions }) => {
    const count = declared.topics.get(name)!.replication!;
    const before = [...new Set(partitions.map(({ replicas }) => replicas.length))];
    if (count > racks.size && count > Math.min(...before)) {
      throw new CommandError(`topic ${name} cannot get ${count} replicas, because ${racks.size} brokers run`);
    }
    const loads = new Map<number, number>();
    for (const { replicas } of partitions) for (const id of replicas) loads.set(id, (loads.get(id) ?? 0) + 1);
    const moves = partitions
      .filter(({ replicas }) => replicas.length !== count)
      .map((each) => ({ topic: name, partition: each.partition, replicas: resized(each, count, { racks, loads }) }));
    return {
      changes: [
        { action: 'change', kind: 'topic', name, details: [`replication: ${before.join(' and ')} -> ${count}`] },
      ],
      carryOut: async () => {
        for (const some of inRequests(moves)) {
          const [refused] = await alterReassignments(client, some, true);
          if (refused !== undefined) throw new CommandError(`partition ${partitionName(refused)}: ${refused.text}`);
        }
      },
    };
  });
}
