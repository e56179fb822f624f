/** What the controller remembers and writes about the nodes that stop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeReturns } from '#engine/controller/node-returns.ts';
import { StopRequests } from '#engine/controller/stop-requests.ts';
import type { BrokerState } from '#engine/metadata/image/states.ts';
import { brokers, combined, StopWorld, voters } from './world.ts';

test('a broker that was only fenced for a while has not returned, because its address is the same', () => {
  const returns = new NodeReturns();
  const note = (incarnationId: string, fenced: boolean, nowMs: number) => {
    const broker = { incarnationId, fenced } as BrokerState;
    returns.update({ brokers: new Map([[1, broker]]), controllers: new Map() }, nowMs);
    return returns.msSinceReturn(broker, undefined, nowMs);
  };
  const never = Number.POSITIVE_INFINITY;
  assert.deepEqual([note('a', false, 0), note('a', true, 1000), note('a', false, 2000)], [0, never, 2000]);
  assert.deepEqual([note('b', true, 3000), note('b', false, 4000)], [never, 0]);
});

test('a node that asks again after its permission adds nothing to the metadata log', () => {
  const world = new StopWorld(combined(2, 3, 4));
  const { log } = world.cluster;
  const before = log.endOffset();
  assert.equal(world.settle(3).mayStop, true);
  const permitted = log.endOffset();
  assert.ok(permitted > before);
  assert.equal(world.ask(world.node(3)).reason, 'the controller has allowed it already');
  assert.equal(log.endOffset(), permitted);
});

test('a voter is judged by its controller, although the broker of its last process is still registered', () => {
  const world = new StopWorld(combined(2, 3, 4));
  const node = world.node(4);
  assert.equal(world.settle(4).mayStop, true);
  world.end(node);
  // The node returns without its broker role.
  Object.assign(node, { isBroker: false });
  assert.ok(world.start(node));
  assert.deepEqual(world.settle(3), { mayStop: true, reason: 'the quorum and min.insync.replicas hold without it' });
});

test('the stop of a controller-only node reads no topic', (t) => {
  const world = new StopWorld([...voters(2, 3, 4), ...brokers(5)]);
  world.cluster.createTopic('t', [[5]]);
  const read = t.mock.method(world.cluster.image.written, 'topics').mock;
  assert.equal(world.settle(3).mayStop, true);
  assert.equal(read.callCount(), 0);
  assert.equal(world.settle(5).mayStop, true);
  assert.ok(read.callCount() > 0);
});

test("a command takes back an earlier command's permission, but not the request of a node that still waits", () => {
  const requests = new StopRequests();
  requests.heard({ nodeId: 1, incarnationId: 'a', is: 'waiting', isOfCommand: true }, 0);
  requests.heard({ nodeId: 2, incarnationId: 'b', is: 'allowed', isOfCommand: true }, 1);
  requests.heard({ nodeId: 3, incarnationId: 'c', is: 'planned', isOfCommand: true }, 2);
  assert.deepEqual([requests.find(1, 'a', 2)?.is, requests.find(2, 'b', 2)], ['waiting', undefined]);
});
