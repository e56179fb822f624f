/** Delayed records on in-memory replicas, with a manual clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { delayFileName, fileSuffix, offsetFileName } from '#engine/log/files/file-names.ts';
import { batchAttributes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { BatchOptions } from '#engine/protocol/records/batch-builder.ts';
import { delayMarks } from '#engine/protocol/records/delay-marks.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import {
  builderOf,
  delayedBatch,
  type SampleRecord,
  type SeenRecord,
  seenIn,
} from '../../../../support/samples/delayed-batches.ts';
import {
  clusterTopic,
  ReplicaCluster,
  type ReplicaClusterOptions,
} from '../../../../support/worlds/replica-cluster.ts';

async function start(configs: Record<string, string> = {}, options: ReplicaClusterOptions = {}) {
  const topicConfigs = new Map(Object.entries({ 'millrace.delayed.delivery': 'true', ...configs }));
  const properties = new Map([
    ['log.initial.task.delay.ms', '100'],
    ['log.retention.check.interval.ms', '200'],
    ['log.cleaner.backoff.ms', '200'],
  ]);
  const cluster = await ReplicaCluster.start({ partitions: 1, shards: 1, topicConfigs, properties, ...options });
  const leader = (): number => cluster.state(0).leader;
  const partition = (id = leader()) => cluster.nodes.get(id)!.partition(clusterTopic, 0);
  const send = async (records: readonly SampleRecord[], batch: BatchOptions = {}) =>
    (await cluster.produceAndWait(leader(), 0, delayedBatch(records, cluster.clock.wallMs(), batch)))!;
  /** Reads everything that a consumer can currently fetch from a replica. */
  const read = async (id = leader()): Promise<SeenRecord[]> => {
    const seen: SeenRecord[] = [];
    for (let offset = partition(id).log.logStartOffset; offset < partition(id).log.highWatermark; ) {
      const fetched = seenIn((await cluster.fetchAndWait(id, 0, offset, '')).records!, offset);
      seen.push(...fetched.records);
      offset = fetched.nextOffset;
    }
    return seen;
  };
  const values = async (id = leader()) => (await read(id)).map(({ value }) => value.trim());
  const fill = async (count: number, key = 'filler'): Promise<void> => {
    for (let left = count; left > 0; left--) await send([{ key, value: key.padEnd(400) }]);
  };
  const files = (id: number) => Object.keys(cluster.disks.get(id)!.contents());
  return { cluster, topicConfigs, leader, partition, send, read, values, fill, files };
}

test('every replica delivers a record once when it is due, with the offset that its producer received', async () => {
  const { cluster, send, read, values, partition } = await start();
  const producer = { producerId: 1n, producerEpoch: 0, baseSequence: 0 };
  const records = [{ value: 'late', afterMs: 600 }, { value: 'now' }, { value: 'soon', afterMs: 300 }];
  const sentMs = cluster.clock.wallMs();
  assert.deepEqual(await send(records, producer), { errorCode: 0, baseOffset: 0 });
  assert.deepEqual(await send(records, producer), { errorCode: 0, baseOffset: 0 });
  await cluster.run(200, 5);
  assert.deepEqual(await values(), ['now']);
  const counts = [...cluster.nodes.values()].map(({ shards: [shard] }) => {
    shard!.tick();
    return shard!.maintenance.gauges.delayedRecords;
  });
  assert.deepEqual(counts, [2, 0, 0]);
  await cluster.until(() => partition().log.highWatermark === 5, 'both are delivered');
  const [, soon, late] = await read();
  for (const [record, offset, afterMs] of [[soon!, 2, 300] as const, [late!, 0, 600] as const]) {
    const dueMs = record.timestampMs;
    assert.ok(dueMs >= sentMs + afterMs && dueMs < sentMs + afterMs + 10);
    const added = [`sent-timestamp=${sentMs}`, `deliver-at=${dueMs}`, `sent-offset=${offset}`];
    assert.deepEqual(
      record.headers,
      added.map((header) => `millrace.${header}`),
    );
  }
  await cluster.run(700, 5);
  for (const id of [1, 2, 3]) assert.deepEqual(await values(id), ['now', 'soon', 'late']);
});

