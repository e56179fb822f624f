/** Clients over TLS, with and without certificates of their own: Java's, librdkafka, kafkajs and our commands. */
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import kafkajs from 'kafkajs';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { requireKcat, runKcat } from '../../support/clients/kcat.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { Millrace, propertiesText } from '../../support/nodes/millrace.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { jaas } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { until, waitTimeoutMs } from '../../support/nodes/until.ts';

const { Kafka, logLevel } = kafkajs;
const bin = join(import.meta.dirname, '../../../bin');
const hosts = ['localhost', '127.0.0.1'];
const certificates = new TestCertificates();
const { directory, trustStore } = certificates;
const nodeStore = certificates.keyStore('node', hosts);
const clientStore = certificates.keyStore('alice');

/** A file of client properties. */
function clientFile(name: string, keyStore?: string, more: Record<string, string> = {}): string {
  const path = join(directory, `${name}.properties`);
  const properties = { 'security.protocol': 'SSL', ...certificates.properties(keyStore), ...more };
  writeFileSync(path, propertiesText(properties));
  return path;
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('a node whose listeners use TLS', () => {
  const anonymous = clientFile('anonymous');
  const alice = clientFile('alice', clientStore);
  const tools = new ApacheTools();
  let node: Millrace;
  /** On the second listener, clients must present a certificate. */
  let open: string;
  let closed: string;
  /** On this listener, clients authenticate. */
  let login: string;

  before(async () => {
    const ports = await freePorts(4);
    const [openPort, closedPort, controllerPort, loginPort] = ports as [number, number, number, number];
    login = `localhost:${loginPort}`;
    open = `localhost:${openPort}`;
    closed = `localhost:${closedPort}`;
    const places = { OPEN: openPort, CLOSED: closedPort, LOGIN: loginPort };
    const listeners = Object.entries(places)
      .map(([name, port]) => `${name}://127.0.0.1:${port}`)
      .join(',');
    const properties = {
      listeners: `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
      'advertised.listeners': listeners.replaceAll('127.0.0.1', 'localhost'),
      'listener.security.protocol.map': 'OPEN:SSL,CLOSED:SSL,LOGIN:SASL_SSL,CONTROLLER:SSL',
      'inter.broker.listener.name': 'CLOSED',
      'listener.name.closed.ssl.client.auth': 'required',
      'listener.name.controller.ssl.client.auth': 'required',
      'listener.name.login.sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.login.plain.sasl.jaas.config': jaas('PLAIN', { user_bob: 'bob-secret' }),
      'offsets.topic.replication.factor': '1',
      'num.io.threads': '2',
      'millrace.shards.max': '2',
      ...certificates.properties(nodeStore),
    };
    node = new Millrace({ properties }, [openPort, controllerPort], makeTempDir());
    await node.serving();
  });

  after(async () => {
    tools.close();
    await node[Symbol.asyncDispose]();
  });

  it('serves the Java client', async (t) => {
    if (!requireApacheKafka(t)) return;
    for (const [server, file] of [
      [open, anonymous],
      [closed, alice],
    ] as const) {
      const topic = `java-${server === open ? 'open' : 'closed'}`;
      const bootstrap = ['--bootstrap-server', server];
      await tools.output(tool.topics, [...bootstrap, '--command-config', file, '--create', '--topic', topic]);
      const producer = [...bootstrap, '--command-config', file, '--topic', topic];
      await tools.output(tool.consoleProducer, producer, { input: 'one\ntwo\n' });
      const consumer = [...bootstrap, '--command-config', file, '--topic', topic, '--from-beginning'];
      const limits = ['--max-messages', '2', '--timeout-ms', String(waitTimeoutMs)];
      assert.equal(await tools.output(tool.consoleConsumer, [...consumer, ...limits]), 'one\ntwo\n');
    }
  });

  it('serves librdkafka', async (t) => {
    if (!requireKcat(t)) return;
    const own = ['-X', `ssl.key.location=${clientStore}`, '-X', `ssl.certificate.location=${clientStore}`];
    for (const [server, more] of [
      [open, []],
      [closed, own],
    ] as const) {
      const topic = `kcat-${more.length}`;
      const common = ['-b', server, '-X', 'security.protocol=ssl', '-X', `ssl.ca.location=${trustStore}`, ...more];
      const value = 'x'.repeat(100_000);
      const produced = await runKcat([...common, '-P', '-t', topic], { input: `${value}\n${value}\n` });
      assert.equal(produced.code, 0, produced.stderr);
      const consumed = await runKcat([...common, '-C', '-q', '-t', topic, '-o', 'beginning', '-e']);
      assert.equal(consumed.stdout, `${value}\n${value}\n`, consumed.stderr);
    }
  });

  it('serves kafkajs', async (t) => {
    const pem = readFileSync(clientStore, 'utf8');
    const ssl = { ca: [certificates.authority.certificate], key: pem, cert: pem };
    const kafka = new Kafka({ brokers: [closed], ssl, connectionTimeout: waitTimeoutMs, logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ allowAutoTopicCreation: true });
    await producer.connect();
    t.after(() => producer.disconnect());
    const [response] = await producer.send({ topic: 'js', messages: [{ value: 'one' }] });
    assert.equal(response?.baseOffset, '0');
  });

  it('serves clients that authenticate over TLS', async (t) => {
    const sasl = { mechanism: 'plain', username: 'bob', password: 'bob-secret' } as const;
    const ssl = { ca: [certificates.authority.certificate] };
    const kafka = new Kafka({
      brokers: [login],
      ssl,
      sasl,
      connectionTimeout: waitTimeoutMs,
      logLevel: logLevel.NOTHING,
    });
    const admin = kafka.admin();
    await admin.connect();
    t.after(() => admin.disconnect());
    await admin.createTopics({ topics: [{ topic: 'log-in', numPartitions: 1 }] });
    const properties = {
      'security.protocol': 'SASL_SSL',
      'sasl.mechanism': 'PLAIN',
      'sasl.jaas.config': jaas('PLAIN', { username: 'bob', password: 'bob-secret' }),
    };
    const file = clientFile('bob', undefined, properties);
    const examined = await runCommand(process.execPath, [
      join(bin, 'millrace.js'),
      ...['doctor', login, '--command-config', file],
    ]);
    assert.equal(examined.code, 0, examined.stdout + examined.stderr);
    assert.match(examined.stdout, /over TLS/);
    if (requireApacheKafka(t)) {
      const words = ['--bootstrap-server', login, '--command-config', file, '--list'];
      assert.match(await tools.output(tool.topics, words), /^log-in$/m);
    }
    if (!requireKcat(t)) return;
    const settings = [
      'security.protocol=sasl_ssl',
      'sasl.mechanism=PLAIN',
      'sasl.username=bob',
      'sasl.password=bob-secret',
    ];
    const words = [...settings, `ssl.ca.location=${trustStore}`].flatMap((setting) => ['-X', setting]);
    const produced = await runKcat(['-b', login, ...words, '-P', '-t', 'log-in'], { input: 'one\n' });
    assert.equal(produced.code, 0, produced.stderr);
  });

  it('serves our commands, whose errors name the problem', async () => {
    const topics = (server: string, file: string) =>
      runCommand(join(bin, 'kafka-topics.sh'), ['--bootstrap-server', server, '--command-config', file, '--list']);
    const listed = await topics(closed, alice);
    assert.equal(listed.code, 0, listed.stderr);
    const strangers = new TestCertificates();
    const distrustful = clientFile('distrustful', undefined, { 'ssl.truststore.location': strangers.trustStore });
    const refused = await topics(open, distrustful);
    assert.notEqual(refused.code, 0);
    assert.match(refused.stdout + refused.stderr, /TLS handshake with localhost:\d+ failed/);
    const missing = await topics(open, clientFile('missing', join(directory, 'nothing.pem')));
    assert.match(missing.stdout + missing.stderr, /cannot read .*nothing\.pem/);
  });

  it('uses a new certificate, and keeps its connections', async (t) => {
    const ssl = { ca: [certificates.authority.certificate] };
    const kafka = new Kafka({ brokers: [open], ssl, connectionTimeout: waitTimeoutMs, logLevel: logLevel.NOTHING });
    const admin = kafka.admin();
    await admin.connect();
    let hasEnded = false;
    admin.on(admin.events.DISCONNECT, () => {
      hasEnded = true;
    });
    t.after(() => admin.disconnect());
    certificates.keyStore('node', hosts);
    await isLogged('new connections use new certificates', 1);
    // Repeat with a dynamic config. A certificate for a different name is probably a mistake.
    const setting = (path: string): string[] => ['--set', `listener.name.open.ssl.keystore.location=${path}`];
    const file = ['--server', closed, '--command-config', alice];
    const configure = (path: string) => millrace('config', 'broker', '1', ...setting(path), ...file);
    await assert.rejects(configure(certificates.keyStore('other', hosts)), /ssl\.allow\.dn\.changes/);
    await assert.rejects(configure(join(directory, 'missing.pem')), /listener OPEN cannot be used: cannot read/);
    const foreign = `listener.name.closed.ssl.keystore.location=${new TestCertificates().keyStore('node', hosts)}`;
    await assert.rejects(millrace('config', 'broker', '1', '--set', foreign, ...file), /could not connect/);
    const renewed = join(makeTempDir(), 'renewed.pem');
    copyFileSync(certificates.keyStore('node', hosts), renewed);
    await configure(renewed);
    await isLogged('"listener":"OPEN","msg":"new connections use new certificates', 2);
    copyFileSync(certificates.keyStore('other', hosts), renewed);
    await isLogged('ssl.allow.dn.changes', 1);
    await admin.listTopics();
    assert.equal(hasEnded, false);
    await millrace('topic', 'list', '--server', open, '--command-config', anonymous);
  });

  async function isLogged(text: string, times: number): Promise<void> {
    await until(() => node.lines.filter((line) => line.includes(text)).length >= times, `it logs: ${text}`);
  }

  async function millrace(...words: string[]): Promise<void> {
    const { code, stdout, stderr } = await runCommand(process.execPath, [join(bin, 'millrace.js'), ...words]);
    assert.equal(code, 0, stdout + stderr);
  }
});
