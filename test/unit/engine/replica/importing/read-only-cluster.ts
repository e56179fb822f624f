import type { TopicSettings } from '#engine/replica/common/host.ts';
import {
  clusterTopic,
  ReplicaCluster,
  type ReplicaClusterOptions,
} from '../../../../support/worlds/replica-cluster.ts';

/** A partition that node 1 leads in `leaderEpoch`, and a function that overrides its settings on all nodes. */
export async function leaderInEpoch(leaderEpoch: number, options: ReplicaClusterOptions = {}) {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions: 1, ...options });
  const { controller } = cluster;
  controller.topics[0].partitions[0] = { ...cluster.state(0), leaderEpoch, partitionEpoch: 1 };
  controller.offset += 1;
  cluster.publish();
  const replicas = [...cluster.nodes.values()].map((node) => node.partition(clusterTopic, 0));
  const isReady = () => replicas.every((replica) => replica.isOpen && replica.leaderEpoch === leaderEpoch);
  await cluster.until(isReady, 'the epoch has begun');
  const usual = replicas.map(({ host, identity }) => host.settingsOf(identity.topicRow));
  const configure = (overrides: Partial<TopicSettings>): void => {
    for (const [at, replica] of replicas.entries()) {
      replica.host.settingsOf = () => ({ ...usual[at], ...overrides });
      replica.reconfigure();
    }
  };
  return { cluster, partition: replicas[0], replicas, configure };
}
