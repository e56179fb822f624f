/** Setting client quotas, and their effect on clients. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { run as configs } from '#cli/kafka/kafka-configs.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { runOurs } from '../../support/apache/same-command.ts';
import { TestConnection } from '../../support/clients/test-connection.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';
import { until } from '../../support/nodes/until.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';

/** The client id of these tests. */
const clientId = 'test-wire';
const batchBytes = 20_000;
/** Quotas are measured over two one-second windows, so a client can burst one second's worth. */
const windows = {
  'quota.window.num': '2',
  'quota.window.size.seconds': '1',
  'controller.quota.window.num': '1',
  'controller.quota.window.size.seconds': '1',
};
let node: Millrace;
const ends: (() => Promise<void>)[] = [];

before(async () => {
  const properties = { ...windows, 'num.io.threads': '2', 'millrace.shards.max': '2' };
  node = await startMillrace({ properties }, { after: (run) => ends.push(run) });
  const client = await TestConnection.connect(node.port);
  const topics = [{ name: 'a', numPartitions: 4, replicationFactor: 1 }];
  await client.call(apiKey.CreateTopics, 7, { topics, timeoutMs: 30_000 });
  client.close();
});

after(async () => {
  for (const end of ends) await end();
});

async function set(entity: readonly string[], quota: string): Promise<void> {
  const line = ['--bootstrap-server', node.bootstrap, '--alter', ...entity, '--add-config', quota];
  const { code, stderr } = await runOurs(configs, line);
  assert.equal(code, 0, stderr);
}

async function unset(entity: readonly string[], name: string): Promise<void> {
  const line = ['--bootstrap-server', node.bootstrap, '--alter', ...entity, '--delete-config', name];
  const { code, stderr } = await runOurs(configs, line);
  assert.equal(code, 0, stderr);
}

const client = ['--entity-type', 'clients', '--entity-name', clientId];

function produce(connection: TestConnection, index: number): Promise<ProduceResponse> {
  const records = testBatch({ count: 1, valueBytes: batchBytes, timestampMs: Date.now() });
  const topicData = [{ name: 'a', partitionData: [{ index, records }] }];
  return connection.call<ProduceResponse>(apiKey.Produce, 9, { acks: -1, timeoutMs: 30_000, topicData });
}

test('producers with one client ID share a quota across shards, and are throttled beyond it', async () => {
  const connections = await Promise.all([0, 1, 2, 3].map(() => TestConnection.connect(node.port)));
  try {
    const free = await Promise.all(connections.map(produce));
    assert.deepEqual(new Set(free.map(({ throttleTimeMs }) => throttleTimeMs)), new Set([0]));
    await set(client, `producer_byte_rate=${batchBytes}`);
    const startMs = performance.now();
    // Two batches exceed one second's quota, whichever shards receive them.
    const throttled = await Promise.all(connections.map(produce));
    const waits = throttled.map(({ throttleTimeMs }) => throttleTimeMs);
    const longestMs = Math.max(...waits);
    // Four batches take four seconds, minus one second of burst allowance.
    assert.ok(performance.now() - startMs + longestMs >= 3000, waits.join());
    // The connection with the longest wait gets no response to its next request before that wait is over.
    await connections[waits.indexOf(longestMs)]!.call(apiKey.Metadata, 9, { topics: [] });
    assert.ok(performance.now() - startMs >= longestMs);
  } finally {
    await unset(client, 'producer_byte_rate');
    for (const connection of connections) connection.close();
  }
});

test("a consumer's quota limits the size of a fetch response, and throttles the consumer", async () => {
  const connection = await TestConnection.connect(node.port);
  const fetch = (): Promise<FetchResponse> =>
    connection.call<FetchResponse>(apiKey.Fetch, 11, {
      replicaId: -1,
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes: 10_000_000,
      topics: [{ topic: 'a', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 10_000_000 }] }],
    });
  const bytesOf = ({ responses }: FetchResponse): number => responses[0]!.partitions[0]!.records!.length;
  try {
    for (let i = 0; i < 3; i++) await produce(connection, 0);
    const all = bytesOf(await fetch());
    await set(['--entity-type', 'users', '--entity-default'], `consumer_byte_rate=${batchBytes}`);
    const first = await fetch();
    assert.ok(bytesOf(first) < all);
    assert.ok(first.throttleTimeMs + (await fetch()).throttleTimeMs > 0);
  } finally {
    await unset(['--entity-type', 'users', '--entity-default'], 'consumer_byte_rate');
    connection.close();
  }
});

