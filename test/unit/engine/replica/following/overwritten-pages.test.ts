/** A leader sends uncommitted records with sendfile, and truncates and overwrites them before its follower reads them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';
import { enableSendfile } from '../../../../support/worlds/sent-pages.ts';

const segment = `${clusterTopic}-0/${'0'.repeat(20)}.log`;
const small = (timestampMs: number, count = 1) => testBatch({ timestampMs, count, valueBytes: count === 1 ? 17 : 5 });
const large = (timestampMs: number) => testBatch({ timestampMs, valueBytes: 40_000 });

/** What replaces the records on their leader. */
type Replacement = 'nothing' | 'an earlier epoch' | 'an earlier epoch with other offsets' | 'a later epoch';

/** The page at which the leader truncates ends `sharedBytes` into the large batch that is still in the socket. */
async function overwrite(replacement: Replacement, sharedBytes: number): Promise<void> {
  const cluster = await ReplicaCluster.start({ seed: sharedBytes, partitions: 1, leader: 1, checksFetches: false });
  const { controller, network, disks, nodes } = cluster;
  const bytesOf = (id: number) => Buffer.from(disks.get(id)!.contents()[segment]);
  const write = async (id: number, ...batches: Uint8Array[]) => {
    for (const batch of batches) assert.equal((await cluster.produceAndWait(id, 0, batch, { acks: 1 }))?.errorCode, 0);
    await cluster.run(20);
  };
  const elect = async (leader: number, informed = [1, 2, 3]) => {
    controller.elect(leader);
    for (const id of informed) nodes.get(id)!.publish(controller.topics, cluster.view());
    await cluster.run(20);
  };
  const regions = enableSendfile(disks.get(1)!, (at) => at + small(0).length + sharedBytes);
  await write(1, small(1));
  for (const id of ['1', '3']) network.cut('2', id);
  await elect(2);
  if (replacement.startsWith('an earlier')) await write(2, small(2, replacement.endsWith('offsets') ? 2 : 1), large(3));
  await elect(1);
  await write(1, small(4));
  await cluster.until(() => bytesOf(3).equals(bytesOf(1)), 'the follower has a batch of this epoch');
  await cluster.run(20);
  const resume = network.stall('3');
  await write(1, large(5));
  assert.equal(regions.length, 1, 'the uncommitted batch was sent with sendfile');
  const sent = bytesOf(1);

  network.heal();
  await elect(2, [1, 2]);
  if (replacement === 'a later epoch') await write(2, small(6), large(7));
  await cluster.until(() => bytesOf(1).equals(bytesOf(2)), 'the former leader has truncated its log');
  resume();
  await cluster.run(50);
  const received = bytesOf(3);
  assert.ok(received.equals(sent.subarray(0, received.length)), `a batch that nobody wrote, at ${sharedBytes} bytes`);
  const isIntact = Buffer.from(regions[0].read()).equals(sent.subarray(-large(0).length));
  assert.equal(received.length === sent.length, isIntact);

  cluster.publish();
  await cluster.until(() => bytesOf(3).equals(bytesOf(2)), 'the follower agrees with the new leader');
  assert.deepEqual(
    cluster.logger.lines.filter(({ level }) => level === 'error'),
    [],
  );
}

for (const replacement of [
  'nothing',
  'an earlier epoch',
  'an earlier epoch with other offsets',
  'a later epoch',
] as const) {
  test(`a follower neither stores nor reports a batch that was partly replaced by ${replacement}`, async () => {
    // These end within and after the offset, the length, the epoch, the checksum and the header.
    for (const bytes of [0, 8, 12, 16, 17, 19, 21, batchHeaderBytes, 4096]) await overwrite(replacement, bytes);
  });
}
