/** Checks a running node for known bugs of other brokers, from CVEs and Kafka's bug reports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DeleteTopicsResponse } from '#engine/protocol/generated/delete-topics-response.js';
import type { DescribeConfigsResponse } from '#engine/protocol/generated/describe-configs-response.js';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { IncrementalAlterConfigsResponse } from '#engine/protocol/generated/incremental-alter-configs-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { createTopic, fetch, produce, readAll } from '../support/clients/calls.ts';
import { batchOf, recordsIn } from '../support/clients/messages.ts';
import { TestConnection } from '../support/clients/test-connection.ts';
import { EmbeddedNode } from '../support/nodes/embedded-node.ts';
import { startMillrace } from '../support/nodes/millrace.ts';

const brokerResource = 4;

test('passwords appear in no response and no log line, even at the most verbose level (CVE-2026-33558)', async (t) => {
  const [atStart, later] = ['hush-at-start', 'hush-later'];
  const key = 'ssl.keystore.password';
  const node = await startMillrace({ properties: { [key]: atStart }, env: { MILLRACE_LOG_LEVEL: 'trace' } }, t);
  const client = await TestConnection.connect(node.port);
  for (const name of [key, `listener.name.plaintext.${key}`]) {
    const configs = [{ name, configOperation: 0, value: later }];
    const resources = [{ resourceType: brokerResource, resourceName: '1', configs }];
    const altered = await client.call<IncrementalAlterConfigsResponse>(44, 1, { resources, validateOnly: false });
    assert.ok(!JSON.stringify(altered).includes('hush'));
  }
  const resources = [{ resourceType: brokerResource, resourceName: '1', configurationKeys: null }];
  const request = { resources, includeSynonyms: true, includeDocumentation: true };
  const described = await client.call<DescribeConfigsResponse>(32, 4, request);
  assert.ok(described.results[0]!.configs.some(({ name, isSensitive }) => name === key && isSensitive));
  const text = JSON.stringify(described, (_name, value: unknown) => (typeof value === 'bigint' ? `${value}` : value));
  assert.ok(!text.includes('hush'));
  client.close();
  await node.stop();
  assert.ok(node.lines.length > 3, 'the log says something');
  assert.ok(!node.output().includes('hush'), node.output());
});

test("a deleted topic's ID stays unknown after its name is reused", async (t) => {
  const node = await EmbeddedNode.start(t);
  await createTopic(node.port, 'again', 2);
  const client = await TestConnection.connect(node.port);
  const poller = await TestConnection.connect(node.port);
  const oldId = await idOf(client, 'again');
  await produceById(client, oldId, 'old');
  const session = await fetchById(client, oldId, { sessionEpoch: 0 });
  assert.deepEqual(valuesOf(session), ['old']);
  const polled = fetchById(poller, oldId, { fetchOffset: 1n, maxWaitMs: 20_000 });
  const topics = [{ name: 'again', topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }];
  const deleted = await client.call<DeleteTopicsResponse>(20, 6, { topics, timeoutMs: 30_000 });
  assert.equal(deleted.responses[0]!.errorCode, 0);
  // A delayed fetch of the old topic gets an error, and not the new topic's records.
  assert.notEqual(codeOf(await polled), 0);
  await createTopic(node.port, 'again', 2);
  const newId = await idOf(client, 'again');
  assert.notEqual(newId, oldId);
  for (const value of ['new', 'newer']) assert.equal(await produceById(client, newId, value), 0);
  assert.equal(await produceById(client, oldId, 'stale'), errorCode.UNKNOWN_TOPIC_ID);
  assert.equal(codeOf(await fetchById(client, oldId)), errorCode.UNKNOWN_TOPIC_ID);
  const step = { sessionId: session.sessionId, sessionEpoch: 1, topics: [] };
  const inSession = await fetchById(client, oldId, step);
  assert.deepEqual(valuesOf(inSession), []);
  assert.equal(codeOf(inSession), errorCode.UNKNOWN_TOPIC_ID);
  assert.deepEqual((await readAll(node.port, 'again', 0)).map(String), ['new', 'newer']);
  client.close();
  poller.close();
});

test('a client posing as a replica cannot advance the high watermark or complete delayed requests (CVE-2018-1288)', async (t) => {
  const node = await EmbeddedNode.start(t);
  await createTopic(node.port, 'mine', 1);
  const client = await TestConnection.connect(node.port);
  await produce(client, [{ topic: 'mine', partition: 0, records: batchOf([Buffer.from('one')]) }]);
  const id = await idOf(client, 'mine');
  const before = await fetchById(client, id);
  for (const replicaId of [0, 1, 2, 2 ** 31 - 1]) {
    const response = await fetchById(
      client,
      id,
      { replicaState: { replicaId, replicaEpoch: -1n }, fetchOffset: 1n },
      15,
    );
    assert.equal(codeOf(response), errorCode.NOT_LEADER_OR_FOLLOWER);
    assert.deepEqual(valuesOf(response), []);
  }
  const after = await fetchById(client, id);
  const watermark = (response: FetchResponse) => response.responses[0]!.partitions[0]!.highWatermark;
  assert.equal(watermark(after), watermark(before));
  client.close();
});

test('a fetch of zero bytes gets the first batch, even for records from before a restart', async (t) => {
  const node = await startMillrace({}, t);
  await createTopic(node.port, 'old', 1);
  const before = await TestConnection.connect(node.port);
  const produceTo = async (client: TestConnection, count: number): Promise<void> => {
    const batch = { topic: 'old', partition: 0, records: batchOf([Buffer.from('x')]) };
    for (let n = 0; n < count; n++) await produce(client, [batch]);
  };
  await produceTo(before, 5);
  before.close();
  await node.kill();
  await node.restart();
  await readAll(node.port, 'old', 0);
  const client = await TestConnection.connect(node.port);
  // Enough consecutive writes for the log directory to bypass the thread pool.
  await produceTo(client, 200);
  const oneBatch = batchOf([Buffer.from('x')]).length;
  for (let offset = 0; offset < 4; offset++) {
    // This fetch caches the position of the next offset.
    await fetch(client, 'old', new Map([[0, offset]]), { partitionMaxBytes: oneBatch });
    const { responses } = await fetch(client, 'old', new Map([[0, offset + 1]]), { partitionMaxBytes: 0, maxBytes: 0 });
    const { errorCode: code, records } = responses[0]!.partitions[0]!;
    assert.equal(code, 0);
    assert.deepEqual(
      recordsIn(records!).map((record) => record.offset),
      [offset + 1],
    );
  }
  client.close();
  assert.ok(!node.output().includes('a shard died'));
});

async function idOf(client: TestConnection, name: string): Promise<string> {
  const topics = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAA', name }];
  const request = { topics, allowAutoTopicCreation: false, includeTopicAuthorizedOperations: false };
  return (await client.call<MetadataResponse>(3, 12, request)).topics[0]!.topicId;
}

async function produceById(client: TestConnection, topicId: string, value: string): Promise<number> {
  const partitionData = [{ index: 0, records: batchOf([Buffer.from(value)]) }];
  const request = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData: [{ topicId, partitionData }] };
  const response = await client.call<ProduceResponse>(0, 13, request);
  return response.responses[0]!.partitionResponses[0]!.errorCode;
}

interface FetchByIdOptions {
  readonly fetchOffset?: bigint;
  readonly maxWaitMs?: number;
  readonly sessionId?: number;
  readonly sessionEpoch?: number;
  readonly topics?: readonly object[];
  readonly replicaState?: object;
}

function fetchById(
  client: TestConnection,
  topicId: string,
  choices: FetchByIdOptions = {},
  version = 13,
): Promise<FetchResponse> {
  const { fetchOffset = 0n, maxWaitMs = 100, sessionId = 0, sessionEpoch = -1, replicaState } = choices;
  const unknown = { currentLeaderEpoch: -1, lastFetchedEpoch: -1, logStartOffset: -1n };
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20, ...unknown }];
  const limits = { maxWaitMs, minBytes: 1, maxBytes: 1 << 20, isolationLevel: 0 };
  const topics = choices.topics ?? [{ topicId, partitions }];
  const replica = replicaState === undefined ? {} : { replicaState };
  return client.call<FetchResponse>(1, version, {
    ...limits,
    ...replica,
    sessionId,
    sessionEpoch,
    topics,
    forgottenTopicsData: [],
    rackId: '',
  });
}

function codeOf(response: FetchResponse): number {
  return response.errorCode !== 0 ? response.errorCode : (response.responses[0]?.partitions[0]?.errorCode ?? 0);
}

function valuesOf(response: FetchResponse): string[] {
  const partitions = response.responses.flatMap((topic) => topic.partitions);
  return partitions.flatMap(({ records }) => recordsIn(records ?? new Uint8Array(0)).map(({ value }) => String(value)));
}
