import type { KnownPartition } from '#client/cluster.ts';
import { listReassignments, type OngoingReassignment } from '#client/reassignments.ts';
import { HttpError } from '../../../common/http-error.ts';
import type { Route } from '../../http/route.ts';
import { offsetRangeOf } from '../ends.ts';
import type { RestServices } from '../v2/topics.ts';
import type { Links } from './resources.ts';
import { type ClusterCall, clusterHandler, numberIn, topicNamed } from './services.ts';

const one = '/clusters/:cluster/topics/:topic';

/** Partitions, replicas and reassignments. */
export function partitionRoutes(services: RestServices): Route[] {
  return [
    ...replicaRoutes(services),
    ...reassignmentRoutes(services),
    {
      method: 'GET',
      path: `${one}/partitions`,
      summary: 'Partitions of a topic',
      handle: clusterHandler(services, async (request) => {
        const { name, partitions } = await topicNamed(request);
        return request.links.list(
          'KafkaPartitionList',
          ['topics', name, 'partitions'],
          partitions.map((each) => described(request, each)),
        );
      }),
    },
    {
      method: 'GET',
      path: `${one}/partitions/:partition`,
      summary: 'One partition',
      handle: clusterHandler(services, async (request) => described(request, await partition(request))),
    },
    {
      method: 'GET',
      path: `${one}/partitions/:partition/offset`,
      summary: 'The start and end offsets of a partition',
      query: { offset_type: 'string' },
      handle: clusterHandler(services, async (request) => {
        const type = request.call.text('offset_type') ?? 'earliest_and_latest';
        if (type !== 'earliest_and_latest') throw new HttpError(400, `offset_type:${type} is invalid`);
        const of = { topic: request.call.part('topic'), partition: (await partition(request)).partition };
        const [first, end] = await offsetRangeOf(request.client, of);
        const path = ['topics', of.topic, 'partitions', of.partition];
        const fields = { topic_name: of.topic, partition_id: of.partition, earliest_offset: first, latest_offset: end };
        const namePath = [...path, 'offset_type', type];
        return request.links.resource('KafkaPartitionWithOffsets', [...path, 'offset'], fields, namePath);
      }),
    },
  ];
}

const partition = async (request: ClusterCall): Promise<KnownPartition> => {
  const id = numberIn(request.call, 'partition');
  const found = (await topicNamed(request)).partitions[id];
  if (found === undefined) throw new HttpError(40403, 'This server does not host this topic-partition.');
  return found;
};

const described = ({ call, links }: ClusterCall, { partition: id, leader }: KnownPartition): object => {
  const topic = call.part('topic');
  const path = ['topics', topic, 'partitions', id];
  return links.resource('KafkaPartition', path, {
    topic_name: topic,
    partition_id: id,
    leader: links.to(...path, 'replicas', leader),
    replicas: links.to(...path, 'replicas'),
    reassignment: links.to(...path, 'reassignment'),
  });
};

export function describedReplica(links: Links, topic: string, of: KnownPartition, broker: number): object {
  return links.resource('KafkaReplica', ['topics', topic, 'partitions', of.partition, 'replicas', broker], {
    topic_name: topic,
    partition_id: of.partition,
    broker_id: broker,
    is_leader: of.leader === broker,
    is_in_sync: of.inSyncReplicas.includes(broker),
    broker: links.to('brokers', broker),
  });
}

function replicaRoutes(services: RestServices): Route[] {
  const replica = ({ call, links }: ClusterCall, of: KnownPartition, broker: number): object =>
    describedReplica(links, call.part('topic'), of, broker);
  return [
    {
      method: 'GET',
      path: `${one}/partitions/:partition/replicas`,
      summary: 'Replicas of a partition',
      handle: clusterHandler(services, async (request) => {
        const found = await partition(request);
        const path = ['topics', request.call.part('topic'), 'partitions', found.partition, 'replicas'];
        return request.links.list(
          'KafkaReplicaList',
          path,
          found.replicas.map((broker) => replica(request, found, broker)),
        );
      }),
    },
    {
      method: 'GET',
      path: `${one}/partitions/:partition/replicas/:broker`,
      summary: 'One replica',
      handle: clusterHandler(services, async (request) => {
        const found = await partition(request);
        const broker = numberIn(request.call, 'broker');
        if (!found.replicas.includes(broker)) throw new HttpError(404, `Broker ${broker} has no replica.`);
        return replica(request, found, broker);
      }),
    },
  ];
}

function reassignmentRoutes(services: RestServices): Route[] {
  const described = ({ links }: ClusterCall, { topic, partition, adding, removing }: OngoingReassignment): object =>
    links.resource('KafkaReassignment', ['topics', topic, 'partitions', partition, 'reassignment'], {
      topic_name: topic,
      partition_id: partition,
      adding_replicas: adding,
      removing_replicas: removing,
      replicas: links.to('topics', topic, 'partitions', partition, 'replicas'),
    });
  const list = (isMeant: (moved: OngoingReassignment, topic: string) => boolean) =>
    clusterHandler(services, async (request) => {
      const topic = request.call.part('topic') || '-';
      const moved = [...(await listReassignments(request.client)).values()].filter((each) => isMeant(each, topic));
      const path = ['topics', topic, 'partitions', '-', 'reassignment'];
      return request.links.list(
        'KafkaReassignmentList',
        path,
        moved.map((each) => described(request, each)),
      );
    });
  return [
    {
      method: 'GET',
      path: '/clusters/:cluster/topics/-/partitions/-/reassignment',
      summary: 'All partitions that are being reassigned',
      handle: list(() => true),
    },
    {
      method: 'GET',
      path: `${one}/partitions/-/reassignment`,
      summary: 'Partitions of a topic that are being reassigned',
      handle: list((moved, topic) => moved.topic === topic),
    },
    {
      method: 'GET',
      path: `${one}/partitions/:partition/reassignment`,
      summary: 'The reassignment of a partition',
      handle: clusterHandler(services, async (request) => {
        const name = `${request.call.part('topic')}-${numberIn(request.call, 'partition')}`;
        const moved = (await listReassignments(request.client)).get(name);
        if (moved === undefined) throw new HttpError(404, `Partition ${name} is not being reassigned.`);
        return described(request, moved);
      }),
    },
  ];
}
