/**
 * Apache's Kafka Connect, in one JVM, while brokers are killed:
 *
 *     PostgreSQL → Debezium (exactly once) → three brokers → file sink
 *                                                          → MirrorMaker 2 (exactly once) → a second cluster
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { StartedProgram } from '../packaging/shipped/started-program.ts';
import { javaFlags } from '../support/apache/apache-kafka.ts';
import { requireConnect } from '../support/apache/framework-jars.ts';
import { requireJars } from '../support/apache/maven-jars.ts';
import { type ClusterNode, startQuorum } from '../support/nodes/cluster.ts';
import { freePort } from '../support/nodes/free-port.ts';
import { propertiesText } from '../support/nodes/millrace.ts';
import { type Postgres, startPostgres } from '../support/nodes/postgres.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually } from '../support/nodes/until.ts';

const debeziumVersion = '3.7.1';
const topic = 'shop.public.orders';
const converter = (name: string): string => `org.apache.kafka.connect.${name}Converter`;
const bootstrapOf = (nodes: readonly ClusterNode[]): string =>
  nodes.map(({ place }) => `127.0.0.1:${place.port}`).join();

function brokerProperties(replicas: number): Record<string, string> {
  const [all, min] = [String(replicas), String(Math.min(replicas, 2))];
  return {
    'default.replication.factor': all,
    'min.insync.replicas': min,
    'offsets.topic.replication.factor': all,
    'offsets.topic.num.partitions': '3',
    'transaction.state.log.replication.factor': all,
    'transaction.state.log.min.isr': min,
    'transaction.state.log.num.partitions': '3',
    'group.initial.rebalance.delay.ms': '0',
  };
}

/** Returns the worker and the URL of its REST API. */
async function startWorker(t: TestContext, classpath: string, debezium: string, bootstrap: string) {
  const home = tempDirFor(t);
  mkdirSync(join(home, 'plugins'));
  symlinkSync(dirname(debezium), join(home, 'plugins/debezium'));
  const url = `http://127.0.0.1:${await freePort()}`;
  const properties = {
    'bootstrap.servers': bootstrap,
    listeners: url,
    'group.id': 'connect',
    'config.storage.topic': 'connect-configs',
    'offset.storage.topic': 'connect-offsets',
    'offset.storage.partitions': '3',
    // Use the broker default, because the second cluster, which stores MirrorMaker's offsets, has only one broker.
    'offset.storage.replication.factor': '-1',
    'status.storage.topic': 'connect-status',
    'exactly.once.source.support': 'enabled',
    'offset.flush.interval.ms': '500',
    'key.converter': converter('json.Json'),
    'key.converter.schemas.enable': 'false',
    'value.converter': converter('json.Json'),
    'value.converter.schemas.enable': 'false',
    'plugin.path': join(home, 'plugins'),
    'plugin.discovery': 'service_load',
    // On a busy machine the worker must not lose its tasks for five minutes.
    'session.timeout.ms': '55000',
    'scheduled.rebalance.max.delay.ms': '0',
  };
  writeFileSync(join(home, 'worker.properties'), propertiesText(properties));
  const main = ['-cp', classpath, 'org.apache.kafka.connect.cli.ConnectDistributed', 'worker.properties'];
  return { worker: new StartedProgram(t, 'java', [...javaFlags(768), ...main], { cwd: home }), url };
}

function connectors(postgres: Postgres, source: string, target: string, file: string) {
  const toTarget = ['producer', 'consumer', 'admin'].map((each) => [`${each}.override.bootstrap.servers`, target]);
  return {
    orders: {
      'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
      'exactly.once.support': 'required',
      'database.hostname': '127.0.0.1',
      'database.port': String(postgres.port),
      'database.user': 'postgres',
      'database.dbname': 'postgres',
      'plugin.name': 'pgoutput',
      'topic.prefix': 'shop',
      'poll.interval.ms': '20',
    },
    file: {
      'connector.class': 'org.apache.kafka.connect.file.FileStreamSinkConnector',
      topics: topic,
      file,
      'value.converter': converter('storage.String'),
      'consumer.override.isolation.level': 'read_committed',
    },
    mirror: {
      'connector.class': 'org.apache.kafka.connect.mirror.MirrorSourceConnector',
      'exactly.once.support': 'required',
      topics: topic,
      'source.cluster.alias': 'main',
      'source.cluster.bootstrap.servers': source,
      'source.consumer.isolation.level': 'read_committed',
      'target.cluster.alias': 'standby',
      'target.cluster.bootstrap.servers': target,
      ...Object.fromEntries(toTarget),
      'offsets.storage.topic': 'mirror-offsets',
      'replication.factor': '1',
      'key.converter': converter('converters.ByteArray'),
      'value.converter': converter('converters.ByteArray'),
    },
  };
}

const idOf = (event: string): number => JSON.parse(event).after.id;

/** The ids of the committed rows of a topic, by partition. */
function follow(t: TestContext, client: Client, name: string) {
  const reader = client.reader({ topics: [name], from: 'earliest', isolation: 'read_committed' });
  t.after(async () => {
    await reader[Symbol.asyncDispose]();
    await client.close();
  });
  const ids: number[][] = [[], [], []];
  return async (): Promise<number[][]> => {
    for (const { partition, value } of await reader.read({ maxWaitMs: 100 })) {
      ids[partition]!.push(idOf(Buffer.from(value!).toString()));
    }
    return ids;
  };
}

