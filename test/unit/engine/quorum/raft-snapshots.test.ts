import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SnapshotStore } from '#engine/quorum/raft-snapshots.ts';
import type { RaftResponse } from '#engine/raft/types.ts';
import { holdingDisk } from '../../../support/worlds/holding-disk.ts';
import { configRecord, openNode, testVoter, until } from '../../../support/worlds/metadata-log-fixture.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

const id = { offset: 716, epoch: 4 };

test('abandoning a fetched snapshot does not affect a local snapshot with the same ID', async () => {
  const disk = new SimulatedDisk();
  await new Promise((done) => disk.makeDirectory('log', done));
  const store = await SnapshotStore.open(disk, 'log');
  const [made, received] = [store.writer(id), store.writer(id)];
  await received.append(Buffer.from('what a leader sent'));
  await made.append(Buffer.from('what was '));
  await received.abandon();
  await made.append(Buffer.from('made here'));
  await made.finish();
  assert.equal(Buffer.from(await store.readPart(id, 0, 100)).toString(), 'what was made here');
  const reopened = await SnapshotStore.open(disk, 'log');
  assert.deepEqual(reopened.ids, [id]);
});

test('fetching a superseded snapshot returns an error, and the leader keeps running', async () => {
  const { disk, kinds, held } = holdingDisk([]);
  const snapshots = { retentionBytes: 0 };
  const node = await openNode(disk, { staticVoters: [testVoter()], snapshots });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  const nextSnapshot = async (value: string) => {
    node.driver.append(1, [configRecord('a', value)]);
    const end = node.driver.endOffset();
    await until(node, () => node.listener.highWatermark === end);
    node.driver.requestSnapshot();
    await node.driver.snapshotsSettled();
    return node.driver.latestSnapshot()!;
  };
  const replaced = await nextSnapshot('1');
  let response: RaftResponse | undefined;
  kinds.add('read');
  const replica = { id: 2, directoryId: 'DirectoryIdOfVoter002A' };
  node.driver.receive({ kind: 'fetch-snapshot', replica, epoch: 1, snapshot: replaced, positionBytes: 0 }, (given) => {
    response = given;
  });
  assert.equal(held.length, 1);
  kinds.clear();
  assert.notDeepEqual(await nextSnapshot('2'), replaced);
  for (const read of held) read();
  await until(node, () => response !== undefined || node.failures.length > 0);
  assert.deepEqual([response?.error, node.failures], ['snapshot-not-found', []]);
});

for (const maxIntervalMs of [0, 100]) {
  test(`an idle controller with a snapshot interval of ${maxIntervalMs} ms does not keep waking up`, async (t) => {
    const node = await openNode(new SimulatedDisk(), { staticVoters: [testVoter()], snapshots: { maxIntervalMs } });
    await node.driver.start();
    await until(node, () => node.listener.leads !== null);
    node.clock.advance(100);
    await node.driver.snapshotsSettled();
    assert.equal(node.driver.latestSnapshot()?.offset, maxIntervalMs === 0 ? undefined : node.driver.endOffset());
    node.clock.advance(100);
    const { mock } = t.mock.method(node.clock, 'schedule');
    node.clock.advance(100);
    assert.deepEqual([mock.callCount(), node.failures], [0, []]);
  });
}
