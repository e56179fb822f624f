/** Tests backups during leader changes, with tiered storage on a real S3 server, and from Apache Kafka. */

import assert from 'node:assert/strict';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { setGroupOffsets } from '#client/groups.ts';
import { alterReassignments } from '#client/reassignments.ts';
import { listAll } from '#engine/base/object-store.ts';
import { openAddress } from '#engine/buckets/open-address.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { BackupDestination, storedSegment } from '#features/backup/format/destination.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { findProgram } from '../../support/nodes/find-program.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { propertiesText, startMillrace } from '../../support/nodes/millrace.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { startS3Server } from '../../support/nodes/s3-server.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';
import { scaled } from '../../support/samples/seeds.ts';
import { Backups, fill, readPartitions, textOf } from './backups.ts';
import { checkTransactionsAtomic } from './transactions.ts';

const labelsIn = ({ committed }: { committed: readonly { value: Uint8Array | null }[] }): string =>
  committed.map(({ value }) => textOf(value)[0]).join('');

async function threeNodes(t: TestContext) {
  const cluster = await TestCluster.start([{ id: 1 }, { id: 2 }, { id: 3 }], t);
  const client = await connect({ bootstrap: cluster.bootstrap() });
  t.after(() => client.close());
  await eventually(async () => (await client.admin.nodes()).length === 3);
  return { cluster, client };
}

function untilLeader(client: Client, topic: string, node: number, inSyncCount: number): Promise<true> {
  return eventually(async () => {
    const { leader, inSyncReplicas } = (await client.admin.topic(topic)).partitions[0]!;
    return leader === node && inSyncReplicas.length === inSyncCount;
  });
}

test('a backup continues when the leader dies, and drops records that an unclean election has replaced', async (t) => {
  const { cluster, client } = await threeNodes(t);
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2] }];
  const configs = [{ name: 'unclean.leader.election.enable', value: 'true' }];
  const topics = [{ name: 'loose', numPartitions: -1, replicationFactor: -1, assignments, configs }];
  await client.call(apiKey.CreateTopics, { topics, timeoutMs: 60_000 }, { controller: true });
  await fill(client, 'loose', 200, 'a');
  const backups = new Backups(client, ['loose']);
  const first = await backups.createWhile(() => cluster.node(1).kill());
  assert.equal(labelsIn(await backups.read(first)), 'a'.repeat(200));

  await untilLeader(client, 'loose', 2, 1);
  await fill(client, 'loose', 100, 'b');
  const second = await backups.create();
  assert.equal(labelsIn(await backups.read(second)), 'a'.repeat(200) + 'b'.repeat(100));

  // Node 1 lacks the records produced since it was killed, and becomes leader while a backup reads from node 2.
  await fill(client, 'loose', 200, 'c');
  const third = await backups.createWhile(async () => {
    await cluster.node(2).kill();
    await cluster.node(1).start();
    await untilLeader(client, 'loose', 1, 1);
    await fill(client, 'loose', 400, 'd');
  });
  assert.equal(labelsIn(await backups.read(third)), 'a'.repeat(200) + 'd'.repeat(400));
  assert.equal(
    (await backups.read(third)).entry.segments[0]!.segmentId,
    (await backups.read(first)).entry.segments[0]!.segmentId,
  );
  assert.deepEqual(await backups.faults(second), []);
  const last = storedSegment(third.topics[0]!, 0, (await backups.read(third)).entry.segments.at(-1)!);
  assert.match(textOf(await backups.place.segments.fetchIndex(last, 'leaderEpoch')), /^0\n2\n0 0\n\d+ 200\n$/);
});

test('transactions across three brokers are backed up atomically', async (t) => {
  const { cluster } = await threeNodes(t);
  await checkTransactionsAtomic(() => connect({ bootstrap: cluster.bootstrap() }), scaled(6));
});

test('the S3 server copies tiered segments, and the backup outlives their topic', async (t) => {
  const server = await startS3Server(t);
  if (server === null) return;
  t.after(() => server.stop());
  const bucket = await server.newBucket();
  const properties = {
    ...server.brokerProperties(bucket),
    'rsm.config.key.prefix': 'tier/',
    'rsm.config.compression.enabled': 'true',
    'remote.log.storage.system.enable': 'true',
    'remote.log.manager.task.interval.ms': '100',
    'log.retention.check.interval.ms': '200',
    'log.initial.task.delay.ms': '100',
    'rlmm.config.remote.log.metadata.topic.replication.factor': '1',
    'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
  };
  const node = await startMillrace({ properties }, t);
  await using client = await connect({ bootstrap: node.bootstrap });
  const configs = { 'remote.storage.enable': 'true', 'segment.bytes': '1048576', 'local.retention.bytes': '1' };
  await client.admin.createTopic({ name: 'old', partitions: 1, configs });
  await fill(client, 'old', 3500);
  await client.admin.deleteRecords([{ topic: 'old', partition: 0, offset: 10 }]);
  await eventually(
    async () => (await client.admin.offsets([{ topic: 'old', partition: 0, at: 'earliest-local' }]))[0]!.offset > 3000,
  );
  await fill(client, 'old', 10, 'b');
  const config = join(tempDirFor(t), 'server.properties');
  writeFileSync(config, propertiesText(properties));
  const millrace = new InProcessCli(node.bootstrap);
  const address = `s3://${bucket}/backups`;
  const created = JSON.parse(await millrace.run(`backup create --to ${address} --config ${config} --format json`));
  assert.ok(created.fromTierBytes > 3e6 && created.addedBytes === created.sizeBytes, JSON.stringify(created));
  assert.match(await millrace.run(`backup create --to ${address} --config ${config}`), /Copied 0 B/);
  const throughBroker = new Backups(client, ['old']);
  const expected = 'a'.repeat(3490) + 'b'.repeat(10);
  assert.equal(labelsIn(await throughBroker.read(await throughBroker.create({ segmentBytes: 1e6 }))), expected);

  await client.admin.deleteTopic('old');
  const open = async (text: string) => {
    const store = await openAddress(text, new Map(), server.environment());
    t.after(() => store.close());
    return store;
  };
  const tier = await open(`s3://${bucket}/tier`);
  await eventually(async () => (await Array.fromAsync(listAll(tier, ''))).length === 0);
  assert.match(
    await millrace.run(`backup prune --from ${address} --config ${config} --keep-last 2`),
    /0 unused objects/,
  );
  assert.match(await millrace.run(`backup verify --from ${address} --config ${config}`), /is sound/);
  const place = new BackupDestination(await open(address));
  assert.equal(labelsIn((await readPartitions(place, await place.manifest(created.id), 'old'))[0]!), expected);
});

