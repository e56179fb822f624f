/** When a log directory fails, leadership of its partitions moves immediately, long before the next heartbeat. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Health } from '#engine/metrics/health.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { createTopic, NodeClient } from '../support/clients/calls.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { setFault } from '../support/nodes/fault-files.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { type Millrace, type MillraceDidNotServe, startMillrace } from '../support/nodes/millrace.ts';
import { getPage, scrape } from '../support/nodes/read-metrics.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually, until } from '../support/nodes/until.ts';
import { bundleFaultyDiskNode } from './bundled.ts';

const faultyNode = await bundleFaultyDiskNode();
/** No heartbeat is due before the test is over. */
const rare = { 'broker.heartbeat.interval.ms': '600000', 'broker.session.timeout.ms': '1800000' };
const broken = 11;
const sound = 12;
const topic = 't';

/** Starts a controller, a broker with two fault-injectable log directories, and a healthy broker. */
async function start(t: TestContext, data: readonly string[], metadata: string): Promise<TestCluster> {
  const dirs = { 'log.dirs': data.join(','), 'metadata.log.dir': metadata };
  return TestCluster.start(
    [
      { id: 1, of: 'millrace', roles: 'controller', properties: rare },
      { id: broken, of: 'millrace', roles: 'broker', program: faultyNode, properties: { ...rare, ...dirs } },
      { id: sound, of: 'millrace', roles: 'broker', properties: rare },
    ],
    t,
  );
}

test('leadership moves off a failed directory immediately, and the broker exits when its last directory fails', async (t) => {
  const home = tempDirFor(t);
  const data = [join(home, 'a'), join(home, 'b')];
  const cluster = await start(t, data, join(home, 'metadata'));
  const replicas = [broken, sound];
  await createTopic(cluster.portOf(sound), topic, 2, { replicas: [replicas, replicas] });
  const [atBroken, atSound] = [
    await NodeClient.connect(cluster.portOf(broken), t),
    await NodeClient.connect(cluster.portOf(sound), t),
  ];
  const leads = (id: number, partition: number) =>
    until(async () => (await atSound.leader(topic, partition)) === id, `${id} leads ${topic}-${partition}`);
  for (const partition of [0, 1]) {
    await leads(broken, partition);
    await until(async () => (await atBroken.leader(topic, partition)) === broken, 'the leader knows the partition');
    assert.equal((await atBroken.produce(topic, partition)).errorCode, 0);
  }
  const placeOf = (log: string) => data.find((path) => existsSync(join(path, log)))!;
  const directoryOf = (partition: number) => placeOf(`${topic}-${partition}`);
  assert.notEqual(directoryOf(0), directoryOf(1));

  const leave = async (partition: number): Promise<void> => {
    await leads(sound, partition);
    // The shard that served Metadata may know the new leader before the shard that has the partition.
    let code = 0;
    await until(async () => {
      code = (await atSound.produce(topic, partition)).errorCode;
      return code !== errorCode.NOT_LEADER_OR_FOLLOWER;
    });
    assert.equal(code, 0);
  };
  setFault(directoryOf(0), 'write', true);
  assert.equal((await atBroken.produce(topic, 0)).errorCode, errorCode.KAFKA_STORAGE_ERROR);
  await leave(0);
  assert.equal(await atSound.leader(topic, 1), broken);
  assert.equal((await atBroken.produce(topic, 1)).errorCode, 0);

  await createTopic(cluster.portOf(sound), 'alone', 1, { replicas: [[broken]] });
  await until(async () => (await atBroken.produce('alone', 0)).errorCode === 0, 'the topic has a record');

  await endWithTheLast(cluster.node(broken).running, data, () => {
    setFault(directoryOf(1), 'write', true);
    return atBroken.produce(topic, 1);
  });
  await leave(1);
  for (const path of data) setFault(path, 'write', false);
  await loseOneLog(t, cluster, join(placeOf('alone-0'), 'alone-0', 'partition.metadata'));
});

/** Makes the only log of the topic `alone` fail to open, then repairs the file and restarts the broker. */
async function loseOneLog(t: TestContext, cluster: TestCluster, file: string): Promise<void> {
  const atSound = await NodeClient.connect(cluster.portOf(sound), t);
  const kept = `${file}.kept`;
  renameSync(file, kept);
  mkdirSync(file);
  await cluster.node(broken).start();
  const described = async (name: string, partition: number) =>
    (await atSound.metadata(name)).topics[0]!.partitions[partition]!;
  await until(async () => (await described(topic, 1)).isrNodes.includes(broken), `${broken} serves its other logs`);
  await until(async () => (await described('alone', 0)).leaderId === -1, 'nobody leads a log that cannot be opened');
  assert.deepEqual((await described('alone', 0)).offlineReplicas, [broken]);

  await cluster.node(broken).stop();
  rmdirSync(file);
  renameSync(kept, file);
  await cluster.node(broken).start();
  await until(async () => (await described('alone', 0)).leaderId === broken, 'the log is led again');
  const atBroken = await NodeClient.connect(cluster.portOf(broken), t);
  // Until the partition has its new role, it serves consumers as a follower, up to its checkpointed high watermark.
  assert.equal(await eventually(() => atBroken.offset('alone', 0, -1)), 1);
  assert.equal((await atBroken.read('alone')).length, 1);
}

