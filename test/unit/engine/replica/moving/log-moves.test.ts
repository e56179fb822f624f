/** Tests log directory moves on in-memory replicas. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { moveLimits } from '#engine/base/partition-limits.ts';
import { completed } from '#engine/base/promised.ts';
import { LogError } from '#engine/log/common/log-error.ts';
import {
  fileSuffix,
  futureDirectoryName,
  offsetFileName,
  partitionMetadataFileName,
} from '#engine/log/files/file-names.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CopyReservation } from '#engine/replica/copying/copy-space.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import { oldRecords } from '../../../../support/samples/old-batches.ts';
import { batchesOf } from '../../../../support/worlds/compaction-model.ts';
import { readFrom, type TestBatch, testBatch } from '../../../../support/worlds/log-fixture.ts';
import {
  clusterTopic,
  ReplicaCluster,
  type ReplicaClusterOptions,
} from '../../../../support/worlds/replica-cluster.ts';

/** One batch of 500 bytes is copied at a time, about ten a second. */
const slowly = {
  properties: new Map([['replica.fetch.max.bytes', '600']]),
  brokerConfigs: new Map([['replica.alter.log.dirs.io.max.bytes.per.second', '5000']]),
};

/** Node 1 leads the partition, and its log is the one that is moved. */
async function start(options: ReplicaClusterOptions = {}) {
  const topicConfigs = new Map([['retention.ms', '-1']]);
  const cluster = await ReplicaCluster.start({
    nodes: 1,
    shards: 1,
    partitions: 1,
    directories: 2,
    topicConfigs,
    ...options,
  });
  const partition = () => cluster.nodes.get(1)!.partition(clusterTopic, 0);
  const source = partition().logDirectory;
  const target = 1 - source;
  const send = async (times: number, batch: TestBatch = { valueBytes: 430 }): Promise<void> => {
    for (let left = times; left > 0; left--) {
      assert.equal((await cluster.produceAndWait(cluster.state(0).leader, 0, testBatch(batch)))?.errorCode, 0);
    }
  };
  const batches = (id = 1) => cluster.finish(batchesOf(cluster.nodes.get(id)!.partition(clusterTopic, 0).log));
  const begin = async () => assert.equal(await cluster.moveLog(1, clusterTopic, 0, target), 0);
  const moved = () => cluster.until(() => partition().logDirectory === target, 'the log has moved', 60_000);
  const logged = (text: string) => cluster.logger.lines.filter(({ message }) => message.includes(text));
  return { cluster, partition, source, target, send, batches, begin, moved, logged };
}

test('a log move completes under continuous appends', async () => {
  const cluster = await ReplicaCluster.start({ directories: 2 });
  let acknowledged = 0;
  const send = (): void =>
    cluster.produce(1, 0, testBatch({ valueBytes: 500 }), (produced) => {
      if (produced?.errorCode === 0) acknowledged += 1;
    });
  for (let n = 0; n < 50; n++) send();
  await cluster.run(50);
  const leader = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  const from = leader.logDirectory;
  assert.equal(await cluster.moveLog(1, clusterTopic, 0, 1 - from), 0);
  let sent = 0;
  const hasMoved = (): boolean => {
    for (let n = 0; n < 3; n++) send();
    sent += 3;
    return leader.logDirectory === 1 - from;
  };
  await cluster.until(hasMoved, 'the log has moved', 10_000);
  await cluster.run(600);
  assert.equal(leader.log.logEndOffset, acknowledged);
  assert.equal(acknowledged, 50 + sent);
});

test('a log with old-format batches is moved unchanged, and stays writable', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, directories: 2 });
  const partition = cluster.nodes.get(1)!.partition(clusterTopic, 0);
  const old = [...(await oldRecords(0, 0, 200)), ...(await oldRecords(1, 200, 400))];
  for (const batch of old) partition.log.stage(batch, 0, batch.length);
  await completed((done) => partition.log.submit(done));
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.baseOffset, 400);
  const target = 1 - partition.logDirectory;
  assert.equal(await cluster.moveLog(1, clusterTopic, 0, target), 0);
  await cluster.until(() => partition.logDirectory === target, 'the log has moved');
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.baseOffset, 401);
  const read = await readFrom(partition.log, 0, 1 << 20, 400);
  assert.ok(read !== 'out-of-range');
  assert.deepEqual(Buffer.from(read.bytes), Buffer.concat(old));
});

