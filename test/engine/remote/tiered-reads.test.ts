import assert from 'node:assert/strict';
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { batchBaseOffset } from '#engine/protocol/records/batch-view.ts';
import { fetch, NodeClient } from '../../support/clients/calls.ts';
import { batchesBetween, eagerTier, lookUp, untilOnlyTiered } from '../../support/clients/tier-calls.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';

const [store, first, second] = [tempDirFor({ after }), tempDirFor({ after }), tempDirFor({ after })];
const properties = {
  ...eagerTier,
  'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
  'rsm.config.dir': store,
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'group.share.min.heartbeat.interval.ms': '100',
  'group.share.heartbeat.interval.ms': '100',
  'log.dirs': `${first},${second}`,
};
const node = await startMillrace({ properties }, { after });
let client = await NodeClient.connect(node.port, { after });

const configs = { 'remote.storage.enable': 'true', 'internal.segment.bytes': '4000', 'local.retention.bytes': '1' };
const startMs = Date.now() - 1000;
const batchCount = 10;

/**
 * Three batches of five records fill a segment, so offsets 45 to 49 stay on disk. Batch 4 has the highest timestamps.
 */
async function tieredTopic(name: string, partitions = 1): Promise<void> {
  await client.createTopic(name, partitions, { configs });
  for (let partition = 0; partition < partitions; partition++) {
    for (let at = 0; at < batchCount; at++) {
      const timestampMs = startMs + (at === 4 ? 500 : 10 * at);
      await client.produce(name, partition, testBatch({ count: 5, valueBytes: 200, timestampMs, timestampStepMs: 1 }));
    }
  }
  for (let partition = 0; partition < partitions; partition++) await untilOnlyTiered(client.wire, name, partition, 45);
}

async function baseOffsets(topic: string, from: number, partitionMaxBytes = 1 << 20): Promise<number[]> {
  const batches = await Array.fromAsync(batchesBetween(client.wire, topic, [from, 50], { partitionMaxBytes }));
  return batches.map((batch) => batchBaseOffset(batch, 0));
}

const allBatches = Array.from({ length: batchCount }, (_, at) => 5 * at);

await Promise.all([tieredTopic('old', 4), tieredTopic('lost'), tieredTopic('moved'), tieredTopic('epochs')]);

test('a consumer reads through the tier into the local log, with any limit', async () => {
  assert.deepEqual(await baseOffsets('old', 0), allBatches);
  assert.deepEqual(await baseOffsets('old', 22, 1), allBatches.slice(4));
});

test('one request reads several tiered partitions within its limit', async () => {
  const offsets = new Map([0, 1, 2, 3].map((partition) => [partition, 15]));
  const sizes = async (maxBytes: number): Promise<number[]> => {
    const { partitions } = (await fetch(client.wire, 'old', offsets, { maxBytes })).responses[0];
    return partitions.map(({ records }) => records?.length ?? 0);
  };
  await until(async () => (await sizes(1 << 20)).every((size) => size > 0));
  const batchBytes = (await sizes(1 << 20))[0] / 3;
  assert.deepEqual(await sizes(4 * batchBytes + 10), [3 * batchBytes, batchBytes, 0, 0]);
  assert.deepEqual(await sizes(1), [batchBytes, 0, 0, 0]);
});

test('ListOffsets finds offsets and timestamps in the tier', async () => {
  const found = async (at: number) => (await lookUp(client.wire, 'old', 0, at)).offset;
  assert.deepEqual(await Promise.all([-1, -2, -3, -4, -5, -6].map(found)), [50, 0, 24, 45, 44, 45]);
  const times = [0, startMs + 12, startMs + 35, startMs + 503, startMs + 505];
  assert.deepEqual(await Promise.all(times.map(found)), [0, 7, 20, 23, -1]);
});

test('DeleteRecords moves the log start within the tier', async () => {
  assert.deepEqual(await client.deleteRecords('old', 1, 27), { code: 0, low: 27 });
  const found = async (at: number) => (await lookUp(client.wire, 'old', 1, at)).offset;
  assert.deepEqual(await Promise.all([-2, -4, 0, startMs + 91].map(found)), [27, 45, 27, 46]);
  assert.equal(await client.fetchError('old', 1, 26), errorCode.OFFSET_OUT_OF_RANGE);
});

