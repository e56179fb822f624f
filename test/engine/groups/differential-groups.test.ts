/**
 * Runs the same group scenarios against Apache Kafka and Millrace. The responses must agree in every field except IDs,
 * ports and messages, and Apache's dump tool must show the same records for both.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { GroupTopic } from '#engine/groups/consumer/group-topics.ts';
import { metadataHash } from '#engine/groups/consumer/metadata-hash.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { useBothBrokers } from '../../support/apache/both-brokers.ts';
import { awaitCoordinator, RecordingClient, type TranscriptEntry } from '../../support/apache/group-listener.ts';
import { comesBefore } from '../../support/apache/java-order.ts';
import { TestConnection } from '../../support/clients/test-connection.ts';
import { freshSeeds } from '../../support/samples/seeds.ts';
import { consumerGroupScenarios } from './consumer-group-scenarios.ts';
import { consumerScenarioScenarios } from './consumer-protocol-scenarios.ts';
import { groupScenarios } from './group-scenarios.ts';
import { handOverScenarios } from './hand-over-scenarios.ts';
import { RandomScenario } from './random-consumers.ts';
import {
  BrokerPair,
  errors,
  randomTopology,
  recordsOfScenarios,
  StreamsScenario,
  streamsProperties,
} from './streams-scenarios.ts';

const rack = 'r1';

/** Set explicitly on both brokers, so that their defaults do not matter. */
const properties = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
  'group.max.size': '3',
  'group.min.session.timeout.ms': '300',
  'broker.rack': rack,
  'group.consumer.min.session.timeout.ms': '300',
  'group.consumer.min.heartbeat.interval.ms': '100',
  'group.consumer.assignment.interval.ms': '0',
  ...streamsProperties,
};

const brokersFor = useBothBrokers(properties, async (port, logDirectory) => ({
  port,
  logDirectory,
  topicIds: await populate(port),
}));

/**
 * Creates topics a and b with three partitions each. Returns their IDs once the leaders and the coordinator are ready.
 */
async function populate(port: number): Promise<Map<string, string>> {
  const client = await TestConnection.connect(port);
  const ids = await createOrderedTopics(client);
  while (!(await haveLeaders(client, ids))) await delay(50);
  client.close();
  const listener = new RecordingClient(port, ids);
  await awaitCoordinator(listener);
  listener.close();
  return ids;
}

/** Assignors break ties by the order of topic ids, so both brokers need ids in the same order. */
async function createOrderedTopics(client: TestConnection): Promise<Map<string, string>> {
  const topicNames = ['a', 'b'];
  const topics = topicNames.map((name) => ({ name, numPartitions: 3, replicationFactor: 1 }));
  for (;;) {
    const made = (await client.call(apiKey.CreateTopics, 7, { topics, timeoutMs: 30_000 })) as CreateTopicsResponse;
    const ids = new Map(made.topics.map(({ name, topicId }) => [name, topicId]));
    if (comesBefore(ids.get('a')!, ids.get('b')!)) return ids;
    await client.call(apiKey.DeleteTopics, 5, { topicNames, timeoutMs: 30_000 });
  }
}

async function haveLeaders(client: TestConnection, ids: ReadonlyMap<string, string>): Promise<boolean> {
  const request = { topics: Array.from(ids.keys(), (name) => ({ name })), allowAutoTopicCreation: false };
  const { topics } = (await client.call(apiKey.Metadata, 12, request)) as MetadataResponse;
  return topics.every(
    ({ name, topicId, partitions }) =>
      topicId === ids.get(name!) && partitions.length > 0 && partitions.every((p) => p.errorCode === 0),
  );
}

async function runScenario(
  scenario: (node: RecordingClient) => Promise<void>,
  port: number,
  ids: ReadonlyMap<string, string>,
): Promise<readonly TranscriptEntry[]> {
  const listener = new RecordingClient(port, ids);
  try {
    await scenario(listener);
  } finally {
    listener.close();
  }
  return listener.told;
}

const scenarios = { ...groupScenarios, ...consumerGroupScenarios, ...consumerScenarioScenarios, ...handOverScenarios };
for (const [name, scenario] of Object.entries(scenarios)) {
  test(`${name}: every response matches Apache Kafka's`, async (t) => {
    const both = brokersFor(t);
    if (both === null) return;
    const theirs = await runScenario(scenario, both.theirs.port, both.theirs.topicIds);
    const told = await runScenario(scenario, both.ours.port, both.ours.topicIds);
    for (const [index, [label, response]] of theirs.entries()) assert.deepEqual(told[index], [label, response]);
    assert.equal(told.length, theirs.length);
  });
}

