/** A second Millrace or Apache Kafka node on the same directory refuses to start and changes nothing. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka, runTool } from '../../support/apache/apache-kafka.ts';
import { createTopic, NodeClient } from '../../support/clients/calls.ts';
import { fetchAll } from '../../support/clients/read-partition.ts';
import { callOnce, TestConnection } from '../../support/clients/test-connection.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import {
  type EndedNode,
  Millrace,
  type MillraceDidNotServe,
  plainProperties,
  propertiesText,
  runRefusedMillrace,
  startMillrace,
} from '../../support/nodes/millrace.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { makeTempDir, tempDirFor } from '../../support/nodes/temp-dir.ts';

const root = join(import.meta.dirname, '../../..');

/** Returns the content and modification time of every file under a directory, except lock files. */
function snapshot(directory: string): Map<string, string> {
  const files = new Map<string, string>();
  for (const name of readdirSync(directory, { recursive: true }).map(String).sort()) {
    if (name === '.lock') continue;
    const path = join(directory, name);
    const { mtimeMs } = statSync(path);
    const content = statSync(path).isFile() ? createHash('sha1').update(readFileSync(path)).digest('hex') : '';
    files.set(name, `${mtimeMs} ${content}`);
  }
  return files;
}

/** A properties file for a node on ports of its own. */
async function propertiesFile(
  t: TestContext,
  directory: string,
  more: Readonly<Record<string, string>> = {},
): Promise<string> {
  const [port, controllerPort] = await freePorts(2);
  const file = join(tempDirFor(t), 'server.properties');
  writeFileSync(file, propertiesText({ ...plainProperties(port, controllerPort, directory), ...more }));
  return file;
}

/**
 * Configures Apache Kafka as a dedicated controller, which takes the lock before it opens the metadata log. A combined
 * node takes it only afterwards, and would write to the other node's log until then.
 */
async function controllerFile(t: TestContext, directory: string): Promise<string> {
  const [, controllerPort] = await freePorts(2);
  const listener = `CONTROLLER://127.0.0.1:${controllerPort}`;
  const roles = { 'process.roles': 'controller', listeners: listener, 'advertised.listeners': listener };
  return propertiesFile(t, directory, {
    ...roles,
    'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}`,
  });
}

/** The file names of a running node, without the temporary files of its periodic checkpoint writes. */
function namesIn(directory: string): string[] {
  const names = readdirSync(directory, { recursive: true }).map(String);
  return names.filter((name) => !name.endsWith('.tmp')).sort();
}

function assertRefused({ code, stdout, stderr }: EndedNode, reason: RegExp): void {
  assert.equal(code, 1, stdout + stderr);
  assert.match(stderr, /^millrace: [^\n]+\n$/);
  assert.match(stderr, reason);
  assert.doesNotMatch(stdout, /serving on/);
}

test('a second npm start fails with a one-line error and touches no file, while the first keeps serving', async (t) => {
  const directory = tempDirFor(t);
  const [port, controllerPort] = await freePorts(2);
  const file = join(tempDirFor(t), 'server.properties');
  writeFileSync(file, propertiesText(plainProperties(port, controllerPort, directory)));
  const node = await startMillrace({ properties: plainProperties(port, controllerPort, directory) }, t);
  const formatted = node.lines.filter((line) => line.includes('formatted '));
  assert.equal(formatted.length, 1);
  await node.stop();
  await node.restart();
  assert.ok(!node.output().includes('formatted '));
  // With the same ports, the port conflict is reported first.
  const second = await runCommand('npm', ['start', '--silent', '--', file], { cwd: root });
  assert.notEqual(second.code, 0);
  assert.match(second.stderr, /^millrace: .*\b(in use|EADDRINUSE)\b/m);
  // With different ports, the directory lock is reported, and the idle node's files are untouched.
  const other = await propertiesFile(t, directory);
  const before = namesIn(directory);
  const third = await runCommand('npm', ['start', '--silent', '--', other], { cwd: root });
  assert.notEqual(third.code, 0);
  assert.match(
    third.stderr,
    new RegExp(`^millrace: log directory ${directory} is in use by process ${node.pid}\\b.*$`, 'm'),
  );
  assert.deepEqual(namesIn(directory), before);
  await node.stop();
});

test('Millrace and Apache Kafka each refuse a directory that the other has locked', async (t) => {
  if (!requireApacheKafka(t)) return;
  const directory = tempDirFor(t);
  const apache = await startApacheKafka({ logDirectory: directory });
  t.after(() => apache.kill());
  const names = namesIn(directory);
  assertRefused(await runRefusedMillrace([await propertiesFile(t, directory)]), /is in use by process \d+ \(java\)/);
  assert.deepEqual(namesIn(directory), names);
  await apache.stop();

  const node = await startMillrace({ directory: join(tempDirFor(t), 'ours') }, t);
  const keep = async (value: string): Promise<void> => {
    const client = await TestConnection.connect(node.port);
    const records = new BatchBuilder().append(Date.now(), null, Buffer.from(value)).build(checksum);
    assert.equal((await new NodeClient(client).produce('kept', 0, records)).errorCode, 0);
    client.close();
  };
  await createTopic(node.port, 'kept', 1);
  await keep('before');
  const file = await controllerFile(t, node.directory);
  const refused = await runTool('kafka.Kafka', [file]);
  assert.notEqual(refused.code, 0);
  assert.match(refused.stdout + refused.stderr, /lock/i);
  await keep('after');
  await node.stop();
  await node.restart();
  assert.deepEqual(
    (await fetchAll(node.port, 'kept', 0)).map(({ value }) => value),
    ['before', 'after'],
  );
  await node.stop();
});

