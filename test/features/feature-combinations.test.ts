/**
 * Combines Millrace's own features on three two-shard nodes with a quota. Declared, delayed, retry, tiered, compacted
 * and sleeping topics go through a drain, a backup and a restore.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { readStored } from '#client/read-stored.ts';
import { withRetries } from '#client/with-retries.ts';
import { restoreKey } from '#engine/base/restore.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { RawProducer } from '../support/clients/raw-producer.ts';
import { eagerTier } from '../support/clients/tier-calls.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { scrape } from '../support/nodes/read-metrics.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually, until } from '../support/nodes/until.ts';
import { delayedBatch, type SampleRecord } from '../support/samples/delayed-batches.ts';
import { produce } from './backup/restore/scene.ts';
import { runFeaturePairs } from './feature-pairs.ts';

const [tier, backups, home] = [tempDirFor({ after }), tempDirFor({ after }), tempDirFor({ after })];
const metricsPorts = await freePorts(3);
const members = metricsPorts.map((port, at) => ({
  id: at + 1,
  properties: {
    ...eagerTier,
    'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
    'rsm.config.dir': tier,
    'num.io.threads': '2',
    'millrace.shards.max': '2',
    'millrace.partition.idle.ms': '200',
    'millrace.metrics.listener': `http://127.0.0.1:${port}`,
    'log.cleaner.backoff.ms': '200',
    'offsets.topic.replication.factor': '2',
    'transaction.state.log.num.partitions': '1',
    'transaction.state.log.replication.factor': '2',
    'transaction.state.log.min.isr': '1',
  },
}));
const cluster = await TestCluster.start(members, { after });
const millrace = new InProcessCli(cluster.bootstrap());
const client = await connect({ bootstrap: cluster.bootstrap() });
after(() => client.close());

const small = { 'internal.segment.bytes': '2000' };
const tiered = { ...small, 'remote.storage.enable': 'true', 'local.retention.bytes': '1' };
const compacted = { ...small, 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' };
const delayed = { 'millrace.delayed.delivery': 'true' };
const retried = { 'millrace.retry.pauses.ms': '50', 'errors.deadletterqueue.topic.name': 'dlq.shop' };
const configs = {
  'shop.delayed-tiered': { ...delayed, ...tiered },
  'shop.delayed-compacted': { ...delayed, ...compacted },
  'shop.retry-tiered': { ...retried, ...tiered },
  'shop.retry-compacted': { ...retried, ...compacted },
  'dlq.shop': { ...tiered, 'errors.deadletterqueue.group.enable': 'true' },
};
const names = Object.keys(configs);
const sources = names.filter((name) => name !== 'dlq.shop');
const partitions = [0, 1];
const file = join(home, 'cluster.json');
writeFileSync(
  file,
  JSON.stringify({
    topics: Object.fromEntries(
      Object.entries(configs).map(([name, own]) => [name, { partitions: 2, replication: 2, configs: own }]),
    ),
    quotas: [{ 'client-id': '<default>', producer_byte_rate: 500_000, consumer_byte_rate: 5_000_000 }],
  }),
);

/** The model: the keys that must be consumed exactly once from each partition, and the number still delayed. */
const expected = new Map(
  names.flatMap((topic) => partitions.map((partition) => [`${topic}-${partition}`, [] as string[]])),
);
let waitingCount = 0;
let keyCount = 0;

/** Returns a record that is due soon, one that stays delayed if `holds`, and for a retry topic one past its backoff. */
function recordsFor(topic: string, partition: number, isCommitted: boolean, holds: boolean): SampleRecord[] {
  const record = (more: Partial<SampleRecord>, seenIn: string | null): SampleRecord => {
    const key = `k${keyCount++}`;
    if (isCommitted && seenIn !== null) expected.get(`${seenIn}-${partition}`)!.push(key);
    else if (isCommitted) waitingCount++;
    return { key, value: key.padEnd(200), ...more };
  };
  return [
    record({ afterMs: 50 }, topic),
    ...(holds ? [record({ afterMs: 86_400_000 }, null)] : []),
    ...(topic.includes('retry') ? [record({ headers: [['__dlq.errors.delivery.count', '1']] }, 'dlq.shop')] : []),
  ];
}

async function write(rounds: number, holds = false): Promise<void> {
  await Promise.all(
    sources.flatMap((topic) =>
      partitions.map(async (partition) => {
        // Produce idempotently, because leaders move during the test.
        const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
        const identity = await eventually(async () => {
          const { errorCode: code, producerId, producerEpoch } = await client.call(apiKey.InitProducerId, request);
          return code === 0 && { producerId, producerEpoch };
        }, 'a producer id');
        for (let round = 0, baseSequence = 0; round < rounds; round++) {
          const records = recordsFor(topic, partition, true, holds);
          await produce(client, { topic, partition }, delayedBatch(records, Date.now(), { ...identity, baseSequence }));
          baseSequence += records.length;
        }
      }),
    ),
  );
}

