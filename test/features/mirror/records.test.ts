/** Record mirroring combined with other features. Each test has its own mirror and topics. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, describe, test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { mirrorNameKey, mirrorStateTopic } from '#engine/base/mirror.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { startBroker, startCluster } from '#features/embed/index.ts';
import { checksum } from '#native/checksum.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { storedBatches, untilFailed, untilMirrored } from '../../support/clients/mirrored-logs.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { TieredTopic, tieredAtOnce, tieringProperties } from '../../support/nodes/tiered-topic.ts';
import { eventually, until } from '../../support/nodes/until.ts';

const [metricsPort] = await freePorts(1);
const tier = tempDirFor({ after });
const common = { 'log.cleaner.backoff.ms': 100, 'auto.create.topics.enable': false };
const twoShards = { 'num.io.threads': 2, 'millrace.shards.min': 2, 'millrace.shards.max': 2 };
const [east, west] = await Promise.all([
  startBroker({
    properties: {
      ...common,
      ...tieringProperties(tier),
      'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
    },
  }),
  startCluster({
    nodes: 3,
    logLevel: 'silent',
    properties: { ...common, ...twoShards, 'millrace.partition.idle.ms': 200 },
  }),
]);
const [source, local] = await Promise.all([east, west].map(({ address }) => connect({ bootstrap: address })));
const millrace = new InProcessCli(west.address);
after(() => Promise.all([source.close(), local.close(), east.stop(), west.stop()]));

/** The mirror is named after its topic. */
const mirror = (topic: string, flags = '') =>
  millrace.run(
    `mirror create ${topic} --from ${east.address} --topics ${topic} --replication-factor 3 --refresh-interval 200ms ${flags}`,
  );
const mirrored = (topic: string) => untilMirrored(source, local, topic);
const valuesIn = async (topic: string, options = {}) => (await west.read(topic, options)).map(({ value }) => value);
const offsetOf = async (client: typeof local, topic: string, at: 'earliest' | 'latest') =>
  (await client.admin.offsets([{ topic, partition: 0, at }]))[0].offset;
const untilEnd = (topic: string, end: number) => until(async () => (await offsetOf(local, topic, 'latest')) === end);

