/** Misbehaving connections to a running node. */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { apiRow } from '#engine/protocol/api-table.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { createTopic, produce, readAll } from '../support/clients/calls.ts';
import { batchOf, produceMessage, versions } from '../support/clients/messages.ts';
import { requestFrame, TestConnection } from '../support/clients/test-connection.ts';
import { EmbeddedNode, resourcesInUse } from '../support/nodes/embedded-node.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { until } from '../support/nodes/until.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';

const aboutUs = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
const mib = 1024 * 1024;

/** A frame as TestConnection would send it. */
async function frameOf(key: number, version: number, message: object, correlationId = 1): Promise<Buffer> {
  const writer = new Writer();
  (await apiRow(key)!.loadRequest()).encode(writer, message, version);
  return Buffer.from(requestFrame(key, version, correlationId, writer.toBytes()));
}

function produceFrame(topic: string, partition: number, value: Buffer, acks = -1): Promise<Buffer> {
  return frameOf(0, versions.produce, produceMessage([{ topic, partition, records: batchOf([value]) }], acks));
}

function openSocket(port: number, allowHalfOpen = false): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true, allowHalfOpen });
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.off('error', reject).on('error', () => {});
      resolve(socket);
    });
  });
}

/** Everything received until the peer closes the connection. */
async function received(socket: Socket): Promise<Buffer> {
  const chunks: Buffer[] = [];
  socket.on('data', (chunk) => chunks.push(chunk));
  await new Promise((resolve) => socket.once('end', resolve).once('close', resolve));
  return Buffer.concat(chunks);
}

async function held(node: EmbeddedNode): Promise<number> {
  const stats = await node.stats();
  return stats.reduce(
    (sum, { arena, heapBytes }) => sum + heapBytes + arena.usedBytesByClass.reduce((a, b) => a + b),
    0,
  );
}

const node = await EmbeddedNode.start({ after });

