import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import {
  describeGroup,
  type GroupDescription,
  type GroupMemberDescription,
  type GroupOffset,
  groupOffsets,
} from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { HttpError } from '../../../common/http-error.ts';
import type { Route } from '../../http/route.ts';
import { assignedMembers } from '../../shared/assigned-members.ts';
import type { RestServices } from '../v2/topics.ts';
import { type ClusterCall, clusterHandler, numberIn } from './services.ts';

const one = '/clusters/:cluster/consumer-groups/:group';
const assignments = `${one}/consumers/:consumer/assignments`;

/** Consumer groups, their members, and their lags. */
export function groupRoutes(services: RestServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/clusters/:cluster/consumer-groups',
      summary: 'All consumer groups',
      handle: clusterHandler(services, async (request) => {
        const names = (await request.client.admin.listGroups()).visible.filter(
          ({ protocolType }) => protocolType === 'consumer' || protocolType === '',
        );
        const groups = await Promise.all(names.map(({ groupId }) => describeGroup(request.client, groupId)));
        return request.links.list(
          'KafkaConsumerGroupList',
          ['consumer-groups'],
          groups.map((each) => describedGroup(request, each)),
        );
      }),
    },
    {
      method: 'GET',
      path: one,
      summary: 'One consumer group',
      handle: clusterHandler(services, async (request) => describedGroup(request, await group(request))),
    },
    ...memberRoutes(services),
    ...lagRoutes(services),
  ];
}

function group(request: ClusterCall): Promise<GroupDescription> {
  return describeGroup(request.client, request.call.part('group'));
}

function memberRoutes(services: RestServices): Route[] {
  const member = async (request: ClusterCall): Promise<GroupMemberDescription> => {
    const found = (await group(request)).members.find(({ memberId }) => memberId === request.call.part('consumer'));
    if (found === undefined) throw new HttpError(404, `Consumer ${request.call.part('consumer')} cannot be found.`);
    return found;
  };
  return [
    {
      method: 'GET',
      path: `${one}/consumers`,
      summary: 'Members of a group',
      handle: clusterHandler(services, async (request) => {
        const { group: id, members } = await group(request);
        return request.links.list(
          'KafkaConsumerList',
          ['consumer-groups', id, 'consumers'],
          members.map((each) => describedMember(request, id, each)),
        );
      }),
    },
    {
      method: 'GET',
      path: `${one}/consumers/:consumer`,
      summary: 'One member',
      handle: clusterHandler(services, async (request) =>
        describedMember(request, request.call.part('group'), await member(request)),
      ),
    },
    {
      method: 'GET',
      path: assignments,
      summary: 'Partitions that a member reads',
      handle: clusterHandler(services, async (request) => {
        const { memberId, assignment } = await member(request);
        const path = ['consumer-groups', request.call.part('group'), 'consumers', memberId, 'assignments'];
        const data = assignment.map((each) => describedAssignment(request, memberId, each));
        return request.links.list('KafkaConsumerAssignmentList', path, data);
      }),
    },
    {
      method: 'GET',
      path: `${assignments}/:topic/partitions/:partition`,
      summary: 'A partition that a member reads',
      handle: clusterHandler(services, async (request) => {
        const { memberId, assignment } = await member(request);
        const [topic, partition] = [request.call.part('topic'), numberIn(request.call, 'partition')];
        const found = assignment.find((each) => each.topic === topic && each.partition === partition);
        if (found === undefined) throw new HttpError(404, `Consumer assignment ${topic}-${partition} cannot be found.`);
        return describedAssignment(request, memberId, found);
      }),
    },
  ];
}

function describedAssignment(
  { call, links }: ClusterCall,
  consumer: string,
  { topic, partition }: TopicPartition,
): object {
  const group = call.part('group');
  const place = [topic, 'partitions', partition] as const;
  const path = ['consumer-groups', group, 'consumers', consumer, 'assignments', ...place];
  return links.resource('KafkaConsumerAssignment', path, {
    consumer_group_id: group,
    consumer_id: consumer,
    topic_name: topic,
    partition_id: partition,
    partition: links.to('topics', ...place),
    lag: links.to('consumer-groups', group, 'lags', ...place),
  });
}

/**
 * Committed offsets briefly outlive their topics. Skip those, because the client would keep retrying an unknown topic.
 */
async function withoutDeleted(client: Client, committed: readonly GroupOffset[]): Promise<GroupOffset[]> {
  const names = new Set(committed.map(({ topic }) => topic));
  if (names.size === 0) return [];
  const request = { topics: [...names].map((name) => ({ name })), allowAutoTopicCreation: false };
  const { topics } = await client.call(apiKey.Metadata, request);
  for (const { name, errorCode: code } of topics) {
    if (code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) names.delete(name ?? '');
  }
  return committed.filter(({ topic }) => names.has(topic));
}

interface Lag extends TopicPartition {
  readonly current: number;
  readonly end: number;
  readonly member: GroupMemberDescription | undefined;
}

