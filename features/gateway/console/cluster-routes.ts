import type { Client } from '#client/client.ts';
import { mayDescribeCluster } from '#client/permitted.ts';
import { describeMembers } from '#client/quorum.ts';
import { listReassignments } from '#client/reassignments.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { countUnderReplicated } from '#client/under-replicated.ts';
import type { Route } from '../http/route.ts';
import { clientAllowedTo } from './cluster-access.ts';
import type { ConsoleServices } from './services.ts';
import { replicaSizes } from './sizes.ts';

/** The console's views of nodes and reassignments. */
export function clusterRoutes({ client, traffic, version }: ConsoleServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/console/api/overview',
      summary: 'Nodes, quorum, and the health of partitions',
      handle: async () => ({ version, ...(await overview(await client())) }),
    },
    {
      method: 'GET',
      path: '/console/api/traffic',
      summary: 'Throughput and latency of this node in the last hour',
      handle: async () => {
        await clientAllowedTo('Describe', { client });
        return traffic;
      },
    },
    {
      method: 'GET',
      path: '/console/api/reassignments',
      summary: 'Ongoing partition reassignments, with the progress of each new replica',
      handle: async () => reassignments(await client()),
    },
  ];
}

async function overview(client: Client): Promise<object> {
  const cluster = await registeredBrokers(client);
  const isQuorumDenied = !(await mayDescribeCluster(client));
  const [quorum, { visible: topics }] = await Promise.all([
    isQuorumDenied ? [] : describeMembers((key, request) => client.call(key, request)),
    client.admin.listTopics(),
  ]);
  const partitions = topics.flatMap((topic) => topic.partitions);
  const roles = new Map(quorum.map(({ id, role }) => [id, role]));
  const nodes = (areFenced: boolean) =>
    cluster.brokers
      .filter(({ isFenced }) => isFenced === areFenced)
      .map(({ brokerId, host, port, rack }) => ({
        id: brokerId,
        address: `${host}:${port}`,
        rack,
        controller: roles.get(brokerId) ?? null,
        leads: partitions.filter(({ leader }) => leader === brokerId).length,
        replicas: partitions.filter(({ replicas }) => replicas.some((each) => each === brokerId)).length,
      }));
  return {
    clusterId: cluster.clusterId,
    nodes: nodes(false),
    downNodes: nodes(true),
    quorum: quorum.map(({ id, role, lag }) => ({ id, role, lag })),
    ...(isQuorumDenied && { isQuorumDenied }),
    topics: topics.length,
    partitions: partitions.length,
    outOfSync: [...(await countUnderReplicated(client, topics)).values()].reduce((sum, count) => sum + count, 0),
    leaderless: partitions.filter(({ leader }) => leader < 0).length,
  };
}

async function reassignments(client: Client): Promise<object[]> {
  const moving = [...(await listReassignments(client)).values()];
  if (moving.length === 0) return [];
  const topics = [...Map.groupBy(moving, ({ topic }) => topic)].map(([topic, own]) => {
    return { topic, partitions: own.map(({ partition }) => partition) };
  });
  const sizes = await replicaSizes(client, topics);
  return moving.map(({ topic, partition, replicas, adding, removing }) => {
    const own = sizes.filter((each) => each.topic === topic && each.partition === partition);
    const whole = Math.max(0, ...own.map(({ bytes }) => bytes));
    const copied = own
      .filter(({ broker }) => adding.includes(broker))
      .map(({ broker, bytes }) => {
        return { broker, share: whole === 0 ? 1 : Math.min(1, bytes / whole) };
      });
    return { topic, partition, replicas, adding, removing, copied, bytes: whole };
  });
}