test('a share group starts at a timestamp in the tier, and consumes from there', async () => {
  await using own = await connect({ bootstrap: node.bootstrap });
  const set = new Map([['share.auto.offset.reset', 'by_duration:PT24H']]);
  await alterConfigs(own, { type: resourceType.group, name: 'workers' }, { set });
  await using consumer = own.shareConsumer({ group: 'workers', topics: ['moved'] });
  const offsets = new Set<number>();
  await until(async () => {
    for (const record of await consumer.read({ maxWaitMs: 500 })) {
      offsets.add(record.offset);
      record.accept();
    }
    return offsets.size === 50;
  });
});

test('a tiered delayed record is delivered once', async () => {
  await client.createTopic('late', 1, { configs: { ...configs, 'millrace.delayed.delivery': 'true' } });
  await using own = await connect({ bootstrap: node.bootstrap });
  await using producer = own.producer();
  await producer.send({ topic: 'late', value: 'once', headers: [{ key: 'millrace.deliver-after', value: '200' }] });
  await until(async () => (await client.offset('late', 0, -1)) === 2);
  for (let count = 0; count < 2; count++) await producer.send({ topic: 'late', value: 'x'.repeat(3000) });
  await untilOnlyTiered(client.wire, 'late', 0, 3);
  await using reader = own.reader({ topics: ['late'], from: 'earliest' });
  const offsets: number[] = [];
  for await (const { offset } of reader) if (offsets.push(offset) === 3) break;
  assert.deepEqual(offsets, [1, 2, 3]);
});

test('a store outage returns a retriable error, and reads succeed once it ends', async () => {
  const root = join(store, readdirSync(store)[0]);
  const folder = join(root, readdirSync(root).find((name) => name.startsWith('lost-'))!);
  renameSync(folder, `${folder}.away`);
  const response = await fetch(client.wire, 'lost', new Map([[0, 0]]), { maxWaitMs: 100_000 });
  assert.equal(response.responses[0].partitions[0].errorCode, errorCode.KAFKA_STORAGE_ERROR);
  assert.equal((await lookUp(client.wire, 'lost', 0, 0)).errorCode, errorCode.KAFKA_STORAGE_ERROR);
  assert.deepEqual(await baseOffsets('lost', 45), [45]);
  await until(() => node.lines.some((line) => line.includes('tiered storage cannot be read')));
  renameSync(`${folder}.away`, folder);
  await until(async () => {
    const { records } = (await fetch(client.wire, 'lost', new Map([[0, 0]]))).responses[0].partitions[0];
    return records !== null && records.length > 0;
  });
});

test('the tier is read after a move to another directory and a crash', async (t) => {
  const target = (await client.placeOf('moved', 0)).current === first ? second : first;
  assert.deepEqual(await client.moveLogs(target, 'moved', [0]), [0]);
  await until(async () => (await client.placeOf('moved', 0)).current === target);
  await node.kill();
  await node.restart();
  client = await NodeClient.connect(node.port, t);
  await until(async () => (await lookUp(client.wire, 'moved', 0, -2)).errorCode === 0);
  assert.deepEqual(await lookUp(client.wire, 'moved', 0, -2), {
    errorCode: 0,
    offset: 0,
    timestampMs: -1,
    leaderEpoch: 0,
  });

  await using own = await connect({ bootstrap: node.bootstrap });
  await using reader = own.reader({ topics: ['moved'], from: 'earliest' });
  const offsets: number[] = [];
  for await (const { offset } of reader) if (offsets.push(offset) === 50) break;
  assert.deepEqual(offsets, [...offsets.keys()]);
});

test('a lost leader epoch checkpoint is rebuilt from tiered storage', async (t) => {
  await node.kill();
  for (const directory of [first, second]) rmSync(join(directory, 'epochs-0/leader-epoch-checkpoint'), { force: true });
  await node.restart();
  client = await NodeClient.connect(node.port, t);
  await until(() => node.lines.some((line) => line.includes('epochs-0') && line.includes('missing leader epochs')));
  assert.deepEqual(await baseOffsets('epochs', 0), allBatches);
  assert.equal((await lookUp(client.wire, 'epochs', 0, -2)).leaderEpoch, 0);
});