test("a backup of an Apache Kafka partition matches the broker's log and index files", async (t) => {
  if (findProgram('java') === null) return void skipForWant(t, 'java');
  const properties = { 'offsets.topic.replication.factor': '1' };
  const cluster = await TestCluster.start([{ id: 1, of: 'apache', properties }], t);
  await using client = await connect({ bootstrap: cluster.bootstrap() });
  await client.admin.createTopic({ name: 'theirs', partitions: 1 });
  await fill(client, 'theirs', 500);
  await eventually(
    async () => (await setGroupOffsets(client, 'g', [{ topic: 'theirs', partition: 0, offset: 7 }])) ?? true,
  );
  const backups = new Backups(client, null);
  const manifest = await backups.create({ segmentBytes: 1e7 });
  assert.equal((await backups.place.groups(manifest)).groups[0]!.offsets[0]!.offset, 7);
  await cluster.node(1).stop();
  const fileOf = (ending: string) =>
    readFileSync(globSync(join(cluster.node(1).directory, `theirs-0/*.${ending}`))[0]!);
  const { bytes, entry } = await backups.read(manifest, 'theirs');
  assert.ok(bytes.equals(fileOf('log')));
  const stored = storedSegment(manifest.topics[0]!, 0, entry.segments[0]!);
  for (const [kind, ending] of [
    ['offset', 'index'],
    ['time', 'timeindex'],
    ['producerSnapshot', 'snapshot'],
  ] as const) {
    assert.deepEqual(Buffer.from((await backups.place.segments.fetchIndex(stored, kind))!), fileOf(ending), kind);
  }
});

test('a backup during a reassignment keeps the replication factor', async (t) => {
  const { cluster, client } = await threeNodes(t);
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2] }];
  const topics = [{ name: 'moving', numPartitions: -1, replicationFactor: -1, assignments }];
  await client.call(apiKey.CreateTopics, { topics, timeoutMs: 60_000 }, { controller: true });
  await fill(client, 'moving', 10, 'a');
  await cluster.node(3).stop();
  assert.deepEqual(await alterReassignments(client, [{ topic: 'moving', partition: 0, replicas: [2, 3] }], false), []);
  await cluster.informed();
  const backups = new Backups(client, ['moving']);
  assert.equal((await backups.create()).topics[0].replicationFactor, 2);
});

test('a broker counts the failed renewals of S3 credentials that still work', async (t) => {
  const s3 = await startS3Server(t);
  if (s3 === null) return;
  t.after(() => s3.stop());
  const file = join(tempDirFor(t), 'keys');
  const entries = Object.entries(s3.brokerProperties(await s3.newBucket()));
  const isKey = ([key]: [string, string]) => key.includes('access.key');
  writeFileSync(file, propertiesText(Object.fromEntries(entries.filter(isKey))));
  const [metrics] = await freePorts(1);
  const properties = {
    ...Object.fromEntries(entries.filter((entry) => !isKey(entry))),
    'rsm.config.storage.aws.credentials.file': file,
    'remote.log.storage.system.enable': 'true',
    'remote.log.manager.task.interval.ms': '200',
    'millrace.metrics.listener': `http://127.0.0.1:${metrics}`,
  };
  const node = await startMillrace({ properties }, t);
  await using client = await connect({ bootstrap: node.bootstrap });
  await client.admin.createTopic({ name: 'tiered', configs: { 'remote.storage.enable': 'true', 'segment.ms': '1' } });
  const countAfterWrite = async (name: string, labels: Record<string, string>): Promise<number> => {
    await fill(client, 'tiered', 1, 'a');
    await sleep(500);
    return (await scrape(metrics)).sum(name, labels);
  };
  const copied = 'kafka_server_brokertopicmetrics_remotecopybytes_total';
  await eventually(async () => (await countAfterWrite(copied, { topic: 'tiered' })) > 0);
  writeFileSync(file, '');
  await eventually(async () => (await countAfterWrite('millrace_peer_failures_total', { peer: 's3_credentials' })) > 0);
});
