import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTopic, produce, readAll } from '../support/clients/calls.ts';
import { batchOf, fetchMessage, produceMessage, versions } from '../support/clients/messages.ts';
import { TestConnection } from '../support/clients/test-connection.ts';
import { until } from '../support/nodes/until.ts';
import { type BundledNode, bundleEmbeddedNode } from './bundled.ts';

const { EmbeddedNode, resourcesInUse } = await bundleEmbeddedNode();
const apiVersions = { key: 18, version: 3 } as const;
const incrementalAlterConfigs = { key: 44, version: 1 } as const;
const brokerResource = 4;

test('connections beyond max.connections wait for a free slot, and leak nothing if they disconnect', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'max.connections': '5' } });
  const before = resourcesInUse(await node.quietStats());
  const clients = await connected(node, 5);
  // Open more connections than there will be free slots, on both threads.
  const late = await Promise.all(Array.from({ length: 20 }, () => TestConnection.connect(node.port)));
  const served: TestConnection[] = [];
  const outcomes = Promise.allSettled(
    late.map(async (client) => {
      await client.call(apiVersions.key, apiVersions.version, aboutUs);
      served.push(client);
    }),
  );
  await untilWaiting(node, 20);
  assert.deepEqual([served.length, node.node.counters().openConnections], [0, 5]);
  for (const client of clients) client.close();
  await until(() => served.length === 5);
  for (let next = 0; next < 10; next++) {
    await untilWaiting(node, 15 - next);
    assert.equal(served.length, 5 + next);
    served[next]!.close();
    await until(() => served.length > 5 + next);
  }
  for (const client of late) client.close();
  await outcomes;
  await untilWaiting(node, 0);
  await until(() => node.node.counters().openConnections === 0);
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('a node can stop while connections are waiting', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'max.connections': '1' } });
  const [client] = await connected(node, 1);
  const late = await TestConnection.connect(node.port);
  await untilWaiting(node, 1);
  await node.stop();
  await Promise.all([client!.closed, late.closed]);
});

test('max.connections and max.connections.per.ip are enforced, and can be changed without a restart', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'max.connections': '5' } });
  const clients = await connected(node, 4);
  const again = await connected(node, 1);
  const late = connected(node, 1);
  await untilWaiting(node, 1);
  await alter(again[0]!, { 'max.connections': '1000', 'max.connections.per.ip': '6' });
  const sixth = await late;
  await until(() => refused(node));
  await alter(again[0]!, { 'max.connections.per.ip.overrides': '127.0.0.1:7' });
  await until(async () => !(await refused(node)));
  const seventh = await connected(node, 1);
  assert.equal(await refused(node), true);
  // A hostname in an override is resolved to its address.
  await alter(again[0]!, { 'max.connections.per.ip.overrides': 'localhost:8' });
  await until(async () => !(await refused(node)));
  for (const client of [...clients, ...again, ...sixth, ...seventh]) client.close();
  await until(() => node.node.counters().openConnections === 0);
});

test('the inter-broker listener accepts connections even when clients are at the limit', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'max.connections': '5' }, hasBrokerListener: true });
  const clients = await connected(node, 5);
  const late = await TestConnection.connect(node.port);
  await untilWaiting(node, 1);
  const broker = await TestConnection.connect(node.brokersPort);
  await broker.call(apiVersions.key, apiVersions.version, aboutUs);
  // As in Apache Kafka, a client is disconnected to make room.
  await Promise.race(clients.map((client) => client.closed));
  for (const client of [...clients, late, broker]) client.close();
});

test('connections above max.connection.creation.rate are throttled, and none is dropped', async (t) => {
  const node = await EmbeddedNode.start(t, {
    properties: { 'max.connection.creation.rate': '2', 'quota.window.num': '1' },
  });
  const sinceMs = performance.now();
  const clients = await Promise.all(Array.from({ length: 6 }, () => connected(node, 1)));
  assert.ok(performance.now() - sinceMs >= 2500, 'the sixth has its turn after two seconds and a half');
  // More connections than the rate admits in time. Whether they wait or are closed, they must leak nothing.
  const flood = await Promise.allSettled(Array.from({ length: 40 }, () => TestConnection.connect(node.port)));
  for (const one of flood) if (one.status === 'fulfilled') one.value.close();
  await alter(clients[0]![0]!, { 'max.connection.creation.rate': '2147483647' });
  for (const [client] of [...clients, await connected(node, 1)]) client!.close();
  await until(() => node.node.counters().openConnections === 0);
});

