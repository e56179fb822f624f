/** Restores into three nodes whose leaders are killed, and into Apache Kafka, which must refuse them. */

import assert from 'node:assert/strict';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { requireApacheKafka } from '../../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../../support/apache/apache-tools.ts';
import { InProcessCli } from '../../../support/clients/in-process-cli.ts';
import { TestCluster } from '../../../support/nodes/cluster.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { until } from '../../../support/nodes/until.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import * as scene from './scene.ts';

const tier = tempDirFor({ after });
const place = join(tier, 'backups');
const firstPartition = (topic: string) => ({ topic, partition: 0 });
/** Scales the size of the source topic and of its backup. */
const recordBytes = 300_000;
const ends: (() => Promise<void>)[] = [];
let cluster: TestCluster;
let client: Client;
let millrace: InProcessCli;
let stored: Awaited<ReturnType<typeof scene.storedOf>>;
let committed: number[];

async function leaderOf(topic: string): Promise<number> {
  return (await client.admin.topic(topic)).partitions[0]!.leader;
}

function allInSync(topic: string): Promise<void> {
  return until(async () =>
    (await client.admin.topic(topic)).partitions.every((each) => each.inSyncReplicas.length === 3),
  );
}

before(async () => {
  const properties = {
    'remote.log.storage.system.enable': 'true',
    'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
    'rsm.config.dir': tier,
    'rlmm.config.remote.log.metadata.topic.num.partitions': '2',
    'transaction.state.log.num.partitions': '1',
    'default.replication.factor': '3',
  };
  cluster = await TestCluster.start(
    [1, 2, 3].map((id) => ({ id, properties })),
    { after: (run) => ends.push(run) },
  );
  client = await connect({ bootstrap: cluster.bootstrap() });
  millrace = new InProcessCli(cluster.bootstrap());
  await client.admin.createTopic({ name: 'source', partitions: 2, replicationFactor: 3 });
  const history = new scene.RandomHistory(client, 'source', new SeededRandom(1));
  for (let round = 0; round < 3; round++) {
    await history.write(20);
    await history.endAll();
    for (let count = 0; count < 30; count++)
      await scene.produce(client, firstPartition('source'), scene.batchOf([`${count}`.repeat(recordBytes)]));
    // The next records get another leader epoch.
    const leader = cluster.node(await leaderOf('source'));
    await leader.stop();
    await leader.start();
    await allInSync('source');
  }
  await client.admin.deleteRecords([{ ...firstPartition('source'), offset: 5 }]);
  await millrace.run(`backup create --to ${place} --segment-size 2MB`);
  stored = await scene.storedOf(client, firstPartition('source'));
  committed = await scene.committedOf(client, firstPartition('source'));
});

after(async () => {
  await client.close();
  for (const end of ends) await end();
});

/** Makes each node the leader in turn, and checks that it serves the source's records. */
async function checkEachLeader(topic: string): Promise<void> {
  for (let round = 0; round < 3; round++) {
    await allInSync(topic);
    assert.deepEqual(await scene.storedOf(client, firstPartition(topic)), stored);
    assert.deepEqual(await scene.committedOf(client, firstPartition(topic)), committed);
    const leader = cluster.node(await leaderOf(topic));
    await leader.kill();
    await leader.start();
  }
}

test('a restore resumes after the leader is killed, between runs or during one', async () => {
  const line = `backup restore --from ${place} --topics source --as copied --copy`;
  const file = globSync(join(place, 'segments/saved/source-*/0/*.log')).sort()[4]!;
  // Only a read finds this damage, so the restore begins and then stops.
  const bytes = readFileSync(file);
  writeFileSync(file, bytes.with(100, bytes[100]! ^ 1));
  await millrace.run(line, 1);
  writeFileSync(file, bytes);
  const before = cluster.node(await leaderOf('copied'));
  await before.kill();
  await before.start();
  await allInSync('copied');
  const leader = cluster.node(await leaderOf('copied'));
  const { printed, ended } = millrace.begin(line);
  const sizeBytes = () =>
    globSync(join(leader.directory, 'copied-0/*.log')).reduce((sum, each) => sum + statSync(each).size, 0);
  await until(() => sizeBytes() > 50 * recordBytes);
  await leader.kill();
  assert.equal(await ended, 0, printed.text);
  await leader.start();
  await allInSync('copied');
  for (const node of [1, 2, 3]) {
    assert.deepEqual(await scene.storedOf(client, firstPartition('copied'), node), stored);
  }
  await checkEachLeader('copied');
});

test('after an instant restore, every replica can lead and serve the records from the backup', async () => {
  assert.match(await millrace.run(`backup restore --from ${place} --topics source --as borrowed`), /at once/);
  await checkEachLeader('borrowed');
  const files = globSync(join(place, 'segments/**/*.log'));
  await client.admin.deleteTopic('borrowed');
  await millrace.run(`backup verify --from ${place}`);
  assert.deepEqual(globSync(join(place, 'segments/**/*.log')), files);
});

test('a restore reports a replication factor below the default, and --replication-factor overrides it', async () => {
  await client.admin.createTopic({ name: 'single', partitions: 1, replicationFactor: 1 });
  await millrace.run(`backup create --to ${tier}/single --topics single`);
  const line = `backup restore --from ${tier}/single --topics single --as triple`;
  assert.match(await millrace.run(`${line} --dry-run`), /factor of 1, and this cluster's default is 3/);
  await millrace.run(`${line} --replication-factor 3`);
  assert.equal((await client.admin.topic('triple')).partitions[0]!.replicas.length, 3);
});

test("Apache Kafka's consumer resumes at its group's offsets, and reads the same records after both kinds of restore", async (t) => {
  if (!requireApacheKafka(t)) return;
  const tools = new ApacheTools();
  t.after(() => tools.close());
  const count = committed.length + (await scene.committedOf(client, { topic: 'source', partition: 1 })).length;
  const read = async (topic: string, max: number) => {
    const shown = [
      'print.partition=true',
      'print.offset=true',
      'print.timestamp=true',
      'print.epoch=true',
      'print.value=false',
    ];
    const printed = await tools.output(tool.consoleConsumer, [
      ...['--bootstrap-server', cluster.bootstrap(), '--topic', topic, '--group', 'java', '--max-messages', `${max}`],
      ...['--from-beginning', '--isolation-level', 'read_committed'],
      ...shown.flatMap((each) => ['--formatter-property', each]),
    ]);
    return printed.trim().split('\n').sort();
  };
  await read('source', 40);
  await millrace.run(`backup create --to ${place}`);
  const rest = await read('source', count - 40);
  assert.equal(rest.length, count - 40);
  for (const [name, way] of [
    ['java-copied', '--copy'],
    ['java-borrowed', ''],
  ]) {
    await millrace.run(`backup restore --from ${place} --topics source --as ${name} ${way}`);
    assert.deepEqual(await read(name!, count - 40), rest);
  }
});

test('Apache Kafka refuses a restore before anything is written', async (t) => {
  if (!requireApacheKafka(t)) return;
  const apache = await TestCluster.start([{ id: 1, of: 'apache' }], t);
  const printed = await new InProcessCli(apache.bootstrap()).run(`backup restore --from ${place}`, 1);
  assert.match(printed, /Broker 1 cannot restore records: it is Apache Kafka/);
  await using theirs = await connect({ bootstrap: apache.bootstrap() });
  assert.deepEqual(await theirs.admin.topics(), []);
});
