import assert from 'node:assert/strict';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { test } from 'node:test';
import type { MovedConnection } from '#engine/connections/moved-connection.ts';
import { ConnectionRelay } from '#engine/coordinator/connection-relay.ts';
import { ConnectionCounts } from '#engine/net/connection-counts.ts';

const address = '10.0.0.1';
/** An offer from a shard that has exited. All other offers here are file descriptors. */
const gone = -1;

function setUp(shards: number) {
  const connectionCounts = ConnectionCounts.allocate(shards);
  const limits = {
    maxConnections: 100,
    maxConnectionsPerIp: 100,
    perIpOverrides: new Map(),
    ceiling: 100,
    keptForBrokers: 0,
    maxWaiting: 0,
  };
  const counts = Array.from(
    { length: shards },
    (_, shard) => new ConnectionCounts(connectionCounts, shard, () => limits),
  );
  const dead = new Set<number>();
  const sentTo: number[] = [];
  const tlsCalls: string[] = [];
  const tls = {
    hold: (offer: number) => tlsCalls.push(`hold ${offer}`) > 0,
    discard: (offer: number) => void tlsCalls.push(`discard ${offer}`),
  };
  const options = {
    tls,
    shards: () => shards,
    connectionCounts,
    accept: (offer: number) => (offer === gone ? null : offer),
    isAlive: (shard: number) => !dead.has(shard),
    send: (shard: number) => void sentTo.push(shard),
  };
  const relay = new ConnectionRelay(options);
  const give = (from: number, to?: number) => {
    const fd = openSync('/dev/null', 'r');
    relay.take(from, { kind: 'handOver', offer: fd, address, listener: 'A', ...(to === undefined ? {} : { to }) });
    return fd;
  };
  const command = (from: number, to: number, protocol = 'PLAINTEXT') => {
    const fd = openSync('/dev/null', 'r');
    const moved = { reason: 'commanded', peer: { identity: { protocol } } } as MovedConnection;
    relay.take(from, { kind: 'handOver', offer: fd, address, listener: 'A', to, moved });
    return fd;
  };
  return { counts, connectionCounts, dead, sentTo, relay, give, command, tls, tlsCalls };
}

test('a burst of connections to one shard is spread over all shards', () => {
  const { counts, connectionCounts, sentTo, give } = setUp(3);
  for (let n = 0; n < 9; n++) counts[1]!.enter(address);
  for (let n = 0; n < 8; n++) give(1);
  assert.deepEqual(
    [0, 1, 2].map((shard) => ConnectionCounts.of(connectionCounts, shard)),
    [3, 3, 3],
  );
  assert.equal(sentTo.filter((shard) => shard === 1).length, 2);
  assert.equal(counts[0]!.total, 9);
});

test('a connection is never relayed to a dead shard, and is closed if no shard is alive', () => {
  const { counts, sentTo, dead, relay, give } = setUp(2);
  counts[0]!.enter(address);
  counts[0]!.enter(address);
  dead.add(1);
  const kept = give(0);
  assert.deepEqual(sentTo, [0]);
  fstatSync(kept);
  relay.adopted(kept);
  assert.throws(() => fstatSync(kept), { code: 'EBADF' });
  dead.add(0);
  const lost = give(0);
  assert.deepEqual(sentTo, [0]);
  assert.throws(() => fstatSync(lost), { code: 'EBADF' });
});

test('a descriptor is closed exactly once if the target shard dies before adopting its connection', () => {
  const { counts, relay, give } = setUp(2);
  for (let n = 0; n < 4; n++) counts[0]!.enter(address);
  const taken = give(0);
  relay.adopted(taken);
  const left = give(0);
  relay.died(1);
  assert.throws(() => fstatSync(left), { code: 'EBADF' });
  const others = [openSync('/dev/null', 'r'), openSync('/dev/null', 'r')];
  relay.died(1);
  relay.adopted(left);
  relay.adopted(taken);
  for (const fd of others) {
    fstatSync(fd);
    closeSync(fd);
  }
});

test('a connection is relayed to the requested shard unless that shard has more connections or is dead', () => {
  const { counts, connectionCounts, dead, sentTo, give } = setUp(3);
  for (const shard of [0, 0, 0, 1, 1, 2]) counts[shard]!.enter(address);
  const numbers = () => [0, 1, 2].map((shard) => ConnectionCounts.of(connectionCounts, shard));
  give(0, 1);
  assert.deepEqual(numbers(), [2, 3, 1]);
  give(0, 1);
  assert.deepEqual(numbers(), [2, 3, 1]);
  give(1, 0);
  assert.deepEqual(numbers(), [3, 2, 1]);
  dead.add(2);
  give(0, 2);
  assert.deepEqual(numbers(), [3, 2, 1]);
  assert.deepEqual(sentTo, [1, 0, 0, 0]);
});

test('a connection is not relayed if it was closed when its source shard exited', () => {
  const { counts, sentTo, relay } = setUp(2);
  counts[0]!.enter(address);
  relay.take(0, { kind: 'handOver', offer: gone, address, listener: 'A' });
  assert.deepEqual(sentTo, []);
  assert.equal(counts[0]!.total, 1);
});

test('a commanded move ignores connection counts, and is reverted only if the target shard is dead', () => {
  const { counts, connectionCounts, dead, sentTo, command } = setUp(3);
  for (const shard of [0, 0, 1, 1, 1]) counts[shard]!.enter(address);
  dead.add(2);
  command(0, 1);
  command(0, 2);
  assert.deepEqual(sentTo, [1, 0]);
  assert.deepEqual(
    [0, 1, 2].map((shard) => ConnectionCounts.of(connectionCounts, shard)),
    [1, 4, 0],
  );
});

test('the TLS state of a moving connection is held in transit, and discarded if the target shard dies', () => {
  const { counts, sentTo, relay, command, tls, tlsCalls } = setUp(2);
  for (let n = 0; n < 3; n++) counts[0]!.enter(address);
  command(0, 1);
  const encrypted = command(0, 1, 'SASL_SSL');
  relay.died(1);
  assert.deepEqual(tlsCalls, [`hold ${encrypted}`, `discard ${encrypted}`]);
  tls.hold = () => false;
  const lost = command(0, 1, 'SSL');
  assert.throws(() => fstatSync(lost), { code: 'EBADF' });
  assert.deepEqual(sentTo, [1, 1]);
});