test('400 connections that send a byte at a time block no other client and use little memory', async () => {
  await createTopic(node.port, 'dripped', 2);
  const before = resourcesInUse(await node.quietStats());
  const sockets = await Promise.all(Array.from({ length: 400 }, () => openSocket(node.port)));
  const frame = await produceFrame('dripped', 0, Buffer.alloc(900_000));
  const witness = await TestConnection.connect(node.port);
  for (let at = 0; at < 60; at++) {
    for (const socket of sockets) socket.write(frame.subarray(at, at + 1));
    const records = batchOf([Buffer.from(`${at}`)]);
    const response = await produce(witness, [{ topic: 'dripped', partition: at % 2, records }]);
    assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
    await sleep(5);
  }
  const bytes = await held(node);
  assert.ok(bytes <= 400 * 1024 + 2 * mib, `${bytes} bytes are held for 400 × 60`);
  for (const socket of sockets) socket.destroy();
  witness.close();
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('after a half-close, complete requests are served, a partial frame is dropped, and the connection closes', async () => {
  await createTopic(node.port, 'half', 1);
  const before = resourcesInUse(await node.quietStats());
  const frames = await Promise.all(['a', 'b', 'c'].map((value) => produceFrame('half', 0, Buffer.from(value))));
  const sender = await openSocket(node.port, true);
  const responses = received(sender);
  sender.end(Buffer.concat(frames));
  // As in Apache Kafka, a half-close ends the client, which may or may not still get its responses.
  await responses;
  const cut = await openSocket(node.port, true);
  const nothing = received(cut);
  cut.end(frames[0]!.subarray(0, 40));
  assert.equal((await nothing).length, 0);
  const silent = await openSocket(node.port, true);
  const closed = received(silent);
  silent.end();
  assert.equal((await closed).length, 0);
  sender.destroy();
  cut.destroy();
  silent.destroy();
  const values = async (): Promise<string> => (await readAll(node.port, 'half', 0)).map(String).join();
  await until(async () => (await values()) === 'a,b,c');
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('a connection reset at any point in a frame leaks nothing and appends nothing', async () => {
  await createTopic(node.port, 'cut', 2);
  const before = resourcesInUse(await node.quietStats());
  const random = new SeededRandom(20_261_125);
  const small = await produceFrame('cut', 0, Buffer.from('cut'));
  const large = await produceFrame('cut', 1, Buffer.alloc(300_000, 1));
  const ends = [
    ...Array.from({ length: small.length - 1 }, (_, index) => ({ frame: small, end: index + 1 })),
    ...Array.from({ length: 60 }, () => ({ frame: large, end: 1 + random.below(large.length - 1) })),
  ];
  for (let from = 0; from < ends.length; from += 40) {
    const some = ends.slice(from, from + 40);
    const sockets = await Promise.all(some.map(() => openSocket(node.port)));
    await Promise.all(
      sockets.map((socket, index) => {
        const { frame, end } = some[index]!;
        return new Promise((resolve) => socket.write(frame.subarray(0, end), resolve));
      }),
    );
    await sleep(2);
    for (const socket of sockets) {
      if (random.oneIn(2)) socket.resetAndDestroy();
      else socket.destroy();
    }
  }
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
  assert.deepEqual(await readAll(node.port, 'cut', 0), []);
  assert.deepEqual(await readAll(node.port, 'cut', 1), []);
});

test('requests in pieces of every size are handled as if they had arrived whole', async () => {
  await createTopic(node.port, 'pieces', 2);
  const sizes = [1, 2, 3, 5, 7, 64, 1000];
  const frames = await Promise.all(
    sizes.map((size) => produceFrame('pieces', size % 2, Buffer.alloc(size < 64 ? 40 : 3000, size))),
  );
  await Promise.all(
    sizes.map(async (size, index) => {
      const socket = await openSocket(node.port);
      const frame = frames[index]!;
      const response = new Promise<Buffer>((resolve) => socket.once('data', resolve));
      for (let at = 0; at < frame.length; at += size) {
        socket.write(frame.subarray(at, at + size));
        await sleep(0);
      }
      assert.ok((await response).length > 20);
      socket.destroy();
    }),
  );
  const values = [...(await readAll(node.port, 'pieces', 0)), ...(await readAll(node.port, 'pieces', 1))];
  assert.deepEqual(
    values.map((value) => value[0]).sort((a, b) => a! - b!),
    [1, 2, 3, 5, 7, 64, 1000 % 256].sort((a, b) => a - b),
  );
});

test('connections beyond max.connections wait for a slot, while those within the limit are served', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'max.connections': '50' } });
  await createTopic(node.port, 'flood', 2);
  await until(() => node.node.counters().openConnections === 0);
  const before = resourcesInUse(await node.quietStats());
  const within = await Promise.all(Array.from({ length: 20 }, () => TestConnection.connect(node.port)));
  for (const client of within) await client.call(18, 3, aboutUs);
  let isOver = false;
  const load = within.map(async (client, index) => {
    let count = 0;
    while (!isOver) {
      const response = await produce(client, [
        { topic: 'flood', partition: index % 2, records: batchOf([Buffer.from('x')]) },
      ]);
      assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
      count += 1;
    }
    return count;
  });
  const hello = await frameOf(18, 3, aboutUs);
  for (let round = 0; round < 6; round++) {
    const flood = await Promise.all(Array.from({ length: 200 }, () => openSocket(node.port)));
    let responded = 0;
    const waitsForAll = round % 2 === 0;
    for (const socket of flood) {
      socket.once('data', () => {
        responded += 1;
        // Each served connection makes room for the next.
        if (waitsForAll) socket.destroy();
      });
      socket.write(hello);
    }
    await until(() => responded >= (waitsForAll ? flood.length : 30));
    assert.ok(node.node.counters().openConnections <= 50);
    if (!waitsForAll) assert.equal(responded, 30, 'as many as there was room for, no more and no fewer');
    for (const socket of flood) socket.destroy();
    await until(() => node.node.counters().openConnections === within.length);
  }
  isOver = true;
  const counts = await Promise.all(load);
  assert.ok(counts.every((count) => count > 0));
  for (const client of within) client.close();
  await until(() => node.node.counters().openConnections === 0);
  assert.deepEqual(resourcesInUse(await node.quietStats()), before);
});

