/** Tests `millrace backup restore` into the original node, and then into a new one. The tests must run in order. */
import assert from 'node:assert/strict';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createAcls, describeAcls } from '#client/acls.ts';
import { alterConfigs } from '#client/alter-configs.ts';
import { anyGroupOffsets } from '#client/any-group.ts';
import { type Client, connect } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { groupOffsets, setGroupOffsets } from '#client/groups.ts';
import { allQuotas, changeQuotas } from '#client/quotas.ts';
import { readStored } from '#client/read-stored.ts';
import { alterCredentials } from '#client/scram-credentials.ts';
import { setShareGroupOffsets } from '#client/share-groups.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { restoreEpochStep, restoreKey } from '#engine/base/restore.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { sendStep } from '#features/backup/restore/leader.ts';
import { skipProducerIds } from '#features/backup/restore/producer-ids.ts';
import { unfinishedRestores } from '#features/backup/restore/unfinished.ts';
import { InProcessCli } from '../../../support/clients/in-process-cli.ts';
import { freePorts } from '../../../support/nodes/free-port.ts';
import { type Millrace, propertiesText, startMillrace } from '../../../support/nodes/millrace.ts';
import { admin, ownAuthentication, saslClient, saslNode } from '../../../support/nodes/sasl-properties.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { until } from '../../../support/nodes/until.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../support/samples/seeds.ts';
import { testDamageAndNotes, testNeedOfFlag, testPointsInTime } from './differences.ts';
import * as scene from './scene.ts';

const { batchOf, committedOf, offsetOf, produce, storedOf, tryProduce } = scene;
const home = tempDirFor({ after });
const tier = join(home, 'tier');
const alice = { username: 'alice', password: 'alice-secret' };
const firstPartition = (topic: string) => ({ topic, partition: 0 });
const bothPartitions = (topic: string) => [0, 1].map((partition) => ({ topic, partition }));

let node: Millrace;
let client: Client;
let registry: string;
let place = '';

async function start(more: Readonly<Record<string, string>> = {}): Promise<void> {
  registry = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const small = ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'].flatMap((topic) => [
    [`${topic}.replication.factor`, '1'],
    [`${topic}.num.partitions`, '1'],
  ]);
  const properties = {
    ...saslNode(),
    ...Object.fromEntries(small),
    'transaction.state.log.min.isr': '1',
    'share.coordinator.state.topic.min.isr': '1',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
    'millrace.http.listeners': registry,
    'log.cleaner.backoff.ms': '100',
    'group.initial.rebalance.delay.ms': '0',
    ...more,
  };
  node = await startMillrace({ properties });
  client = await connect({ bootstrap: node.bootstrap, authenticate: ownAuthentication('PLAIN') });
}

async function end(): Promise<void> {
  await client.close();
  await node[Symbol.asyncDispose]();
}

before(() => {
  for (const user of [admin, alice])
    writeFileSync(join(home, user.username), propertiesText(saslClient('PLAIN', user)));
  return start();
});
after(end);

function millrace(line: string, status = 0, user = 'admin'): Promise<string> {
  return new InProcessCli(node.bootstrap).run(`${line} --command-config ${join(home, user)}`, status);
}
const backUp = (more = '') => millrace(`backup create --to ${place} --segment-size 2kB ${more}`);
const restore = (more: string, status = 0, user = 'admin') =>
  millrace(`backup restore --from ${place} ${more}`, status, user);

async function ownConfigs(name: string): Promise<Record<string, string | null>> {
  const [all] = await describeConfigs(client, [{ type: resourceType.topic, name }]);
  return Object.fromEntries(
    all!.filter((each) => each.configSource === configSource.topic).map((each) => [each.name, each.value]),
  );
}

async function newProducerId(): Promise<bigint> {
  return (await client.call(apiKey.InitProducerId, { transactionalId: null, transactionTimeoutMs: 1 })).producerId;
}

