// Runs `millrace remote check` against a node that tiers to MinIO.
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { describeSegment } from '#cli/millrace/remote/describe-segment.ts';
import { connect } from '#client/client.ts';
import { readCatalog, writeRemoteEvents } from '#client/remote-metadata.ts';
import type { SegmentStore } from '#engine/base/segment-store.ts';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { changeEvent } from '#engine/remote/metadata-records.ts';
import { segmentState } from '#engine/remote/segment-metadata.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { propertiesText, startMillrace } from '../support/nodes/millrace.ts';
import { startS3Server } from '../support/nodes/s3-server.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually, until } from '../support/nodes/until.ts';
import { idOf, sampleSegment } from '../support/samples/tiered-segments.ts';
import { keysIn } from '../support/worlds/store-contract.ts';

const tiering = {
  'rsm.config.key.prefix': 'segments/saved/',
  'remote.log.storage.system.enable': 'true',
  'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
  'rlmm.config.remote.log.metadata.topic.replication.factor': '1',
  'remote.log.manager.task.interval.ms': '200',
  'log.retention.check.interval.ms': '200',
  'log.initial.task.delay.ms': '100',
};

/** Runs `work` while the store has the heartbeat that a clone of the broker would write. */
async function besideClone({ objects, prefix }: SegmentStore, work: () => Promise<void>): Promise<void> {
  const [own] = await keysIn(objects, `${prefix}millrace-brokers/`);
  const key = `${own.slice(0, -22)}${idOf('clone')}`;
  await objects.put(key, Buffer.from('{"count":1,"expiryMs":3600000}'));
  await work();
  await objects.delete(key);
}

test('the check finds missing objects and orphans, and removes only orphans', async (t) => {
  const server = await startS3Server(t);
  if (server === null) return;
  t.after(() => server.stop());
  const properties = { ...server.brokerProperties(await server.newBucket()), ...tiering };
  const node = await startMillrace({ properties }, t);
  const file = join(tempDirFor(t), 'server.properties');
  writeFileSync(file, propertiesText(properties));
  const millrace = new InProcessCli(node.bootstrap);
  const check = (words: string, status = 0) => millrace.run(`remote check ${file} ${words}`, status);
  const store = await openSegmentStore(new Map(Object.entries(properties)));
  await using client = await connect({ bootstrap: node.bootstrap });
  await client.admin.createTopic({
    name: 'orders',
    configs: { 'remote.storage.enable': 'true', 'local.retention.ms': '1' },
  });
  await using producer = client.producer();
  await producer.send({ topic: 'orders', value: Buffer.from('one') });
  const segment = await eventually(async () => {
    const [partition] = (await readCatalog(client)).partitions();
    return partition?.segments.find(({ state }) => state === segmentState.copyFinished);
  });
  assert.match(await check(''), /: 1 segments.*\nNothing is missing, and there are no orphans/);

  // The manifest must match the listed metadata, because `millrace remote rebuild` relies on it.
  const { brokerId, eventTimestampMs, recordOffset, ...listed } = segment;
  const { topic, topicId, partition, startOffset, segmentId } = segment;
  assert.partialDeepStrictEqual(
    await describeSegment(store, { topic, topicId, partition, startOffset, segmentId }),
    listed,
  );

  assert.match(await millrace.run('scrub'), /It found 1 remote segment\./);
  await store.objects.delete(store.keysOf(segment)[1]);
  assert.match(await millrace.run('scrub', 1), /\n {2}orders-0, offsets 0 to 0: \S+\.indexes is missing\n/);
  assert.match(await millrace.run('status --check', 1), /\.indexes is missing/);
  assert.match(await check('--repair', 1), /missing: orders-0, offsets 0 to 0: segments\/saved\/orders-.*\.indexes\n/);

  const other = sampleSegment('other', 10, { topic: 'orders', partition: 0, topicId: segment.topicId });
  await store.copy(other.segment, other.content);
  await writeRemoteEvents(client, [changeEvent({ ...segment, state: segmentState.deleteStarted })]);
  await until(async () => (await readCatalog(client)).of(segment)?.get(segment.segmentId) === undefined);
  // A deposed leader finishes its upload.
  await store.copy({ ...segment, leaderEpochs: segment.epochs, sizeBytes: 10 }, other.content);
  assert.match(await check('--repair'), /\nrecent +orders +\S+ +3 /);
  assert.match(await check('--older-than 0', 1), /\norphan +orders +\S+ +3 /);

  await store.objects.put('backups/1', Buffer.from('x'));
  assert.match(await check('--older-than 0 --repair', 1), /holds the segments of a backup/);
  await store.objects.delete('backups/1');
  await besideClone(store, async () => {
    assert.match(await check('--older-than 0 --repair', 1), /Nothing was removed, because two processes/);
  });
  const { unlisted } = JSON.parse(await check('--older-than 0 --repair --format json'));
  assert.equal(unlisted.filter(({ isRemoved }: { isRemoved: boolean }) => isRemoved).length, 3);
  const left = await keysIn(store.objects);
  assert.ok(!left.some((key) => key.includes(segment.segmentId)));
  assert.equal(left.filter((key) => key.includes(idOf('other'))).length, 3);
  assert.match(await check('--override rsm.config.storage.s3.bucket.name=absent', 1), /NoSuchBucket/);
  assert.match(await check('--claim orders', 0), /--claim orders: no unlisted object has this topic id/);

  const mistyped = join(tempDirFor(t), 'mistyped');
  const manager = 'remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage';
  const error = await check(`--override ${manager} --override rsm.config.dir=${mistyped}`, 1);
  assert.match(error, /rsm.config.dir must be a readable directory: ENOENT/);
  assert.ok(!existsSync(mistyped));
});