test('each kind of stray client is logged once with its address and likely cause, however often it connects', async (t) => {
  const node = await startMillrace({ properties: { 'offsets.topic.replication.factor': '3' } }, t);
  const strays: [Buffer, RegExp][] = [
    [Buffer.from('GET / HTTP/1.1\r\n\r\n'), /an HTTP client/],
    [Buffer.from('160301020001000001fc0303', 'hex'), /set up for TLS/],
    [Buffer.from(requestFrame(0, 0, 1, Buffer.alloc(0))), /too old/],
    [Buffer.from('0000000a03e7000000000001ffff', 'hex'), /not a Kafka client/],
  ];
  for (let round = 0; round < 20; round++) {
    for (const [bytes] of strays) {
      const socket = await openSocket(node.port);
      const end = received(socket);
      socket.write(bytes);
      assert.equal((await end).length, 0);
    }
  }
  const client = await TestConnection.connect(node.port);
  for (let round = 0; round < 50; round++) await client.call(10, 4, { keyType: 0, coordinatorKeys: [`g${round}`] });
  client.close();
  await node.stop();
  const warnings = node.lines.map((line) => JSON.parse(line)).filter(({ level }) => level !== 'info');
  const closed = warnings.filter(({ msg }) => msg === 'a connection was closed');
  // A minute may have ended meanwhile, and then each kind is logged once more.
  assert.ok(closed.length >= strays.length && closed.length <= 3 * strays.length, `${closed.length} lines`);
  for (const [, cause] of strays) {
    assert.ok(closed.some(({ client: address, reason }) => address === '127.0.0.1' && cause.test(reason)));
  }
  const uncoordinated = warnings.filter(({ msg }) => /groups have no coordinator/.test(msg));
  assert.ok(uncoordinated.length >= 1 && uncoordinated.length <= 3, `${uncoordinated.length} lines`);
});

test('a connection flood leaves file descriptors for the logs, and is logged', async (t) => {
  const openFiles = 900;
  const max = Math.floor(((openFiles - 512) * 2) / 3);
  const node = await startMillrace({ openFiles }, t);
  await createTopic(node.port, 'before', 2);
  const client = await TestConnection.connect(node.port);
  await client.call(18, 3, aboutUs);
  const flood = await Promise.all(Array.from({ length: 1200 }, () => openSocket(node.port)));
  const hello = await frameOf(18, 3, aboutUs);
  const responded = await Promise.all(
    flood.map((socket) => {
      const outcome = new Promise<boolean>((resolve) => {
        socket.once('data', () => resolve(true)).once('close', () => resolve(false));
      });
      socket.write(hello);
      return outcome;
    }),
  );
  const accepted = responded.filter(Boolean).length;
  // The test client's connection counts too, and perhaps still the one that created the topic.
  assert.ok(accepted === max - 1 || accepted === max - 2, `${accepted} of ${max} were accepted`);
  // These produces need to open new files.
  for (const partition of [0, 1]) {
    const response = await produce(client, [{ topic: 'before', partition, records: batchOf([Buffer.from('x')]) }]);
    assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
  }
  for (const socket of flood) socket.destroy();
  await until(async () => {
    const late = await TestConnection.connect(node.port);
    const isServed = await late.call(18, 3, aboutUs).then(
      () => true,
      () => false,
    );
    late.close();
    return isServed;
  });
  assert.equal((await readAll(node.port, 'before', 0)).length, 1);
  client.close();
  await node.stop();
  assert.ok(node.lines.some((line) => /over the limit was closed/.test(line) && /ulimit -n/.test(line)));
});