test('frames of a negative or huge size, or over socket.request.max.bytes, close their connection', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'socket.request.max.bytes': '100000' } });
  const before = resourcesInUse(await node.quietStats());
  for (const size of [-1, -(2 ** 31), 2 ** 31 - 1, 100_001]) {
    const client = await TestConnection.connect(node.port);
    const head = Buffer.alloc(4);
    head.writeInt32BE(size);
    client.socket.write(head);
    await client.closed;
  }
  const [client] = await connected(node, 1);
  client!.close();
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('idle connections are closed, but not those that are waiting for a response', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'connections.max.idle.ms': '1000' } });
  await createTopic(node.port, 'quiet', 1);
  // Warm up the Fetch path, so that later connections can send their request immediately.
  await readAll(node.port, 'quiet', 0);
  const polling = await TestConnection.connect(node.port);
  const polled = polling.call(1, versions.fetch, fetchMessage('quiet', new Map([[0, 0]]), { maxWaitMs: 4000 }));
  const idle = await TestConnection.connect(node.port);
  await idle.closed;
  await polled;
  polling.close();
});

test('requests beyond queued.max.requests wait, and all complete', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'queued.max.requests': '4' } });
  await createTopic(node.port, 'queued', 2);
  const before = resourcesInUse(await node.quietStats());
  const clients = await Promise.all(Array.from({ length: 6 }, () => TestConnection.connect(node.port)));
  let max = 0;
  const responded = Promise.all(
    clients.flatMap((client, index) =>
      Array.from({ length: 300 }, (_, number) =>
        produce(client, [
          { topic: 'queued', partition: number % 2, records: batchOf([Buffer.from(`${index}/${number}`)]) },
        ]),
      ),
    ),
  );
  let isDone = false;
  responded.then(() => {
    isDone = true;
  });
  while (!isDone) {
    for (const { requestsInFlight } of await node.stats()) max = Math.max(max, requestsInFlight);
    await sleep(1);
  }
  await responded;
  assert.ok(max <= 2, `${max} were under way`);
  const values = [...(await readAll(node.port, 'queued', 0)), ...(await readAll(node.port, 'queued', 1))];
  assert.equal(new Set(values.map(String)).size, 6 * 300);
  for (const client of clients) client.close();
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('a long poll neither counts towards queued requests nor waits for them', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'queued.max.requests': '2', 'num.io.threads': '1' } });
  await createTopic(node.port, 'polled', 1);
  const pollers = await Promise.all(Array.from({ length: 8 }, () => TestConnection.connect(node.port)));
  const polls = pollers.map((client) =>
    client.call(1, versions.fetch, fetchMessage('polled', new Map([[0, 0]]), { maxWaitMs: 30_000 })),
  );
  const client = await TestConnection.connect(node.port);
  await produce(client, [{ topic: 'polled', partition: 0, records: batchOf([Buffer.from('here')]) }]);
  await Promise.all(polls);
  for (const one of [client, ...pollers]) one.close();
});

