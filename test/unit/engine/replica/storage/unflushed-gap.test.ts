import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const directory = `${clusterTopic}-0`;
const batchCount = 12;
const batchOf = (index: number) =>
  new BatchBuilder({}).append(1_000_000, Uint8Array.of(index), new Uint8Array(10)).build(checksum);

function batchesOn(cluster: ReplicaCluster, id: number, folder = /^orders-0\//): number {
  const files = Object.entries(cluster.disks.get(id)!.contents());
  return files.filter(([path]) => folder.test(path) && path.endsWith('.log')).flatMap(([, log]) => splitBatches(log))
    .length;
}

interface Loss {
  readonly recoveryPoint?: number;
  readonly nodes?: number;
  /** The machines that fail. The last one loses the segment. */
  readonly failing: readonly number[];
}

/** A power failure takes the third of four segments with its indexes, from a log that has been compacted before. */
async function afterPowerFailure({ recoveryPoint = 3, nodes = 3, failing }: Loss): Promise<ReplicaCluster> {
  const cluster = await ReplicaCluster.start({
    nodes,
    partitions: 1,
    topicConfigs: new Map([
      ['cleanup.policy', 'compact'],
      ['internal.segment.bytes', String(3 * batchOf(0).length)],
    ]),
    properties: new Map([
      ['log.cleaner.enable', 'false'],
      ['replica.fetch.wait.max.ms', '20'],
    ]),
  });
  for (let index = 0; index < batchCount; index++)
    assert.equal((await cluster.produceAndWait(1, 0, batchOf(index)))?.errorCode, 0);
  await cluster.run(100);
  for (const id of failing) {
    const { log } = cluster.nodes.get(id)!.partition(clusterTopic, 0);
    await cluster.finish(completed((done) => log.flush(done)));
    await cluster.nodes.get(id)!.writeCheckpoints();
    cluster.kill(id);
    cluster.controller.fence(id);
  }
  const disk = cluster.disks.get(failing.at(-1)!)!;
  const replace = async (path: string, text: string): Promise<void> => {
    await completed((done) => disk.remove(path, done));
    await completed((done) => disk.write(disk.file(path), 0, [new TextEncoder().encode(text)], done));
  };
  const files = disk.contents();
  await replace('recovery-point-offset-checkpoint', `0\n1\n${clusterTopic} 0 ${recoveryPoint}\n`);
  const metadata = `${directory}/partition.metadata`;
  await replace(metadata, new TextDecoder().decode(files[metadata]).trimEnd());
  const lost = Object.keys(files).filter((path) => path.startsWith(`${directory}/${'6'.padStart(20, '0')}.`));
  assert.ok(lost.length > 0);
  for (const path of lost) await completed((done) => disk.remove(path, done));
  cluster.lastCrash = 'system';
  for (const id of failing) await cluster.restart(id);
  await cluster.until(() => cluster.state(0).isr.length === nodes, 'all replicas are in sync');
  await cluster.run(100);
  return cluster;
}

test('a compacted follower does not join the ISR without the segment that a power failure has taken', async () => {
  const cluster = await afterPowerFailure({ failing: [3] });
  assert.equal(batchesOn(cluster, 3), batchCount);
  assert.equal(batchesOn(cluster, 3, /-stray\//), 0, 'the partition has the records that were set aside');
});

test('a compacted replica that is elected copies that segment before it leads', async () => {
  const cluster = await afterPowerFailure({ failing: [3, 2, 1] });
  assert.equal(cluster.state(0).leader, 1);
  for (const id of [1, 2, 3]) assert.equal(batchesOn(cluster, id), batchCount);
});

for (const [reason, loss] of Object.entries({
  'it is a sole replica': { nodes: 1, failing: [1] },
  'the gap was flushed, so that compaction may have left it': { recoveryPoint: 9, failing: [3] },
  'no checkpoint shows how far Apache Kafka has compacted': { recoveryPoint: 0, failing: [3] },
})) {
  test(`a log keeps the segments after a gap if ${reason}`, async () => {
    const cluster = await afterPowerFailure(loss);
    assert.equal(batchesOn(cluster, loss.failing[0]), batchCount - 3);
  });
}
