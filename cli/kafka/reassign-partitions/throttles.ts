/** Reassignment throttles (KIP-73, KIP-113): rates in broker configs, and throttled replicas in topic configs. */
import { alterConfigs } from '#client/alter-configs.ts';
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { resourceType } from '#client/describe-configs.ts';
import type { OngoingReassignment } from '#client/reassignments.ts';
import { throttledLists, throttledRates } from '#features/common/throttle-configs.ts';
import { replicasOf } from './directories.ts';
import type { PartitionAssignment } from './plan.ts';

const directoryRate = 'replica.alter.log.dirs.io.max.bytes.per.second';

/** The brokers that a partition is read from during its reassignment, and those that it is replicated to. */
interface Move extends TopicPartition {
  readonly from: readonly number[];
  readonly to: readonly number[];
}

/** The ongoing moves plus those in the plan. */
function allMoves(
  ongoing: ReadonlyMap<string, OngoingReassignment>,
  plan: readonly PartitionAssignment[],
  current: readonly PartitionAssignment[],
): Move[] {
  const moves = new Map<string, Move>();
  for (const [name, { topic, partition, replicas, adding }] of ongoing) {
    moves.set(name, { topic, partition, from: replicas.filter((id) => !adding.includes(id)), to: adding });
  }
  for (const [index, { topic, partition, replicas }] of plan.entries()) {
    const name = partitionName({ topic, partition });
    const from = moves.get(name)?.from ?? current[index]!.replicas;
    moves.set(name, { topic, partition, from, to: replicas.filter((id) => !from.includes(id)) });
  }
  return [...moves.values()];
}

/**
 * Throttles moves between brokers. Throws KafkaError.
 *
 * @param current the current assignments, in plan order.
 */
export async function throttleMoves(
  client: Client,
  ongoing: ReadonlyMap<string, OngoingReassignment>,
  plan: readonly PartitionAssignment[],
  current: readonly PartitionAssignment[],
  bytesPerSecond: number,
): Promise<void> {
  const moves = allMoves(ongoing, plan, current);
  for (const [topic, own] of Map.groupBy(moves, (move) => move.topic)) {
    const set = new Map([
      [throttledLists.from, replicaList(own.map(({ partition, from }) => ({ topic, partition, replicas: from })))],
      [throttledLists.to, replicaList(own.map(({ partition, to }) => ({ topic, partition, replicas: to })))],
    ]);
    await alterConfigs(client, { type: resourceType.topic, name: topic }, { set });
  }
  const set = new Map(throttledRates.map((rate) => [rate, String(bytesPerSecond)]));
  await alterBrokers(client, new Set(moves.flatMap(({ from, to }) => [...from, ...to])), { set });
}

/** `0:1,0:2,1:1`: partitions with their brokers. */
function replicaList(partitions: Parameters<typeof replicasOf>[0]): string {
  const replicas = replicasOf(partitions).sort((a, b) => a.partition - b.partition || a.broker - b.broker);
  return replicas.map(({ partition, broker }) => `${partition}:${broker}`).join(',');
}

/** Throttles moves between log directories. Throws KafkaError. */
export async function throttleDirectories(
  client: Client,
  brokers: Iterable<number>,
  bytesPerSecond: number,
): Promise<void> {
  await alterBrokers(client, brokers, { set: new Map([[directoryRate, String(bytesPerSecond)]]) });
}

/** Removes all throttles from the live brokers, and from the plan's brokers and topics. Throws KafkaError. */
export async function clearThrottles(
  client: Client,
  plan: readonly PartitionAssignment[],
  say: (line: string) => void,
): Promise<void> {
  const brokers = new Set([...(await client.admin.nodes()), ...plan.flatMap(({ replicas }) => replicas)]);
  const ids = [...brokers].sort((a, b) => a - b);
  say(`Clearing broker-level throttles on broker${ids.length === 1 ? '' : 's'} ${ids.join(',')}`);
  await alterBrokers(client, ids, { remove: [...throttledRates, directoryRate] });
  const topics = [...new Set(plan.map(({ topic }) => topic))];
  say(`Clearing topic-level throttles on topic${topics.length === 1 ? '' : 's'} ${topics.join(',')}`);
  for (const name of topics) {
    await alterConfigs(
      client,
      { type: resourceType.topic, name },
      { remove: [throttledLists.from, throttledLists.to] },
    );
  }
}

async function alterBrokers(
  client: Client,
  brokers: Iterable<number>,
  changes: Parameters<typeof alterConfigs>[2],
): Promise<void> {
  for (const id of brokers) await alterConfigs(client, { type: resourceType.broker, name: String(id) }, changes);
}
