import type { Route } from '../../http/route.ts';
import type { RestServices } from '../v2/topics.ts';
import { describedReplica } from './partitions.ts';
import { brokerNamed, type ClusterCall, clusterHandler } from './services.ts';

/** The cluster and its brokers. */
export function clusterRoutes(services: RestServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/clusters',
      summary: 'The cluster, in a list',
      handle: clusterHandler(services, (request) => ({
        kind: 'KafkaClusterList',
        metadata: { self: request.links.of().replace(/\/[^/]*$/, ''), next: null },
        data: [describedCluster(request)],
      })),
    },
    {
      method: 'GET',
      path: '/clusters/:cluster',
      summary: 'The cluster',
      handle: clusterHandler(services, describedCluster),
    },
    {
      method: 'GET',
      path: '/clusters/:cluster/brokers',
      summary: 'The brokers',
      handle: clusterHandler(services, (request) =>
        request.links.list(
          'KafkaBrokerList',
          ['brokers'],
          request.cluster.brokers.map((each) => describedBroker(request, each)),
        ),
      ),
    },
    {
      method: 'GET',
      path: '/clusters/:cluster/brokers/:broker',
      summary: 'One broker',
      handle: clusterHandler(services, (request) => describedBroker(request, brokerNamed(request))),
    },
    {
      method: 'GET',
      path: '/clusters/:cluster/brokers/:broker/partition-replicas',
      summary: 'The replicas on a broker',
      handle: clusterHandler(services, async (request) => {
        const { client, links } = request;
        const broker = brokerNamed(request).brokerId;
        const topics = (await client.admin.listTopics()).visible.toSorted((a, b) => (a.name < b.name ? -1 : 1));
        const replicas = topics.flatMap(({ name: topic, partitions }) =>
          partitions
            .filter((partition) => partition.replicas.includes(broker))
            .map((partition) => describedReplica(links, topic, partition, broker)),
        );
        return links.list('KafkaReplicaList', ['brokers', broker, 'partition-replicas'], replicas);
      }),
    },
  ];
}

function describedCluster({ links, cluster }: ClusterCall): object {
  return links.resource('KafkaCluster', [], {
    controller: links.to('brokers', cluster.controllerId),
    acls: links.to('acls'),
    brokers: links.to('brokers'),
    broker_configs: links.to('broker-configs'),
    consumer_groups: links.to('consumer-groups'),
    topics: links.to('topics'),
    partition_reassignments: links.to('topics', '-', 'partitions', '-', 'reassignment'),
  });
}

function describedBroker({ links }: ClusterCall, broker: ClusterCall['cluster']['brokers'][number]): object {
  const { brokerId, host, port, rack } = broker;
  return links.resource('KafkaBroker', ['brokers', brokerId], {
    broker_id: brokerId,
    host,
    port,
    rack,
    configs: links.to('brokers', brokerId, 'configs'),
    partition_replicas: links.to('brokers', brokerId, 'partition-replicas'),
  });
}