test("one command restores a deleted topic's batches, start offset, configs and groups", async () => {
  place = join(home, 'deleted');
  const configs = { 'retention.ms': '999999999', 'max.message.bytes': '5000' };
  await client.admin.createTopic({ name: 'orders', partitions: 2, configs });
  const producer = { producerId: await newProducerId(), producerEpoch: 0 };
  await produce(client, firstPartition('orders'), batchOf(['a', 'b', 'c']));
  await produce(client, firstPartition('orders'), batchOf(['d'], { ...producer, baseSequence: 0 }));
  await produce(client, { topic: 'orders', partition: 1 }, batchOf(['e', 'f']));
  // One log begins within a batch, and the other is empty.
  await client.admin.deleteRecords(bothPartitions('orders').map((each) => ({ ...each, offset: 2 })));
  await setGroupOffsets(client, 'billing', [{ ...firstPartition('orders'), offset: 3 }]);
  const stored = await Promise.all(bothPartitions('orders').map((each) => storedOf(client, each)));
  const { id } = await client.admin.topic('orders');
  await backUp();
  assert.match(await restore('--topics orders', 1), /never overwrites.*--as NAME/);
  await client.admin.deleteTopic('orders');
  await backUp();
  assert.match(await restore('--topics orders --dry-run'), /Plan: 1 topic, 1 group.*dry run/s);
  assert.ok(!(await client.admin.topics()).includes('orders'));

  assert.match(await restore('--topics orders'), /new id, because the cluster is not new.*Restored 1 topic, 1 group/s);
  assert.deepEqual(await Promise.all(bothPartitions('orders').map((each) => storedOf(client, each))), stored);
  assert.deepEqual(await ownConfigs('orders'), configs);
  assert.deepEqual(
    (await groupOffsets(client, 'billing')).map(({ offset }) => offset),
    [3],
  );
  const restored = await client.admin.topic('orders');
  assert.notEqual(restored.id, id);
  assert.equal(restored.partitions[0]!.leaderEpoch, restoreEpochStep);
  // The producer restarts its sequence in a new topic. Its batch must not count as a duplicate of the restored one.
  assert.equal(await produce(client, firstPartition('orders'), batchOf(['g'], { ...producer, baseSequence: 0 })), 4);
  assert.equal(await produce(client, { topic: 'orders', partition: 1 }, batchOf(['h'])), 2);
});

test('a user without Alter on the cluster can neither restore nor send its requests', async () => {
  const allowed = { principal: 'User:alice', host: '*', permissionType: 3, patternType: 3 };
  await createAcls(client, [{ ...allowed, resourceType: 2, resourceName: '*', operation: 2 }]);
  assert.match(await restore('--topics orders --as hers', 1, 'alice'), /needs the permission Alter on the cluster/);
  await using hers = await connect({ bootstrap: node.bootstrap, authenticate: ownAuthentication('PLAIN', alice) });
  const restoredTopic = { topicId: zeroUuid, leaderEpoch: 5, nextProducerId: 1n << 40n };
  const topic = { name: 'hers', numPartitions: 1, replicationFactor: 1, configs: [{ name: restoreKey, value: 'x' }] };
  const { topics } = await hers.call(apiKey.CreateTopics, { topics: [{ ...topic, restoredTopic }] });
  assert.equal(topics[0]!.errorMessage, 'A restore needs Alter on the cluster.');
  assert.ok(!(await client.admin.topics()).includes('hers'));
  await assert.rejects(skipProducerIds(hers, 1n << 40n), /producer IDs cannot be skipped.*needs Alter/);
});

test('a group with members stops the restore before anything is written, unless it is left out', async () => {
  await client.admin.deleteTopic('orders');
  const protocols = [{ name: 'range', metadata: new Uint8Array(0) }];
  const join = {
    groupId: 'billing',
    sessionTimeoutMs: 600_000,
    rebalanceTimeoutMs: 600_000,
    protocolType: 'other',
    protocols,
  };
  await client.call(apiKey.JoinGroup, join, { coordinatorOf: { group: 'billing' }, newestVersion: 3 });
  assert.match(await restore('--topics orders', 1), /billing.*--skip-active-groups/);
  assert.ok(!(await client.admin.topics()).includes('orders'));
  assert.match(await restore('--topics orders --skip-active-groups'), /no offsets: billing.*Restored 1 topic in/s);
});

