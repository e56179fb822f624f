/** Two brokers tier to a directory, and are killed during uploads and deletions. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { readTierStatus } from '#client/tier-status.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { segmentState } from '#engine/remote/segment-metadata.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { scrape } from '../support/nodes/read-metrics.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { TieredTopic, tieredAtOnce, tieringProperties } from '../support/nodes/tiered-topic.ts';
import { eventually, until } from '../support/nodes/until.ts';

const store = join(tempDirFor({ after }), 'store');
mkdirSync(store);
const [metricsPort] = await freePorts(1);
const properties = {
  ...tieringProperties(store),
  'rsm.config.some.secret': 'hunter2',
  'log.cleaner.backoff.ms': '200',
};
const cluster = await TestCluster.start(
  [
    { id: 1, properties: { ...properties, 'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}` } },
    { id: 2, properties, roles: 'broker' },
  ],
  { after },
);
const client = await connect({ bootstrap: cluster.bootstrap(1) });
after(() => client.close());

/** Creates a topic with replicas on both brokers. */
async function create(name: string, leader: number): Promise<TieredTopic> {
  const configs = Object.entries(tieredAtOnce).map(([name, value]) => ({ name, value }));
  const assignments = [{ partitionIndex: 0, brokerIds: [leader, 3 - leader] }];
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  const response = await client.call(apiKey.CreateTopics, { topics, timeoutMs: 60_000 }, { controller: true });
  assert.equal(response.topics[0].errorCode, 0, response.topics[0].errorMessage ?? '');
  await cluster.informed();
  return new TieredTopic(client, name, store);
}

/** The quota survives a restart. Pass null to remove it. */
function limitCopies(node: number, bytesPerSecond: string | null): Promise<void> {
  const key = 'remote.log.manager.copy.max.bytes.per.second';
  const change = bytesPerSecond === null ? { remove: [key] } : { set: new Map([[key, bytesPerSecond]]) };
  return alterConfigs(client, { type: resourceType.broker, name: String(node) }, change);
}

test('an unavailable store delays only uploads, and status, metrics and the log report the cause', async () => {
  const topic = await create('gone', 1);
  await topic.write(100);
  await topic.untilOnlyRemote();
  renameSync(store, `${store}-away`);
  writeFileSync(store, '');
  await topic.write(100);
  await until(async () => (await scrape(metricsPort)).value('millrace_tier_failing', { work: 'copy' }) === 1);
  const errors = 'kafka_server_brokertopicmetrics_remotecopyerrors_total';
  await until(async () => (await scrape(metricsPort)).value(errors, { topic: 'gone' })! >= 3);
  assert.equal(await topic.offset('earliest-local'), 100);
  const args = ['bin/millrace.js', 'status', '--server', cluster.bootstrap(1)];
  const { stdout } = await runCommand(process.execPath, args);
  assert.match(
    stdout,
    /On broker 1, since .*, segments cannot be uploaded to tiered storage, and stay on disk: .*store/,
  );
  assert.ok(cluster.node(1).running.lines.some((line) => line.includes('segments cannot be uploaded')));
  rmSync(store);
  renameSync(`${store}-away`, store);
  await topic.untilOnlyRemote();
  await topic.tidy();
  await topic.assertReadable();
  await until(async () => (await readTierStatus(client, 1))!.problems.length === 0);
});

test("the store's settings are neither described nor logged", async () => {
  const described = JSON.stringify(
    await describeConfigs(client, [{ type: resourceType.broker, name: '1' }], { includeSynonyms: true }),
  );
  assert.match(described, /rsm\.config\.some\.secret/);
  assert.doesNotMatch(described + cluster.node(1).running.output(), /hunter2/);
});

test('a new leader finishes tiering and topic deletion after the old leader is killed mid-upload', async () => {
  const [kept, deleted] = [await create('kept', 2), await create('deleted', 2)];
  for (const topic of [kept, deleted]) await topic.write(100);
  for (const topic of [kept, deleted]) await topic.untilOnlyRemote();
  await limitCopies(2, '1');
  // The remote thread sees the quota before it sees this topic.
  const interrupted = await create('cut', 2);
  await interrupted.write(100);
  const hanging = await eventually(async () => (await interrupted.segments())[0]);
  assert.equal(hanging.state, segmentState.copyStarted);
  await client.admin.deleteTopic('deleted');
  await cluster.node(2).kill();
  for (const topic of [kept, interrupted]) {
    await topic.write(100);
    await topic.untilOnlyRemote();
    await topic.tidy((segments) => segments.every(({ segmentId }) => segmentId !== hanging.segmentId));
    await topic.assertReadable();
  }
  await deleted.tidy((segments) => segments.length === 0);
  await cluster.node(2).start();
  await until(async () => (await client.admin.topic('kept')).partitions[0].inSyncReplicas.length === 2);
  await limitCopies(2, null);
});

test('DeleteRecords and retention advance the log start offset within the tier, and it survives a kill', async () => {
  const topic = await create('expiring', 1);
  for (let round = 0; round < 3; round++) {
    await topic.write(100);
    await topic.untilOnlyRemote();
  }
  await client.admin.deleteRecords([{ topic: 'expiring', partition: 0, offset: 150 }]);
  await topic.tidy((segments) => segments[0].endOffset >= 150);
  await topic.assertReadable(150);
  await topic.set({ 'retention.ms': '1' });
  await topic.tidy((segments) => segments.length === 0);
  assert.equal(await topic.offset('earliest'), 300);
  await topic.set({ 'retention.ms': '-1' });
  await topic.write(100);
  await topic.untilOnlyRemote();
  await cluster.node(1).kill();
  await cluster.node(1).start();
  await topic.assertReadable(300);
});