test('batches that are larger than one read are copied whole', async () => {
  const { send, batches, begin, moved } = await start({ properties: slowly.properties });
  for (const valueBytes of [10, 5000, 5000, 10, 601, 10]) await send(1, { valueBytes });
  const before = await batches();
  await begin();
  await moved();
  assert.deepEqual(await batches(), before);
});

test('a log start offset inside a batch survives the move', async () => {
  const { cluster, partition, send, batches, begin, moved } = await start();
  await send(3, { count: 10 });
  await cluster.finish(new Promise((resolve) => deleteRecordsBefore(partition(), 15, 1000, resolve)));
  const before = await batches();
  await begin();
  await moved();
  assert.deepEqual([partition().log.logStartOffset, await batches()], [15, before]);
});

test('an existing future log directory is replaced if it does not belong to the partition', async () => {
  for (const text of ['version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAw', 'no metadata']) {
    const { cluster, partition, target, send, batches, begin, moved } = await start();
    await send(3);
    const before = await batches();
    const disk = cluster.disks.get(1)!;
    const directory = `d${target}/${futureDirectoryName(clusterTopic, 0, partition().identity.topicId)}`;
    await completed((done) => disk.makeDirectory(directory, done));
    await completed((done) => disk.replaceFile(`${directory}/${partitionMetadataFileName}`, Buffer.from(text), done));
    await completed((done) => disk.replaceFile(`${directory}/${offsetFileName(0, fileSuffix.log)}`, testBatch(), done));
    await begin();
    await moved();
    assert.deepEqual(await batches(), before);
  }
});

test('a corrupt batch pauses the move until the batch is readable, without blocking appends', async () => {
  const { cluster, partition, source, send, batches, begin, moved, logged } = await start();
  await send(3);
  const before = await batches();
  const path = `d${source}/${clusterTopic}-0/${offsetFileName(0, fileSuffix.log)}`;
  cluster.flipBit(1, path, 700);
  await begin();
  await cluster.run(2 * moveLimits.retryMs + 1000);
  assert.deepEqual([partition().logDirectory, logged('could not be read').length], [source, 3]);
  await send(1);
  cluster.flipBit(1, path, 700);
  await moved();
  assert.deepEqual((await batches()).slice(0, -1), before);
});

test("if the future log's directory fails, the current log keeps serving", async () => {
  const { cluster, partition, source, target, send, batches, begin, logged } = await start(slowly);
  await send(200);
  await begin();
  await cluster.run(100);
  cluster.breakDirectory(1, target);
  await cluster.until(() => !cluster.nodes.get(1)!.isMoving, 'the move has ended');
  await send(1);
  assert.deepEqual([partition().logDirectory, (await batches()).length], [source, 201]);
  assert.equal(logged('a log directory move has failed').length, 1);
});

test('when the directory of the log fails, its future log is kept, and the move resumes after a restart', async () => {
  const { cluster, source, send, batches, begin, moved, logged } = await start(slowly);
  await send(200);
  const before = await batches();
  await begin();
  await cluster.run(100);
  cluster.breakDirectory(1, source);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, errorCode.KAFKA_STORAGE_ERROR);
  await cluster.until(() => logged('a log directory move has failed').length > 0, 'the move has failed');
  cluster.kill(1);
  cluster.fence(1);
  await cluster.restart(1);
  await moved();
  assert.deepEqual(await batches(), before);
});

for (const shared of [0, 2]) {
  test(`truncation after an unclean election also applies to the future log (${shared} records remain)`, async () => {
    const { cluster, partition, send, batches, begin, moved } = await start({ nodes: 2, ...slowly });
    await send(shared);
    cluster.kill(2);
    cluster.fence(2);
    await send(200);
    await begin();
    await cluster.run(1000, 10);
    cluster.network.cut('1', '2');
    await cluster.restart(2);
    cluster.controller.electUnclean(cluster.controller.topics[0]!, 0, 2);
    cluster.publish();
    await cluster.run(20);
    await send(30, { valueBytes: 20 });
    assert.ok(cluster.nodes.get(1)!.isMoving);
    cluster.network.heal();
    await moved();
    await cluster.until(() => partition().log.logEndOffset === shared + 30, 'the follower has all');
    assert.deepEqual(await batches(), await batches(2));
  });
}

