import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryHealth } from '#engine/base/directory-health.ts';
import { completed } from '#engine/base/promised.ts';
import { endDoubt } from '#engine/metadata/columns/partition-runtime.ts';
import { StrayInventory } from '#engine/scrub/stray-inventory.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { clusterTopic, ReplicaCluster } from '../../../support/worlds/replica-cluster.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const strayName = (log: string) => `${log}.${'a'.repeat(32)}-stray`;

async function inventoryOf(names: readonly string[]) {
  const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(1)));
  const disk = Object.assign(new SimulatedDisk(), { health });
  const add = (name: string) => completed((done) => disk.makeDirectory(name, done));
  for (const name of names) await add(name);
  const clock = new SteppedClock();
  const options = { disks: [disk], clock, logger: new MemoryLogger(), changedMs: undefined };
  return { disk, clock, add, inventory: new StrayInventory({ ...options, neededBecause: async () => null }) };
}

test('a log directory is listed again only after a new stray log, or after a time that grows with its size', async (t) => {
  const { disk, clock, add, inventory } = await inventoryOf(Array.from({ length: 2000 }, (_, at) => `t-${at}`));
  const list = t.mock.method(disk, 'list');
  const listings = () => list.mock.calls.filter((call) => call.arguments[0] === '').length;
  const count = async () => (await inventory.describe({})).count;
  assert.equal(await count(), 0);
  clock.advance(5000);
  assert.deepEqual([await count(), listings()], [0, 1]);
  await add(strayName('t-1'));
  disk.health.strayAdded();
  assert.deepEqual([await count(), listings()], [1, 2]);
  await add(strayName('t-2'));
  clock.advance(10_000);
  assert.deepEqual([await count(), listings()], [2, 3]);
  await completed((done) => disk.removeDirectory(strayName('t-1'), done));
  assert.deepEqual([await count(), listings()], [1, 3]);
});

test('a response has a limited number of logs, but counts all', async () => {
  const { inventory } = await inventoryOf(Array.from({ length: 1200 }, (_, at) => strayName(`t-${at}`)));
  const [summary, first] = [await inventory.describe({}), await inventory.describe({ page: { after: '' } })];
  const second = await inventory.describe({ page: { after: first.logs.at(-1)!.name } });
  assert.deepEqual(
    [summary, first, second].map(({ count, logs }) => `${logs.length} of ${count}`),
    ['100 of 1200', '1000 of 1200', '200 of 200'],
  );
});

test('a log directory that has failed is reported, and not taken for one without stray logs', async () => {
  const { disk, inventory } = await inventoryOf([]);
  await inventory.describe({});
  disk.fail('a test');
  assert.deepEqual((await inventory.describe({})).unreadDirectories, [disk.root]);
});

test('an old copy is kept until its replica has deleted it, and any stray log until its replica is in sync', async (t) => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 2, partitions: 1 });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  const node = cluster.nodes.get(2)!;
  const scrubber = node.shards[0].scrubbing.scrubber!;
  const partition = node.partition(clusterTopic, 0);
  const removeAll = async () => {
    const { logs } = (await cluster.finish(scrubber.describeStrays({ page: { after: '' } })))!;
    const status = await cluster.finish(scrubber.respond({ removeStrayLogs: logs }));
    return status!.strayLogRemovals!.map(({ outcome, keptBecause }) => keptBecause ?? outcome);
  };
  await cluster.finish(completed((done) => partition.disk!.makeDirectory(strayName(partition.name), done)));
  const oldCopies = t.mock.getter(Object.getPrototypeOf(partition.log.evidence), 'strays', () => [
    { id: 'a'.repeat(32) },
  ]);
  assert.deepEqual(await removeAll(), ['its replica will delete it or give it up']);
  oldCopies.mock.restore();
  const { runtime } = node.shards[0].metadata;
  runtime.setEndDoubt(partition.identity.row, endDoubt.mayLackRecords);
  assert.deepEqual(await removeAll(), ['its replica is not in sync yet']);
  runtime.setEndDoubt(partition.identity.row, endDoubt.none);
  node.write(clusterTopic, 0, { ...cluster.state(0), isr: [1] });
  assert.deepEqual(await removeAll(), ['its replica is not in sync yet']);
  node.write(clusterTopic, 0, cluster.state(0));
  assert.deepEqual(await removeAll(), ['removed']);
});
