/** Creates a run's topics, fills them for fetch loads, and deletes them afterwards. */

import pMap from 'p-map';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import type { DeleteTopicsResponse } from '#engine/protocol/generated/delete-topics-response.js';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { TestConnection } from '#test/support/clients/test-connection.ts';
import type { Batch } from './batches.ts';
import type { Topic } from './topic.ts';

const produce = { key: 0, version: 13 };
const createTopics = { key: 19, version: 7 };
const deleteTopics = { key: 20, version: 6 };
const metadata = { key: 3, version: 12 };
const listOffsets = { key: 2, version: 7 };
const latestTimestamp = -1n;

/** Creates a topic and waits until every partition has a leader. */
export async function createTopic(
  port: number,
  name: string,
  partitions: number,
  configs: Readonly<Record<string, string>> = {},
): Promise<Topic> {
  const client = await TestConnection.connect(port);
  try {
    const pairs = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
    const body = {
      topics: [{ name, numPartitions: partitions, replicationFactor: 1, assignments: [], configs: pairs }],
      timeoutMs: 30_000,
      validateOnly: false,
    };
    const { topics } = await client.call<CreateTopicsResponse>(createTopics.key, createTopics.version, body);
    if (topics[0].errorCode !== 0) throw new Error(`creating ${name}: error ${topics[0].errorCode}`);
    await waitForLeaders(client, name, partitions);
    await untilServed(client, name, partitions);
    return { name, id: topics[0].topicId, partitions };
  } finally {
    client.close();
  }
}

async function waitForLeaders(client: TestConnection, name: string, partitions: number): Promise<void> {
  const body = { topics: [{ name }], allowAutoTopicCreation: false, includeTopicAuthorizedOperations: false };
  for (let round = 0; round < 500; round++) {
    const { topics } = await client.call<MetadataResponse>(metadata.key, metadata.version, body);
    const led = topics[0].partitions.filter((one) => one.errorCode === 0 && one.leaderId >= 0);
    if (topics[0].errorCode === 0 && led.length === partitions) return;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  throw new Error(`${name} has no leaders`);
}

/** Polls each partition until it responds, because metadata names leaders before they are ready. */
async function untilServed(client: TestConnection, name: string, count: number): Promise<void> {
  for (let round = 0; round < 500; round++) {
    if ((await latestOffsets(client, name, count)).every((one) => one.errorCode === 0)) return;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  throw new Error(`${name} is not served`);
}

async function latestOffsets(client: TestConnection, name: string, count: number) {
  const partitions = Array.from({ length: count }, (_, partitionIndex) => ({
    partitionIndex,
    currentLeaderEpoch: -1,
    timestamp: latestTimestamp,
  }));
  const body = { replicaId: -1, isolationLevel: 0, topics: [{ name, partitions }] };
  const { topics } = await client.call<ListOffsetsResponse>(listOffsets.key, listOffsets.version, body);
  return topics[0].partitions;
}

/** Throws unless the end offsets of the topic's partitions add up to `expected`. */
export async function checkRecordCount(port: number, topic: Topic, expected: number): Promise<void> {
  const client = await TestConnection.connect(port);
  try {
    const partitions = await latestOffsets(client, topic.name, topic.partitions);
    const failed = partitions.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined) throw new Error(`listing the offsets of ${topic.name}: error ${failed.errorCode}`);
    const count = partitions.reduce((sum, { offset }) => sum + Number(offset), 0);
    if (count !== expected) throw new Error(`${topic.name} has ${count} records instead of ${expected}`);
  } finally {
    client.close();
  }
}

export async function deleteTopic(port: number, topic: Topic): Promise<void> {
  const client = await TestConnection.connect(port);
  try {
    const body = { topics: [{ name: null, topicId: topic.id }], timeoutMs: 30_000 };
    const { responses } = await client.call<DeleteTopicsResponse>(deleteTopics.key, deleteTopics.version, body);
    if (responses[0].errorCode !== 0) throw new Error(`deleting ${topic.name}: error ${responses[0].errorCode}`);
  } finally {
    client.close();
  }
}

/** Writes the batch to each partition several times. */
export async function fillTopic(port: number, topic: Topic, batch: Batch, batches: number): Promise<void> {
  const client = await TestConnection.connect(port);
  const write = async (index: number): Promise<void> => {
    const topicData = [{ topicId: topic.id, partitionData: [{ index, records: batch.bytes }] }];
    const { responses } = await client.call<ProduceResponse>(produce.key, produce.version, {
      acks: -1,
      timeoutMs: 30_000,
      topicData,
    });
    const [{ errorCode }] = responses[0].partitionResponses;
    if (errorCode !== 0) throw new Error(`filling ${topic.name}-${index}: error ${errorCode}`);
  };
  await pMap(Array(topic.partitions * batches).keys(), (at) => write(Math.floor(at / batches)), {
    concurrency: 8,
  }).finally(() => client.close());
}
