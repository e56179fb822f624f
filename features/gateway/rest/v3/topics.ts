import * as v from 'valibot';
import type { KnownTopic } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { aclOperation, constantOf } from '#engine/security/acl-codes.ts';
import { flag, int32, integer, text } from '../../http/jackson-shapes.ts';
import { writeJson } from '../../http/json-text.ts';
import { jsonSchemaOf } from '../../http/openapi.ts';
import { Reply, type Route, withBody } from '../../http/route.ts';
import { listOf, mapOf, object, optional, readValue, type Shape, scalar, type ValueOf } from '../../http/shapes.ts';
import type { RestServices } from '../v2/topics.ts';
import { partitionRoutes } from './partitions.ts';
import { type ClusterCall, clusterHandler, topicNamed } from './services.ts';

const one = '/clusters/:cluster/topics/:topic';
const controllerWaitMs = 30_000;

interface Assignment {
  readonly partitionIndex: number;
  readonly brokerIds: number[];
}

const partitionNumber = integer(0, 2 ** 31 - 1);
const inList = listOf(object({ partition_id: partitionNumber, broker_ids: listOf(int32) }));
const byPartition = mapOf(listOf(int32));
/** The brokers of each partition: `{"0": [1, 2]}`, or a list. `v.union` would not say which field is wrong. */
const replicas: Shape<readonly Assignment[]> = v.pipe(
  v.unknown(),
  v.transform((value) => {
    const name = 'replicas_assignments';
    const given = Array.isArray(value)
      ? readValue(inList, value, name).map((each) => [each.partition_id, each.broker_ids] as const)
      : Object.entries(readValue(byPartition, value, name));
    return given.map(([partition, brokers]) => ({
      partitionIndex: readValue(partitionNumber, partition, name),
      brokerIds: [...brokers],
    }));
  }),
  v.metadata({ anyOf: [byPartition, inList].map(jsonSchemaOf) }),
);
const newTopic = object({
  topic_name: text,
  partitions_count: optional(int32),
  replication_factor: optional(int32),
  replicas_assignments: optional(replicas),
  configs: optional(listOf(object({ name: text, value: optional(scalar) }))),
  validate_only: optional(flag),
});

/** Confluent's proxy uses one spelling for a single topic and the other for the list. */
const withOperations = { include_authorized_operations: 'boolean', includeAuthorizedOperations: 'boolean' } as const;

/** Topics and their partitions. */
export function topicRoutes(services: RestServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/clusters/:cluster/topics',
      summary: 'All topics',
      query: withOperations,
      handle: clusterHandler(services, async (request) => {
        const topics = (await request.client.admin.listTopics()).visible;
        const operations = await operationsOf(request, null);
        const data = topics.map((topic) => describedTopic(request, topic, operations.get(topic.name)));
        return request.links.list('KafkaTopicList', ['topics'], data);
      }),
    },
    withBody(newTopic, {
      method: 'POST',
      path: '/clusters/:cluster/topics',
      summary: 'Creates a topic',
      handle: clusterHandler(services, createTopic),
    }),
    {
      method: 'GET',
      path: one,
      summary: 'One topic',
      query: withOperations,
      handle: clusterHandler(services, async (request) => {
        const topic = await topicNamed(request);
        const operations = await operationsOf(request, [topic.name]);
        return describedTopic(request, topic, operations.get(topic.name));
      }),
    },
    withBody(object({ partitions_count: int32 }), {
      method: 'PATCH',
      path: one,
      summary: 'Adds partitions to a topic',
      handle: clusterHandler(services, async (request) => {
        const { partitions_count: count } = await request.call.body();
        const topics = [{ name: request.call.part('topic'), count, assignments: null }];
        const body = { topics, timeoutMs: controllerWaitMs };
        const { results } = await request.client.call(apiKey.CreatePartitions, body, { controller: true });
        for (const each of results) throwIfError(each.errorCode, each.name, each.errorMessage);
        return describedTopic(request, await topicNamed(request));
      }),
    }),
    {
      method: 'DELETE',
      path: one,
      summary: 'Deletes a topic',
      handle: clusterHandler(services, async ({ call, client }) => {
        await client.admin.deleteTopic(call.part('topic'));
        return new Reply(204, null);
      }),
    },
    ...partitionRoutes(services),
  ];
}

/** The authorized operations by topic, if requested. Null `names` means all topics. */
async function operationsOf(
  { call, client }: ClusterCall,
  names: readonly string[] | null,
): Promise<ReadonlyMap<string, readonly string[]>> {
  if (!Object.keys(withOperations).some((name) => call.flag(name))) return new Map();
  const topics = names?.map((name) => ({ name })) ?? null;
  const request = { topics, allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true };
  const response = await client.call(apiKey.Metadata, request);
  return new Map(
    response.topics.map(({ name, topicAuthorizedOperations: bits }) => {
      const allowed = Object.entries(aclOperation).filter(([, code]) => (bits & (1 << code)) !== 0);
      return [name ?? '', allowed.map(([operation]) => constantOf(operation))];
    }),
  );
}

async function createTopic(request: ClusterCall<ValueOf<typeof newTopic>>): Promise<Reply> {
  const { client, links } = request;
  const { topic_name: name, configs = [], validate_only: validateOnly = false, ...given } = await request.call.body();
  const { replicas_assignments: assignments = [] } = given;
  const isPlaced = assignments.length > 0;
  const topic = {
    name,
    numPartitions: isPlaced ? -1 : (given.partitions_count ?? -1),
    replicationFactor: isPlaced ? -1 : (given.replication_factor ?? -1),
    assignments: [...assignments],
    configs: configs.map((config) => ({ name: config.name, value: config.value ?? null })),
  };
  const body = { topics: [topic], timeoutMs: controllerWaitMs, validateOnly };
  const { topics } = await client.call(apiKey.CreateTopics, body, { controller: true });
  for (const each of topics) throwIfError(each.errorCode, `topic ${name}`, each.errorMessage);
  const { numPartitions, replicationFactor } = topics[0]!;
  const described = topicResource(request, { name, isInternal: false, numPartitions, replicationFactor });
  const headers = { 'Content-Type': 'application/json', Location: links.of('topics', name) };
  return new Reply(validateOnly ? 200 : 201, writeJson(described), headers);
}

function describedTopic(
  request: ClusterCall,
  { name, isInternal, partitions }: KnownTopic,
  operations: readonly string[] = [],
): object {
  const counts = { numPartitions: partitions.length, replicationFactor: partitions[0]?.replicas.length ?? 0 };
  return topicResource(request, { name, isInternal, ...counts }, operations);
}

interface TopicInfo {
  readonly name: string;
  readonly isInternal: boolean;
  readonly numPartitions: number;
  readonly replicationFactor: number;
}

function topicResource(
  { links }: ClusterCall,
  { name, isInternal, numPartitions, replicationFactor }: TopicInfo,
  operations: readonly string[] = [],
): object {
  return links.resource('KafkaTopic', ['topics', name], {
    topic_name: name,
    is_internal: isInternal,
    replication_factor: replicationFactor,
    partitions_count: numPartitions,
    partitions: links.to('topics', name, 'partitions'),
    configs: links.to('topics', name, 'configs'),
    partition_reassignments: links.to('topics', name, 'partitions', '-', 'reassignment'),
    authorized_operations: operations,
  });
}