test('an interrupted restore keeps clients out, rejects bad batches, and resumes from the same backup', async () => {
  place = join(home, 'interrupted');
  await client.admin.createTopic({ name: 'long', partitions: 1 });
  for (let count = 0; count < 6; count++) {
    await produce(client, firstPartition('long'), batchOf(['x'.repeat(2100)], { timeMs: 1_000_000 + count }));
  }
  await backUp('--topics long');
  const stored = await storedOf(client, firstPartition('long'));
  const file = globSync(join(place, 'segments/**/*.log')).sort().at(-1)!;
  const bytes = readFileSync(file);
  writeFileSync(
    file,
    bytes.map((byte, at) => (at === 100 ? byte ^ 1 : byte)),
  );
  assert.match(await restore('--topics long --as again', 1), /Run the same command again.*wrong CRC/s);

  assert.match((await unfinishedRestores(client))[0]!.what, /^The restore of again from backup \S+ is not finished/);
  assert.match(
    await millrace(`backup create --to ${join(home, 'meanwhile')}`, 1),
    /topic again is left out: it is being restored.*^Backup /ms,
  );
  const to = firstPartition('again');
  assert.equal((await tryProduce(client, to, batchOf(['early']))).errorCode, errorCode.NOT_ENOUGH_REPLICAS);
  const fetched = await client.call(
    apiKey.Fetch,
    { topics: [{ topic: 'again', partitions: [{ fetchOffset: 6n }] }] },
    { newestVersion: 12 },
  );
  assert.equal(fetched.responses[0]!.partitions[0]!.errorCode, errorCode.OFFSET_NOT_AVAILABLE);
  const source = (await ownConfigs('again'))[restoreKey]!;
  const step = (more: object) => sendStep(client, { ...to, source, ...more }, { leaderOf: to });
  const { endOffset: afterOffset } = await step({});
  assert.ok(afterOffset > 0 && afterOffset < 6);
  const sound = batchOf(['a'], { baseOffset: afterOffset, partitionLeaderEpoch: 0 });
  for (const [batches, fault] of [
    [sound.subarray(0, -1), /not a complete batch/],
    [sound.with(-2, 0), /wrong CRC/],
    [Buffer.concat([sound, sound]), /cannot follow/],
    [batchOf(['a'], { baseOffset: afterOffset, partitionLeaderEpoch: restoreEpochStep }), /leader epoch/],
  ] as const) {
    assert.match((await step({ afterOffset, batches })).errorMessage!, fault);
  }
  assert.match((await step({ afterOffset, batches: sound, source: 'other' })).errorMessage!, /another source/);
  assert.match(
    (await step({ afterOffset: 6, batches: sound, topic: 'long', source: '' })).errorMessage!,
    /has no millrace/,
  );
  assert.equal((await step({ afterOffset: afterOffset - 1, batches: sound })).endOffset, afterOffset);

  writeFileSync(file, bytes);
  await produce(client, firstPartition('long'), batchOf(['later']));
  await backUp('--topics long');
  assert.match(
    await restore('--topics long --as again'),
    /goes on.*older than retention.ms=604800000, so that key is raised/s,
  );
  assert.deepEqual(await storedOf(client, to), stored);
  assert.deepEqual(await unfinishedRestores(client), []);
  assert.ok(Number((await ownConfigs('again'))['retention.ms']) > Date.now() - 1_000_000);
});

const seeds = freshSeeds(2);
const checkpoints = new Map<string, scene.Checkpoint[]>();

async function checkAt(topic: string, name: string, { time, committed }: scene.Checkpoint): Promise<string> {
  const printed = await restore(`--topics ${topic} --as ${name} --at ${time}`);
  assert.deepEqual(await Promise.all(bothPartitions(name).map((each) => committedOf(client, each))), committed, name);
  for (const each of bothPartitions(name)) assert.ok(!(await scene.hasOpenTransaction(client, each)));
  const position = (await groupOffsets(client, `of-${topic}`)).find((each) => each.topic === name);
  assert.equal(position?.offset, committed[0]!.length);
  return printed;
}

test('--at restores the committed records and group offsets at any point in a random history', async () => {
  place = join(tier, 'backups');
  for (const seed of seeds) {
    const topic = `random-${seed}`;
    await client.admin.createTopic({ name: topic, partitions: 2 });
    const history = new scene.RandomHistory(client, topic, new SeededRandom(seed));
    const points: scene.Checkpoint[] = [];
    for (let round = 0; round < 4; round++) {
      const { committed } = await history.write(20);
      await setGroupOffsets(client, `of-${topic}`, [{ ...firstPartition(topic), offset: committed[0]!.length }]);
      points.push({ committed, time: await scene.moment() });
      if (round % 2 === 1) await history.write(0).then(() => backUp(`--topics ${topic}`));
    }
    checkpoints.set(topic, points);
    for (const [index, point] of points.entries()) await checkAt(topic, `${topic}-at-${index}`, point);
    await history.endAll();
  }
});

function schemas(path: string, schema?: string): Promise<unknown> {
  const headers = { authorization: `Basic ${btoa('admin:admin-secret')}`, 'content-type': 'application/json' };
  const post = schema === undefined ? {} : { method: 'POST', body: JSON.stringify({ schema }) };
  return fetch(registry + path, { headers, ...post }).then((response) => response.json());
}

