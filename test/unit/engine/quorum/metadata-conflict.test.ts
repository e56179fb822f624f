/** Voters 2 and 3 begin a second history on empty disks, and then voter 1 returns. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { textHash } from '#engine/base/text-hash.ts';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { lossConsentPath, RestoreNeededError } from '#engine/quorum/loss-monitor.ts';
import { conflictText } from '#engine/quorum/loss-texts.ts';
import { loadMetadataRecordCodec } from '#engine/quorum/metadata-record-codec.ts';
import { MetadataSummary } from '#engine/quorum/metadata-summary.ts';
import { conflictMarkerName } from '#engine/quorum/raft-startup.ts';
import { recoverMetadata } from '#engine/quorum/recover-metadata.ts';
import { checksum } from '#native/checksum.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { DriverQuorum, ids } from './driver-quorum.ts';

async function writeHistory(quorum: DriverQuorum, started: readonly number[], name: string, count: number) {
  const record = { apiKey: recordKey.topic, version: 0, message: { name, topicId: name.padEnd(22, 'A') } };
  for (const id of started) {
    quorum.wipe(id);
    await quorum.start(id);
    quorum.nodes.get(id)!.listener.extraRecords = [record];
  }
  await quorum.wait(name.length * 1000);
  const leader = await quorum.elected();
  leader.driver.append(leader.driver.epoch(), [record]);
  for (let at = 1; at <= count; at++) {
    quorum.append(leader, 'last', `${name} ${at}`);
    await quorum.until(() => quorum.agree(`${name} ${at}`));
  }
}

async function conflict(realCount: number, emptyCount: number) {
  const quorum = new DriverQuorum();
  await writeHistory(quorum, ids, 'orders', realCount);
  for (const id of ids) await quorum.stop(id);
  const volumes = new Map(quorum.disks);
  await writeHistory(quorum, [2, 3], 'scratch', emptyCount);
  await quorum.start(1);
  const { failures } = quorum.nodes.get(1)!;
  for (let second = 0; second < 60 && failures.length === 0; second++) await quorum.wait(1000);
  assert.ok(failures[0] instanceof RestoreNeededError, String(failures[0]));
  await quorum.stop(1);
  return { quorum, volumes, disk: quorum.disks.get(1)!, message: failures[0].message };
}

for (const [source, realCount, emptyCount] of [
  ['logs', 3, 3],
  ['snapshots', 200, 120],
] as const) {
  test(`a refusal shows the topics of both copies from their ${source}, and prefers neither`, async () => {
    const { quorum, message } = await conflict(realCount, emptyCount);
    assert.equal(
      quorum.disks.get(2)!.nodeAt(`__cluster_metadata-0/${'0'.repeat(20)}.log`) === undefined,
      source === 'snapshots',
    );
    assert.match(
      message,
      /This node's copy has 1 topic \(only it has orders\).* node [23] has 1 topic \(only it has scratch\)/,
    );
    assert.doesNotMatch(message, /newer|replace|delete/);
  });
}

/** Node 1 stops with a snapshot of its whole log, and returns when the others are in a later epoch. */
async function returnWithSnapshot(hasSecondHistory: boolean) {
  const quorum = new DriverQuorum(1_000_000);
  const electAgain = async () => {
    const { driver: leader } = await quorum.elected();
    leader.resign(leader.epoch());
    await quorum.wait(5000);
  };
  await writeHistory(quorum, ids, 'orders', 3);
  await electAgain();
  const { driver } = quorum.nodes.get(1)!;
  driver.requestSnapshot();
  await quorum.until(() => driver.latestSnapshot()?.offset === driver.endOffset());
  await quorum.stop(1);
  if (hasSecondHistory) {
    for (const id of [2, 3]) await quorum.stop(id);
    await writeHistory(quorum, [2, 3], 'scratch', 6);
    assert.equal(quorum.leader!.driver.epoch(), driver.latestSnapshot()!.epoch, 'both histories have this epoch');
  }
  await electAgain();
  quorum.append(await quorum.elected(), 'last', 'later');
  await quorum.start(1);
  await quorum.wait(5000);
  const { failures, listener } = quorum.nodes.get(1)!;
  return [listener.committedState.get('last'), ...failures.map((each) => each instanceof RestoreNeededError)];
}