test('a consumer that has exceeded its quota gets no records on a new connection, until the quota is raised', async () => {
  const fetch = async (replicaId = -1): Promise<{ bytes: number; throttleTimeMs: number }> => {
    const topics = [{ topic: 'a', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 10_000_000 }] }];
    const connection = await TestConnection.connect(node.port);
    const request = { replicaId, maxWaitMs: 0, minBytes: 1, maxBytes: 10_000_000, topics };
    const { responses, throttleTimeMs } = await connection.call<FetchResponse>(apiKey.Fetch, 11, request);
    connection.close();
    return { bytes: responses[0].partitions[0].records?.length ?? 0, throttleTimeMs };
  };
  try {
    await set(client, 'consumer_byte_rate=10');
    await until(async () => (await fetch()).throttleTimeMs > 0);
    const [first, second] = [await fetch(), await fetch()];
    assert.deepEqual([first.bytes, second.bytes], [0, 0]);
    assert.ok(second.throttleTimeMs > 0 && second.throttleTimeMs <= first.throttleTimeMs);
    const compared = await fetch(-2);
    assert.ok(compared.bytes > 0 && compared.throttleTimeMs === 0, 'a broker that compares its replica is exempt');
    await set(client, 'consumer_byte_rate=100000000');
    await until(async () => (await fetch()).bytes > 0);
  } finally {
    await unset(client, 'consumer_byte_rate');
  }
});

test('a client that exceeds its request time quota is throttled', async () => {
  const connection = await TestConnection.connect(node.port);
  await set(client, 'request_percentage=0.01');
  try {
    // 0.01 percent of a second is a tenth of a millisecond.
    for (let throttledMs = 0; throttledMs === 0; ) {
      throttledMs = (await connection.call<MetadataResponse>(apiKey.Metadata, 9, { topics: null })).throttleTimeMs;
      assert.ok(throttledMs <= 1000);
    }
  } finally {
    await unset(client, 'request_percentage');
    connection.close();
  }
});

test('a client that has created many partitions is throttled', async () => {
  const connection = await TestConnection.connect(node.port);
  await set(client, 'controller_mutation_rate=0.5');
  const create = (name: string, version: number): Promise<CreateTopicsResponse> =>
    connection.call<CreateTopicsResponse>(apiKey.CreateTopics, version, {
      topics: [{ name, numPartitions: 20, replicationFactor: 1 }],
      timeoutMs: 30_000,
    });
  try {
    const first = await create('many', 7);
    assert.equal(first.topics[0]!.errorCode, 0);
    assert.ok(first.throttleTimeMs > 0);
    // Only this connection has waited long enough.
    const other = await TestConnection.connect(node.port);
    const refused = await other.call<CreateTopicsResponse>(apiKey.CreateTopics, 7, {
      topics: [{ name: 'more', numPartitions: 1, replicationFactor: 1 }],
      timeoutMs: 30_000,
    });
    other.close();
    assert.equal(refused.topics[0]!.errorCode, errorCode.THROTTLING_QUOTA_EXCEEDED);
    assert.ok(refused.throttleTimeMs > 0);
  } finally {
    await unset(client, 'controller_mutation_rate');
    connection.close();
  }
});

test('new connections from one address are rate-limited', async () => {
  const ip = ['--entity-type', 'ips', '--entity-name', '127.0.0.1'];
  const onResponse = async (): Promise<number> => {
    const startMs = performance.now();
    const connection = await TestConnection.connect(node.port);
    await connection.call(apiKey.ApiVersions, 0, {});
    connection.close();
    return performance.now() - startMs;
  };
  await set(ip, 'connection_creation_rate=2');
  try {
    // Two connections are accepted at once, so the sixth waits about two seconds.
    const times = await Promise.all(Array.from({ length: 6 }, onResponse));
    assert.ok(Math.max(...times) >= 1000, times.join());
  } finally {
    await unset(ip, 'connection_creation_rate');
  }
});