test('a directory of another node or of another cluster is refused, and left alone', async (t) => {
  const [one, two, both] = [tempDirFor(t), tempDirFor(t), tempDirFor(t)];
  for (const directory of [one, two]) await (await startMillrace({ directory }, t)).stop();
  const before = [snapshot(one), snapshot(two)];
  assertRefused(await runRefusedMillrace([await propertiesFile(t, one, { 'node.id': '7' })]), /node/i);
  assertRefused(await runRefusedMillrace([await propertiesFile(t, `${one},${two}`)]), /cluster/i);
  assertRefused(await runRefusedMillrace([await propertiesFile(t, one, { 'metadata.log.dir': both })]), /./);
  assert.deepEqual([snapshot(one), snapshot(two)], before);
});

test('a first start formats every directory and says so in one line', async (t) => {
  const home = tempDirFor(t);
  const [a, b] = [join(home, 'a'), join(home, 'b')];
  const node = await startMillrace({ properties: { 'log.dirs': `${a},${b}` } }, t);
  const said = node.lines.filter((line) => line.includes('formatted '));
  assert.equal(said.length, 1);
  assert.ok(said[0].includes(`formatted ${a}, ${b} for a new cluster of one node`), said[0]);
  const ids = [a, b].map((directory) => readFileSync(join(directory, 'meta.properties'), 'utf8'));
  assert.match(ids[0], /^cluster\.id=/m);
  const line = (name: string, text: string) => text.split('\n').find((each) => each.startsWith(name));
  assert.equal(line('cluster.id', ids[0]), line('cluster.id', ids[1]));
  assert.notEqual(line('directory.id', ids[0]), line('directory.id', ids[1]));
  await node.stop();
});

test('a node on unformatted directories prints a format command that lets it start', async (t) => {
  const directory = join(tempDirFor(t), 'data');
  const options = { directory, without: ['millrace.format.new.directories'] };
  const node = new Millrace(options, await freePorts(2), makeTempDir('millrace-node-'));
  t.after(() => node[Symbol.asyncDispose]());
  const ended = await node.serving().then(
    () => assert.fail('it serves'),
    (error: MillraceDidNotServe) => error.ended,
  );
  assertRefused(ended, /: No readable meta\.properties files found\. /);
  assert.equal(existsSync(directory), false);
  const [command] = /bin\/kafka-storage\.sh format .*$/m.exec(ended.stderr)!;
  const typed = await runCommand('sh', ['-c', command], { cwd: root });
  assert.equal(typed.code, 0, typed.stderr);
  await node.restart();
  await node.stop();
});

test('--override wins over the file, and unknown or ineffective keys are logged at startup', async (t) => {
  const properties = { 'num.partitions': '2', 'default.replication.factor': '1', 'num.partition': '5' };
  const overrides = { 'num.partitions': '3', 'log.preallocate': 'true' };
  const node = await startMillrace({ properties, overrides }, t);
  const topics = [{ name: 'chosen', numPartitions: -1, replicationFactor: -1 }];
  const request = { topics, timeoutMs: 30_000 };
  const made = await callOnce<CreateTopicsResponse>(node.port, apiKey.CreateTopics, 7, request);
  assert.equal(made.topics[0]!.numPartitions, 3);
  const named = (reason: string) => node.lines.find((line) => line.includes(reason)) ?? '';
  assert.match(named('are unknown and were ignored'), /ignored: num\.partition \(did you mean num\.partitions\?\)"/);
  assert.match(named('are accepted and have no effect'), /\blog\.preallocate\b/);
  await node.stop();
});

test('an invalid properties file is rejected in one line', async (t) => {
  const directory = tempDirFor(t);
  const wrong: readonly Record<string, string>[] = [
    { 'num.partitions': 'many' },
    { listeners: 'PLAINTEXT' },
    { 'log.retention.bytes': '1.5' },
    { 'max.connections.per.ip.overrides': '127.0.0.1:5,nowhere.invalid:5' },
  ];
  for (const properties of wrong) {
    const { code, stderr } = await runRefusedMillrace([await propertiesFile(t, directory, properties)]);
    assert.notEqual(code, 0);
    assert.match(stderr, /^millrace: [^\n]+\n$/);
  }
  const levelled = await runRefusedMillrace([await propertiesFile(t, directory)], { MILLRACE_LOG_LEVEL: 'loud' });
  assert.equal(levelled.code, 2);
  assert.match(levelled.stderr, /^millrace: MILLRACE_LOG_LEVEL is loud, [^\n]+ debug, info, warn, error, silent\n$/);
  const formatted = await runRefusedMillrace([await propertiesFile(t, directory)], { MILLRACE_LOG_FORMAT: 'xml' });
  assert.equal(formatted.code, 2);
  assert.equal(
    formatted.stderr,
    'millrace: MILLRACE_LOG_FORMAT is xml, which is not a log format: use one of text, json\n',
  );
  const absent = await runRefusedMillrace([join(directory, 'absent.properties')]);
  assert.match(absent.stderr, /^millrace: cannot read .*absent\.properties[^\n]*\n$/);
  assert.deepEqual(readdirSync(directory), []);
});
