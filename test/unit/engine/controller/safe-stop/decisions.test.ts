import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { dumpCommitted } from '../../../../support/worlds/dump-image.ts';
import { brokers, combined, StopWorld, voters } from './world.ts';

test('a permission is in the snapshot, and ends when the node registers its next process', () => {
  const world = new StopWorld([...combined(2, 3, 4), ...brokers(5)]);
  for (const id of [3, 5]) assert.equal(world.settle(id).mayStop, true);
  const { image } = world.cluster;
  const copy = new MetadataImage();
  copy.beginSnapshot();
  for (const record of { [Symbol.iterator]: () => image.snapshotRecords() }) copy.replay(record, 0);
  copy.endSnapshot(1, 1, 0);
  assert.deepEqual(dumpCommitted(copy), dumpCommitted(image));
  const permitted = ({ committed }: MetadataImage) =>
    [committed.brokers, committed.controllers].map((all) =>
      [...all.values()].flatMap(({ id, mayStop }) => (mayStop ? id : [])),
    );
  assert.deepEqual(permitted(copy), [[3, 5], [3]]);
  world.end(world.node(3));
  world.advance(1000);
  assert.ok(world.start(world.node(3)));
  assert.deepEqual(permitted(image), [[5], []]);
});

test('a voter that has just stopped without asking is not taken for running', () => {
  const world = new StopWorld(voters(2, 3, 4));
  world.end(world.node(4));
  world.cluster.clock.advance(10);
  assert.deepEqual(world.settle(3), {
    mayStop: false,
    reason: 'the quorum needs it while controller 4 is down or lagging',
  });
});

test('a voter that asks a new controller before it has fetched from it is not taken for lost', () => {
  const world = new StopWorld(voters(2, 3, 4));
  assert.equal(world.settle(2).mayStop, true);
  world.failOver(world.node(4));
  assert.equal(world.ask(world.node(3)).mayStop, false);
});

test('a voter whose broker is in a controlled shutdown counts as down', () => {
  const world = new StopWorld(combined(2, 3, 4));
  world.cluster.createTopic('t', [[4, 2, 3]]);
  world.cluster.heartbeat(4, { shutDown: true });
  assert.equal(world.settle(3).mayStop, false);
});

test("a new process does not inherit its predecessor's permission", () => {
  const world = new StopWorld(voters(2, 3, 4));
  assert.equal(world.settle(3).mayStop, true);
  const verdict = world.ask({ id: 3, incarnation: 2 });
  assert.deepEqual(verdict, { mayStop: false, reason: 'another process is registered with its ID' });
});

test('a node that has stopped asking no longer counts as asked to stop', () => {
  const world = new StopWorld(voters(2, 3, 4));
  assert.deepEqual([world.settle(4).mayStop, world.settle(3).mayStop], [true, false]);
  world.advance(6000);
  assert.equal(world.settle(2).mayStop, false);
  assert.equal(world.ask(world.node(3)).reason, 'all remaining nodes were asked to stop');
});

test('the permission of a command that has failed does not delay the next command', () => {
  const world = new StopWorld(voters(2, 3, 4));
  assert.deepEqual(
    [3, 4, 4].map((id) => world.askFor(id).mayStop),
    [true, false, true],
  );
  assert.equal(world.settle(3).mayStop, false);
});

test('a sole controller that stops last releases the brokers that wait, although it need not wait itself', () => {
  const world = new StopWorld([...voters(2), ...brokers(3)]);
  assert.deepEqual([world.settle(3, 60_000).mayStop, world.settle(2).mayStop], [false, true]);
  assert.equal(world.cluster.image.committed.brokers.get(3)!.mayStop, true);
});

test('a command may ask about a node that does not exist, which writes nothing', () => {
  const world = new StopWorld(combined(2, 3, 4));
  const endOffset = world.cluster.log.endOffset();
  assert.equal(world.askFor(99).mayStop, true);
  assert.equal(world.cluster.log.endOffset(), endOffset);
});

test('the partitions of a healthy topic are not read one by one', (t) => {
  const world = new StopWorld(combined(2, 3, 4));
  world.cluster.createTopic('t', new Array(2000).fill([2, 3, 4]), { 'min.insync.replicas': '2' });
  const read = t.mock.method(world.cluster.image.written, 'partition');
  assert.equal(world.ask(world.node(3)).mayStop, true);
  assert.ok(read.mock.callCount() < 10);
  assert.match(world.ask(world.node(4)).reason, /in 2,000 partitions \(t-0, t-1, t-2 and 1,997 more\)/);
});

test('a new controller does not let all nodes stop before a starting broker can have fetched from it', () => {
  const world = new StopWorld([...voters(2), ...brokers(3)]);
  world.end(world.node(3));
  world.advance(20_000);
  assert.ok(world.start(world.node(3)));
  world.failOver(world.node(2));
  assert.notEqual(world.ask(world.node(2)).reason, 'all remaining nodes were asked to stop');
});
