import type { Client } from '#client/client.ts';
import type { KnownPartition, KnownTopic } from '#client/cluster.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import type { Producer } from '#client/producer.ts';
import { HttpError } from '../../../common/http-error.ts';
import { type Call, type Route, withBody } from '../../http/route.ts';
import type { Payloads } from '../../shared/payloads.ts';
import { embeddedFormats, maxProduceBytes } from '../embedded.ts';
import { offsetRangeOf } from '../ends.ts';
import type { LastingClient } from './consumers.ts';
import { contentTypeOf } from './content-type.ts';
import { produce, production } from './produce.ts';

export interface RestServices {
  readonly client: () => Promise<Client>;
  readonly lastingClient: () => Promise<LastingClient>;
  readonly producer: () => Promise<Producer>;
  readonly payloads: Payloads;
}

/** The content type selects the format of keys and values. */
const bodyTypes = embeddedFormats.map(contentTypeOf);

/** Routes for topics, partitions and producing. */
export function topicRoutes(services: RestServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/topics',
      summary: 'Names of all topics',
      handle: async () => (await (await services.client()).admin.listTopics()).visible.map(({ name }) => name),
    },
    {
      method: 'GET',
      path: '/topics/:topic',
      summary: 'A topic with its configuration and partitions',
      handle: async (call) => {
        const { name, partitions } = await findTopic(services, call);
        const client = await services.client();
        const [configs] = await describeConfigs(client, [{ type: resourceType.topic, name }]);
        const values = Object.fromEntries(configs!.map((config) => [config.name, config.value]));
        return { name, configs: values, partitions: partitions.map(describedPartition) };
      },
    },
    withBody(production, {
      method: 'POST',
      path: '/topics/:topic',
      summary: 'Writes records to a topic',
      bodyTypes,
      maxBodyBytes: maxProduceBytes,
      handle: (call) => produce(services, call),
    }),
    ...partitionRoutes(services),
    {
      method: 'GET',
      path: '/brokers',
      summary: 'Ids of the brokers',
      handle: async () => ({ brokers: await (await services.client()).admin.nodes() }),
    },
  ];
}

function partitionRoutes(services: RestServices): Route[] {
  const partition = async (call: Call): Promise<KnownPartition> => {
    const found = (await findTopic(services, call)).partitions[partitionOf(call)];
    if (found === undefined) throw new HttpError(40402, 'Partition not found.');
    return found;
  };
  return [
    {
      method: 'GET',
      path: '/topics/:topic/partitions',
      summary: 'Partitions of a topic',
      handle: async (call) => (await findTopic(services, call)).partitions.map(describedPartition),
    },
    {
      method: 'GET',
      path: '/topics/:topic/partitions/:partition',
      summary: 'One partition',
      handle: async (call) => describedPartition(await partition(call)),
    },
    withBody(production, {
      method: 'POST',
      path: '/topics/:topic/partitions/:partition',
      summary: 'Writes records to one partition',
      bodyTypes,
      maxBodyBytes: maxProduceBytes,
      handle: (call) => produce(services, call, partitionOf(call)),
    }),
    {
      method: 'GET',
      path: '/topics/:topic/partitions/:partition/offsets',
      summary: 'The start and end offsets of a partition',
      handle: async (call) => {
        const of = { topic: call.part('topic'), partition: (await partition(call)).partition };
        const [first, end] = await offsetRangeOf(await services.client(), of);
        return { beginning_offset: first, end_offset: end };
      },
    },
  ];
}

async function findTopic({ client }: RestServices, call: Call): Promise<KnownTopic> {
  return (await client()).admin.topic(call.part('topic'));
}

function partitionOf(call: Call): number {
  const text = call.part('partition');
  if (!/^\d{1,9}$/.test(text)) throw new HttpError(40402, 'Partition not found.');
  return Number(text);
}

function describedPartition({ partition, leader, replicas, inSyncReplicas }: KnownPartition) {
  const described = replicas.map((broker) => {
    return { broker, leader: broker === leader, in_sync: inSyncReplicas.includes(broker) };
  });
  return { partition, leader, replicas: described };
}
