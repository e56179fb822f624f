import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConnectionOverrides } from '#engine/metadata/config/broker-config.ts';
import { ConnectionCounts } from '#engine/net/connection-counts.ts';

const perIpOverrides = parseConnectionOverrides('10.0.0.9:1,fd00::9:1');

function setUp(
  maxConnections: number,
  maxConnectionsPerIp: number,
  ceiling = 1000,
  keptForBrokers = 0,
  maxWaiting = 0,
) {
  const buffer = ConnectionCounts.allocate(2);
  const limits = () => ({ maxConnections, maxConnectionsPerIp, perIpOverrides, ceiling, keptForBrokers, maxWaiting });
  // Two shards over the same counts.
  return [new ConnectionCounts(buffer, 0, limits), new ConnectionCounts(buffer, 1, limits), buffer] as const;
}

test('the limit spans all shards, and rejected connections are not counted', () => {
  const [one, two] = setUp(3, 10);
  assert.equal(one.enter('10.0.0.1'), 'served');
  assert.equal(two.enter('10.0.0.2'), 'served');
  assert.equal(one.enter('10.0.0.3'), 'served');
  assert.equal(two.enter('10.0.0.4'), 'max.connections');
  assert.equal(two.total, 3);
  one.leave('10.0.0.1');
  assert.equal(two.enter('10.0.0.4'), 'served');
});

test('connections never exceed the available descriptors', () => {
  const [one, two] = setUp(2 ** 31 - 1, 2 ** 31 - 1, 2);
  assert.equal(one.enter('10.0.0.1'), 'served');
  assert.equal(two.enter('10.0.0.1'), 'served');
  assert.equal(one.enter('10.0.0.2'), 'open files');
  one.leave('10.0.0.1');
  assert.equal(two.enter('10.0.0.2'), 'served');
});

test('some file descriptors are reserved for broker connections, which may exceed max.connections', () => {
  const [one, two] = setUp(2, 100, 5, 2);
  for (const client of [1, 2]) assert.equal(one.enter(`10.0.0.${client}`), 'served');
  assert.equal(one.enter('10.0.0.3'), 'max.connections');
  for (const broker of [4, 5]) assert.equal(two.enter(`10.0.0.${broker}`, true), 'served');
  one.leave('10.0.0.1');
  one.leave('10.0.0.2');
  const [few] = setUp(100, 100, 5, 2);
  for (const client of [1, 2, 3]) assert.equal(few.enter(`10.0.0.${client}`), 'served');
  assert.equal(few.enter('10.0.0.4'), 'open files');
  for (const broker of [5, 6]) assert.equal(few.enter(`10.0.0.${broker}`, true), 'served');
  assert.equal(few.enter('10.0.0.7', true), 'open files');
});

test('connections beyond max.connections wait for room on any shard, and are served in arrival order', () => {
  const [one, two, buffer] = setUp(2, 3, 1000, 10, 2);
  for (const client of [1, 2]) assert.equal(one.enter(`10.0.0.${client}`), 'served');
  assert.equal(one.enter('10.0.0.3'), 'waits');
  assert.equal(two.enter('10.0.0.4'), 'waits');
  assert.equal(two.enter('10.0.0.5'), 'max.connections', 'no more may wait');
  assert.equal(two.admit(), false);
  two.leaveWaiting('10.0.0.4');
  one.leave('10.0.0.1');
  assert.equal(two.enter('10.0.0.4'), 'waits');
  assert.equal(two.enter('10.0.0.9', true), 'served', 'brokers never wait');
  one.leave('10.0.0.2');
  assert.equal(two.admit(), true);
  assert.equal(one.admit(), false);
  // The shard died, along with its waiting connections.
  ConnectionCounts.forget(buffer, 0);
  two.leave('10.0.0.4');
  assert.equal(one.enter('10.0.0.1'), 'served');
});

