/**
 * Log directory moves: comparisons with Apache Kafka, its tools, and moves that one broker starts and the other
 * finishes.
 */
import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { NodeClient } from '../../support/clients/calls.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { eventually, until } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
after(() => tools.close());

const throttle = 'replica.alter.log.dirs.io.max.bytes.per.second';

/** Two log directories and a metadata directory, for either kind of broker. */
function propertiesIn(t: TestContext): { directories: [string, string]; properties: Record<string, string> } {
  const home = tempDirFor(t, 'millrace-moves-');
  const directories: [string, string] = [join(home, 'a'), join(home, 'b')];
  const metadata = join(home, 'metadata');
  return { directories, properties: { 'log.dirs': directories.join(','), 'metadata.log.dir': metadata } };
}

async function fill(client: NodeClient, topic: string, batches: number): Promise<void> {
  for (let n = 0; n < batches; n++) {
    assert.equal((await client.produce(topic, 0, { count: 10, valueBytes: 10_000 })).errorCode, 0);
  }
}

/** The node's responses to invalid moves. */
async function errors(client: NodeClient, path: string): Promise<number[]> {
  const long = 'x'.repeat(230);
  await client.createTopic(long);
  const cordon = async (paths: string): Promise<void> => {
    assert.equal(await client.setBrokerConfig('cordoned.log.dirs', paths, '1'), 0);
    // The broker applies the controller's decision asynchronously.
    const isKnown = async () => (await client.logDirs()).some(({ isCordoned }) => isCordoned) === (paths !== '');
    await until(isKnown, `cordoned: ${paths}`);
  };
  await cordon(path);
  const ofCordoned = [
    ...(await client.moveLogs(path, 't', [0])),
    ...(await client.moveLogs(path, 'nobody', [0])),
    ...(await client.moveLogs(path, long, [0])),
  ];
  await cordon('');
  return [
    ...ofCordoned,
    ...(await client.moveLogs('/not/there', 't', [0])),
    ...(await client.moveLogs(path, 'nobody', [0])),
    ...(await client.moveLogs(path, 't', [0, 7])),
    ...(await client.moveLogs(path, long, [0])),
    ...(await client.moveLogs(`${path}/`, 't', [0])),
  ];
}

/** Unused partitions are still listed. Returns the number of directories that hold them, and their sizes. */
async function listUnused(client: NodeClient): Promise<[directories: number, sizes: readonly bigint[]]> {
  await client.createTopic('unused', 4);
  return eventually(async () => {
    const found = (await client.logDirs()).map(
      ({ topics }) => topics.find(({ name }) => name === 'unused')?.partitions,
    );
    const partitions = found.flatMap((some) => some ?? []);
    const directories = found.filter((some) => some !== undefined).length;
    return partitions.length === 4 && [directories, partitions.map(({ partitionSize }) => partitionSize)];
  }, 'all four are listed');
}

function untilMovedTo(client: NodeClient, path: string): Promise<true> {
  return eventually(async () => {
    const { current, future } = await client.placeOf('t', 0);
    return current === path && future === null;
  }, `the log is in ${path}`) as Promise<true>;
}

async function startOurs(t: TestContext, properties: Record<string, string>): Promise<[Millrace, NodeClient]> {
  const node = await startMillrace({ properties }, t);
  return [node, await NodeClient.connect(node.port, t)];
}

