/** Changes made with ConfigCommand take effect immediately, without a restart. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { createTopic, NodeClient } from '../../support/clients/calls.ts';
import { readPartition } from '../../support/clients/read-partition.ts';
import { TestConnection } from '../../support/clients/test-connection.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';
import { until } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
after(() => tools.close());

const messageTooLarge = 10;

function alter(node: Millrace, type: string, name: string, change: string, value: string): Promise<string> {
  const entity = name === '' ? ['--entity-default'] : ['--entity-name', name];
  return tools.output(tool.configs, [
    ...['--bootstrap-server', node.bootstrap, '--alter', '--entity-type', type, ...entity, change, value],
  ]);
}

async function connect(t: TestContext, node: Millrace): Promise<TestConnection> {
  const client = await TestConnection.connect(node.port);
  t.after(() => client.close());
  return client;
}

function batch(valueBytes: number, timestampMs = Date.now()): Uint8Array {
  return new BatchBuilder().append(timestampMs, null, new Uint8Array(valueBytes)).build(checksum);
}

test('message.max.bytes can be changed per broker, cluster-wide and per topic', async (t) => {
  if (!requireApacheKafka(t)) return;
  const node = await startMillrace({}, t);
  const client = await connect(t, node);
  for (const topic of ['a', 'b']) await createTopic(node.port, topic, 1);
  const produced = async (topic: string): Promise<number> =>
    (await new NodeClient(client).produce(topic, 0, batch(3000))).errorCode;
  assert.equal(await produced('a'), 0);
  await alter(node, 'brokers', '', '--add-config', 'message.max.bytes=2000');
  assert.equal(await produced('a'), messageTooLarge);
  await alter(node, 'brokers', '1', '--add-config', 'message.max.bytes=4000');
  assert.equal(await produced('a'), 0, 'the broker before the cluster');
  await alter(node, 'topics', 'a', '--add-config', 'max.message.bytes=1000');
  assert.deepEqual([await produced('a'), await produced('b')], [messageTooLarge, 0], 'the topic before the broker');
  await alter(node, 'topics', 'a', '--delete-config', 'max.message.bytes');
  assert.equal(await produced('a'), 0);
  await alter(node, 'brokers', '1', '--delete-config', 'message.max.bytes');
  assert.equal(await produced('b'), messageTooLarge);
  // The config survives a restart.
  await node.stop();
  await node.restart();
  const again = await connect(t, node);
  assert.equal((await new NodeClient(again).produce('b', 0, batch(3000))).errorCode, messageTooLarge);
  await alter(node, 'brokers', '', '--delete-config', 'message.max.bytes');
  assert.equal((await new NodeClient(again).produce('b', 0, batch(3000))).errorCode, 0);
  await node.stop();
});

test('a cluster-wide log.retention.ms deletes old segments', async (t) => {
  if (!requireApacheKafka(t)) return;
  const properties = { 'log.retention.check.interval.ms': '200', 'log.segment.bytes': '1048576' };
  const node = await startMillrace({ properties }, t);
  const client = await connect(t, node);
  await createTopic(node.port, 'old', 1, { configs: { 'message.timestamp.before.max.ms': '9223372036854775807' } });
  const hourAgo = Date.now() - 3_600_000;
  for (let n = 0; n < 4; n++)
    assert.equal((await new NodeClient(client).produce('old', 0, batch(700_000, hourAgo))).errorCode, 0);
  const segments = () => readdirSync(join(node.directory, 'old-0')).filter((name) => name.endsWith('.log'));
  assert.equal(segments().length, 4);
  await alter(node, 'brokers', '', '--add-config', 'log.retention.ms=60000');
  const reader = await TestConnection.connect(node.port);
  t.after(() => reader.close());
  // Even the active segment is deleted, and an empty one starts at its end offset.
  await until(() => {
    assert.ok(segments().length > 0, 'there is a segment at all times');
    return segments().join() === '00000000000000000004.log';
  }, 'the old segments are gone');
  assert.deepEqual(await readPartition(reader, 'old', 0, 4), []);
  await node.kill();
  await node.restart();
  const { baseOffset, errorCode } = await new NodeClient(await connect(t, node)).produce('old', 0, batch(10));
  assert.deepEqual([errorCode, baseOffset], [0, 4n]);
  await node.stop();
});

test("a topic's segment.bytes and compression.type can be changed dynamically", async (t) => {
  if (!requireApacheKafka(t)) return;
  const node = await startMillrace({}, t);
  const client = await connect(t, node);
  await createTopic(node.port, 'x', 1);
  for (let n = 0; n < 2; n++) await new NodeClient(client).produce('x', 0, batch(700_000));
  const logs = () => readdirSync(join(node.directory, 'x-0')).filter((name) => name.endsWith('.log'));
  assert.equal(logs().length, 1);
  await alter(node, 'topics', 'x', '--add-config', 'segment.bytes=1048576,compression.type=zstd');
  for (let n = 0; n < 2; n++) assert.equal((await new NodeClient(client).produce('x', 0, batch(700_000))).errorCode, 0);
  assert.ok(logs().length > 1);
  await node.stop();
  const file = join(node.directory, 'x-0', logs().sort().at(-1)!);
  const dumped = await tools.output(tool.dumpLogSegments, ['--files', file]);
  assert.match(dumped, /compresscodec: zstd/);
});