async function writeTransaction(topic: string, isCommitted: boolean): Promise<void> {
  const producer = new RawProducer(client, `${topic}-${isCommitted}`, topic);
  const given = await eventually(() => producer.init().then((one) => one.errorCode === 0 && one), 'an id');
  const identity = { producerId: given.producerId, producerEpoch: given.producerEpoch };
  const options = { ...identity, baseSequence: 0, isTransactional: true };
  const records = delayedBatch(recordsFor(topic, 0, isCommitted, false), Date.now(), options);
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
  const request = { transactionalId: producer.transactionalId, acks: -1, timeoutMs: 30_000, topicData };
  await until(async () => {
    const { responses } = await client.call(apiKey.Produce, request, {
      leaderOf: { topic, partition: 0 },
      newestVersion: 12,
    });
    return responses[0]!.partitionResponses[0]!.errorCode === errorCode.NONE;
  }, 'the transaction has its records');
  assert.equal((await producer.end(identity, isCommitted)).errorCode, errorCode.NONE);
}

async function total(metric: string): Promise<number> {
  const scraped = await Promise.all(metricsPorts.map((port) => scrape(port)));
  return scraped
    .flatMap(({ samples }) => samples)
    .reduce((sum, { name, value }) => sum + (name === metric ? value : 0), 0);
}

async function assertAsModelled(): Promise<void> {
  for (const topic of names) {
    for (const partition of partitions) {
      const wanted = expected.get(`${topic}-${partition}`)!;
      const found = await eventually(async () => {
        const records = await withRetries(() => Array.fromAsync(readStored(client, { topic, partition })));
        const keys = records.map(({ key }) => Buffer.from(key!).toString());
        // A dead letter may be written twice when its leader changes.
        const counted = topic === 'dlq.shop' ? [...new Set(keys)] : keys;
        return counted.length >= wanted.length && counted;
      }, `${topic}-${partition} has its records`);
      assert.deepEqual(found.toSorted(), wanted.toSorted(), `${topic}-${partition}`);
    }
  }
  await until(async () => (await total('millrace_delayed_records')) === waitingCount, `${waitingCount} records wait`);
}

test('delayed delivery, retries, tiering, compaction and transactions work together', async () => {
  await millrace.run(`apply ${file}`);
  await write(12);
  for (const topic of sources) for (const isCommitted of [true, false]) await writeTransaction(topic, isCommitted);
  await assertAsModelled();
  for (const topic of names.filter((name) => !name.includes('compacted'))) {
    await until(
      async () => (await client.admin.offsets([{ topic, partition: 0, at: 'earliest-local' }]))[0]!.offset > 0,
      `${topic} is tiered`,
    );
  }
  await until(async () => (await total('millrace_open_partitions')) <= 10, 'the partitions of the topics are closed');
});

test('a concurrent drain, backup and produce load neither lose nor duplicate records', async () => {
  await write(1, true);
  await Promise.all([millrace.run('node drain 3 --sample 0'), millrace.run(`backup create --to ${backups}`), write(6)]);
  await assertAsModelled();
  for (const topic of names) {
    assert.ok((await client.admin.topic(topic)).partitions.every(({ replicas }) => !replicas.includes(3)));
  }
  assert.match(await millrace.run(`apply ${file} --prune --dry-run`), /The cluster is as declared/);
});

test('a restore recovers both delivered and pending delayed records, and balancing preserves them', async () => {
  await millrace.run(`backup create --to ${backups}`);
  for (const topic of names) await client.admin.deleteTopic(topic);
  await cluster.informed();
  await millrace.run(`backup restore --from ${backups} --topics ${names}`);
  await assertAsModelled();
  await Promise.all([millrace.run('node add 3 --sample 0'), write(4)]);
  await assertAsModelled();
});

test('apply leaves a topic unchanged during its restore, and export fails', async () => {
  const resource = { type: resourceType.topic, name: sources[1]! };
  await alterConfigs(client, resource, {
    set: new Map([
      [restoreKey, 'a backup'],
      ['cleanup.policy', 'delete'],
    ]),
  });
  await cluster.informed();
  assert.match(await millrace.run(`apply ${file} --prune --yes`), /until their restore has finished/);
  await cluster.informed();
  assert.match(await millrace.run('export', 1), /shop.delayed-compacted are temporary/);
});

test('a mirror and a job queue survive apply, repair, a drain, tiering and a restore', runFeaturePairs);
