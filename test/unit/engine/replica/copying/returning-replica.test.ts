/** Directed histories in which one replica of a compacted partition misses what the others compact away. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { futureDirectoryName } from '#engine/log/files/file-names.ts';
import { viewOfFiles } from '../../../../simulation/absences/consumer-view.ts';
import { clusterTopic } from '../../../../support/worlds/replica-cluster.ts';
import { directory, History, isSettingAside, missedTombstone, retentionMs } from './history.ts';

test('a replica that has missed a tombstone is replicated again, and then deletes its old copy', async () => {
  const history = await missedTombstone();
  await history.copyUpTo(3, 5);
  assert.equal(history.strays(3).length, 1);
  await history.join(3);
  history.assertAgree(1, 2, 3);
  assert.ok(!history.view(3).some((line) => line.startsWith('deleted')));
  assert.deepEqual([history.reasons.length, history.strays(3)], [1, []]);
  assert.deepEqual([history.logged('only copy'), history.logged('lost records')], [[], []]);
});

for (const kind of ['commit', 'abort'] as const) {
  test(`a replica that has missed its ${kind} marker is replicated again`, async () => {
    const history = await History.start();
    await history.world.write(['key'], 7);
    await history.leave(3);
    await history.world.end(7, kind);
    await history.world.write(['key']);
    for (const id of [1, 2]) {
      await history.inSync();
      (await history.world.replica(id)).log.removeExpiredProducers(Number.MAX_SAFE_INTEGER);
    }
    await history.purge(1, 2);
    await history.cluster.restart(3);
    await history.join(3);
    history.assertAgree(1, 3);
    assert.match(history.reasons.join(), /^[^,]*marker[^,]*$/);
    assert.equal((await history.world.replica(3)).log.producers.hasOpenTransaction, false);
  });
}

test('a replica is not replicated again if its open transaction still has its marker', async () => {
  const history = await History.start();
  await history.world.write(['key'], 7);
  await history.leave(3);
  await history.world.end(7, 'commit');
  await history.world.write(['aborted'], 8);
  await history.world.end(8, 'abort');
  await history.inSync();
  (await history.world.replica(1)).log.removeExpiredProducers(Number.MAX_SAFE_INTEGER);
  await history.purge(1);
  assert.equal((await history.world.replica(1)).log.copies.state.purgedMarkerOffset, 4);
  await history.cluster.restart(3);
  await history.join(3);
  history.assertAgree(1, 3);
  assert.deepEqual(history.reasons, []);
});

test('a replica that has every purged tombstone is not replicated again, however long it was away', async () => {
  const history = await History.start();
  await history.world.write(['deleted']);
  await history.world.write(['-deleted']);
  await history.leave(3);
  await history.purge(1, 2);
  assert.equal((await history.world.replica(1)).log.copies.state.purgedTombstoneOffset, 2);
  await history.cluster.restart(3);
  await history.join(3);
  history.assertAgree(1, 3);
  assert.deepEqual(history.reasons, []);
});

test('a copy continues after its broker and its leader have restarted', async () => {
  const history = await missedTombstone();
  await history.copyUpTo(3, 5);
  await history.leave(3);
  await history.leave(1);
  for (const id of [1, 3]) await history.cluster.restart(id);
  await history.join(3);
  history.assertAgree(2, 3);
  assert.deepEqual([history.reasons.length, history.strays(3)], [1, []]);
});

test('the leader and the other follower hold purges back at the position of a copy, until it is in sync', async () => {
  const history = await missedTombstone();
  const [leader, follower] = [await history.world.replica(1), await history.world.replica(2)];
  await history.copyUpTo(3, 5);
  await history.world.write(['-kept0']);
  await history.cluster.until(() => follower.log.logEndOffset === leader.log.logEndOffset, 'a record is replicated');
  const { logEndOffset } = (await history.world.replica(3)).log;
  for (const { replication } of [leader, follower])
    assert.ok(
      replication.retainedOffset > 0 && replication.retainedOffset <= logEndOffset,
      `${replication.retainedOffset}`,
    );
  await history.join(3);
  await history.world.write(['last']);
  await history.inSync();
  for (const { replication } of [leader, follower]) assert.equal(replication.retainedOffset, Number.POSITIVE_INFINITY);
});

test('a partial copy that misses a purge starts over, and both old copies are deleted', async () => {
  const history = await missedTombstone();
  await history.copyUpTo(3, 5);
  await history.leave(3);
  await history.world.write(['-kept0']);
  await history.purge(1, 2);
  await history.cluster.restart(3);
  await history.join(3);
  history.assertAgree(1, 3);
  assert.deepEqual([history.reasons.length, history.strays(3)], [2, []]);
});

test('a new copy tells a later returning replica of the purges that it has only inherited', async () => {
  const history = await History.start({ nodes: 4 });
  await history.world.write(['deleted']);
  for (const id of [3, 4]) await history.leave(id);
  await history.world.write(['-deleted']);
  await history.purge(1, 2);
  await history.cluster.restart(3);
  await history.join(3);
  for (const id of [1, 2]) await history.leave(id);
  await history.cluster.restart(4);
  await history.join(4);
  assert.equal(history.cluster.state(0).leader, 3);
  history.assertAgree(3, 4);
});

test('a replica without room for a second copy keeps its log, stays out of the ISR and says why', async () => {
  const history = await missedTombstone();
  const { cluster } = history;
  const files = JSON.stringify(history.world.files(3));
  cluster.usableBytes = 100;
  await cluster.restart(3);
  await cluster.run(3000, 10);
  assert.equal(history.logged('stays out of the ISR until a second copy fits').length, 1);
  assert.deepEqual([cluster.state(0).isr.includes(3), JSON.stringify(history.world.files(3))], [false, files]);
  cluster.usableBytes = 2 ** 40;
  await history.join(3);
  history.assertAgree(1, 3);
});

test('a crash at any moment of a new copy leaves one that agrees, and no stray log or alarm', async () => {
  let setAsideCount = 0;
  for (let ms = 0; ms < 40; ms += 3) {
    const history = await missedTombstone({ diskMs: 1, seed: ms });
    const { cluster } = history;
    await cluster.restart(3);
    const { log } = await history.world.replica(3);
    await cluster.until(() => log.evidence.expectedEnd?.loss === 'evident', 'the log is set aside');
    await cluster.run(ms);
    setAsideCount += Number(isSettingAside(log));
    cluster.kill(3);
    await cluster.restart(3);
    await history.join(3);
    await cluster.until(() => history.strays(3).length === 0, 'the old copy is deleted');
    history.assertAgree(1, 3);
    assert.deepEqual([history.logged('only copy'), history.logged('lost records')], [[], []], `after ${ms} ms`);
  }
  assert.ok(setAsideCount > 1);
});

test('a corrupt compaction-checkpoint counts as a purge of the whole clean section', async () => {
  const history = await missedTombstone();
  await history.leave(2);
  await history.world.restartWith(1, (files) => {
    files[`${directory}/compaction-checkpoint`] = files[`${directory}/compaction-checkpoint`]!.with(2, 0x39);
  });
  for (const id of [2, 3]) await history.cluster.restart(id);
  await history.join(3);
  history.assertAgree(1, 3);
  assert.equal(history.logged('rewriting a corrupt compaction-checkpoint').length, 1);
});

test('a log move that was interrupted before a purge starts over', async () => {
  const history = await History.start({ nodes: 1, directories: 2 });
  const { cluster, world } = history;
  await world.write(['deleted']);
  const replica = await world.replica(1);
  const target = 1 - replica.logDirectory;
  const own = (at: number) =>
    Object.entries(cluster.disks.get(1)!.contents()).filter(([path]) => path.startsWith(`d${at}/${directory}/`));
  await cluster.finish(completed((done) => replica.log.flush(done)));
  const earlier = own(replica.logDirectory);
  await world.write(['-deleted']);
  for (let round = 0; round < 2; round++) {
    for (let count = 0; count < 14; count++) await world.write([`other${count}`]);
    await world.compact(1);
    await cluster.run(retentionMs, 10);
  }
  const future = futureDirectoryName(clusterTopic, 0, replica.identity.topicId);
  await world.restartWith(1, (files) => {
    for (const [path, bytes] of earlier) files[`d${target}/${future}/${path.split('/')[2]}`] = bytes;
  });
  await cluster.until(() => own(target).length > 0, 'the move ends');
  const lines = viewOfFiles(Object.fromEntries(own(target)))!.lines;
  assert.deepEqual([lines.size, lines.has('deleted=0')], [14, false]);
  assert.equal((await world.replica(1)).log.copies.state.purgedTombstoneOffset, 2);
});