test("if the leader dies around a record's due time, the next leader delivers it exactly once", async () => {
  for (let earlyMs = -1; earlyMs < 5; earlyMs++) {
    const { cluster, send, values, partition } = await start({}, { seed: 10 + earlyMs, diskMs: 1 });
    const dueMs = cluster.clock.wallMs() + 100;
    await send([{ value: 'a', headers: [['millrace.deliver-at', String(dueMs)]] }]);
    await cluster.run(dueMs - cluster.clock.wallMs() + earlyMs);
    cluster.kill(1);
    cluster.fence(1);
    await cluster.run(20);
    await cluster.until(() => partition().delays!.waitingCount === 0 && partition().log.highWatermark > 1, 'delivered');
    await cluster.run(50, 5);
    assert.deepEqual([await values(), partition().log.logEndOffset], [['a'], 2]);
  }
});

test('truncation after an unclean election also drops the truncated delayed records', async () => {
  const { cluster, send, values, partition } = await start({}, { nodes: 2 });
  const topic = cluster.controller.topics[0]!;
  await send([{ value: 'kept', afterMs: 5000 }]);
  cluster.kill(2);
  cluster.fence(2);
  await send(['lost', 'lost too'].map((value) => ({ value, afterMs: 5000 })));
  await cluster.until(() => partition(1).delays!.waitingCount === 3, 'all wait');
  cluster.network.cut('1', '2');
  await cluster.restart(2);
  cluster.controller.electUnclean(topic, 0, 2);
  cluster.publish();
  await cluster.run(20);
  await send([{ value: 'new', afterMs: 5000 }]);
  cluster.network.heal();
  await cluster.until(() => cluster.state(0).isr.length === 2, 'in sync');
  cluster.controller.moveLeader(topic, 0);
  cluster.publish();
  await cluster.run(50);
  assert.deepEqual([partition(1).role, partition(1).delays!.waitingCount], ['leader', 2]);
  await cluster.run(6000, 50);
  assert.deepEqual(await values(), ['kept', 'new']);
});

test('a corrupt delayed record is not delivered, but those of other batches are', async () => {
  const { cluster, send } = await start({}, { nodes: 1 });
  await send([{ value: 'damaged', afterMs: 300 }]);
  await send([{ value: 'whole', afterMs: 300 }]);
  await cluster.run(10);
  const path = `${clusterTopic}-0/${offsetFileName(0, fileSuffix.log)}`;
  cluster.flipBit(1, path, Buffer.from(cluster.disks.get(1)!.contents()[path]!).indexOf('damaged'));
  await cluster.run(2000, 10);
  const { records } = await cluster.fetchAndWait(1, 0, 1, '');
  assert.deepEqual(
    seenIn(records!, 1).records.map(({ value }) => value),
    ['whole'],
  );
  assert.deepEqual(
    cluster.logger.lines.filter(({ level }) => level === 'error').map(({ message }) => message),
    ['a waiting record has changed; the log is read again', 'a batch with delayed records is damaged'],
  );
});

test('a delayed record larger than one replay step is delivered', async () => {
  const { cluster, send, values } = await start({ 'max.message.bytes': '3000000' }, { nodes: 1 });
  await send([{ value: 'small', afterMs: 100 }]);
  assert.equal((await send([{ value: 'large'.padEnd(1_500_000), afterMs: 200 }])).errorCode, 0);
  await cluster.run(300, 5);
  assert.deepEqual(await values(), ['small', 'large']);
});

