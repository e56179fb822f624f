/** Directed histories in which a compacted partition elects a replica that lacks records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UncleanRecovery } from '#engine/replica/recovery/unclean-recovery.ts';
import { History, missedTombstone } from './history.ts';

async function elect(history: History, id: number): Promise<void> {
  history.cluster.controller.electRecovering(id);
  history.cluster.publish();
  const replica = await history.world.replica(id);
  await history.cluster.until(() => replica.role === 'leader', `node ${id} leads`);
}

test('an uncleanly elected replica that has missed a tombstone copies the whole log of its peer', async () => {
  const history = await missedTombstone();
  const expected = history.view(1);
  history.cluster.controller.electRecovering(3);
  await history.cluster.restart(3);
  for (const id of [1, 2]) await history.join(id);
  assert.deepEqual([history.view(3), history.reasons.length, history.strays(3)], [expected, 1, []]);
});

test('a replica that was compacted because of records that an unclean election gives up is replicated again', async () => {
  const history = await History.start({ nodes: 2 });
  for (const key of ['replaced', 'kept']) await history.world.write([key]);
  await history.leave(2);
  await history.world.write(['replaced']);
  await history.purge(1);
  await history.leave(1);
  await history.cluster.restart(2);
  await elect(history, 2);
  await history.cluster.restart(1);
  await history.join(1);
  assert.deepEqual(history.view(1), ['kept=1', 'replaced=0']);
  assert.match(history.reasons.join(), /^[^,]*given up$/);
  // The records that were given up stay in a stray log.
  assert.deepEqual([history.logged('only copy').length, history.strays(1).length], [1, 1]);
});

/** Node 2 has `replaced=0`. Node 3 has begun a new copy from node 1, which has compacted that record away. */
async function partialCopy(copiedOffset = 5): Promise<History> {
  const history = await History.start();
  await history.world.write(['replaced']);
  await history.world.write(['deleted']);
  for (let count = 0; count < 20; count++) await history.world.write([`kept${count}`]);
  for (const id of [2, 3]) await history.leave(id);
  await history.world.write(['-deleted']);
  for (let count = 0; count < 20; count++) await history.world.write([`later${count}`]);
  await history.world.write(['replaced']);
  await history.purge(1);
  await history.copyUpTo(3, copiedOffset);
  return history;
}

async function electPartialCopy(history: History): Promise<void> {
  await history.leave(1);
  history.cluster.controller.electRecovering(3);
  history.cluster.publish();
  const elected = await history.world.replica(3);
  await history.cluster.run(100);
  // It waits for the absent replicas, because it has set records aside.
  assert.equal(elected.role, 'follower');
  await history.cluster.run(2500, 10);
  (elected.host.uncleanRecovery as UncleanRecovery).endWaits();
  await history.cluster.until(() => elected.role === 'leader', 'the partial copy leads');
}

test('a partial copy starts over if the leader lacks the records that replaced its missing ones', async () => {
  const history = await partialCopy();
  for (const id of [3, 1]) await history.leave(id);
  await history.cluster.restart(2);
  await elect(history, 2);
  await history.cluster.restart(3);
  await history.join(3);
  assert.ok(history.view(3).includes('replaced=0'));
  history.assertAgree(2, 3);
  assert.deepEqual(history.strays(3), []);
});

test('the others agree with a partial copy that was elected, and its old copy is kept with a warning', async () => {
  const history = await partialCopy();
  await electPartialCopy(history);
  await history.cluster.restart(2);
  await history.join(2);
  assert.ok(!history.view(2).includes('replaced=0'));
  history.assertAgree(3, 2);
  const kept = [
    history.logged('without records of the old copy').length,
    history.strays(2).length,
    history.strays(3).length,
  ];
  assert.deepEqual(kept, [2, 2, 1]);
});

test('a partial copy that is elected beyond the end of its old copy keeps that too, and restarts copy nothing', async () => {
  const history = await partialCopy(25);
  await electPartialCopy(history);
  await history.cluster.restart(2);
  await history.join(2);
  assert.ok(!history.view(3).some((line) => line.startsWith('replaced')));
  history.assertAgree(3, 2);
  assert.deepEqual([history.strays(2).length, history.strays(3).length, history.reasons.length], [1, 1, 2]);
  await history.leave(2);
  await history.cluster.restart(2);
  await history.join(2);
  assert.equal(history.reasons.length, 2);
});

test("a new copy knows where each epoch began, and makes a former leader truncate what it didn't commit", async () => {
  const history = await History.start({ nodes: 3 });
  const { cluster, world } = history;
  await history.leave(3);
  await world.write(['first']);
  await history.inSync();
  cluster.kill(2);
  await world.write(['uncommitted']);
  cluster.kill(1);
  cluster.fence(1);
  await cluster.startNode(2);
  await cluster.run(30);
  for (let count = 0; count < 3; count++) await world.write(['replaced']);
  await history.purge(2);
  await cluster.restart(3);
  await history.join(3);
  await history.leave(2);
  await cluster.restart(1);
  await history.join(1);
  history.assertAgree(3, 1);
});