type StartedWorker = Awaited<ReturnType<typeof startWorker>>;

async function createConnectors({ worker, url }: StartedWorker, configs: ReturnType<typeof connectors>): Promise<void> {
  const api = (path: string, init?: RequestInit) => fetch(`${url}/${path}`, init).catch(() => null);
  await worker.until(async () => (await api('health'))?.ok === true, 'the worker is ready');
  for (const [name, config] of Object.entries(configs)) {
    const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: JSON.stringify(config) };
    await worker.until(async () => {
      const response = await api(`connectors/${name}/config`, request);
      // The worker rebalances after each new connector.
      assert.notEqual(response?.status, 400, await response?.text());
      return response?.ok === true;
    }, `connector ${name} is created`);
  }
}

async function assertRunning({ url }: StartedWorker, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const { tasks } = (await (await fetch(`${url}/connectors/${name}/status`)).json()) as {
      tasks: { state: string }[];
    };
    assert.deepEqual(
      tasks.map(({ state }) => state),
      ['RUNNING'],
      name,
    );
  }
}

test('Debezium, a sink and MirrorMaker 2 deliver every row of PostgreSQL while brokers are killed', async (t) => {
  const classpath = requireConnect(t);
  const debezium = requireJars(t, `debezium-postgres-${debeziumVersion}`, [
    `io.debezium:debezium-connector-postgres:${debeziumVersion}.Final`,
  ]);
  const postgres = await startPostgres(t);
  if (classpath === null || debezium === null || postgres === null) return;
  const [nodes, standby] = await Promise.all([
    startQuorum(t, 3, brokerProperties(3)),
    startQuorum(t, 1, brokerProperties(1)),
  ]);
  const started = await startWorker(t, classpath, debezium, bootstrapOf(nodes));
  const { worker } = started;
  const [client, mirrorClient] = await Promise.all(
    [nodes, standby].map((each) => connect({ bootstrap: bootstrapOf(each) })),
  );
  await client.admin.createTopic({ name: topic, partitions: 3, replicationFactor: 3 });
  await postgres.sql('create table orders (id serial primary key, item text)');
  let rowCount = 0;
  const insert = async (count: number): Promise<void> => {
    await postgres.sql(`insert into orders (item) select 'Käse' from generate_series(1, ${count})`);
    rowCount += count;
  };
  // These rows come from Debezium's snapshot, and all later rows from the write-ahead log.
  await insert(1000);

  const file = join(tempDirFor(t), 'orders.txt');
  const configs = connectors(postgres, bootstrapOf(nodes), bootstrapOf(standby), file);
  await createConnectors(started, configs);
  await worker.until(
    async () => (await mirrorClient.admin.topics()).includes(`main.${topic}`),
    'the topic is mirrored',
  );
  const [source, mirrored] = [follow(t, client, topic), follow(t, mirrorClient, `main.${topic}`)];
  const sunk = () => new Set((existsSync(file) ? readFileSync(file, 'utf8') : '').split('\n').slice(0, -1).map(idOf));
  const delivered = async (count: number): Promise<boolean> => {
    assert.doesNotMatch(worker.printed, /Task is being killed/);
    const counts = (await Promise.all([source(), mirrored()])).map((ids) => new Set(ids.flat()).size);
    return Math.min(...counts) >= count && sunk().size >= count;
  };
  /** Keeps inserting, so that transactions stay open, until the next row has arrived everywhere. */
  const keepInserting = (what: string): Promise<void> => {
    const count = rowCount + 1;
    return worker.until(() => insert(50).then(() => delivered(count)), what);
  };
  await keepInserting('rows flow');

  // Each broker leads a partition of the data topic, the offsets topic and the transaction state topic.
  for (let round = 0; round < 3; round++) {
    const node = nodes[round % 3]!;
    await Promise.all([insert(2000), node.kill()]);
    await keepInserting(`rows flow without broker ${node.place.id}`);
    await Promise.all([insert(2000), standby[0]!.kill()]);
    await Promise.all([node.start(), standby[0]!.start()]);
    await keepInserting('rows flow after the restarts');
    await eventually(async () =>
      (await client.admin.allTopics()).every(({ partitions }) =>
        partitions.every((each) => each.inSyncReplicas.length === 3),
      ),
    );
  }
  await worker.until(() => delivered(rowCount), 'all rows arrive');

  assert.equal(await postgres.sql('select count(*) from orders'), String(rowCount));
  const all = Array.from({ length: rowCount }, (_, at) => at + 1);
  const sorted = (ids: Iterable<number>) => [...ids].sort((a, b) => a - b);
  assert.deepEqual(sorted((await source()).flat()), all);
  assert.deepEqual(await mirrored(), await source());
  // A sink gets each record at least once.
  assert.deepEqual(sorted(sunk()), all);
  await assertRunning(started, Object.keys(configs));
  t.diagnostic(`${rowCount} rows, from PostgreSQL ${await postgres.sql('show server_version')}`);
  await worker.stop('SIGKILL');
});