test('retention stops at a delayed record on all replicas, and resumes after its delivery', async () => {
  const { cluster, send, values, fill, partition } = await start({
    'internal.segment.bytes': '1000',
    'retention.bytes': '1500',
  });
  await fill(4);
  await send([{ value: 'kept', afterMs: 1000 }]);
  await fill(10);
  await cluster.run(600);
  for (const id of [1, 2, 3]) assert.equal(partition(id).log.logStartOffset, 4);
  await cluster.until(() => partition().log.logStartOffset > 4, 'retention goes on');
  assert.equal((await values()).at(-1), 'kept');
});

test('DeleteRecords cancels earlier delayed records, so they no longer count towards the limit', async () => {
  const { cluster, send, values, partition } = await start({ 'millrace.delayed.max.records': '3' }, { nodes: 1 });
  const waits = (value: string): SampleRecord => ({ value, afterMs: 200 });
  assert.equal((await send(['a', 'b', 'c'].map(waits))).errorCode, 0);
  assert.equal((await send([waits('refused')])).errorCode, errorCode.POLICY_VIOLATION);
  assert.equal((await send([{ value: 'plain' }])).errorCode, 0);
  deleteRecordsBefore(partition(), 2, 1000, () => {});
  await cluster.run(5);
  assert.equal((await send([waits('d')])).errorCode, 0);
  await cluster.run(300, 5);
  assert.deepEqual(await values(), ['plain', 'c', 'd']);
});

test('compaction keeps pending delayed records, and a new leader does not deliver them again', async () => {
  const configs = {
    'internal.segment.bytes': '1000',
    'cleanup.policy': 'compact',
    'min.cleanable.dirty.ratio': '0.01',
  };
  const { cluster, send, values, fill, partition } = await start(configs);
  await send([{ key: 'k', value: 'stale', afterMs: 1500 }]);
  await send([{ key: 'k', value: 'first' }]);
  await fill(6);
  await cluster.run(600);
  assert.equal(partition(2).delays!.waitingCount, 1);
  cluster.kill(2);
  cluster.fence(2);
  await cluster.until(() => partition().delays!.waitingCount === 0, 'delivered');
  assert.equal((await values()).at(-1), 'stale');
  await send([{ key: 'k', value: 'newest' }]);
  await fill(6);
  await cluster.until(() => partition().log.cleanedOffset > 11, 'the copy is cleaned away');
  await cluster.restart(2);
  await cluster.until(() => cluster.state(0).isr.includes(2), 'in sync');
  cluster.controller.reassign(cluster.controller.topics[0]!, 0, [2]);
  cluster.publish();
  await cluster.run(300, 5);
  const ofKey = (await values()).filter((value) => value !== 'filler');
  assert.deepEqual([partition().role, ofKey.at(-1), ofKey.includes('stale')], ['leader', 'newest', false]);
});

test('disabling delayed delivery affects only new records, and pending records are still delivered once', async () => {
  const { cluster, topicConfigs, send, values, files, partition } = await start({}, { nodes: 2 });
  cluster.kill(2);
  cluster.fence(2);
  await cluster.run(20);
  await send([{ value: 'before', afterMs: 10_000 }]);
  await cluster.run(20);
  assert.ok(files(1).some((name) => name.endsWith(delayFileName)));
  topicConfigs.clear();
  cluster.kill(1);
  cluster.fence(1);
  await cluster.restart(1);
  await cluster.restart(2);
  await cluster.until(() => cluster.state(0).isr.length === 2, 'in sync');
  assert.equal(partition().validation.delays, undefined);
  await send([{ value: 'after', afterMs: 5000 }]);
  assert.deepEqual(await values(), ['after']);
  cluster.controller.moveLeader(cluster.controller.topics[0]!, 0);
  cluster.publish();
  // A follower learns the high watermark from its next fetch response, up to half a second after the delivery.
  await cluster.run(11_000, 50);
  for (const id of [1, 2]) assert.deepEqual(await values(id), ['after', 'before']);
});

