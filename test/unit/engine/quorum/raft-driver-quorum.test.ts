import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';
import { DriverQuorum, ids } from './driver-quorum.ts';

/** Flips a bit in each of the next `times` snapshot reads. */
function turnBitOfSnapshots(disks: readonly SimulatedDisk[], times: number): { left: number } {
  const turned = { left: times };
  for (const disk of disks) {
    const read = disk.read.bind(disk);
    disk.read = (file, position, into, isPartial, done) =>
      read(file, position, into, isPartial, (error, count) => {
        if (error === null && count > 100 && file.path.endsWith('.checkpoint') && turned.left > 0) {
          turned.left -= 1;
          // The CRC covers the last byte of a batch, but not its first ones.
          into[count - 1]! ^= 1;
        }
        done(error, count);
      });
  }
  return turned;
}

test('three replicas converge after a leader is partitioned and a follower loses its disk', async () => {
  const quorum = new DriverQuorum();
  for (const id of ids) await quorum.start(id);
  const first = await quorum.elected();
  for (let i = 0; i < 10; i++) quorum.append(first, `k${i}`, 'first');
  quorum.append(first, 'last', 'first');
  await quorum.until(() => quorum.agree('first'));
  const described = first.driver.describeQuorum();
  assert.equal(described?.voters.length, 3);

  // While partitioned, the leader writes records that will never be committed, and the others continue. It then returns
  // and replicates their log.
  const { nodeId } = first.driver;
  quorum.isolated.add(nodeId);
  quorum.append(first, 'last', 'never');
  quorum.append(first, 'stray', 'never');
  const second = await quorum.elected();
  quorum.append(second, 'last', 'second');
  quorum.isolated.delete(nodeId);
  await quorum.until(() => quorum.agree('second'));
  assert.ok(first.listener.events.includes('resigned 1'));
  for (const { listener } of quorum.nodes.values()) assert.equal(listener.committedState.has('stray'), false);

  // A replica loses its disk while the log start offset advances, so it must fetch a snapshot.
  const lost = ids.find((id) => id !== second.driver.nodeId)!;
  await quorum.stop(lost);
  for (let i = 0; i < 200; i++) {
    const leader = await quorum.elected();
    quorum.append(leader, `k${i % 20}`, `third ${i}`);
    const end = leader.driver.endOffset();
    await quorum.until(() => leader.listener.highWatermark >= end);
  }
  const leader = await quorum.elected();
  quorum.append(leader, 'last', 'third');
  await leader.driver.snapshotsSettled();
  quorum.wipe(lost);
  // The leader's first read is corrupt, so the follower rejects that snapshot and fetches it again.
  const turned = turnBitOfSnapshots([...quorum.disks.values()], 1);
  await quorum.start(lost);
  await quorum.until(() => quorum.agree('third'));
  assert.equal(turned.left, 0);
  const returned = quorum.nodes.get(lost)!;
  assert.equal(
    returned.logger.lines.filter(({ message }) => message.includes('fetched metadata snapshot is corrupt')).length,
    1,
  );
  assert.ok(returned.listener.events.some((event) => event.startsWith('end ')));
  const states = [...quorum.nodes.values()].map(({ listener }) => new Map([...listener.committedState].sort()));
  assert.deepEqual(states[0], states[1]);
  assert.deepEqual(states[0], states[2]);
  for (const id of ids) await quorum.stop(id);
});

test('the inherited end offset is the log end offset at startup, and only a truncation changes it', async () => {
  const quorum = new DriverQuorum(1 << 20);
  for (const id of ids) await quorum.start(id);
  const first = await quorum.elected();
  quorum.append(first, 'last', 'first');
  await quorum.until(() => quorum.agree('first'));
  const { nodeId } = first.driver;
  const sharedEndOffset = first.driver.endOffset();
  assert.equal(first.driver.inheritedEndOffset, 0);

  // The leader stops with two records that no other voter has.
  quorum.isolated.add(nodeId);
  for (const name of ['last', 'stray']) quorum.append(first, name, 'never');
  const second = await quorum.elected();
  await quorum.stop(nodeId);
  await quorum.start(nodeId);
  const { driver } = quorum.nodes.get(nodeId)!;
  assert.deepEqual([driver.inheritedEndOffset, driver.endOffset()], [sharedEndOffset + 2, sharedEndOffset + 2]);

  for (const name of ['a', 'b', 'last']) quorum.append(second, name, 'second');
  quorum.isolated.delete(nodeId);
  await quorum.until(() => quorum.agree('second'));
  assert.ok(driver.endOffset() > sharedEndOffset + 2);
  assert.equal(driver.inheritedEndOffset, sharedEndOffset);

  // This truncation removes only a record that the second leader's own process has written.
  quorum.isolated.add(second.driver.nodeId);
  quorum.append(second, 'stray', 'never');
  quorum.append(await quorum.elected(), 'last', 'third');
  quorum.isolated.clear();
  await quorum.until(() => quorum.agree('third'));
  assert.deepEqual([second.driver.inheritedEndOffset, driver.inheritedEndOffset], [0, sharedEndOffset]);
  for (const id of ids) await quorum.stop(id);
});
