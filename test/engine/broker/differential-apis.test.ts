/**
 * Sends the same requests to Apache Kafka and Millrace, which hold the same topics and records. The responses must
 * match in every field except IDs, ports, paths, times and the error messages for rejected records.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { DescribeProducersResponse } from '#engine/protocol/generated/describe-producers-response.js';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { batchSizeBytes } from '#engine/protocol/records/batch-view.ts';
import { useBothBrokers } from '../../support/apache/both-brokers.ts';
import { type ComparedNode, comparedNode, responseOf } from '../../support/apache/compared-node.ts';
import { smallGroups } from '../../support/apache/plain-node.ts';
import { comparable } from '../../support/apache/response-differences.ts';
import { TestConnection } from '../../support/clients/test-connection.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';
import { changingCases, differentialCases } from './differential-cases.ts';
import { severalFaults } from './several-faults.ts';

/** Set explicitly on both brokers, so that their defaults do not matter. */
const properties = {
  'auto.create.topics.enable': 'true',
  ...smallGroups,
};

const brokersFor = useBothBrokers(properties, populate);

/** Creates topics a (3 partitions, records in 0 and 1) and b (2 partitions, compacted). */
async function populate(port: number, logDirectory: string): Promise<ComparedNode> {
  const client = await TestConnection.connect(port);
  const topics = [
    { name: 'a', numPartitions: 3, replicationFactor: 1, configs: [{ name: 'retention.ms', value: '-1' }] },
    { name: 'b', numPartitions: 2, replicationFactor: 1, configs: [{ name: 'cleanup.policy', value: 'compact' }] },
  ];
  await client.call(apiKey.CreateTopics, 7, { topics, timeoutMs: 30_000 });
  const topicIds = await idsOf(client, ['a', 'b']);
  await untilServed(
    client,
    new Map([
      ['a', 3],
      ['b', 2],
    ]),
  );
  for (const [index, count] of [
    [0, 4],
    [0, 6],
    [1, 1],
  ] as const) {
    const records = testBatch({ count, timestampMs: index === 0 && count === 6 ? 1_004 : 1_000, timestampStepMs: 1 });
    const partitionData = [{ index, records }];
    const request = { acks: -1, timeoutMs: 10_000, topicData: [{ name: 'a', partitionData }] };
    const response = (await client.call(apiKey.Produce, 9, request)) as ProduceResponse;
    assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
  }
  client.close();
  return comparedNode(port, logDirectory, topicIds, true);
}

/** Polls each partition until it is served, because metadata may list a leader before it is ready. */
async function untilServed(client: TestConnection, partitions: ReadonlyMap<string, number>): Promise<void> {
  const topics = [...partitions].map(([name, count]) => ({
    name,
    partitions: Array.from({ length: count }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1n })),
  }));
  for (;;) {
    const response = (await client.call(apiKey.ListOffsets, 7, { replicaId: -1, topics })) as ListOffsetsResponse;
    if (response.topics.every((topic) => topic.partitions.every((one) => one.errorCode === 0))) return;
    await delay(50);
  }
}

/** Waits until the topics have leaders. */
async function idsOf(client: TestConnection, names: readonly string[]): Promise<Map<string, string>> {
  for (;;) {
    const request = { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false };
    const { topics } = (await client.call(apiKey.Metadata, 12, request)) as MetadataResponse;
    const led = topics.every(({ partitions }) => partitions.length > 0 && partitions.every((p) => p.errorCode === 0));
    if (led) return new Map(topics.map(({ name, topicId }) => [name ?? '', topicId]));
    await delay(50);
  }
}

const byApi = Map.groupBy([...differentialCases, ...severalFaults], ({ key }) => {
  const [name] = Object.entries(apiKey).find(([, value]) => value === key)!;
  return name;
});
byApi.set('Produce and DeleteRecords in sequence', [...changingCases]);

for (const [name, cases] of byApi) {
  test(`${name}: the responses to ${cases.length} requests match Apache Kafka's`, async (t) => {
    const both = brokersFor(t);
    if (both === null) return;
    const { theirs, ours } = both;
    for (const one of cases) {
      await t.test(one.label, async () => {
        const expected = await responseOf(theirs, one);
        assert.deepEqual(await responseOf(ours, one), expected);
      });
    }
  });
}

/** The steps of one fetch session. `<session>` is replaced by the session ID that the broker assigned. */
const sessionSteps: readonly { readonly version?: number; readonly sessionEpoch: number; readonly more?: object }[] = [
  { sessionEpoch: 0, more: { topics: [{ topic: 'b', partitions: [0, 1].map(fetched) }] } },
  { sessionEpoch: 2 },
  { sessionEpoch: 1 },
  { sessionEpoch: 2, more: { topics: [{ topic: 'nope', partitions: [fetched(0)] }] } },
  { sessionEpoch: 3 },
  { sessionEpoch: 4, more: { forgottenTopicsData: [{ topic: 'nope', partitions: [0] }] } },
  { version: 13, sessionEpoch: 5 },
  { sessionEpoch: 5 },
  { sessionEpoch: 6, more: { forgottenTopicsData: [{ topic: 'b', partitions: [0, 1] }] } },
  { sessionEpoch: 7 },
];

function fetched(partition: number) {
  return { partition, fetchOffset: 0n, partitionMaxBytes: 1000 };
}