test('a node whose log ends with its snapshot follows its own history, and refuses another one', async () => {
  assert.deepEqual(await returnWithSnapshot(false), ['later']);
  assert.deepEqual(await returnWithSnapshot(true), ['orders 3', true]);
});

test('a copy that cannot be read is not shown as empty', () => {
  const text = conflictText({ kind: 'older-leader', id: 2, epoch: 1 }, '/data', 'it is corrupt', 'it does not respond');
  assert.match(text, /The copy of node 2 could not be read, because it does not respond/);
});

test('the conflict ends by itself when the volumes are back', async () => {
  const { quorum, volumes, disk } = await conflict(3, 3);
  assert.ok(disk.nodeAt(conflictMarkerName));
  for (const id of [2, 3]) await quorum.stop(id);
  for (const [id, volume] of volumes) quorum.disks.set(id, volume);
  for (const id of ids) await quorum.start(id);
  await quorum.until(() => quorum.agree('orders 3') && disk.nodeAt(conflictMarkerName) === undefined);
});

for (const release of ['this release', 'release 0.7.0']) {
  test(`with consent, a node sets aside metadata whose conflict ${release} has recorded`, async () => {
    const { quorum, disk } = await conflict(3, 3);
    if (release === 'release 0.7.0') {
      await completed((done) => disk.remove(conflictMarkerName, done));
      const checkpoint = Buffer.from(`5 1 ${textHash('5 1')}\n`);
      await completed((done) => disk.replaceFile('__cluster_metadata-0/commit-checkpoint', checkpoint, done));
    }
    await completed((done) => disk.replaceFile(lossConsentPath, new Uint8Array(0), done));
    await quorum.start(1);
    await quorum.wait(15_000);
    assert.ok(quorum.agree('scratch 3'));
    assert.ok(Buffer.from(disk.contents()[`__cluster_metadata-0/stray-1/${'0'.repeat(20)}.log`]).includes('orders 3'));
    assert.equal(disk.nodeAt(conflictMarkerName), undefined);
  });
}

test('topics that were created again in the other history are told apart by their IDs', async () => {
  const codec = await loadMetadataRecordCodec();
  const [local, leader] = [new MetadataSummary(codec), new MetadataSummary(codec)];
  local.topics.set('first', 'orders');
  leader.topics.set('second', 'orders');
  const text = conflictText({ kind: 'older-leader', id: 2, epoch: 1 }, '/data', local, leader);
  assert.match(text, /only it has the orders with topic ID first.*only it has the orders with topic ID second/);
});

test('a node that waits for other voters forgets its conflict, so that consent sets nothing aside', async () => {
  const { quorum, disk } = await conflict(3, 3);
  for (const id of [2, 3]) await quorum.stop(id);
  for (const path of ['__cluster_metadata-0/quorum-state', '.millrace_quorum_state'])
    await completed((done) => disk.remove(path, done));
  await quorum.start(1);
  await quorum.until(() => disk.nodeAt(conflictMarkerName) === undefined);
});

test('a sole controller keeps its conflicting metadata despite consent, because it has nowhere to fetch from', async () => {
  const { quorum, disk } = await conflict(3, 3);
  await completed((done) => disk.replaceFile(lossConsentPath, new Uint8Array(0), done));
  const node = { nodeId: 1, clusterId: quorum.clusterId, isController: true, isAlone: true };
  await recoverMetadata({ ...node, disk, checksum, logger: new MemoryLogger() });
  assert.ok(Buffer.from(disk.contents()[`__cluster_metadata-0/${'0'.repeat(20)}.log`] ?? []).includes('orders 3'));
});