test("queued connections count toward their address's limit, and have their own descriptor budget", () => {
  const [one, two] = setUp(3, 5, 7, 2, 100);
  for (let n = 0; n < 3; n++) assert.equal(one.enter('10.0.0.1'), 'served');
  for (let n = 0; n < 2; n++) assert.equal(two.enter('10.0.0.1'), 'waits');
  assert.equal(two.enter('10.0.0.1'), 'max.connections.per.ip');
  assert.equal(two.enter('10.0.0.2'), 'max.connections', 'the other two descriptors are for brokers');
  two.leaveWaiting('10.0.0.1');
  assert.equal(two.enter('10.0.0.2'), 'waits');
});

test('connections beyond max.connections are apportioned among the shards', () => {
  const [one, two] = setUp(3, 100, 1000, 10);
  for (let n = 0; n < 3; n++) assert.equal(one.enter('10.0.0.1'), 'served');
  assert.deepEqual([one.excess, two.excess], [0, 0]);
  for (let n = 0; n < 3; n++) assert.equal(two.enter('10.0.0.2', true), 'served');
  assert.deepEqual([one.excess, two.excess], [2, 2]);
});

test('each address has its own limit, which can be overridden', () => {
  const [one, two] = setUp(100, 2);
  assert.equal(one.enter('10.0.0.1'), 'served');
  assert.equal(two.enter('10.0.0.1'), 'served');
  assert.equal(one.enter('10.0.0.1'), 'max.connections.per.ip');
  assert.equal(one.enter('10.0.0.9'), 'served');
  assert.equal(two.enter('10.0.0.9'), 'max.connections.per.ip');
  assert.equal(one.enter('fd00::9'), 'served');
  assert.equal(two.enter('fd00:0:0:0:0:0:0:9'), 'max.connections.per.ip');
  assert.equal(one.total, 4);
  two.leave('10.0.0.1');
  assert.equal(one.enter('10.0.0.1'), 'served');
});

test('thousands of addresses have independent limits', () => {
  const [one, two] = setUp(100_000, 1, 100_000);
  const addresses = Array.from({ length: 4000 }, (_, index) => `10.1.${index >> 8}.${index & 255}`);
  const refused = addresses.filter((address) => one.enter(address) !== 'served');
  assert.deepEqual(refused, []);
  assert.ok(addresses.every((address) => two.enter(address) === 'max.connections.per.ip'));
  for (const address of addresses) one.leave(address);
  assert.equal(two.enter(addresses[0]!), 'served');
});

test("a dead shard's connections are subtracted from per-IP counts, which ignore the address notation", () => {
  const [one, two, buffer] = setUp(100, 2);
  assert.equal(one.enter('10.0.0.1'), 'served');
  assert.equal(two.enter('::ffff:10.0.0.1'), 'served');
  assert.equal(two.enter('10.0.0.1'), 'max.connections.per.ip');
  ConnectionCounts.forget(buffer, 0);
  assert.equal(two.total, 1);
  assert.equal(two.enter('10.0.0.1'), 'served');
  two.leave('10.0.0.1');
  two.leave('10.0.0.1');
  assert.equal(two.total, 0);
});

test('a connection handover moves the count to the receiving shard, and corrects the imbalance', () => {
  const [one, two, buffer] = setUp(10, 10);
  assert.ok(!one.isOverShare(2));
  assert.equal(one.enter('10.0.0.1'), 'served');
  assert.ok(one.isOverShare(2) && !two.isOverShare(2));
  assert.equal(one.enter('10.0.0.2'), 'served');
  ConnectionCounts.move(buffer, 0, 1, '10.0.0.2');
  assert.deepEqual([ConnectionCounts.of(buffer, 0), ConnectionCounts.of(buffer, 1), one.total], [1, 1, 2]);
  assert.ok(!one.isOverShare(2) && !two.isOverShare(2));
  two.leave('10.0.0.2');
  ConnectionCounts.forget(buffer, 0);
  assert.equal(one.total, 0);
});