test('a follower with a failed log directory leaves the ISR without delaying produce requests', async (t) => {
  const home = tempDirFor(t);
  const data = [join(home, 'a'), join(home, 'b')];
  const [atSoundPort, atBrokenPort] = await freePorts(2);
  const metricsOn = (port: number | undefined) => ({ 'millrace.metrics.listener': `http://127.0.0.1:${port}` });
  // Without failure detection, a replica that stops fetching would block produces for this long.
  const longTimeouts = { ...rare, 'replica.lag.time.max.ms': '600000' };
  const dirs = { 'log.dirs': data.join(','), 'metadata.log.dir': join(home, 'metadata'), ...metricsOn(atBrokenPort) };
  const cluster = await TestCluster.start(
    [
      { id: 1, of: 'millrace', roles: 'broker,controller', properties: longTimeouts },
      { id: broken, of: 'millrace', roles: 'broker', program: faultyNode, properties: { ...longTimeouts, ...dirs } },
      { id: sound, of: 'millrace', roles: 'broker', properties: { ...longTimeouts, ...metricsOn(atSoundPort) } },
    ],
    t,
  );
  const partitions = [0, 1, 2, 3];
  const port = cluster.portOf(sound);
  await createTopic(port, topic, partitions.length, { replicas: partitions.map(() => [sound, broken, 1]) });
  const client = await NodeClient.connect(port, t);
  const produceTo = async (some: readonly number[]) => {
    for (const each of some) assert.equal((await client.produce(topic, each)).errorCode, 0, `${topic}-${each}`);
  };
  const inSync = async (partition: number) => {
    const { topics } = await client.metadata(topic);
    return topics[0]!.partitions[partition]!.isrNodes.toSorted((a, b) => a - b);
  };
  await produceTo(partitions);
  const isLost = (partition: number) => existsSync(join(data[0]!, `${topic}-${partition}`));
  const [lost, left] = [partitions.filter(isLost), partitions.filter((partition) => !isLost(partition))];
  assert.deepEqual([lost.length, left.length], [2, 2]);

  setFault(data[0]!, 'write', true);
  await produceTo(lost.slice(0, 1));
  for (const partition of lost) {
    await until(async () => (await inSync(partition)).length === 2, `${topic}-${partition} has two replicas in sync`);
  }
  // The broker keeps fetching the partitions in its healthy directory.
  for (let round = 0; round < 5; round++) await produceTo([...left, ...lost]);
  for (const partition of lost) assert.deepEqual(await inSync(partition), [1, sound]);
  for (const partition of left) assert.deepEqual(await inSync(partition), [1, broken, sound]);

  const page = await scrape(atSoundPort!);
  assert.equal(page.value('kafka_server_replicamanager_underreplicatedpartitions'), lost.length);
  const { logDirectories } = JSON.parse((await getPage(atBrokenPort!, '/healthz')).text) as Health;
  assert.deepEqual(
    logDirectories.map(({ isOnline }) => isOnline),
    [false, true],
  );
});

test('a combined node exits when its last log directory fails, even if its metadata directory is healthy', async (t) => {
  const home = tempDirFor(t);
  const data = join(home, 'data');
  const properties = { 'log.dirs': data, 'metadata.log.dir': join(home, 'metadata') };
  const node = await startMillrace({ program: faultyNode, properties }, t);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic(topic);
  await endWithTheLast(node, [data], () => {
    setFault(data, 'write', true);
    return client.produce(topic, 0);
  });
});

test('a broker without any usable log directory does not start', async (t) => {
  const home = tempDirFor(t);
  const file = join(home, 'file');
  writeFileSync(file, '');
  const properties = { 'log.dirs': join(file, 'data'), 'metadata.log.dir': join(home, 'metadata') };
  await assert.rejects(startMillrace({ properties }, t), ({ ended }: MillraceDidNotServe) => {
    assert.equal(ended.code, 1);
    assert.match(ended.stdout, /all log directories have failed: \S+data; exiting/);
    return true;
  });
});

/** The request that triggers the failure may or may not get a response. */
async function endWithTheLast(node: Millrace, data: readonly string[], fail: () => Promise<unknown>): Promise<void> {
  await Promise.allSettled([fail()]);
  const { code, stdout } = await node.ended;
  assert.equal(code, 1, stdout);
  const said = stdout.split('\n').filter((line) => line.includes('; exiting'));
  assert.equal(said.length, 1, stdout);
  assert.ok(said[0]!.includes(`all log directories have failed: ${data.join(', ')}`), said[0]);
}
