/** `startBroker` and `startCluster` as tests use them. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Kafka, logLevel } from 'kafkajs';
import { startBroker, startCluster } from '#features/embed/index.ts';
import { NodeProcess } from '#features/embed/node-process.ts';
import { findProgram } from '../../support/nodes/find-program.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

const values = (records: readonly { readonly value: string | null }[]) => records.map(({ value }) => value).sort();

test('ten concurrent brokers keep their records separate', async () => {
  await Promise.all(
    Array.from({ length: 10 }, async (_, index) => {
      await using broker = await startBroker({ topics: { orders: { partitions: 3 } } });
      await broker.produce('orders', [`first of ${index}`, `second of ${index}`]);
      assert.deepEqual(values(await broker.read('orders')), [`first of ${index}`, `second of ${index}`]);
    }),
  );
});

test('records keep their keys, headers, partitions and times, as text or bytes', async () => {
  await using broker = await startBroker({ topics: { orders: { partitions: 2, configs: { 'retention.ms': -1 } } } });
  const headers = { kind: 'new', empty: null };
  await broker.produce('orders', [
    { key: 'a', value: 'ä', headers, partition: 1, timestampMs: 1_700_000_000_000 },
    { value: null, partition: 0, timestampMs: 5 },
  ]);
  assert.deepEqual(await broker.read('orders'), [
    { partition: 0, offset: 0, timestampMs: 5, key: null, value: null, headers: {} },
    { partition: 1, offset: 0, timestampMs: 1_700_000_000_000, key: 'a', value: 'ä', headers },
  ]);
  const [record] = await broker.read('orders', { as: 'bytes', partition: 1 });
  assert.deepEqual([...record!.value!], [0xc3, 0xa4]);
});

test('a read waits for the requested number of records, and reports how many arrived', async () => {
  await using broker = await startBroker({ topics: ['orders'] });
  const both = broker.read('orders', { count: 2 });
  await broker.produce('orders', ['a']);
  await broker.produce('orders', ['b']);
  assert.deepEqual(values(await both), ['a', 'b']);
  await assert.rejects(
    broker.read('orders', { count: 3, timeoutMs: 100 }),
    /after 100 ms 2 records .* were read, not 3/,
  );
});

test('a group becomes stable once its members have joined', async () => {
  await using broker = await startBroker({ topics: { orders: { partitions: 2 } } });
  const kafka = new Kafka({ brokers: [broker.address], logLevel: logLevel.NOTHING });
  // A member notices a rebalance only between fetches.
  const consumer = () => kafka.consumer({ groupId: 'billing', heartbeatInterval: 100, maxWaitTimeInMs: 100 });
  const consumers = [consumer(), consumer()];
  try {
    await Promise.all(
      consumers.map(async (consumer) => {
        await consumer.connect();
        await consumer.subscribe({ topic: 'orders' });
        await consumer.run({ eachMessage: async () => {} });
      }),
    );
    await broker.groupIsStable('billing', { members: 2 });
  } finally {
    await Promise.all(consumers.map((consumer) => consumer.disconnect()));
  }
  await assert.rejects(broker.groupIsStable('billing', { timeoutMs: 50 }), /after 50 ms group billing is Empty/);
});

test('a broker keeps its port and records across a stop, a crash and a restart', async () => {
  await using broker = await startBroker({ topics: ['orders'] });
  const { address, node } = broker;
  await broker.produce('orders', ['a']);
  await node.stop();
  assert.equal(node.isRunning, false);
  await node.start();
  await broker.produce('orders', ['b']);
  await node.kill();
  await node.start();
  assert.equal(broker.address, address);
  assert.deepEqual(values(await broker.read('orders')), ['a', 'b']);
});

test('data in a caller-supplied directory is kept', async (t) => {
  const directory = join(tempDirFor(t), 'data');
  const port = await freePort();
  const options = { directory, port, topics: ['orders'] };
  {
    await using broker = await startBroker(options);
    assert.equal(broker.port, port);
    await broker.produce('orders', ['a']);
  }
  assert.ok(existsSync(join(directory, 'orders-0')));
  await using broker = await startBroker(options);
  assert.deepEqual(values(await broker.read('orders')), ['a']);
});

test('a cluster survives the loss of one node', async () => {
  await using cluster = await startCluster({ nodes: 3, topics: { orders: { partitions: 3 } } });
  await cluster.produce('orders', ['a', 'b', 'c']);
  const [first] = cluster.nodes;
  await first!.kill();
  assert.deepEqual(values(await cluster.read('orders')), ['a', 'b', 'c']);
  await cluster.createTopics(['later']);
  await cluster.produce('orders', ['d']);
  await first!.start();
  assert.deepEqual(values(await cluster.read('orders')), ['a', 'b', 'c', 'd']);
});

test("a controller's port is reserved as soon as it is chosen, so no broker can bind it", async (t) => {
  if (findProgram('python3') === null) return void skipForWant(t, 'python3');
  const node = new NodeProcess();
  try {
    const port = String(await node.holdPort());
    // Bind from Python, because Node's listeners could share a port that is only reserved.
    const bind = 'import socket, sys; socket.socket().bind(("127.0.0.1", int(sys.argv[1])))';
    assert.match((await runCommand('python3', ['-c', bind, port])).stderr, /Address already in use/);
  } finally {
    await node.leave();
  }
});

test('errors for invalid options name the option', async () => {
  const refused = (options: Parameters<typeof startBroker>[0], sentence: RegExp) =>
    assert.rejects(startBroker({ logLevel: 'silent', ...options }), sentence);
  await refused(
    { properties: { 'log.segment.bytes': 'many' } },
    /Invalid value many for configuration log\.segment\.bytes/,
  );
  const wrong = (options: object, sentence: RegExp) => refused(options as Parameters<typeof startBroker>[0], sentence);
  await wrong({ topics: 'orders' }, /topics: a list of names, or an object/);
  await wrong({ topics: { orders: 3 } }, /topics: orders needs an object/);
  await wrong({ port: '9092' }, /port: a number from 0 to 65535 is expected/);
  await wrong({ logLevel: 'loud' }, /logLevel: one of debug, /);
  await refused({ properties: { 'log.dirs': '/tmp' } }, /log\.dirs cannot be set: use the option directory/);
  await refused({ topics: { 'no topic': {} } }, /no topic/);
  await refused({ topics: { orders: { configs: { 'cleanup.policy': 'burn' } } } }, /cleanup\.policy/);
  await refused({ topics: { orders: { replicas: 2 } } }, /topic orders: INVALID_REPLICATION_FACTOR/);
  await assert.rejects(startCluster({ nodes: 0 }), /nodes: a number from 1 to 16 is expected, not 0/);
  await using broker = await startBroker();
  await refused({ port: broker.port }, /the port is in use by another process/);
  const second = { nodes: 2, port: broker.port - 1, logLevel: 'silent' } as const;
  await assert.rejects(startCluster(second), /the port is in use by another process/);
});