test("random consumer scenarios: every response matches Apache Kafka's", async (t) => {
  const both = brokersFor(t);
  if (both === null) return;
  for (const seed of freshSeeds(10)) {
    const scenario = (node: RecordingClient): Promise<void> => new RandomScenario(node, seed).run(60);
    const theirs = await runScenario(scenario, both.theirs.port, both.theirs.topicIds);
    const told = await runScenario(scenario, both.ours.port, both.ours.topicIds);
    for (const [index, [label, response]] of theirs.entries()) {
      assert.deepEqual(told[index], [label, response], `seed ${seed}`);
    }
    assert.equal(told.length, theirs.length);
  }
});

/** Apache's dump of the offsets topic, without random values and timestamps. */
async function dump(tools: ApacheTools, directory: string, ids: ReadonlyMap<string, string>): Promise<string[]> {
  const file = join(directory, '__consumer_offsets-0', '00000000000000000000.log');
  const text = await tools.output(tool.dumpLogSegments, ['--offsets-decoder', '--files', file]);
  const names = new Map(Array.from(ids, ([name, id]) => [id, name]));
  const plain = text
    .replaceAll(/"metadataHash":(-?\d+)/g, (_, hash) => `"metadataHash":"${hashedTopics(BigInt(hash), ids)}"`)
    .replaceAll(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UUID')
    .replaceAll(/\d{13}/g, '1')
    .replaceAll(/"topicId":"([\w-]{22})"/g, (_, id) => `"topicId":"${names.get(id) ?? 'ID'}"`)
    .replaceAll(/"(memberId|leader)":"[\w-]{22}"/g, '"$1":"ID"')
    .replaceAll(/"version":\d+,"timestamp"/g, '"version":1,"timestamp"')
    .replaceAll(/position: \d+|crc: \d+/g, '');
  const lines = plain.split('\n').filter((line) => line.startsWith('baseOffset') || line.startsWith('|'));
  return inCanonicalOrder(lines.map(withSortedLists));
}

/** Returns the names of the topics that yield this hash, assuming a single broker with a rack. */
function hashedTopics(hash: bigint, ids: ReadonlyMap<string, string>): string {
  const find = (name: string): GroupTopic => {
    const racks = [rack];
    return { topicId: ids.get(name)!, name, partitions: 3, replicaRacks: () => racks };
  };
  const found = [[], ['a'], ['b'], ['a', 'b']].find((names) => metadataHash(names, find) === hash);
  return found?.join() ?? String(hash);
}

/** Apache Kafka writes members and topics in the order of their hashes, which is random. */
function withSortedLists(line: string): string {
  return line.replace(/payload: (\{.+\})$/, (_, payload) => {
    const value = JSON.parse(payload, (_key, part) => {
      const isOfObjects = Array.isArray(part) && part.every((one) => typeof one === 'object');
      return isOfObjects ? part.sort((one, other) => order(JSON.stringify(one), JSON.stringify(other))) : part;
    });
    return `payload: ${JSON.stringify(value)}`;
  });
}

/** Sorts the records of different members within each batch. */
function inCanonicalOrder(lines: readonly string[]): string[] {
  const batches: string[][] = [];
  for (const line of lines) {
    if (line.startsWith('baseOffset')) batches.push([line]);
    else batches.at(-1)!.push(line.replaceAll(/(offset|sequence): \d+/g, ''));
  }
  return batches.flatMap(([head, ...records]) => [head!, ...records.sort(order)]);
}

const order = (one: string, other: string): number => (one < other ? -1 : one > other ? 1 : 0);

test('the offsets topic holds the records that Apache Kafka writes for the same requests', async (t) => {
  const both = brokersFor(t);
  if (both === null) return;
  const tools = new ApacheTools();
  t.after(() => tools.close());
  const theirs = await dump(tools, both.theirs.logDirectory, both.theirs.topicIds);
  assert.ok(theirs.length > 50);
  assert.deepEqual(await dump(tools, both.ours.logDirectory, both.ours.topicIds), theirs);
});

// These come last, because they create further topics.
test("streams groups: responses and records match Apache Kafka's", async (t) => {
  const both = brokersFor(t);
  if (both === null) return;
  const twins = new BrokerPair(
    await TestConnection.connect(both.theirs.port),
    await TestConnection.connect(both.ours.port),
  );
  t.after(() => twins.connections.map((connection) => connection.close()));
  const seeds = freshSeeds(15);
  t.diagnostic(`MILLRACE_SEED=${seeds[0]}`);
  await twins.prepare(seeds);
  await errors(twins);
  for (const seed of seeds) await new StreamsScenario(twins, seed).run(120);
  const [theirs, written] = await Promise.all(twins.connections.map(recordsOfScenarios));
  assert.ok(theirs!.length > 200);
  for (const [index, record] of theirs!.entries()) assert.equal(written![index], record, `after ${theirs![index - 1]}`);
  assert.equal(written!.length, theirs!.length);
  for (const seed of seeds) await randomTopology(twins, seed);
});