async function lagsOf({ client, call }: ClusterCall): Promise<Lag[]> {
  const group = call.part('group');
  const [all, { members }] = await Promise.all([groupOffsets(client, group), describeGroup(client, group)]);
  const committed = await withoutDeleted(client, all);
  const ends = await client.admin.tryOffsets(
    committed.map(({ topic, partition }) => ({ topic, partition, at: 'latest' })),
  );
  const memberOf = assignedMembers(members);
  return committed.flatMap(({ topic, partition, offset }, index) => {
    const end = ends[index]!;
    // The topic was deleted a moment ago.
    if (end instanceof KafkaError && end.code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) return [];
    if (!('offset' in end)) throw end;
    return { topic, partition, current: offset, end: end.offset, member: memberOf({ topic, partition }) };
  });
}

function largestFirst(a: Lag, b: Lag): number {
  const byPartition = a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;
  return b.end - b.current - (a.end - a.current) || byPartition;
}

function lagRoutes(services: RestServices): Route[] {
  const described = ({ call, links }: ClusterCall, { topic, partition, current, end, member }: Lag): object => {
    const group = call.part('group');
    return links.resource('KafkaConsumerLag', ['consumer-groups', group, 'lags', topic, 'partitions', partition], {
      consumer_group_id: group,
      topic_name: topic,
      partition_id: partition,
      consumer_id: member?.memberId ?? '',
      instance_id: member?.instanceId ?? null,
      client_id: member?.clientId ?? '',
      current_offset: current,
      log_end_offset: end,
      lag: end - current,
    });
  };
  return [
    {
      method: 'GET',
      path: `${one}/lags`,
      summary: 'The lag of a group, by partition',
      handle: clusterHandler(services, async (request) => {
        const lags = (await lagsOf(request)).sort(largestFirst).map((lag) => described(request, lag));
        return request.links.list(
          'KafkaConsumerLagList',
          ['consumer-groups', request.call.part('group'), 'lags'],
          lags,
        );
      }),
    },
    {
      method: 'GET',
      path: `${one}/lags/:topic/partitions/:partition`,
      summary: 'The lag of a group in one partition',
      handle: clusterHandler(services, async (request) => {
        const [topic, partition] = [request.call.part('topic'), numberIn(request.call, 'partition')];
        const lag = (await lagsOf(request)).find((each) => each.topic === topic && each.partition === partition);
        if (lag === undefined) throw new HttpError(404, 'The group has committed no offset for this partition.');
        return described(request, lag);
      }),
    },
    {
      method: 'GET',
      path: `${one}/lag-summary`,
      summary: 'The largest lag of a group, and the sum of all',
      handle: clusterHandler(services, async (request) => {
        const group = request.call.part('group');
        const lags = await lagsOf(request);
        const largest = lags.toSorted(largestFirst)[0];
        if (largest === undefined) throw new HttpError(404, `Consumer group ${group} has committed no offsets.`);
        return request.links.resource('KafkaConsumerGroupLagSummary', ['consumer-groups', group, 'lag-summary'], {
          consumer_group_id: group,
          max_lag_consumer_id: largest.member?.memberId ?? '',
          max_lag_instance_id: largest.member?.instanceId ?? null,
          max_lag_client_id: largest.member?.clientId ?? '',
          max_lag_topic_name: largest.topic,
          max_lag_partition_id: largest.partition,
          max_lag: largest.end - largest.current,
          total_lag: lags.reduce((sum, { end, current }) => sum + end - current, 0),
          max_lag_consumer: request.links.to('consumer-groups', group, 'consumers', largest.member?.memberId ?? ''),
          max_lag_partition: request.links.to('topics', largest.topic, 'partitions', largest.partition),
        });
      }),
    },
  ];
}

function describedGroup(
  { links }: ClusterCall,
  { group, state, assignor, coordinator, epoch, members }: GroupDescription,
): object {
  return links.resource('KafkaConsumerGroup', ['consumer-groups', group], {
    consumer_group_id: group,
    is_simple: assignor === '' && state === 'Empty',
    partition_assignor: assignor,
    state: state.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase(),
    type: epoch === null ? 'CLASSIC' : 'CONSUMER',
    is_mixed_consumer_group: members.some(({ isUpgraded }) => isUpgraded === false),
    coordinator: links.to('brokers', coordinator.nodeId),
    consumers: links.to('consumer-groups', group, 'consumers'),
    lag_summary: links.to('consumer-groups', group, 'lag-summary'),
  });
}

function describedMember(
  { links }: ClusterCall,
  group: string,
  { memberId, instanceId, clientId }: GroupMemberDescription,
): object {
  return links.resource('KafkaConsumer', ['consumer-groups', group, 'consumers', memberId], {
    consumer_group_id: group,
    consumer_id: memberId,
    instance_id: instanceId,
    client_id: clientId,
    assignments: links.to('consumer-groups', group, 'consumers', memberId, 'assignments'),
  });
}