test('an idle partition is not closed between the request for its move and the opening of its future log', async () => {
  const { cluster, partition, target, send, moved } = await start({ diskMs: 1 });
  await send(1);
  await cluster.until(() => partition().isIdle, 'the partition is idle');
  const node = cluster.nodes.get(1)!;
  const response = node.move(clusterTopic, 0, target);
  node.shards[0]!.replicas.dropIdle(partition(), () => {});
  assert.equal(await cluster.finish(response), 0);
  await moved();
  await cluster.until(() => partition().isIdle, 'the partition may be closed again');
});

for (const isOpen of [true, false]) {
  test(`a replica whose removal was not seen keeps its log and its future log as stray logs (open: ${isOpen})`, async () => {
    const { cluster, partition, source, target, send, begin } = await start(slowly);
    await send(30);
    await begin();
    await cluster.run(500);
    const node = cluster.nodes.get(1)!;
    const { replicas } = node.shards[0]!;
    const { identity, log } = partition();
    const { sizeBytes } = log;
    if (!isOpen) await cluster.finish(new Promise<void>((done) => replicas.drop(identity.row, 0, done)));
    replicas.remove({ ...identity, topicDeleted: true, isSeen: false });
    await cluster.run(120_000, 1000);
    const segmentsIn = (directory: number) =>
      Object.entries(cluster.disks.get(1)!.contents()).filter(
        ([path]) => path.startsWith(cluster.directoryNames[directory]) && path.endsWith('.log'),
      );
    for (const directory of [source, target]) {
      assert.match(
        segmentsIn(directory)
          .map(([path]) => path)
          .join(),
        /^[^,]+-stray\/0+\.log$/,
      );
    }
    assert.equal(segmentsIn(source)[0][1].length, sizeBytes);
  });
}

test('a move copies nothing until the whole log fits into its new directory', async () => {
  const { cluster, partition, source, send, begin, moved, logged } = await start();
  await send(10);
  const { sizeBytes } = partition().log;
  cluster.usableBytes = sizeBytes;
  await begin();
  await cluster.run(3 * moveLimits.retryMs, 50);
  assert.equal(partition().logDirectory, source);
  assert.equal(logged('is not moved until it fits').length, 1);
  assert.partialDeepStrictEqual(logged('is not moved until it fits')[0].fields, { neededBytes: sizeBytes });
  cluster.usableBytes = 2 * sizeBytes;
  await moved();
});

test('a running move keeps other copies from the space that it has yet to write', async () => {
  const { cluster, partition, target, send, begin, moved } = await start(slowly);
  await send(20);
  const { sizeBytes } = partition().log;
  cluster.usableBytes = 1.5 * sizeBytes;
  const { disk } = cluster.nodes.get(1)!.shards[0].replicas.directories[target];
  const reserve = () => new Promise((done) => new CopyReservation(partition().host, disk).reserve(sizeBytes, done));
  await begin();
  await cluster.run(50);
  assert.equal(await reserve(), 'busy');
  await moved();
  assert.equal(await reserve(), 'reserved');
});

test('a move whose source is unreadable leaves its space to other copies, and reserves it again later', async (t) => {
  const { cluster, partition, target, send, begin, moved } = await start(slowly);
  await send(20);
  const { sizeBytes, reader } = partition().log;
  cluster.usableBytes = 1.5 * sizeBytes;
  const { disk } = cluster.nodes.get(1)!.shards[0].replicas.directories[target];
  const other = new CopyReservation(partition().host, disk);
  const fail = (...all: unknown[]) => (all.at(-1) as (error: Error) => void)(new LogError('corrupt', 'a bad batch'));
  const locate = t.mock.method(reader, 'locate', fail);
  await begin();
  await cluster.until(() => locate.mock.callCount() > 0, 'the move fails to read');
  assert.equal(await new Promise((done) => other.reserve(sizeBytes, done)), 'reserved');
  locate.mock.restore();
  await cluster.run(3 * moveLimits.retryMs, 50);
  assert.notEqual(partition().logDirectory, target);
  other.release();
  await moved();
});

test('a log moves to a volume that reports no size', async () => {
  const { partition, send, begin, moved } = await start();
  await send(1);
  const volumeSpace = (_: string, done: (space: object) => void) => done({ totalBytes: 0, usableBytes: 0 });
  Object.assign(partition().host, { volumeSpace });
  await begin();
  await moved();
});