test('a log directory move keeps delayed records and their checkpoint', async () => {
  const { cluster, send, values, files, partition } = await start({}, { nodes: 1, directories: 2, diskMs: 1 });
  await send(Array.from({ length: 40 }, (_, index) => ({ value: `v${index}`, afterMs: 10 + 10 * index })));
  const target = 1 - partition().logDirectory;
  assert.equal(await cluster.moveLog(1, clusterTopic, 0, target), 0);
  await cluster.until(() => !cluster.nodes.get(1)!.isMoving, 'moved');
  await cluster.run(700, 2);
  assert.deepEqual(
    await values(),
    Array.from({ length: 40 }, (_, index) => `v${index}`),
  );
  assert.ok(files(1).includes(`d${target}/${clusterTopic}-0/${delayFileName}`));
});

test('startup replays from the checkpoint, or the whole log if the checkpoint is corrupt', async () => {
  for (const isDamaged of [false, true]) {
    const { cluster, send, values, fill, partition } = await start({}, { nodes: 1 });
    await send([{ value: 'a', afterMs: 400 }]);
    await fill(3);
    await cluster.run(5);
    await cluster.finish(new Promise((resolve) => cluster.nodes.get(1)!.shards[0]!.close(resolve)));
    const path = `${clusterTopic}-0/${delayFileName}`;
    if (isDamaged) cluster.disks.get(1)!.replaceFile(path, new Uint8Array(100), () => {});
    cluster.kill(1);
    await cluster.restart(1);
    // No time has passed, so nothing was replayed.
    assert.equal(partition().delays!.waitingCount, isDamaged ? 0 : 1);
    await cluster.run(500, 5);
    assert.deepEqual((await values()).slice(3), ['a']);
    const warnings = cluster.logger.lines.filter(({ message }) => message.includes('checkpoint of delayed records'));
    assert.equal(warnings.length, isDamaged ? 1 : 0);
  }
});

test('a topic without the config has no delay state', async () => {
  const { send, values, files, partition } = await start({ 'millrace.delayed.delivery': 'false' }, { nodes: 2 });
  await send([{ value: 'a', afterMs: 5000 }]);
  assert.deepEqual([await values(), partition(1).delays, partition(2).delays], [['a'], null, null]);
  assert.ok(!files(1).some((name) => name.endsWith(delayFileName)));
});

for (const hasKey of [false, true]) {
  test(`old batches with delay bits are served unchanged ${hasKey ? 'with' : 'without'} the config`, async () => {
    const { cluster, send, partition } = await start({ 'millrace.delayed.delivery': String(hasKey) }, { nodes: 2 });
    const { log } = partition();
    const stored: Uint8Array[] = [];
    for (const marks of [batchAttributes.hides, batchAttributes.settles, delayMarks]) {
      for (const codec of [compressionCodec.none, compressionCodec.lz4]) {
        for (const attributes of [0, 1, 2, 3, 0xfb]) {
          const options = { marks, baseOffset: log.nextOffset, partitionLeaderEpoch: 0 };
          const builder = builderOf([{ value: 'old', headers: [['retries', '0']] }], cluster.clock.wallMs(), options);
          const batch = await builder.markLast(attributes).buildCompressed(checksum, compression, codec);
          // Appends the batch as a broker that does not reject these bits would.
          log.stage(batch, 0, batch.length);
          stored.push(batch);
        }
      }
    }
    await send([{ value: 'new' }]);
    await cluster.until(() => partition(2).log.highWatermark === 31, 'the follower has all');
    await cluster.run(10);
    const whole = joinedBytes(stored);
    for (const id of [1, 2]) {
      const { records } = await cluster.fetchAndWait(id, 0, 0, '');
      assert.deepEqual(Uint8Array.from(records!.subarray(0, whole.length)), whole);
      assert.deepEqual([partition(id).delays !== null, partition(id).log.logEndOffset], [hasKey, 31]);
    }
  });
}