test('a peer that never reads its responses is paused with bounded memory, and affects no other client', async (t) => {
  const node = await EmbeddedNode.start(t);
  await createTopic(node.port, 'unread', 2);
  const before = resourcesInUse(await node.quietStats());
  const writer = await TestConnection.connect(node.port);
  const value = Buffer.alloc(900_000, 7);
  for (let round = 0; round < 8; round++) {
    const { responses } = await produce(writer, [{ topic: 'unread', partition: round % 2, records: batchOf([value]) }]);
    assert.equal(responses[0].partitionResponses[0].errorCode, 0);
  }
  const deaf = await TestConnection.connect(node.port);
  deaf.socket.pause();
  const both = new Map([
    [0, 0],
    [1, 0],
  ]);
  const responses = Array.from({ length: 200 }, () =>
    deaf.call(1, versions.fetch, fetchMessage('unread', both)).catch(() => undefined),
  );
  await sleep(500);
  const held = await node.quietStats(2000);
  const bytes = held.reduce((sum, { arena }) => sum + arena.usedBytesByClass.reduce((a, b) => a + b, 0), 0);
  // The limit on a connection's unsent bytes plus one response, rounded up to chunks.
  assert.ok(bytes < 64 * 1024 * 1024, `${bytes} bytes are held`);
  await produce(writer, [{ topic: 'unread', partition: 0, records: batchOf([Buffer.from('on')]) }]);
  deaf.close();
  writer.close();
  await Promise.all(responses);
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('slowly arriving requests hold memory only for the bytes received, and complete', async (t) => {
  const node = await EmbeddedNode.start(t);
  await createTopic(node.port, 'slow', 2);
  const before = resourcesInUse(await node.quietStats());
  const clients = await Promise.all(Array.from({ length: 32 }, () => TestConnection.connect(node.port)));
  const wholes = clients.map((client, index) => {
    const held: Buffer[] = [];
    const write = client.socket.write.bind(client.socket);
    client.socket.write = (chunk: unknown) => held.push(chunk as Buffer) > 0;
    const records = batchOf([Buffer.alloc(20_000, index)]);
    const responded = client.call(
      0,
      versions.produce,
      produceMessage([{ topic: 'slow', partition: index % 2, records }]),
    );
    return { responded, write, held };
  });
  await until(() => wholes.every(({ held }) => Buffer.concat(held).length > 20_000));
  for (let from = 0; from < 21_000; from += 700) {
    for (const { write, held } of wholes) write(Buffer.concat(held).subarray(from, from + 700));
    await sleep(4);
    if (from !== 7000) continue;
    const used = (await node.stats()).reduce((sum, { arena }) => sum + arena.usedBytesByClass[0]!, 0);
    // Two receive buffers, plus the next larger chunk size for each connection.
    assert.ok(used <= 2 * 65_536 + 32 * 16_384, `${used} bytes are held for 32 × 7,000`);
  }
  for (const { responded } of wholes) await responded;
  for (const client of clients) client.close();
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

async function untilWaiting(node: BundledNode, count: number): Promise<void> {
  await until(async () => {
    const stats = await node.stats();
    return stats.reduce((sum, { waitingConnections }) => sum + waitingConnections, 0) === count;
  }, `${count} wait`);
}

async function connected(node: BundledNode, count: number): Promise<TestConnection[]> {
  const clients = await Promise.all(Array.from({ length: count }, () => TestConnection.connect(node.port)));
  for (const client of clients) await client.call(apiVersions.key, apiVersions.version, aboutUs);
  return clients;
}

/**
 * Whether a new connection is closed instead of served. If it is served, this waits until the node has seen it close,
 * because it would otherwise still count against the limit.
 */
async function refused(node: BundledNode): Promise<boolean> {
  const openBefore = node.node.counters().openConnections;
  const client = await TestConnection.connect(node.port);
  try {
    await client.call(apiVersions.key, apiVersions.version, aboutUs);
    return false;
  } catch {
    return true;
  } finally {
    client.close();
    await client.closed;
    await until(() => node.node.counters().openConnections === openBefore);
  }
}

const aboutUs = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };

async function alter(client: TestConnection, values: Readonly<Record<string, string>>): Promise<void> {
  const configs = Object.entries(values).map(([name, value]) => ({ name, configOperation: 0, value }));
  const response = await client.call<{ responses: { errorCode: number; errorMessage: string | null }[] }>(
    incrementalAlterConfigs.key,
    incrementalAlterConfigs.version,
    { resources: [{ resourceType: brokerResource, resourceName: '', configs }], validateOnly: false },
  );
  assert.equal(response.responses[0]!.errorCode, 0, String(response.responses[0]!.errorMessage));
}