async function sessionOf(node: ComparedNode): Promise<unknown[]> {
  const client = await TestConnection.connect(node.port);
  const responses: unknown[] = [];
  let sessionId = 0;
  for (const { version = 12, sessionEpoch, more } of sessionSteps) {
    const request = { maxWaitMs: 0, minBytes: 0, topics: [], sessionId, sessionEpoch, ...more };
    const response = (await client.call(apiKey.Fetch, version, request)) as FetchResponse;
    if (sessionId === 0) sessionId = response.sessionId;
    responses.push(comparable(response, node.facts));
  }
  client.close();
  return responses;
}

test('a fetch session behaves the same at every step', async (t) => {
  const both = brokersFor(t);
  if (both === null) return;
  const { theirs, ours } = both;
  assert.deepEqual(await sessionOf(ours), await sessionOf(theirs));
});

/** Requests consecutive producer IDs, and describes the partition's state for the first. */
async function producersOf(node: ComparedNode): Promise<unknown> {
  const client = await TestConnection.connect(node.port);
  const ids: bigint[] = [];
  while (ids.length < 3) {
    const request = { transactionalId: null, transactionTimeoutMs: 0 };
    const response = (await client.call(apiKey.InitProducerId, 5, request)) as InitProducerIdResponse;
    // A broker may return a retriable error until it has its first ID block.
    if (response.errorCode === errorCode.COORDINATOR_LOAD_IN_PROGRESS) await delay(50);
    else {
      assert.deepEqual([response.errorCode, response.producerEpoch], [0, 0]);
      ids.push(response.producerId);
    }
  }
  assert.equal(new Set(ids).size, ids.length);
  const results: unknown[] = [];
  for (const baseSequence of [0, 0, 1, 5]) {
    const records = testBatch({ producerId: ids[0]!, producerEpoch: 0, baseSequence, timestampMs: 3_000 });
    const topicData = [{ name: 'a', partitionData: [{ index: 2, records }] }];
    const response = await client.call(apiKey.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
    results.push(comparable(response, node.facts));
  }
  const asked = { topics: [{ name: 'a', partitionIndexes: [2] }] };
  const described = (await client.call(apiKey.DescribeProducers, 0, asked)) as DescribeProducersResponse;
  client.close();
  const [producer] = described.topics[0]!.partitions[0]!.activeProducers;
  assert.equal(producer!.producerId, ids[0]);
  return [results, comparable({ ...producer, producerId: 0n }, node.facts)];
}

test('idempotent producers: unique IDs, duplicates, gaps and producer state', async (t) => {
  const both = brokersFor(t);
  if (both === null) return;
  const { theirs, ours } = both;
  assert.deepEqual(await producersOf(ours), await producersOf(theirs));
});

/** The fetch order and limits for three partitions, which have two small, medium or large batches. */
const fetchLimits: readonly { order: number[]; ofEach: number; maxBytes: number; minBytes?: number }[] = [
  ...[0, 1, 119, 700, 1100, 1300, 100_000].flatMap((maxBytes) =>
    [0, 1, 119, 600, 100_000].flatMap((ofEach) => [
      { order: [0, 1, 2], ofEach, maxBytes },
      { order: [2, 1, 0], ofEach, maxBytes },
    ]),
  ),
  // min_bytes exceeds the partition limit, but is satisfied by an oversized first batch.
  { order: [2, 0], ofEach: 10, maxBytes: 100_000, minBytes: 1000 },
  { order: [1], ofEach: 0, maxBytes: 100_000, minBytes: 500 },
  { order: [0, 1], ofEach: 100_000, maxBytes: 10, minBytes: 100_000 },
];

/** Counts complete batches, because Apache Kafka may append a partial one. */
function countBatches(records: Uint8Array | null): number {
  let count = 0;
  for (let at = 0; records !== null && at + batchHeaderBytes <= records.length; count++) {
    at += batchSizeBytes(records, at);
    if (at > records.length) break;
  }
  return count;
}

async function fetchWithin(node: ComparedNode): Promise<unknown[]> {
  const client = await TestConnection.connect(node.port);
  const topic = 'sizes';
  await client.call(apiKey.CreateTopics, 7, {
    topics: [{ name: topic, numPartitions: 3, replicationFactor: 1 }],
    timeoutMs: 30_000,
  });
  await untilServed(client, new Map([[topic, 3]]));
  for (const [index, valueBytes] of [50, 50, 450, 450, 950, 950].entries()) {
    const partitionData = [{ index: index >> 1, records: testBatch({ valueBytes, timestampMs: Date.now() }) }];
    await client.call(apiKey.Produce, 9, { acks: -1, timeoutMs: 10_000, topicData: [{ name: topic, partitionData }] });
  }
  const results: unknown[] = [];
  for (const { order, ofEach, maxBytes, minBytes = 1 } of fetchLimits) {
    const partitions = order.map((partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: ofEach }));
    // A broker that waits this long makes the test time out.
    const request = { maxWaitMs: 3_600_000, minBytes, maxBytes, topics: [{ topic, partitions }] };
    const { responses } = (await client.call(apiKey.Fetch, 12, request)) as FetchResponse;
    const found = responses.flatMap((one) => one.partitions).sort((a, b) => a.partitionIndex - b.partitionIndex);
    const told = found.map(({ errorCode: code, records }) => [code, countBatches(records)]);
    results.push({ order, ofEach, maxBytes, minBytes, told });
  }
  client.close();
  return results;
}

test('a fetch with small byte limits returns the same partitions as in Apache Kafka, and no later', async (t) => {
  const both = brokersFor(t);
  if (both === null) return;
  const { theirs, ours } = both;
  assert.deepEqual(await fetchWithin(ours), await fetchWithin(theirs));
});
