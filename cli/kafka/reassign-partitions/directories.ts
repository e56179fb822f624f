/** Finds and changes the log directories of replicas. */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode, errorMessage } from '#engine/protocol/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import { anyDirectory, type PartitionAssignment } from './plan.ts';

export interface Replica extends TopicPartition {
  readonly broker: number;
}

/** A replica and the path of a log directory. */
export interface DirectoryMove extends Replica {
  readonly directory: string;
}

export interface FoundDirectories {
  /** Null where the broker has no such replica, or its directory is offline. */
  readonly current: string | null;
  /** Where the replica is being moved to. */
  readonly future: string | null;
}

export function replicaName(replica: Replica): string {
  return `${partitionName(replica)}-${replica.broker}`;
}

export function replicasOf(
  partitions: readonly (TopicPartition & { readonly replicas: readonly number[] })[],
): Replica[] {
  return partitions.flatMap(({ topic, partition, replicas }) =>
    replicas.map((broker) => ({ topic, partition, broker })),
  );
}

/** The log directory moves in a plan. */
export function directoryMoves(plan: readonly PartitionAssignment[]): DirectoryMove[] {
  return plan.flatMap(({ directories, ...placed }) =>
    replicasOf([placed]).flatMap((replica, index) => {
      const directory = directories[index]!;
      return directory === anyDirectory ? [] : { ...replica, directory };
    }),
  );
}

/** Results are in replica order. Directories on unresponsive brokers are unknown. Throws KafkaError. */
export async function findDirectories(client: Client, replicas: readonly Replica[]): Promise<FoundDirectories[]> {
  const up = new Set(await client.admin.nodes());
  const current = new Map<string, string>();
  const future = new Map<string, string>();
  const byBroker = [...Map.groupBy(replicas, ({ broker }) => broker)].filter(([broker]) => up.has(broker));
  await Promise.all(
    byBroker.map(async ([broker, own]) => {
      const response = await client.call(apiKey.DescribeLogDirs, { topics: requestTopics(own) }, { node: broker });
      throwIfError(response.errorCode, `log directories of broker ${broker}`);
      for (const { logDir, topics } of response.results) {
        for (const { name: topic, partitions } of topics) {
          for (const { partitionIndex: partition, isFutureKey } of partitions) {
            (isFutureKey ? future : current).set(replicaName({ topic, partition, broker }), logDir);
          }
        }
      }
    }),
  );
  return replicas.map((replica) => {
    const name = replicaName(replica);
    return { current: current.get(name) ?? null, future: future.get(name) ?? null };
  });
}

function requestTopics(replicas: readonly Replica[]) {
  return [...Map.groupBy(replicas, ({ topic }) => topic)].map(([topic, own]) => {
    return { topic, name: topic, partitions: own.map(({ partition }) => partition) };
  });
}

/**
 * Requests the directory moves, and returns those to retry because the broker does not have the replica yet. Throws
 * CommandError if a move is rejected.
 */
export async function moveDirectories(client: Client, moves: readonly DirectoryMove[]): Promise<DirectoryMove[]> {
  const byBroker = [...Map.groupBy(moves, ({ broker }) => broker)];
  const pending = await Promise.all(
    byBroker.map(async ([broker, own]) => {
      const dirs = [...Map.groupBy(own, ({ directory }) => directory)].map(([path, there]) => {
        return { path, topics: requestTopics(there) };
      });
      const { results } = await client.call(apiKey.AlterReplicaLogDirs, { dirs }, { node: broker, isRepeatable: true });
      const codes = new Map<string, number>();
      for (const { topicName: topic, partitions } of results) {
        for (const { partitionIndex: partition, errorCode: code } of partitions) {
          codes.set(partitionName({ topic, partition }), code);
        }
      }
      return own.filter((move) => {
        const code = codes.get(partitionName(move)) ?? errorCode.UNKNOWN_SERVER_ERROR;
        if (code === errorCode.REPLICA_NOT_AVAILABLE) return true;
        if (code !== 0) throw new CommandError(`Failed to alter dir for ${replicaName(move)}: ${errorMessage(code)}`);
        return false;
      });
    }),
  );
  return pending.flat();
}
