/** Tests mirroring of Apache Kafka's logs. */
import assert from 'node:assert/strict';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { runKcat } from '../../../support/clients/kcat.ts';
import { storedBatches } from '../../../support/clients/mirrored-logs.ts';
import { RawProducer } from '../../../support/clients/raw-producer.ts';
import { TieredTopic, tieredAtOnce } from '../../../support/nodes/tiered-topic.ts';
import { eventually, until } from '../../../support/nodes/until.ts';
import { type Migration, recordsIn, valuesIn } from './sources.ts';

/** Uses AlterConfigs, because Kafka 2.1 has no IncrementalAlterConfigs. */
async function replaceConfigs({ source }: Migration, topic: string, values: Record<string, string>): Promise<void> {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value }));
  const resources = [{ resourceType: resourceType.topic, resourceName: topic, configs }];
  const { responses } = await source.call(apiKey.AlterConfigs, { resources });
  assert.equal(responses[0].errorCode, 0, responses[0].errorMessage ?? '');
}

export async function followsTopics(migration: Migration): Promise<void> {
  const { source, local } = migration;
  const retention = async () => {
    const [configs] = await describeConfigs(local, [{ type: resourceType.topic, name: 'orders' }]);
    return configs.find(({ name }) => name === 'retention.ms')?.value;
  };
  await migration.createTopic('orders', { 'retention.ms': '86400001' }, 2);
  await migration.write('orders', ['a', 'b', 'c']);
  await source.admin.deleteRecords([{ topic: 'orders', partition: 0, offset: 1 }]);
  const report = await migration.millrace.run(`mirror check --from ${migration.from.bootstrap} --topics orders.*`);
  assert.ok(report.includes(`Kafka ${migration.from.release}`), report);
  await migration.mirror('orders', '--topics orders.*');
  assert.equal(await retention(), '86400001');
  for (const compression of ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const)
    await migration.write('orders', [compression, 'v'.repeat(1000)], { compression });
  await migration.mirrored('orders');
  assert.deepEqual(await recordsIn(local, 'orders'), await recordsIn(source, 'orders'));

  const grown = { topics: [{ name: 'orders', count: 3, assignments: null }], timeoutMs: 30_000 };
  await source.call(apiKey.CreatePartitions, grown, { controller: true });
  await until(async () => (await source.admin.topic('orders')).partitions.length === 3);
  await using producer = source.producer();
  await producer.send({ topic: 'orders', partition: 2, value: 'new' });
  await source.admin.deleteRecords([{ topic: 'orders', partition: 0, offset: 5 }]);
  await replaceConfigs(migration, 'orders', { 'retention.ms': '86400002' });
  await migration.createTopic('orders.new', { 'message.timestamp.type': 'LogAppendTime', 'compression.type': 'lz4' });
  await migration.write('orders.new', ['d']);
  await migration.mirrored('orders');
  await migration.mirrored('orders.new');
  await until(async () => (await retention()) === '86400002');
  assert.equal((await recordsIn(local, 'orders'))[0].offset, 5);
  await migration.millrace.run('mirror verify orders');
  await migration.promote('orders');
}

export async function keepsTransactions(migration: Migration): Promise<void> {
  const { source, cluster, millrace } = migration;
  await migration.createTopic('paid');
  await migration.mirror('paid');
  const producer = new RawProducer(source, 'payer', 'paid');
  const identity = await eventually(async () => {
    const found = await producer.init();
    return found.errorCode === 0 && found;
  });
  // Like all versions before Kafka 4.0, these do not bump the producer epoch.
  const write = async (sequence: number): Promise<void> => {
    assert.deepEqual(await producer.add(identity, [0]), [0]);
    assert.equal(await producer.write(identity, 0, sequence, 9), 0);
  };
  for (const [sequence, isCommit] of [true, false, true].entries()) {
    await write(sequence);
    assert.equal((await producer.end(identity, isCommit, 3)).errorCode, 0);
  }
  await write(3);
  await migration.mirrored('paid');
  const committed = async (count: number) =>
    (await cluster.read('paid', { committed: true, count })).map(({ offset }) => offset);
  assert.deepEqual(await committed(2), [0, 4]);
  const promotion = millrace.begin('mirror promote paid --quiet-period 0s');
  await until(() => /paid-0 has an open transaction at the source, since offset 6/.test(promotion.printed.text));
  assert.equal((await producer.end(identity, true, 3)).errorCode, 0);
  assert.equal(await promotion.ended, 0, promotion.printed.text);
  assert.deepEqual(await committed(3), [0, 4, 6]);
  assert.match(await millrace.run('mirror verify paid'), /the same 3 committed records/);
}

