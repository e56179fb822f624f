/** A shard serves other requests while it builds a response with very many topics and partitions. */

import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { limits } from '#engine/base/limits.ts';
import { configResourceType } from '#engine/metadata/config/codes.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { encodeDescribeConfigsRequest } from '#engine/protocol/generated/describe-configs-request.js';
import { encodeDescribeLogDirsRequest } from '#engine/protocol/generated/describe-log-dirs-request.js';
import { encodeDescribeTopicPartitionsRequest } from '#engine/protocol/generated/describe-topic-partitions-request.js';
import { encodeListConfigResourcesRequest } from '#engine/protocol/generated/list-config-resources-request.js';
import { encodeListOffsetsRequest } from '#engine/protocol/generated/list-offsets-request.js';
import { decodeListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import { encodeMetadataRequest } from '#engine/protocol/generated/metadata-request.js';
import { decodeMetadataResponse, type MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { requestFrame } from '../../../support/clients/test-connection.ts';
import { partitionState } from '../../../support/worlds/partition-state.ts';
import { privateField } from '../../../support/worlds/private-field.ts';
import { type FakeClient, type GroupTopic, ShardGroup } from '../../../support/worlds/shard-group.ts';

const version = 12;

/** A topic of 300 partitions, and others of one to seven. */
const topics: readonly GroupTopic[] = Array.from({ length: 200 }, (_, index) => ({
  name: `topic-${index}`,
  id: Buffer.alloc(16, index + 1).toString('base64url'),
  partitions: index === 20 ? 300 : 1 + (index % 7),
}));

/** Requests all topics if `names` is omitted. */
function describeTopics(names?: readonly string[]): Uint8Array {
  const writer = new Writer();
  encodeMetadataRequest(writer, { topics: names?.map((name) => ({ name })) ?? null }, version);
  return requestFrame(apiKey.Metadata, version, 1, writer.toBytes());
}

const hello = requestFrame(apiKey.ApiVersions, 0, 2, new Uint8Array(0));

const bounds: { describedAtOnce: number } = limits;
const { describedAtOnce } = bounds;

afterEach(() => {
  bounds.describedAtOnce = describedAtOnce;
});

/** A shard that runs its next slice only when the clock fires, so that a test can act between two slices. */
function steppedGroup(): ShardGroup {
  const group = new ShardGroup(1, topics);
  const options = privateField<{ defer: unknown }>(group.shards[0].slices, 'options');
  options.defer = (run: () => void) => group.clock.schedule(0, run);
  return group;
}

/** The response when it is built in a single turn. */
async function wholeResponse(group: ShardGroup, request: Uint8Array): Promise<Uint8Array> {
  const client = group.connect(0);
  client.send(request);
  await group.settle();
  const [response] = client.respondsTo();
  return response!;
}

/** Runs the shard until each client has its responses, and counts the turns. `between` runs in each turn. */
async function responsesOf(group: ShardGroup, clients: readonly FakeClient[], between: (turn: number) => unknown) {
  const responded = clients.map((client) => ({ client, responses: [] as Uint8Array[], turns: 0 }));
  for (let turn = 0; responded.some(({ responses }) => responses.length === 0); turn++) {
    assert.ok(turn < 10_000, 'there is a response');
    await group.settle();
    for (const one of responded) {
      one.responses.push(...one.client.respondsTo());
      if (one.responses.length === 0) one.turns = turn;
    }
    await between(turn);
    group.clock.fireDue();
  }
  return responded;
}

function described(response: Uint8Array): MetadataResponse {
  // Skip the correlation ID and the empty tagged fields.
  return decodeMetadataResponse(new Reader(response, 5), version);
}

function listTopics(): Uint8Array {
  const writer = new Writer();
  encodeListConfigResourcesRequest(writer, { resourceTypes: [configResourceType.topic] }, 1);
  return requestFrame(apiKey.ListConfigResources, 1, 1, writer.toBytes());
}

function describeConfigs(): Uint8Array {
  const writer = new Writer();
  const resourceType = configResourceType.topic;
  const resources = topics.map(({ name }) => ({
    resourceType,
    resourceName: name,
    configurationKeys: ['retention.ms'],
  }));
  encodeDescribeConfigsRequest(writer, { resources, includeSynonyms: true }, 4);
  return requestFrame(apiKey.DescribeConfigs, 4, 1, writer.toBytes());
}

function describeLogDirs(): Uint8Array {
  const writer = new Writer();
  encodeDescribeLogDirsRequest(writer, { topics: null }, 4);
  return requestFrame(apiKey.DescribeLogDirs, 4, 1, writer.toBytes());
}

function describePage(): Uint8Array {
  const writer = new Writer();
  const cursor = { topicName: 'topic-150', partitionIndex: 1 };
  encodeDescribeTopicPartitionsRequest(writer, { topics: [], responsePartitionLimit: 100, cursor }, 0);
  return requestFrame(apiKey.DescribeTopicPartitions, 0, 1, writer.toBytes());
}

const requests = {
  'metadata of all topics': describeTopics(),
  'metadata of topics by name': describeTopics(topics.map(({ name }) => name).reverse()),
  'the list of topics': listTopics(),
  'configs of topics': describeConfigs(),
  'contents of log directories': describeLogDirs(),
  'a page of topics': describePage(),
};

test('a response with very many partitions is built incrementally, without blocking other clients', async () => {
  const group = steppedGroup();
  for (const [what, request] of Object.entries(requests)) {
    bounds.describedAtOnce = Number.MAX_SAFE_INTEGER;
    const whole = await wholeResponse(group, request);
    assert.ok(whole.length > 10 * topics.length, `${what} has ${whole.length} bytes`);
    bounds.describedAtOnce = 16;
    const [asking, other] = [group.connect(0), group.connect(0)];
    asking.send(Buffer.concat([request, hello]));
    const [responded] = await responsesOf(group, [asking], async () => {
      other.send(hello);
      await group.settle();
      assert.equal(other.respondsTo().length, 1);
    });
    const { responses, turns } = responded!;
    assert.ok(turns > 3, `${what} took ${turns} turns`);
    assert.deepEqual(Buffer.from(responses[0]!), Buffer.from(whole));
    // The next request on the same connection waited for the long response.
    assert.equal(responses.length, 2);
  }
});

test("a long response shows each topic's state at the time when that topic is encoded", async () => {
  const group = steppedGroup();
  const { metadata } = group;
  bounds.describedAtOnce = 16;
  const asking = group.connect(0);
  asking.send(describeTopics());
  const remove = (name: string): void => metadata.removeTopic(metadata.topics.findByNameString(name), 1);
  const [responded] = await responsesOf(group, [asking], (turn) => {
    if (turn === 1) {
      remove('topic-0');
      remove('topic-150');
      const made = { id: Buffer.alloc(16, 255).toString('base64url'), name: 'new', isInternal: false };
      metadata.createTopic({ ...made, config: new Uint8Array(0) }, [partitionState()]);
    }
    // Some partitions of this topic are already described.
    if (turn === 12) remove('topic-20');
  });
  const response = described(responded!.responses[0]!);
  const expected = topics.map(({ name }) => name).filter((name) => name !== 'topic-150');
  assert.deepEqual(
    response.topics.map(({ name }) => name),
    [...expected, 'new'],
  );
  const { length } = response.topics[20]!.partitions;
  assert.ok(length > 0 && length < 300 && length % 16 === 0, `${length} partitions`);
});

test('long responses are built one at a time, and skipped for closed connections', async () => {
  const group = steppedGroup();
  // One response has not begun when its connection closes, the other has.
  for (const request of [describeTopics(), describeLogDirs()]) {
    bounds.describedAtOnce = Number.MAX_SAFE_INTEGER;
    const whole = await wholeResponse(group, request);
    bounds.describedAtOnce = 16;
    const [first, gone, second, third] = Array.from({ length: 4 }, () => group.connect(0));
    for (const client of [first!, gone!, second!, third!]) client.send(request);
    const responded = await responsesOf(group, [second!, third!], (turn) => {
      if (turn === 5) for (const client of [first!, gone!]) client.close();
    });
    for (const { responses } of responded) assert.deepEqual(Buffer.from(responses[0]!), Buffer.from(whole));
    assert.ok(responded[1]!.turns > responded[0]!.turns + 20);
    assert.deepEqual([first!.respondsTo().length, gone!.respondsTo().length], [0, 0]);
  }
});

test('a long response needs no timer between its parts', async () => {
  bounds.describedAtOnce = 16;
  const response = await wholeResponse(new ShardGroup(1, topics), describeTopics());
  assert.equal(described(response).topics.length, topics.length);
});

test('a large ListOffsets request spans several turns, keeps its order, and detects a deleted topic', async () => {
  const group = steppedGroup();
  const asked = topics.map(({ name, partitions: length }) => ({
    name,
    partitions: Array.from({ length }, (_, index) => ({ partitionIndex: length - 1 - index, timestamp: -1n })),
  }));
  const writer = new Writer();
  encodeListOffsetsRequest(writer, { replicaId: -1, topics: asked }, 7);
  const client = group.connect(0);
  client.send(requestFrame(apiKey.ListOffsets, 7, 1, writer.toBytes()));
  const [{ responses, turns }] = await responsesOf(group, [client], (turn) => {
    if (turn === 0) group.metadata.removeTopic(group.metadata.topics.findByNameString('topic-20'), 1);
  });
  const found = decodeListOffsetsResponse(new Reader(responses[0], 5), 7).topics;
  const order = (list: typeof asked | typeof found) =>
    list.map(({ name, partitions }) => [name, partitions.map(({ partitionIndex }) => partitionIndex)]);
  assert.ok(turns >= 2, `${turns} turns`);
  assert.deepEqual(order(found), order(asked));
  assert.equal(found[20].partitions.at(-1)!.errorCode, errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.deepEqual(
    new Set(found.toSpliced(20, 1).flatMap(({ partitions }) => partitions.map(({ offset }) => offset))),
    new Set([0n]),
  );
});
