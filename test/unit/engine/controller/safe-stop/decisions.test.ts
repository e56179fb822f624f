import assert from 'node:assert/strict';
import { test } from 'node:test';
import { minIsrFeatures } from '#engine/metadata/config/min-insync-replicas.ts';
import { MetadataImage } from '#engine/metadata/image/metadata-image.ts';
import { bootstrapLevels } from '../../../../support/worlds/controller-fixture.ts';
import { dumpCommitted } from '../../../../support/worlds/dump-image.ts';
import { FakeBrokers } from '../../../../support/worlds/fake-brokers.ts';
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

/** A dedicated controller without eligible leader replicas stores no minimum, so that of the brokers' files applies. */
function withMinimumInFiles(minimum: number, ...ids: number[]): StopWorld {
  const cluster = new FakeBrokers({}, {}, bootstrapLevels.slice(0, 1));
  cluster.features = [...cluster.features, ...minIsrFeatures(minimum)];
  return new StopWorld([...voters(2), ...brokers(...ids)], cluster);
}

test("the minimum in the brokers' files counts, unless the topic has its own", () => {
  const secondMayStop = (inFile: number, configs: Record<string, string> = {}): boolean => {
    const world = withMinimumInFiles(inFile, 3, 4, 5, 6);
    assert.equal(world.cluster.createTopic('t', [[3, 4, 5, 6]], configs), 0);
    assert.equal(world.settle(3).mayStop, true);
    return world.settle(4).mayStop;
  };
  const ofTopic = { 'min.insync.replicas': '2' };
  assert.deepEqual([secondMayStop(2), secondMayStop(3), secondMayStop(3, ofTopic)], [true, false, true]);
});

test('with a minimum of two, the last of two replicas waits for the other', () => {
  const world = withMinimumInFiles(2, 3, 4);
  const restarted = world.node(3);
  world.cluster.createTopic('t', [[4, 3]]);
  assert.match(world.settle(3).reason, /^waiting cannot help, because no replica can be spared/);
  assert.equal(world.settle(4).mayStop, false);
  world.end(restarted);
  world.advance(1000);
  assert.ok(world.start(restarted) && world.unfence(restarted));
  assert.equal(world.settle(4).mayStop, false);
  world.cluster.alterIsr('t', 0, [4, 3]);
  assert.equal(world.settle(4).mayStop, true);
});

test('a broker that has frozen counts as down before it is fenced, and no partition is read until that is known', (t) => {
  const world = new StopWorld([...voters(2), ...brokers(3, 4, 5)]);
  world.cluster.createTopic('t', [[3, 4, 5]], { 'min.insync.replicas': '2' });
  const read = t.mock.method(world.cluster.image.written, 'topics').mock;
  world.node(5).isRunning = false;
  world.advance(10);
  assert.deepEqual(world.settle(3), { mayStop: false, reason: 'broker 5 has not shown yet that it is running' });
  assert.equal(read.callCount(), 0);
  world.advance(3000);
  assert.equal(world.cluster.image.written.broker(5)!.fenced, false);
  assert.match(world.ask(world.node(3)).reason, /^too few other replicas are in sync/);
  world.node(5).isRunning = true;
  world.advance(500);
  assert.equal(world.ask(world.node(3)).mayStop, true);
});