test('tiering can be disabled only if the remote segments are deleted too', async () => {
  const topic = await create('disabled', 1);
  await topic.write(100);
  await topic.untilOnlyRemote();
  await assert.rejects(new TieredTopic(client, '__remote_log_metadata', store).set(tieredAtOnce), /cannot be tiered/);
  await assert.rejects(topic.set({ 'remote.storage.enable': 'false' }), /without deleting remote data/);
  await topic.set({ 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' });
  await topic.tidy((segments) => segments.length === 0);
  await topic.write(10);
  await topic.assertReadable(100);
});

test('a compacted topic in the tier has the last value of each key, and its tombstones', async () => {
  const compacted = { 'cleanup.policy': 'compact', 'delete.retention.ms': '0', 'min.cleanable.dirty.ratio': '0' };
  const configs = { ...tieredAtOnce, ...compacted, 'millrace.remote.compacted': 'true' };
  await client.admin.createTopic({ name: 'compacted', partitions: 1, replicationFactor: 2, configs });
  const topic = new TieredTopic(client, 'compacted', store);
  await using producer = client.producer({ lingerMs: 100 });
  for (const round of [['a=1', 'b=1', 'a=2', 'c=1'], ['b', 'c=2', 'c=3'], ['d=1']]) {
    const pairs = round.map((text) => text.split('='));
    await Promise.all(pairs.map(([key, value = null]) => producer.send({ topic: 'compacted', key, value })));
    topic.writtenCount += round.length;
    await topic.untilOnlyRemote();
  }
  await using reader = client.reader({ topics: ['compacted'], from: 'earliest' });
  const read: string[] = [];
  for await (const { key, value } of reader) {
    read.push([key, value].flatMap((bytes) => (bytes === null ? [] : new TextDecoder().decode(bytes))).join('='));
    if (read.at(-1) === 'd=1') break;
  }
  assert.deepEqual(read, ['b=1', 'a=2', 'c=1', 'b', 'c=3', 'd=1']);
});

test('__remote_log_metadata cannot be deleted, and can be rebuilt from the remote store', async () => {
  const name = '__remote_log_metadata';
  const topic = await create('unlisted', 1);
  for (const count of [100, 50]) {
    await topic.write(count);
    await topic.untilOnlyRemote();
  }
  await topic.tidy();
  const before = await topic.segments();
  await assert.rejects(client.admin.deleteTopic(name), /lists the segments of tiered topics/);
  await assert.rejects(new TieredTopic(client, name, store).set({ 'retention.ms': '1000' }), /must be -1/);

  await client.admin.deleteRecords([0, 1, 2].map((partition) => ({ topic: name, partition, offset: -1 })));
  // Brokers keep the list in memory.
  for (const node of cluster.nodes.toReversed()) await node.stop();
  await Promise.all(cluster.nodes.map((node) => node.start()));
  const millrace = new InProcessCli(cluster.bootstrap(1));
  const says = async (pattern: RegExp) => pattern.test(await millrace.run('status'));
  await until(() => says(/lists no segment for offsets 0 to .*\nRun `millrace remote rebuild`/));
  assert.equal(await topic.offset('earliest'), 0);
  const { file } = cluster.node(1);
  const checked = await millrace.run(`remote check ${file} --older-than 0 --repair`, 1);
  assert.match(checked, /not listed: unlisted-0, offsets 0 to 149\n(.*\n)*needed +unlisted /);
  assert.match(await millrace.run(`remote rebuild ${file} --dry-run`, 1), /unlisted-0: \d+ segments would be listed/);
  assert.deepEqual(await topic.segments(), []);

  await Promise.all([1, 2].map(() => millrace.run(`remote rebuild ${file}`)));
  const described = ({ brokerId, eventTimestampMs, recordOffset, ...rest }: (typeof before)[number]) => rest;
  assert.deepEqual((await topic.segments()).map(described), before.map(described));
  await topic.assertReadable();
  await until(async () => !(await says(/lists no segment/)));
});

test('the oldest local segments of a tiered log may be deleted by hand, and are then read from the tier', async () => {
  const configs = { 'remote.storage.enable': 'true', 'segment.bytes': '1048576' };
  const assignments = [{ partitionIndex: 0, brokerIds: [2] }];
  const topics = [{ name: 'cleaned', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
  assert.equal(
    (await client.call(apiKey.CreateTopics, { topics, timeoutMs: 60_000 }, { controller: true })).topics[0].errorCode,
    0,
  );
  await cluster.informed();
  const topic = new TieredTopic(client, 'cleaned', store);
  await topic.set({ ...configs, 'segment.ms': '1' });
  const directory = join(cluster.node(2).directory, 'cleaned-0');
  const baseOffsets = () =>
    readdirSync(directory)
      .filter((name) => name.endsWith('.log'))
      .map((name) => Number.parseInt(name, 10));
  do await topic.write(10);
  while (baseOffsets().length < 3);
  const activeOffset = Math.max(...baseOffsets());
  await until(async () => (await topic.offset('latest-tiered')) === activeOffset - 1);
  await cluster.node(2).stop();
  for (const name of readdirSync(directory))
    if (Number.parseInt(name, 10) < activeOffset) rmSync(join(directory, name));
  await cluster.node(2).start();
  await until(async () => (await topic.offset('earliest-local')) === activeOffset);
  await topic.assertReadable();
});