test('after a total loss, everything is restored to a new node', async () => {
  const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' };
  await client.admin.createTopic({ name: 'state', partitions: 1, configs: compacted });
  for (const [index, key] of [...'abacadaz'].entries()) {
    await produce(client, firstPartition('state'), batchOf([key], { key, timeMs: Date.now() - 1000 + 10 * index }));
  }
  await until(async () => (await committedOf(client, firstPartition('state'))).length === 5);
  await client.admin.createTopic({ name: 'delayed', partitions: 1, configs: { 'millrace.delayed.delivery': 'true' } });
  await using producer = client.producer();
  const delayed = (value: string, afterMs: number) =>
    producer.send({ topic: 'delayed', value, headers: [{ key: 'millrace.deliver-after', value: `${afterMs}` }] });
  const values = () =>
    Array.fromAsync(readStored(client, firstPartition('delayed')), ({ value }) => Buffer.from(value!).toString());
  await delayed('tomorrow', 86_400_000);
  await delayed('soon', 20);
  await until(async () => (await values()).length === 1);
  await producer.close();
  await schemas('/subjects/a-value/versions', '"string"');
  assert.deepEqual(
    await schemas('/subjects/b-value/versions', '"long"').then((made) => (made as { id: number }).id),
    2,
  );
  await alterCredentials(client, 'carol', { set: [{ mechanism: scramMechanisms[0]!, password: 'carol-secret' }] });
  await changeQuotas(client, [{ entity: { user: 'carol' }, limits: { producer_byte_rate: 12345 } }]);
  await setShareGroupOffsets(client, 'workers', [{ ...firstPartition('long'), offset: 4 }]);
  await alterConfigs(
    client,
    { type: resourceType.group, name: 'workers' },
    { set: new Map([['share.auto.offset.reset', 'earliest']]) },
  );
  const names = ['state', 'delayed', 'orders', 'random-1', '_schemas'].map((name) =>
    name === 'random-1' ? `random-${seeds[0]}` : name,
  );
  const look = async () => ({
    topics: await Promise.all(names.map(async (name) => [(await client.admin.topic(name)).id, await ownConfigs(name)])),
    stored: await Promise.all(names.map((name) => storedOf(client, firstPartition(name)))),
    committed: await Promise.all(names.map((name) => committedOf(client, firstPartition(name)))),
    access: [await describeAcls(client), await allQuotas(client)],
    groups: [await anyGroupOffsets(client, 'workers'), await groupOffsets(client, `of-random-${seeds[0]}`)],
  });
  const old = await look();
  const oldProducerId = await newProducerId();
  await produce(
    client,
    firstPartition('long'),
    batchOf(['a'], { producerId: oldProducerId, producerEpoch: 0, baseSequence: 0 }),
  );
  await backUp();
  await end();

  await start({
    'remote.log.storage.system.enable': 'true',
    'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
    'rsm.config.dir': tier,
    'rlmm.config.remote.log.metadata.topic.replication.factor': '1',
    'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
  });
  // The broker now holds a block of producer IDs that also occur in the backup.
  await newProducerId();
  assert.match(await restore('--copy'), /Restored \d+ topics, \d+ groups, 1 user, 1 quota, 1 permission/);
  assert.deepEqual(await look(), old);
  assert.ok((await newProducerId()) > oldProducerId);
  assert.equal(((await schemas('/schemas/ids/2')) as { schema: string }).schema, '"long"');
  assert.equal(((await schemas('/subjects/c-value/versions', '"int"')) as { id: number }).id, 3);
  await using _carol = await connect({
    bootstrap: node.bootstrap,
    authenticate: ownAuthentication('SCRAM-SHA-256', { username: 'carol', password: 'carol-secret' }),
  });
  await using again = client.producer();
  await again.send({ topic: 'delayed', value: 'next', headers: [{ key: 'millrace.deliver-after', value: '20' }] });
  await until(async () => (await values()).length > 1);
  assert.deepEqual(await values(), ['soon', 'next']);
});

test('with tiered storage, a restore serves records directly from the backup', async () => {
  const topic = `random-${seeds[0]}`;
  const printed = await restore(`--topics ${topic} --as borrowed`);
  assert.match(printed, /at once.*Pin .* 0 B were copied/s);
  for (const { partition } of bothPartitions(topic)) {
    assert.deepEqual(
      await storedOf(client, { topic: 'borrowed', partition }),
      await storedOf(client, { topic, partition }),
    );
  }
  const endOffset = await offsetOf(client, firstPartition('borrowed'), 'latest');
  assert.equal(await produce(client, firstPartition('borrowed'), batchOf(['more'])), endOffset);
  for (const [name, points] of checkpoints) {
    for (const [index, point] of points.entries()) {
      if (index > 0) assert.match(await checkAt(name, `${name}-borrowed-${index}`, point), /at once/);
    }
  }
});

test('a restore warns of backups from several clusters, unless --cluster selects a cluster', async () => {
  const oldest = JSON.parse(await millrace(`backup list --from ${place} --format json`))[0];
  const { id } = JSON.parse(await backUp('--topics state --format json'));
  const plan = (more: string, status = 0) => restore(`--topics state --as other --dry-run ${more}`, status);
  assert.match(await plan(''), new RegExp(`^Warning: .* clusters ${oldest.cluster}, .*${id}`, 's'));
  assert.doesNotMatch(await plan(`--cluster=${oldest.cluster}`), new RegExp(`Warning|${id}`));
  assert.match(await plan('--cluster absent', 1), /No backup is from cluster absent/);
});

const stage = () => ({ client, tier, millrace });
testPointsInTime(stage);
testDamageAndNotes(stage);
testNeedOfFlag(stage);
