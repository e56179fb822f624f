import { transactionTopic } from '#engine/broker/transaction-requests.ts';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { ProcessLife } from '../world/process-life.ts';
import { type AdminClient, clientNodeId } from './admin-client.ts';
import { GroupClient } from './group-client.ts';
import { PartitionLeaders } from './partition-leaders.ts';
import { ProcessConnections } from './process-connections.ts';
import { PartitionMoves } from './reassignments.ts';
import { storeId } from './stored-ids.ts';
import type { ClientAccess, TransactionWorld } from './transaction-world.ts';

/** Only this client ID may write to internal topics. */
const adminClientId = '__admin_client';
/** Lower numbers belong to other clients on the same machine, and higher ones to producers. */
const firstLife = 9_000;

/** Adapts a cluster of complete brokers for transactional clients. */
export function transactionWorldOf(cluster: Cluster, client: AdminClient): TransactionWorld {
  const { world, setup, network } = cluster;
  // Without transactions, this must not change the random numbers that other components draw.
  const moves = setup.transactions === 0 ? null : new PartitionMoves(cluster, client, world.chance());
  const random = setup.transactions === 0 ? new SeededRandom(0) : world.chance();
  let lives = firstLife;
  const prepare = async (transactionalId: string): Promise<boolean> => {
    if (random.oneIn(2)) return true;
    const connections = new ProcessConnections(cluster, new ProcessLife(clientNodeId, ++lives), random, adminClientId);
    const isStored = await storeId({ connections }, random, transactionalId, setup.groupPartitions);
    if (!isStored) return false;
    moves?.act(transactionTopic, partitionOfGroup(transactionalId, setup.groupPartitions));
    await connections.sleep(setup.timeScale * 500);
    world.coverage.count('a producer id has few epochs left');
    return true;
  };
  return {
    world,
    setup,
    ways: (life: ProcessLife, random: SeededRandom, clientId: string, groupId: string): ClientAccess => ({
      connections: new ProcessConnections(cluster, life, random, clientId),
      leaders: new PartitionLeaders(cluster, random),
      group: new GroupClient(cluster, life, random, groupId, clientId),
    }),
    processDied: (life) => network.processDied(life),
    prepare,
    coordinatorTerm: () => -1,
    isDeposed: () => false,
    moveLeader: (topic, partition) => moves?.act(topic, partition),
  };
}
