/** Repairs on a disk with bad sectors, and repairs that a crash or a handoff interrupts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '#engine/base/disk.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { findingsOf, ScrubbedCluster } from '../../support/worlds/scrubbed-cluster.ts';
import type { SimulatedDisk } from '../../support/worlds/simulated-disk.ts';

async function clusterWithRecords(diskMs = 0): Promise<ScrubbedCluster> {
  const world = await ScrubbedCluster.start({ nodes: 2, diskMs });
  await world.write(['aborted'], 1);
  await world.end(1, 'abort');
  for (let batch = 0; batch < 25; batch++) await world.write(['a', 'b']);
  await world.replicated();
  return world;
}

/** Reads of the file fail until it is overwritten or replaced. */
function breakSector(disk: SimulatedDisk, path: string): { isBad: boolean } {
  const sector = { isBad: true };
  const error = new DiskError('EIO', 'read', path);
  const { read, readFile, write, rename } = disk;
  disk.read = (file, ...rest) =>
    sector.isBad && file.path === path ? rest[3](error, 0) : read.call(disk, file, ...rest);
  disk.readFile = (name, maxBytes, done) =>
    sector.isBad && name === path ? done(error, new Uint8Array(0)) : readFile.call(disk, name, maxBytes, done);
  disk.write = (file, ...rest) => {
    sector.isBad &&= file.path !== path;
    write.call(disk, file, ...rest);
  };
  disk.rename = (from, to, done) => {
    sector.isBad &&= to !== path;
    rename.call(disk, from, to, done);
  };
  return sector;
}

for (const suffix of ['log', 'index', 'timeindex', 'txnindex']) {
  test(`a scrub repairs a bad sector in a .${suffix} file`, async () => {
    const world = await clusterWithRecords();
    const sector = breakSector(world.cluster.disks.get(1)!, world.files(1, new RegExp(`\\.${suffix}$`))[0]![0]);
    assert.match((await world.scrub(1)).join(), /^0-\d+ repaired$/);
    assert.equal(sector.isBad, false);
    assert.deepEqual(await world.consume(1), world.committed);
  });
}

test('a bad sector that a consumer hits is repaired without a scrub', async () => {
  const world = await clusterWithRecords();
  const { cluster } = world;
  breakSector(cluster.disks.get(1)!, world.files(1)[0]![0]);
  assert.equal((await cluster.fetchAndWait(1, 0, 4, '')).errorCode, errorCode.KAFKA_STORAGE_ERROR);
  await cluster.run(600);
  assert.match(findingsOf(await world.ask(1)).join(), /^0-\d+ repaired$/);
  assert.deepEqual(await world.consume(1), world.committed);
});

/** Corrupts a batch and an index, and starts the repair, which overwrites the batch and then rewrites the segment. */
async function startRepair() {
  const world = await clusterWithRecords(1);
  const { cluster } = world;
  await cluster.run(300);
  await cluster.finish(cluster.nodes.get(1)!.writeCheckpoints());
  await world.flip(1, 4);
  cluster.flipBit(1, world.files(1, /\.index$/)[0]![0], 7);
  await cluster.run(50);
  const replica = await world.replica(1);
  await world.ask(1, { start: { topics: null, bytesPerSecond: 0 } });
  await cluster.until(() => replica.log.lifecycle.isUnderRepair, 'the repair begins');
  return { world, cluster, replica };
}

test('a crash at any moment of a repair loses nothing, and the next scrub completes it', async () => {
  let interruptedRewrites = 0;
  for (let delayMs = 0; ; delayMs++) {
    const { world, cluster, replica } = await startRepair();
    await cluster.run(delayMs);
    if (!replica.log.lifecycle.isUnderRepair) break;
    cluster.kill(1);
    if (world.files(1, /\.(cleaned|swap)$/).length > 0) interruptedRewrites++;
    await cluster.restart(1);
    await world.replicated();
    await world.scrub(1);
    assert.deepEqual(await world.scrub(1), [], `after ${delayMs} ms`);
    assert.deepEqual(world.files(1), world.files(2));
    assert.deepEqual(await world.consume(1), world.committed);
  }
  assert.ok(interruptedRewrites > 0);
});

test('a replica is not handed to another shard until its repair has ended', async () => {
  const { cluster, replica } = await startRepair();
  const { row } = replica.identity;
  const { handoff } = cluster.nodes.get(1)!.shards.find(({ replicas }) => replicas.table.isLive(row))!.replicas;
  for (; replica.log.lifecycle.isUnderRepair; await cluster.run(1)) assert.equal(handoff.readinessOf(row), 'pinned');
  await cluster.until(() => handoff.readinessOf(row) === 'ready', 'the replica may move');
});
