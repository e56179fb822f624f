/** Three nodes whose disks fill up or hang. No node exits, and all recover without a restart. */
import assert from 'node:assert/strict';
import { rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { setGroupOffsets } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { unwritableDirectories } from '#features/health/directories.ts';
import { createTopic, NodeClient, readAll } from '../support/clients/calls.ts';
import { retryingProducer } from '../support/clients/loads.ts';
import { eagerTier } from '../support/clients/tier-calls.ts';
import { viewTopic } from '../support/clients/view-topic.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { mountSmall, unmount } from '../support/nodes/small-file-system.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { TieredTopic, tieredAtOnce, tieringProperties } from '../support/nodes/tiered-topic.ts';
import { eventually, until } from '../support/nodes/until.ts';
import { preloadLibrary } from './preload/library.ts';

const mib = 1 << 20;
const ids = [1, 2, 3];
/** Long timeouts ensure that only disk health can change an ISR. */
const patient = { 'broker.session.timeout.ms': '600000', 'replica.lag.time.max.ms': '600000' };
const configs = { 'min.insync.replicas': '2', 'segment.bytes': String(mib), 'file.delete.delay.ms': '0' };

function untilPartitionState(cluster: TestCluster, leader: number | null, inSync: number): Promise<void> {
  return until(async () => {
    const [partition] = await viewTopic([cluster.node(2)], 't');
    return partition?.isr.length === inSync && (leader === null || partition.leader === leader);
  }, `${leader} leads, with ${inSync} in sync`);
}

test('full disks reject produces, while fetches, commits, markers and deletions continue', async (t) => {
  const home = tempDirFor(t);
  const volumes = ids.map((id) => join(home, String(id)));
  try {
    for (const path of volumes) {
      if (!(await mountSmall(path, 32 * mib))) return void skipForWant(t, 'a system that lets us mount a file system');
    }
    const properties = { ...patient, 'auto.leader.rebalance.enable': 'false' };
    const cluster = await TestCluster.start(
      ids.map((id) => ({ id, properties: { ...properties, 'log.dirs': join(volumes[id - 1], 'data') } })),
      t,
    );
    await using client = await connect({ bootstrap: cluster.bootstrap() });
    await createTopic(cluster.portOf(2), 't', 1, { replicas: [ids], configs });
    const producer = retryingProducer(cluster.nodes, 't');
    t.after(() => producer.close());
    await producer.send();

    const { bavail, bsize } = statfsSync(volumes[0]);
    writeFileSync(join(volumes[0], 'ballast'), new Uint8Array(bavail * bsize - 1.9 * mib));
    await untilPartitionState(cluster, 2, 2);
    await producer.send();
    const [warning] = await unwritableDirectories(client);
    assert.match(warning.what, /1\/data of broker 1 is full and rejects producers: .* 2.1 MB are reserved/);

    const leader = await NodeClient.connect(cluster.portOf(2), t);
    const rejection = await eventually(async () => {
      const response = await leader.produce('t', 0, { valueBytes: 500_000 });
      return response.errorCode !== 0 && response;
    });
    assert.equal(rejection.errorCode, errorCode.KAFKA_STORAGE_ERROR);
    assert.match(rejection.errorMessage!, /2\/data of broker 2 is full/);
    const { length } = await leader.read('t');
    assert.ok(length > 50);
    await setGroupOffsets(client, 'g', [{ topic: 't', partition: 0, offset: length, metadata: '' }]);
    const marker = { producerId: 7n, producerEpoch: 0, transactionResult: false, coordinatorEpoch: 0 };
    const markers = [{ ...marker, topics: [{ name: 't', partitionIndexes: [0] }] }];
    const written = await client.call(apiKey.WriteTxnMarkers, { markers }, { node: 2 });
    assert.equal(written.markers[0].topics[0].partitions[0].errorCode, 0);

    assert.deepEqual(await leader.deleteRecords('t', 0, length - 3), { code: 0, low: length - 3 });
    await producer.send();
    rmSync(join(volumes[0], 'ballast'));
    await untilPartitionState(cluster, null, 3);
    assert.ok(cluster.nodes.every(({ isRunning }) => isRunning));
  } finally {
    for (const path of volumes) await unmount(path);
  }
});

test('a hung disk loses its leaderships, and regains them', { skip: process.platform !== 'linux' }, async (t) => {
  if (findProgram('cc') === null) return void skipForWant(t, 'cc');
  const home = tempDirFor(t);
  const [data, toggle] = [join(home, 'data'), join(home, 'switch')];
  writeFileSync(toggle, '0');
  const stalls = [`STALL_SWITCH=${toggle}`, `STALL_DIRECTORY=${data}/t-0`, 'STALL_MS=4000', 'STALL_EVERY_MS=4000'];
  const behind = ['env', `LD_PRELOAD=${preloadLibrary('stall')}`, ...stalls];
  const properties = { ...patient, 'leader.imbalance.check.interval.seconds': '1' };
  const sick = { id: 1, behind, properties: { ...properties, 'log.dirs': data, 'millrace.log.dir.timeout.ms': '500' } };
  const cluster = await TestCluster.start([sick, { id: 2, properties }, { id: 3, properties }], t);
  await createTopic(cluster.portOf(2), 't', 1, { replicas: [ids], configs });
  const producer = retryingProducer(cluster.nodes.slice().reverse(), 't');
  await producer.send();
  writeFileSync(toggle, '1', { flag: 'r+' });
  producer.start();
  try {
    await untilPartitionState(cluster, null, 2);
    const before = producer.acknowledged.length;
    await until(() => producer.acknowledged.length > before + 20);
  } finally {
    writeFileSync(toggle, '0', { flag: 'r+' });
    await producer.abandon();
  }
  await untilPartitionState(cluster, 1, 3);
  const values = (await readAll(cluster.portOf(1), 't', 0)).map(String);
  assert.deepEqual([...new Set(values)].slice(0, producer.acknowledged.length), producer.acknowledged);
});

test('tiering a topic, or deleting all records of an active segment, frees a full disk', async (t) => {
  const home = tempDirFor(t);
  const volume = join(home, 'volume');
  if (!(await mountSmall(volume, 32 * mib))) return void skipForWant(t, 'a system that lets us mount a file system');
  try {
    const properties = { ...tieringProperties(home), ...eagerTier, 'log.dirs': join(volume, 'data') };
    const cluster = await TestCluster.start([{ id: 1, properties }], t);
    await using client = await connect({ bootstrap: cluster.bootstrap() });
    const leader = await NodeClient.connect(cluster.portOf(1), t);
    const remedies = {
      tiered: () => new TieredTopic(client, 'tiered', home).set(tieredAtOnce),
      deleted: () => leader.deleteRecords('deleted', 0, -1),
    };
    for (const [topic, remedy] of Object.entries(remedies)) {
      await createTopic(cluster.portOf(1), topic, 1, { configs: { 'file.delete.delay.ms': '0' } });
      const produce = async () => (await leader.produce(topic, 0, { valueBytes: 500_000 })).errorCode;
      await until(async () => (await produce()) === errorCode.KAFKA_STORAGE_ERROR, `${topic} fills the disk`);
      await remedy();
      await until(async () => (await produce()) === 0, `${topic} accepts records again`);
    }
  } finally {
    await unmount(volume);
  }
});
