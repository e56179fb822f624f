/**
 * Runs the steps in docs/operations/security.md for securing an open cluster without downtime, verbatim and under load.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { clientSettings } from '#features/common/connect.ts';
import { formatNode } from '#features/common/storage/format-node.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { Millrace, propertiesText } from '../../support/nodes/millrace.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { makeTempDir, tempDirFor } from '../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { until, waitTimeoutMs } from '../../support/nodes/until.ts';

const root = join(import.meta.dirname, '../../..');
const page = readFileSync(join(root, 'docs/operations/security.md'), 'utf8');
const certificates = new TestCertificates();
const clusterId = 'bWlsbHJhY2Utcm9sbGluZw';
const hosts = [1, 2, 3] as const;
const topic = 'orders';

function block(name: string): string {
  const text = new RegExp(`\`\`\`\\w+ ${name}\\n([\\s\\S]*?)\`\`\``).exec(page)?.[1];
  assert.ok(text !== undefined, `the page has a block ${name}`);
  return text;
}

class RollingCluster {
  readonly #ports: ReadonlyMap<string, number>;
  readonly #home = makeTempDir();
  readonly #nodes = new Map<number, Millrace>();
  #properties = new Map<number, Record<string, string>>();

  constructor(ports: readonly number[]) {
    const names = hosts.flatMap((id) => [9092, 9093, 9094, 9095, 9096].map((port) => `host${id}:${port}`));
    this.#ports = new Map(names.map((name, index) => [name, ports[index]!]));
    for (const id of hosts) certificates.keyStore(`host${id}`, ['127.0.0.1']);
  }

  /** Adapts a text of the page to one of the hosts, which are all on this machine. */
  meant(text: string, id = 1): string {
    return text
      .replace(/host1(?=:\d+(,\w+:\/\/|$))|(?<=certificates\/)host1/gm, `host${id}`)
      .replace(/:\/\/:(\d+)/g, `://host${id}:$1`)
      .replace(/host\d:\d+/g, (name) => `127.0.0.1:${this.#ports.get(name)}`)
      .replace(/certificates\//g, `${certificates.directory}/`);
  }

  bootstrap(port: number): string {
    return hosts.map((id) => this.meant(`host${id}:${port}`, id)).join(',');
  }

  async begin(): Promise<void> {
    const names = hosts.map((id) => `host${id}:9093`);
    const voters = names.map(
      (name, index) => `${hosts[index]}@${this.meant(name, index + 1)}:DirectoryOfNode00000${index}A`,
    );
    for (const id of hosts) {
      const properties = {
        'process.roles': 'broker,controller',
        'node.id': String(id),
        'controller.quorum.bootstrap.servers': names.map((name, index) => this.meant(name, index + 1)).join(','),
        'controller.listener.names': 'CONTROLLER',
        listeners: this.meant('PLAINTEXT://:9092,CONTROLLER://:9093', id),
        'advertised.listeners': this.meant('PLAINTEXT://:9092,CONTROLLER://:9093', id),
        'inter.broker.listener.name': 'PLAINTEXT',
        'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
        'log.dirs': join(this.#home, `data-${id}`),
        'default.replication.factor': '3',
        'min.insync.replicas': '2',
        'num.io.threads': '1',
        'millrace.format.new.directories': 'false',
      };
      this.#properties.set(id, properties);
      const file = join(this.#home, `format-${id}`);
      writeFileSync(file, propertiesText(properties));
      await formatNode(file, clusterId, { initialControllers: voters.join(',') });
    }
    await Promise.all(hosts.map((id) => this.#start(id)));
  }

  /** Restarts the nodes one by one, applying the properties of the named code block. */
  async round(name: string, isInSync: () => Promise<boolean>): Promise<void> {
    for (const id of hosts) {
      const lines = parseProperties(this.meant(block(name), id));
      this.#properties.set(id, { ...this.#properties.get(id), ...Object.fromEntries(lines) });
      await this.#nodes.get(id)!.stop();
      await this.#start(id);
      await until(isInSync, `node ${id} is in sync after the round ${name}`);
    }
  }

  async end(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node[Symbol.asyncDispose]()));
  }

  async #start(id: number): Promise<void> {
    const node = new Millrace({ properties: this.#properties.get(id)! }, [0, 0], makeTempDir());
    this.#nodes.set(id, node);
    await node.serving();
  }
}

/** Produces consecutive numbers until it is stopped. */
class Load {
  sent = 0;
  #isEnding = false;
  readonly #done: Promise<void>;

  constructor(client: Client, first: number) {
    this.sent = first;
    this.#done = this.#run(client);
  }

  async #run(client: Client): Promise<void> {
    await using producer = client.producer();
    while (!this.#isEnding) {
      await producer.send({ topic, partition: 0, value: String(this.sent) });
      this.sent += 1;
      await sleep(5);
    }
  }

  async end(): Promise<number> {
    this.#isEnding = true;
    await this.#done;
    return this.sent;
  }
}

test('an open cluster is protected by rolling restarts, without losing records', async (t: TestContext) => {
  const cluster = new RollingCluster(await freePorts(15));
  t.after(() => cluster.end());
  await cluster.begin();
  const directory = tempDirFor(t);
  const script = async (name: string): Promise<void> => {
    const commands = cluster.meant(block(name)).replaceAll('bin/', `${root}/bin/`);
    const { code, stdout, stderr } = await runCommand('/bin/sh', ['-e', '-c', commands], { cwd: directory });
    assert.equal(code, 0, stdout + stderr);
  };
  const properties = cluster.meant(block('client'));
  const admins = properties.replace(
    'username="orders" password="orders-secret"',
    'username="admin" password="admin-secret"',
  );
  writeFileSync(join(directory, 'admin.properties'), admins);

  await using open = await connect({ bootstrap: cluster.bootstrap(9092), callTimeoutMs: waitTimeoutMs });
  await open.admin.createTopic({ name: topic, partitions: 1 });
  const inSync = (client: Client) => async (): Promise<boolean> => {
    const { partitions } = await client.admin.topic(topic);
    return partitions.every(({ inSyncReplicas }) => inSyncReplicas.length === 3);
  };
  const first = new Load(open, 0);
  await cluster.round('first', inSync(open));
  await script('users');
  const sentOpen = await first.end();

  const settings = { bootstrap: cluster.bootstrap(9094), callTimeoutMs: waitTimeoutMs };
  await using closed = await connect({ ...settings, ...clientSettings(parseProperties(properties)), ...settings });
  const second = new Load(closed, sentOpen);
  await cluster.round('second', inSync(closed));
  await script('rules');
  await cluster.round('third', inSync(closed));
  const sent = await second.end();
  assert.ok(sentOpen > 0 && sent > sentOpen);

  await using reader = closed.reader({ topics: [topic], group: 'orders', from: 'earliest' });
  const values = new Set<string>();
  for await (const record of reader) {
    values.add(String(record.value));
    if (values.size === sent) break;
  }
  assert.equal(values.size, sent);
});
