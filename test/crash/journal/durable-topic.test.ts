/** What stays durable beside write caching, and after a failed fsync. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitOffsets } from '#client/groups.ts';
import { createTopic, NodeClient, readAll } from '../../support/clients/calls.ts';
import { connectPatiently } from '../../support/clients/numbered-topic.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { durable, endBoot, entriesIn } from '../../support/nodes/journals.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { until } from '../../support/nodes/until.ts';
import { isRecordedAsDurable } from '../../support/samples/manifests.ts';
import { Ext4Image } from './ext4-image.ts';
import { canObserveSyncs, SyncSwitches } from './sync-switches.ts';

const internalLogs = ['__consumer_offsets-0', '__transaction_state-0'];

test('offsets and transactions are synced on all their replicas, even if the brokers cache writes', async (t) => {
  if (!canObserveSyncs(t)) return;
  const switches = [new SyncSwitches(t), new SyncSwitches(t)];
  const members = switches.map(({ behind }, at) => ({
    id: at + 1,
    behind,
    roles: at === 0 ? ('broker,controller' as const) : ('broker' as const),
    properties: {
      'millrace.write.caching': 'true',
      'num.io.threads': '2',
      'millrace.shards.min': '2',
      'millrace.journal.bytes': String(8 << 20),
      'offsets.topic.num.partitions': '1',
      'offsets.topic.replication.factor': '2',
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.replication.factor': '2',
    },
  }));
  const cluster = await TestCluster.start(members, t);
  const directories = cluster.nodes.map(({ directory }) => directory);
  const admin = await NodeClient.connect(cluster.portOf(1), t);
  await admin.createTopic('plain', 1, { replicas: [[1]] });
  await using client = await connectPatiently(cluster.bootstrap());
  const producer = new RawProducer(client, 'billing', 'plain');
  const { producerId, producerEpoch } = await producer.init();
  const identity = { producerId, producerEpoch };
  let offset = 0;
  /** The syncs of logs and journals during five transactions and offset commits. */
  const work = async () => {
    for (const each of switches) each.turnOn('trace');
    for (let round = 0; round < 5; round++) {
      assert.deepEqual(await producer.add(identity, [0]), [0]);
      assert.equal(await producer.write(identity, 0, offset++, 11), 0);
      assert.equal((await producer.end(identity, true, 4)).errorCode, 0);
      await commitOffsets(client, 'group', [{ topic: 'plain', partition: 0, offset, leaderEpoch: 0, metadata: null }]);
    }
    const calls = switches.flatMap((each) => each.calls('trace'));
    return calls.filter((call) => /\/(millrace-journal-|plain-|__consumer_offsets-|__transaction_state-)/.test(call));
  };
  const markers = () => directories.flatMap((home) => internalLogs.map((log) => isRecordedAsDurable(join(home, log))));

  const journaled = (home: string) => new Set(entriesIn(home).map(({ path }) => path.split('/')[0]));
  const cacheInternalTopics = async (value: boolean) =>
    assert.equal(await admin.setBrokerConfig('millrace.write.caching.internal.topics', String(value)), 0);

  await until(async () => {
    assert.ok((await work()).length >= 2 * 5 * 3, 'both brokers sync for each request');
    return directories.every((home) => journaled(home).size >= internalLogs.length);
  }, 'the internal topics use journals');
  for (const home of directories) assert.deepEqual([...journaled(home)].sort(), internalLogs);
  await cacheInternalTopics(true);
  await until(async () => (await work()).length === 0, 'nothing is synced any more');
  assert.ok(!markers().includes(true));
  await cacheInternalTopics(false);
  await until(() => markers().every(Boolean), 'the earlier records are flushed without another append');
});

test('a restart does not trust cached pages that the disk lacks', async (t) => {
  const image = await Ext4Image.mount(t);
  if (image === null) return;
  const properties = { 'millrace.journal.bytes': '0', 'replica.high.watermark.checkpoint.interval.ms': '3600000' };
  const node = await startMillrace({ directory: join(image.mountPoint, 'data'), properties }, t);
  await createTopic(node.port, 'orders', 1, { configs: durable });
  const send = async (value: string) => {
    await using client = await connectPatiently(node.bootstrap);
    await using producer = client.producer();
    await producer.send({ topic: 'orders', partition: 0, value });
  };
  await send('before');
  await send('its fsync has failed');
  await node.kill();
  image.loseOnDisk('its fsync has failed');
  // A directory that goes offline loses its marker.
  endBoot(node.directory);
  await node.restart();
  await send('after');
  await node.kill();
  await image.copy();
  await image.switchToCopy();
  endBoot(node.directory);
  await node.restart();
  assert.deepEqual((await readAll(node.port, 'orders', 0)).map(String), ['before', 'after']);
  await node.stop();
});