async function produceRaw(client: typeof local, topic: string, builder: BatchBuilder) {
  const records = builder.append(Date.now(), null, Buffer.from('raw')).build(checksum);
  const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: topic, partitionData: [{ index: 0, records }] }] };
  const { responses } = await client.call(apiKey.Produce, request, {
    leaderOf: { topic, partition: 0 },
    newestVersion: 11,
  });
  return responses[0].partitionResponses[0];
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('a mirror', { concurrency: 3 }, () => {
  test('has the same batches on all replicas, and follows new partitions and deleted records', async () => {
    await east.createTopics({ orders: { partitions: 2 } });
    await east.produce(
      'orders',
      ['a', 'b', 'c'].map((value) => ({ value, partition: 0 })),
    );
    // The log starts inside a batch.
    await source.admin.deleteRecords([{ topic: 'orders', partition: 0, offset: 1 }]);
    await mirror('orders');
    for (const compression of ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const) {
      await using producer = source.producer({ compression });
      const record = { topic: 'orders', key: 'k', value: 'v'.repeat(1000), headers: [{ key: 'h', value: null }] };
      await Promise.all([0, 1, 1].map((partition) => producer.send({ ...record, partition })));
    }
    await mirrored('orders');
    await until(async () => (await offsetOf(local, 'orders', 'earliest')) === 1);
    assert.equal((await local.admin.topic('orders')).id, (await source.admin.topic('orders')).id);

    const grown = { topics: [{ name: 'orders', count: 3, assignments: null }], timeoutMs: 30_000 };
    await source.call(apiKey.CreatePartitions, grown, { controller: true });
    await until(async () => (await source.admin.topic('orders')).partitions.length === 3);
    await using producer = source.producer();
    await producer.send({ topic: 'orders', partition: 2, value: 'new' });
    await source.admin.deleteRecords([{ topic: 'orders', partition: 0, offset: 5 }]);
    await mirrored('orders');
    assert.equal(await offsetOf(local, 'orders', 'earliest'), 5);
  });

  test('runs alongside a mirror in the opposite direction, and its metrics show lag and failures', async () => {
    await west.createTopics({ upstream: { partitions: 2 } });
    await west.produce('upstream', [{ partition: 0, value: 'a' }]);
    const from = `--from ${west.address} --refresh-interval 200ms`;
    await new InProcessCli(east.address).run(`mirror create up ${from} --topics upstream`);
    const reaches = (metric: string, labels: Record<string, string>, holds: (value: number) => boolean) =>
      eventually(
        async () =>
          holds(
            (await scrape(metricsPort)).value(`millrace_mirror_${metric}`, { mirror: 'up', ...labels }) ?? Number.NaN,
          ),
        metric,
      );
    const topic = { topic: 'upstream' };
    await reaches('copied_bytes_total', topic, (value) => value > 0);
    await reaches('lag_records', topic, (value) => value === 0);
    await reaches('sync_failing', { task: 'topics' }, (value) => value === 0);
    const cut = west.faults.add({ api: 'Fetch', clientId: 'millrace-mirror', effect: 'close-connection' });
    // A fetch that was already waiting still returns the first of these records.
    for (const value of ['b', 'c', 'd']) await west.produce('upstream', [{ partition: 0, value }]);
    await reaches('lag_seconds', topic, (value) => value > 0);
    cut.remove();
    await reaches('lag_seconds', topic, (value) => value === 0);
    await local.admin.deleteTopic('upstream');
    await reaches('partitions', { state: 'FAILED' }, (value) => value === 2);
  });

  test('copies a large backlog, including a batch that exceeds the fetch and append size limits', async () => {
    await east.createTopics({ bulk: { partitions: 6, configs: { 'max.message.bytes': 8 << 20 } } });
    await using producer = source.producer();
    const sizes = [5 << 20, ...Array(24).fill(700_000)];
    await Promise.all(
      sizes.map((size, index) => producer.send({ topic: 'bulk', partition: index % 6, value: randomBytes(size) })),
    );
    await mirror('bulk');
    await mirrored('bulk');
  });

  test('copies a topic with 800 partitions, and picks up a new topic', async () => {
    await east.createTopics({ wide: { partitions: 800 } });
    await millrace.run(`mirror create wide --from ${east.address} --topics wide.* --refresh-interval 200ms`);
    await east.createTopics(['wider']);
    await east.produce('wider', ['new']);
    const partitions = [0, 499, 500, 799];
    await east.produce(
      'wide',
      partitions.map((partition) => ({ partition, value: String(partition) })),
    );
    await mirrored('wider');
    assert.deepEqual((await valuesIn('wide', { count: 4 })).sort(), partitions.map(String));
    await millrace.run('mirror delete wide --delete-topics --yes');
  });

  test('is read-only, even for transactions and administrators', async () => {
    await east.createTopics(['closed']);
    await east.produce('closed', ['a']);
    await mirror('closed');
    await mirrored('closed');
    const refused = await produceRaw(local, 'closed', new BatchBuilder({}));
    assert.equal(refused.errorCode, errorCode.POLICY_VIOLATION);
    assert.equal(refused.errorMessage, 'The topic closed is read-only until the mirror closed is promoted.');
    await assert.rejects(local.admin.deleteRecords([{ topic: 'closed', partition: 0, offset: 1 }]), {
      code: errorCode.POLICY_VIOLATION,
    });
    const grown = { topics: [{ name: 'closed', count: 2, assignments: null }], timeoutMs: 30_000 };
    const { results } = await local.call(apiKey.CreatePartitions, grown, { controller: true });
    assert.match(results[0].errorMessage!, /gets its partitions from the source of the mirror closed/);
    const resource = { type: resourceType.topic, name: 'closed' };
    await assert.rejects(alterConfigs(local, resource, { remove: [mirrorNameKey] }), /stays read-only/);

    const producer = new RawProducer(local, 'writer', 'closed');
    const identity = await eventually(async () => {
      const found = await producer.init();
      return found.errorCode === 0 && found;
    });
    assert.equal(await producer.write(identity, 0, 0), errorCode.POLICY_VIOLATION);
    assert.equal((await producer.end(identity, false)).errorCode, 0);
    await until(async () => (await producer.state()) === 'CompleteAbort');
    await east.produce('closed', ['b']);
    await mirrored('closed');
  });

  test('preserves transaction outcomes, and aborts the open transaction on failover', async () => {
    await east.createTopics(['paid']);
    await mirror('paid');
    const producer = new RawProducer(source, 'payer', 'paid');
    let identity = await eventually(async () => {
      const found = await producer.init();
      return found.errorCode === 0 && found;
    });
    for (const isCommit of [true, false, true]) {
      assert.equal(await producer.write(identity, 0, 0), 0);
      identity = await producer.end(identity, isCommit);
    }
    assert.equal(await producer.write(identity, 0, 0), 0);
    const idempotent = { producerId: 7n, producerEpoch: 0, baseSequence: 0 };
    assert.equal((await produceRaw(source, 'paid', new BatchBuilder(idempotent))).baseOffset, 7n);
    await mirrored('paid');
    await untilEnd('paid', 8);
    const committed = async () => (await west.read('paid', { committed: true })).map(({ offset }) => offset);
    assert.deepEqual(await committed(), [0, 4]);
    assert.match(await millrace.run('mirror verify paid'), /the same 2 committed records/);

    assert.match(await millrace.run('mirror failover paid --yes'), new RegExp(`paid.*${identity.producerId}`));
    await untilEnd('paid', 9);
    assert.deepEqual(await committed(), [0, 4, 7]);
    // A replica that still had the source's producer state would treat this batch as a duplicate.
    await west.faults.moveLeader('paid', 0);
    const stored = await eventually(async () => {
      const response = await produceRaw(local, 'paid', new BatchBuilder(idempotent));
      return response.errorCode === 0 && response;
    });
    assert.equal(stored.baseOffset, 9n);
    const { producerId } = await local.call(apiKey.InitProducerId, { transactionalId: null });
    assert.ok(producerId > 1_000_000_000n, `producer id ${producerId} may be one of the source's`);
  });

  test('copies delayed records, and delivers them only after the promotion', async () => {
    await east.createTopics(['later']);
    await mirror('later', '--refresh-interval 1h');
    // The mirror does not know this config yet when the records arrive.
    await alterConfigs(
      source,
      { type: resourceType.topic, name: 'later' },
      { set: new Map([['millrace.delayed.delivery', 'true']]) },
    );
    const delayed = (value: string, ms: number) => ({ value, headers: { 'millrace.deliver-after': String(ms) } });
    await east.produce('later', [delayed('soon', 1), delayed('tomorrow', 86_400_000), 'now']);
    await east.read('later', { count: 2 });
    await mirrored('later');
    await untilEnd('later', 4);
    await west.clock.advance(2 * 86_400_000);
    await east.produce('later', ['next']);
    await mirrored('later');
    await untilEnd('later', 5);
    assert.deepEqual(await valuesIn('later'), ['now', 'soon', 'next']);
    await millrace.run('mirror verify later');
    await millrace.run('mirror promote later --quiet-period 0s');
    assert.deepEqual(await valuesIn('later', { count: 4 }), ['now', 'soon', 'next', 'tomorrow']);
  });

  test('copies a tiered topic to a cluster without tiered storage, where it can be backed up', async (t) => {
    await source.admin.createTopic({ name: 'old', partitions: 1, configs: { ...tieredAtOnce, 'retention.ms': '-1' } });
    const topic = new TieredTopic(source, 'old', tier);
    await topic.write(50);
    await topic.untilOnlyRemote();
    await mirror('old');
    await mirrored('old');
    await untilEnd('old', 50);
    const resource = { type: resourceType.topic, name: 'old' };
    await assert.rejects(
      alterConfigs(local, resource, { set: new Map([['remote.storage.enable', 'true']]) }),
      /tiered storage/i,
    );
    const place = tempDirFor(t);
    await millrace.run(`backup create --to ${place} --topics old`);
    await millrace.run(`backup restore --from ${place} --topics old --as restored`);
    await west.produce('restored', ['50']);
    assert.deepEqual(
      await valuesIn('restored'),
      Array.from({ length: 51 }, (_, index) => String(index)),
    );
  });

  test('keeps a topic that the source deletes, and copies a recreated topic only after recover', async () => {
    const forever = { configs: { 'retention.ms': -1 } };
    await east.createTopics({ again: forever });
    await east.produce('again', ['first']);
    await mirror('again');
    await mirrored('again');
    await source.admin.deleteTopic('again');
    await untilFailed(local, 'again', 'again', 'deleted');
    await east.createTopics({ again: forever });
    await east.produce('again', ['second', 'third']);
    await untilFailed(local, 'again', 'again', 'recreated');
    assert.deepEqual(await valuesIn('again'), ['first']);
    await millrace.run('mirror recover again --yes');
    await mirrored('again');
  });

  test('fails when the source deletes records before they are copied, and skips them on recover', async () => {
    await east.createTopics({ short: { configs: { 'retention.ms': -1 } } });
    await east.produce('short', ['a']);
    await mirror('short');
    await mirrored('short');
    await millrace.run('mirror pause short');
    for (const value of ['b', 'c', 'd']) await east.produce('short', [value]);
    await source.admin.deleteRecords([{ topic: 'short', partition: 0, offset: 3 }]);
    await millrace.run('mirror resume short');
    const { endOffset, recoveryOffset } = await untilFailed(local, 'short', 'short', 'overtaken');
    assert.deepEqual([endOffset, recoveryOffset, await valuesIn('short')], [1, 3, ['a']]);
    await millrace.run('mirror recover short --yes');
    await mirrored('short');
  });

  test('fails when it may have missed a tombstone, and recopies the topic on recover', async () => {
    const configs = {
      'cleanup.policy': 'compact',
      'delete.retention.ms': 0,
      'min.cleanable.dirty.ratio': 0,
      'internal.segment.bytes': 100,
    };
    await east.createTopics({ table: { configs } });
    await east.produce('table', [{ key: 'gone', value: '1' }]);
    await mirror('table');
    await mirrored('table');
    await millrace.run('mirror pause table');
    await east.produce('table', [{ key: 'gone', value: null }]);
    const keysAt = async (cluster: typeof west) =>
      new Map((await cluster.read('table')).map(({ key, value }) => [key, value]));
    await until(async () => {
      await east.produce('table', [{ key: 'kept', value: '2' }]);
      return !(await keysAt(east)).has('gone');
    });
    await millrace.run('mirror resume table');
    await untilFailed(local, 'table', 'table', 'compacted');
    const { leader } = (await local.admin.topic('table')).partitions[0];
    assert.equal((await storedBatches(local, { topic: 'table', partition: 0 }, leader))?.size, 1);
    // The next leader could not detect the failure by itself, because tombstones are now retained.
    await new InProcessCli(east.address).run('config topic table --set delete.retention.ms=8640000000');
    await until(async () => (await millrace.run('config topic table')).includes('8640000000'));
    await until(async () => (await west.read(mirrorStateTopic)).some(({ value }) => value?.includes('"compacted"')));
    await west.faults.moveLeader('table', 0);
    await untilFailed(local, 'table', 'table', 'compacted');
    const [{ leaderEpoch }] = (await local.admin.topic('table')).partitions;
    await millrace.run('mirror recover table --yes');
    const end = await offsetOf(source, 'table', 'latest');
    await until(async () => {
      const [found] = await local.admin.tryOffsets([{ topic: 'table', partition: 0, at: 'latest' }]);
      return 'offset' in found && found.offset === end;
    });
    assert.deepEqual(await keysAt(west), new Map([['kept', '2']]));
    const [copied] = (await local.admin.topic('table')).partitions;
    assert.ok(copied.leaderEpoch > leaderEpoch, 'clients that knew the earlier copy accept the new leader');
  });
});
