/** Limits on a client's share of its shard's time and memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Shard } from '#engine/shard/shard.ts';
import { requestFrame } from '../../../support/clients/test-connection.ts';
import { ChannelCluster } from '../../../support/worlds/channel-cluster.ts';
import { FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';

const apiVersionsKey = 18;
const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 1 };
const mib = 1024 * 1024;

/** ApiVersions with `bytes` trailing bytes, which are ignored. */
function apiVersionsFrame(bytes = 0): Buffer {
  return requestFrame(apiVersionsKey, 0, 1, new Uint8Array(bytes));
}

test('a burst of a thousand requests is spread over many turns, in which other clients are served too', async () => {
  const group = new ShardGroup(1, [topic]);
  const [many, other] = [group.connect(0), group.connect(0)];
  other.send(apiVersionsFrame());
  await group.settle();
  assert.equal(other.respondsTo().length, 1);
  many.send(Buffer.concat(Array.from({ length: 1000 }, () => apiVersionsFrame())));
  let max = 0;
  let count = 0;
  for (let isMore = true; isMore; ) {
    isMore = group.turn();
    const responses = many.respondsTo().length;
    max = Math.max(max, responses);
    count += responses;
  }
  assert.equal(count, 1000);
  assert.ok(max <= 4, `${max} were served in one turn`);
});

test('a slow reader does not count as idle, but a stalled one does', async () => {
  const group = new ShardGroup(1, [topic]);
  const client = group.connect(0);
  client.holdsWrites = true;
  client.send(Buffer.concat(Array.from({ length: 5 }, () => apiVersionsFrame())));
  await group.settle();
  assert.equal(client.heldWrites, 5);
  const pass = (minutes: number): void => {
    for (let minute = 0; minute < minutes; minute++) {
      group.clock.advance(60_000);
      group.shards[0]!.tick();
    }
  };
  for (let read = 0; read < 4; read++) {
    pass(9);
    client.readOne();
  }
  pass(9);
  assert.equal(client.isDestroyed, false);
  pass(3);
  assert.equal(client.isDestroyed, true);
});

test('an idle connection holds no memory, even if its last request was delayed', async () => {
  const group = new ShardGroup(1, [topic]);
  const client = new FakeClient();
  client.isNative = true;
  group.connect(0, client);
  const held = (): number => group.shards[0]!.stats().arena.heldCounts;
  const before = held();
  client.send(Buffer.concat([apiVersionsFrame(), apiVersionsFrame(30_000)]));
  assert.ok(held() > before, 'the second waits for the first');
  await group.settle();
  assert.equal(client.respondsTo().length, 2);
  assert.equal(held(), before);
});

test('a client that stalls during a large request blocks other controller clients only temporarily', async () => {
  const { clock, members } = new ChannelCluster([1]);
  const { listener } = members[0]!;
  const connect = (): FakeClient => {
    const client = new FakeClient();
    client.isNative = true;
    client.events = listener.accept(client, 'CONTROLLER')!;
    return client;
  };
  const [stuck, other] = [connect(), connect()];
  stuck.send(apiVersionsFrame(90 * mib).subarray(0, mib));
  const request = apiVersionsFrame(mib);
  let sent = other.sendWhileRead(request, 100_000);
  assert.ok(sent < request.length, 'there is no room for it');
  for (let second = 0; second < 60 && sent < request.length; second++) {
    clock.advance(1000);
    listener.tick();
    await new Promise((resolve) => setImmediate(resolve));
    sent += other.sendWhileRead(request.subarray(sent), 100_000);
  }
  assert.equal(sent, request.length);
  assert.deepEqual([stuck.isDestroyed, other.isDestroyed], [true, false]);
  while (other.respondsTo().length === 0) await new Promise((resolve) => setImmediate(resolve));
});