export async function followsCompaction(migration: Migration): Promise<void> {
  const { source, local, millrace } = migration;
  const configs = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0', 'segment.ms': '50' };
  await migration.createTopic('table', configs);
  await using producer = source.producer({ compression: 'gzip' });
  let count = 0;
  const writeUntilCompacted = async (): Promise<void> => {
    const from = count;
    await until(async () => {
      const keys = ['often', `key ${count % 7}`, `once ${count}`];
      await Promise.all(
        keys.map((key) => producer.send({ topic: 'table', key, value: ++count % 5 === 0 ? null : `${count}` })),
      );
      return (await recordsIn(source, 'table')).every(({ offset }) => offset !== from);
    });
  };
  await writeUntilCompacted();
  await migration.mirror('table');
  await writeUntilCompacted();
  // The source now rewrites the last copied batch, and removes records that were never copied.
  await millrace.run('mirror pause table');
  await writeUntilCompacted();
  await millrace.run('mirror resume table');
  await migration.promote('table');
  await millrace.run('mirror verify table');
  const [theirs, ours] = await Promise.all([source, local].map((client) => recordsIn(client, 'table')));
  const inBoth = (own: typeof ours, other: typeof ours) =>
    own.filter(({ offset }) => other.some((each) => each.offset === offset));
  const lastValues = (records: typeof ours) => new Map(records.map(({ key, value }) => [key, value]));
  assert.deepEqual(inBoth(ours, theirs), inBoth(theirs, ours));
  assert.deepEqual(lastValues(ours), lastValues(theirs));
}

export async function readsTier(migration: Migration): Promise<void> {
  const { source, local } = migration;
  await migration.createTopic('tiered', { ...tieredAtOnce, 'segment.ms': '1' });
  const topic = new TieredTopic(source, 'tiered', '');
  await until(async () => {
    if (topic.writtenCount < 50) await topic.write(10);
    return (await topic.offset('earliest-local')) >= 30;
  });
  await migration.mirror('tiered');
  await migration.promote('tiered');
  assert.deepEqual(await recordsIn(local, 'tiered'), await recordsIn(source, 'tiered'));
  assert.equal((await valuesIn(local, 'tiered')).length, topic.writtenCount);
}

export async function copiesOldFormats(migration: Migration): Promise<void> {
  const { source, local, cluster } = migration;
  await migration.createTopic('formats', { 'message.format.version': '0.9.0' });
  await migration.mirror('formats');
  const lastMagic = async (): Promise<number> => {
    const batches = await storedBatches(source, { topic: 'formats', partition: 0 }, 1);
    return Buffer.from([...batches!.values()].at(-1)!, 'hex')[16];
  };
  for (const [magic, version] of ['0.9.0', '0.10.2', '2.1'].entries()) {
    await replaceConfigs(migration, 'formats', { 'message.format.version': version });
    await until(async () => {
      await migration.write('formats', [version], { isIdempotent: false });
      return (await lastMagic()) === magic;
    });
    for (const compression of ['none', 'gzip', 'snappy', 'lz4'] as const)
      await migration.write('formats', ['a', 'b', compression], { compression, isIdempotent: false });
    await migration.mirrored('formats');
    // The next leader aligns a log that ends in this format.
    await cluster.faults.moveLeader('formats', 0);
  }
  await migration.promote('formats');
  await migration.millrace.run('mirror verify formats');
  const printed = await runKcat(['-b', cluster.address, '-Ceqt', 'formats']);
  assert.deepEqual(printed.stdout.trim().split('\n'), await valuesIn(source, 'formats'));
  assert.deepEqual(await recordsIn(local, 'formats'), await recordsIn(source, 'formats'));
}