test('Millrace resumes a log directory move that Apache Kafka began, and rejects invalid moves alike', async (t) => {
  if (!requireApacheKafka(t)) return;
  const { directories, properties } = propertiesIn(t);
  const apache = await startApacheKafka({ properties });
  t.after(() => apache.kill());
  const client = await NodeClient.connect(apache.port, t);
  await client.createTopic('t');
  const from = await eventually(async () => (await client.placeOf('t', 0)).current ?? false, 'the topic has a log');
  const to = directories.find((path) => path !== from)!;
  const refused = await errors(client, from);
  const unused = await listUnused(client);
  await fill(client, 't', 60);
  assert.equal(await client.setBrokerConfig(throttle, '100000'), 0);
  assert.deepEqual(await client.moveLogs(to, 't', [0]), [0]);
  assert.deepEqual(await client.placeOf('t', 0), { current: from, future: to });
  const [future] = readdirSync(to).filter((name) => name.startsWith('t-0.'));
  assert.match(future!, /^t-0\.[0-9a-f]{32}-future$/);
  await new Promise((resolve) => setTimeout(resolve, 2000));
  await apache.kill();

  const [node, ours] = await startOurs(t, properties);
  assert.deepEqual(await ours.placeOf('t', 0), { current: from, future: to });
  assert.equal(await ours.setBrokerConfig(throttle, '100000000'), 0);
  await untilMovedTo(ours, to);
  assert.equal((await ours.read('t')).length, 600);
  await fill(ours, 't', 5);
  // Move the log back using only Millrace.
  assert.deepEqual(await ours.moveLogs(from, 't', [0]), [0]);
  await untilMovedTo(ours, from);
  await node.stop();

  const again = await startApacheKafka({ properties, format: false });
  t.after(() => again.kill());
  const theirs = await NodeClient.connect(again.port, t);
  // Apache Kafka accepts connections shortly before it knows its leaderships.
  await until(async () => (await theirs.fetchError('t', 0)) === 0, 'Apache Kafka leads the partition');
  assert.equal((await theirs.read('t')).length, 650);
  assert.equal((await theirs.placeOf('t', 0)).current, from);
  await fill(theirs, 't', 1);
  await again.stop();

  const other = propertiesIn(t);
  const [, fresh] = await startOurs(t, other.properties);
  await fresh.createTopic('t');
  await fill(fresh, 't', 1);
  assert.deepEqual(await errors(fresh, other.directories[0]), refused);
  assert.deepEqual(await listUnused(fresh), unused);
});

test("Apache's reassignment tool moves replicas between directories, and its log-dirs tool shows where they are", async (t) => {
  if (!requireApacheKafka(t)) return;
  const { directories, properties } = propertiesIn(t);
  const [node, client] = await startOurs(t, properties);
  await client.createTopic('t', 4);
  for (let partition = 0; partition < 4; partition++) {
    assert.equal((await client.produce('t', partition, { count: 10, valueBytes: 1000 })).errorCode, 0);
  }
  const bootstrap = ['--bootstrap-server', node.bootstrap];
  const plan = async (path: string): Promise<string[]> => {
    const partitions = [0, 1, 2, 3].map((partition) => ({ topic: 't', partition, replicas: [1], log_dirs: [path] }));
    const file = join(tempDirFor(t), 'plan.json');
    writeFileSync(file, JSON.stringify({ version: 1, partitions }));
    return [...bootstrap, '--reassignment-json-file', file];
  };
  for (const path of [directories[1], directories[0]]) {
    const args = await plan(path);
    const limit = ['--replica-alter-log-dirs-throttle', '10000000'];
    const begun = await tools.output(tool.reassignPartitions, [...args, '--execute', ...limit]);
    assert.match(begun, /Successfully started moving log directory to \S+ for replica t-3 with broker 1/);
    await eventually(async () => {
      const verified = await tools.output(tool.reassignPartitions, [...args, '--verify']);
      return [0, 1, 2, 3].every((partition) =>
        verified.includes(`Reassignment of replica t-${partition}-1 completed successfully`),
      );
    }, 'the tool sees the end of the moves');
    const shown = await tools.output(tool.logDirs, [...bootstrap, '--describe', '--topic-list', 't']);
    const { brokers } = JSON.parse(shown.slice(shown.indexOf('{'))) as {
      brokers: { logDirs: { logDir: string; partitions: { isFuture: boolean; offsetLag: number }[] }[] }[];
    };
    for (const { logDir, partitions } of brokers[0]!.logDirs) {
      assert.equal(partitions.length, logDir === path ? 4 : 0);
      for (const { isFuture, offsetLag } of partitions) assert.deepEqual([isFuture, offsetLag], [false, 0]);
    }
  }
  for (let partition = 0; partition < 4; partition++) assert.equal((await client.read('t', partition)).length, 10);
});