test('a connection over the limit is not read until another shard has room', async () => {
  const group = new ShardGroup(2, [topic]);
  const [one, two] = group.shards as [Shard, Shard];
  for (const { config } of group.shards) config.setDynamic({ cluster: [['max.connections', '1']], broker: [] });
  const first = group.connect(0);
  const [second, third, gone] = [0, 1, 1].map((shard) => group.connect(shard, native()));
  assert.deepEqual([one.stats().waitingConnections, two.stats().waitingConnections], [1, 2]);
  assert.equal(second!.sendWhileRead(apiVersionsFrame(), 1), 0);
  gone!.close();
  first.close();
  group.clock.advance(1000);
  const waiting = [second!, third!].filter(({ isPaused }) => isPaused);
  assert.equal(waiting.length, 1, 'there was room for one');
  const served = waiting[0] === second ? third! : second!;
  served.send(apiVersionsFrame());
  await group.settle();
  assert.equal(served.respondsTo().length, 1);
  // Time spent waiting does not count as idle time.
  group.clock.advance(3_600_000);
  served.close();
  group.clock.advance(1000);
  for (const shard of group.shards) shard.tick();
  assert.deepEqual([waiting[0]!.isPaused, waiting[0]!.isDestroyed], [false, false]);
  assert.deepEqual([one.stats().waitingConnections, two.stats().waitingConnections], [0, 0]);
});

test('lowering max.connections closes the longest-idle connections', async () => {
  const group = new ShardGroup(1, [topic]);
  const [shard] = group.shards as [Shard];
  const clients = Array.from({ length: 4 }, () => group.connect(0, native()));
  for (const index of [2, 0, 3, 1]) {
    group.clock.advance(1000);
    clients[index]!.send(apiVersionsFrame());
    await group.settle();
  }
  shard.tick();
  assert.equal(shard.stats().connections, 4);
  shard.config.setDynamic({ cluster: [['max.connections', '2']], broker: [] });
  shard.tick();
  assert.deepEqual(
    clients.map(({ isDestroyed }) => isDestroyed),
    [true, false, true, false],
  );
});

function native(): FakeClient {
  const client = new FakeClient();
  client.isNative = true;
  return client;
}

test("a listener's own limit spans the shards, and waiting clients get freed and added slots", () => {
  const group = new ShardGroup(2, [topic]);
  const limitTo = (count: string) => {
    for (const { config } of group.shards)
      config.setDynamic({ cluster: [], broker: [['listener.name.plaintext.max.connections', count]] });
  };
  const served = () => {
    group.clock.advance(1000);
    return group.shards.reduce((sum, shard) => sum + shard.stats().connections, 0);
  };
  limitTo('2');
  const clients = [0, 1, 0, 1, 0, 1].map((shard) => group.connect(shard, native()));
  assert.equal(served(), 2);
  clients[0].close();
  clients[5].close();
  assert.equal(served(), 2);
  limitTo('9');
  assert.equal(served(), 4);
});

test("a client that gives up waiting for a listener's slot no longer counts towards any limit", () => {
  for (const limit of ['max.connections.per.ip', 'max.connections']) {
    const group = new ShardGroup(1, [topic]);
    const [shard] = group.shards as [Shard];
    const limitListenerTo = (count: string) =>
      shard.config.setDynamic({
        cluster: [[limit, '2']],
        broker: [['listener.name.plaintext.max.connections', count]],
      });
    limitListenerTo('1');
    group.connect(0, native());
    // More clients give up than the listener's queue has places.
    for (let count = 0; count < 60; count++) {
      const impatient = group.connect(0, native());
      assert.deepEqual([impatient.isPaused, impatient.isDestroyed], [true, false], limit);
      impatient.close();
    }
    limitListenerTo('2');
    group.connect(0, native());
    assert.equal(shard.stats().connections, 2, limit);
  }
});

test("a listener's own connection rate delays clients after a burst", () => {
  const group = new ShardGroup(1, [topic]);
  group.shards[0].config.setDynamic({
    cluster: [],
    broker: [['listener.name.plaintext.max.connection.creation.rate', '1']],
  });
  const clients = Array.from({ length: 13 }, () => group.connect(0, native()));
  assert.equal(clients.filter(({ isPaused }) => isPaused).length, 3);
  group.clock.advance(3000);
  assert.ok(clients.every(({ isPaused }) => !isPaused));
});
