/** An Apache Kafka source cluster, and a Millrace cluster that mirrors it. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import type { ProducerSettings } from '#client/producer.ts';
import { type Cluster, startCluster } from '#features/embed/index.ts';
import { startApacheKafka } from '../../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../../support/apache/apache-kafka.ts';
import { requireJars } from '../../../support/apache/maven-jars.ts';
import { requireZooKeeperKafka, startZooKeeperKafka } from '../../../support/apache/zookeeper-kafka.ts';
import { InProcessCli } from '../../../support/clients/in-process-cli.ts';
import { untilMirrored } from '../../../support/clients/mirrored-logs.ts';
import { TestCluster } from '../../../support/nodes/cluster.ts';
import { makeTempDir, removeTempDir, tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { tieringProperties } from '../../../support/nodes/tiered-topic.ts';
import { until } from '../../../support/nodes/until.ts';

export type Release = '4.4' | '3.9' | '2.1';

interface SourceBroker {
  readonly id: number;
  kill(): Promise<void>;
  start(): Promise<void>;
}

export interface Source {
  readonly release: Release;
  readonly bootstrap: string;
  readonly brokers: readonly SourceBroker[];
}

const common = { 'auto.create.topics.enable': 'false', 'log.cleaner.backoff.ms': '100' };

/** Returns null if the test is skipped. The source is stopped when the test ends. */
export async function startSource(t: TestContext, release: Release, brokers: 1 | 2 = 1): Promise<Source | null> {
  if (release === '4.4') return brokers === 1 ? startTiered(t) : startKRaftPair(t);
  if (!requireZooKeeperKafka(t, release)) return null;
  const kafka = await startZooKeeperKafka({ release, brokers, hasAuthorizer: true, properties: common });
  t.after(() => kafka.stop());
  return {
    release,
    bootstrap: kafka.bootstrap,
    brokers: kafka.brokers.map((each) => ({ id: each.id, kill: () => each.kill(), start: () => each.restart() })),
  };
}

async function startTiered(t: TestContext): Promise<Source | null> {
  const artifacts = ['', ':test-fixtures'].map((kind) => `org.apache.kafka:kafka-storage:4.4.0${kind}`);
  const classpath = requireApacheKafka(t) ? requireJars(t, 'kafka-storage-4.4.0', artifacts) : null;
  if (classpath === null) return null;
  const fixtures = readdirSync(dirname(classpath)).find((name) => name.includes('test-fixtures'))!;
  const properties = {
    ...common,
    ...tieringProperties(tempDirFor(t)),
    'remote.log.storage.manager.class.path': join(dirname(classpath), fixtures),
    'remote.log.metadata.manager.listener.name': 'PLAINTEXT',
    'rlmm.config.remote.log.metadata.topic.replication.factor': '1',
    'rlmm.config.remote.log.metadata.topic.min.isr': '1',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  };
  let kafka = await startApacheKafka({ properties });
  t.after(() => kafka.kill());
  const { bootstrap, logDirectory, port, controllerPort } = kafka;
  const start = async (): Promise<void> => {
    kafka = await startApacheKafka({ properties, logDirectory, ports: [port, controllerPort], format: false });
  };
  return { release: '4.4', bootstrap, brokers: [{ id: 1, kill: () => kafka.kill(), start }] };
}

async function startKRaftPair(t: TestContext): Promise<Source | null> {
  if (!requireApacheKafka(t)) return null;
  const properties = { ...common, 'unclean.leader.election.interval.ms': '500' };
  const members = (['controller', 'broker', 'broker'] as const).map(
    (roles, id) => ({ id, of: 'apache', roles, properties }) as const,
  );
  const cluster = await TestCluster.start(members, t);
  const brokers = cluster.nodes
    .slice(1)
    .map((node) => ({ id: node.place.id, kill: () => node.kill(), start: () => node.start() }));
  return { release: '4.4', bootstrap: cluster.bootstrap(), brokers };
}

/** Each scenario has its own mirror, named after its topic. */
export class Migration {
  readonly from: Source;
  readonly cluster: Cluster;
  readonly source: Client;
  readonly local: Client;
  readonly millrace: InProcessCli;

  private constructor(from: Source, cluster: Cluster, source: Client, local: Client) {
    this.from = from;
    this.cluster = cluster;
    this.source = source;
    this.local = local;
    this.millrace = new InProcessCli(cluster.address);
  }

  static async start(t: TestContext, from: Source): Promise<Migration> {
    const properties = {
      ...common,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
      'group.consumer.min.heartbeat.interval.ms': 500,
      'group.consumer.heartbeat.interval.ms': 500,
    };
    const directory = makeTempDir('millrace-mirror-');
    const cluster = await startCluster({ nodes: 3, properties, directory, logLevel: 'silent' });
    const [source, local] = await Promise.all(
      [from.bootstrap, cluster.address].map((bootstrap) => connect({ bootstrap })),
    );
    t.after(async () => {
      await Promise.all([source.close(), local.close(), cluster.stop()]);
      removeTempDir(directory);
    });
    return new Migration(from, cluster, source, local);
  }

  async createTopic(name: string, configs: Record<string, string> = {}, partitions = 1): Promise<void> {
    await this.source.admin.createTopic({ name, partitions, replicationFactor: this.from.brokers.length, configs });
    await until(async () => {
      const topic = await this.source.admin.findTopic(name);
      return topic?.partitions.filter(({ leader }) => leader >= 0).length === partitions;
    });
  }

  /** Writes one batch to partition 0. */
  async write(topic: string, values: readonly string[], settings: ProducerSettings = {}): Promise<void> {
    await using producer = this.source.producer(settings);
    await Promise.all(values.map((value) => producer.send({ topic, partition: 0, value })));
  }

  mirror(name: string, flags = `--topics ${name}`): Promise<string> {
    const usual = `--from ${this.from.bootstrap} --replication-factor 3 --refresh-interval 500ms`;
    return this.millrace.run(`mirror create ${name} ${usual} ${flags}`);
  }

  mirrored(topic: string): Promise<void> {
    return untilMirrored(this.source, this.local, topic);
  }

  /** Stops the mirror, so that it takes no CPU time from later scenarios. */
  async promote(name: string, flags = ''): Promise<string> {
    const printed = await this.millrace.run(`mirror promote ${name} --quiet-period 0s --timeout 2m ${flags}`);
    assert.match(printed, /All records and the offsets of \d+ groups? are here/);
    return printed;
  }
}

/** Reads partition 0, whose last offset must hold a data record. */
export async function recordsIn(client: Client, topic: string) {
  const [{ offset: end }] = await client.admin.offsets([{ topic, partition: 0, at: 'latest' }]);
  await using reader = client.reader({ partitions: [{ topic, partition: 0, from: 'earliest' }] });
  const text = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString();
  const records: { offset: number; timestampMs: number; key: string | null; value: string | null }[] = [];
  await until(async () => {
    for (const { offset, timestampMs, key, value } of await reader.read({ maxWaitMs: 100 }))
      records.push({ offset, timestampMs, key: text(key), value: text(value) });
    return (records.at(-1)?.offset ?? -1) >= end - 1;
  }, `${topic} is read to its end`);
  return records;
}

export async function valuesIn(client: Client, topic: string): Promise<(string | null)[]> {
  return (await recordsIn(client, topic)).map(({ value }) => value);
}
