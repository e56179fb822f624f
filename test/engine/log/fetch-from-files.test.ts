/** Zero-copy fetches from the page cache, including changes to the files while they are being sent. */
import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { createTopic, produce } from '../../support/clients/calls.ts';
import { requireKcat, runKcat } from '../../support/clients/kcat.ts';
import { batchOf } from '../../support/clients/messages.ts';
import {
  assertFirstSegments,
  fillLargeTopic,
  oneShard,
  readSlowly,
  river,
  riverPartitions,
  riverSegments,
  unlinkedSegments,
} from '../../support/clients/slow-reader.ts';
import { setFault } from '../../support/nodes/fault-files.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const firstSegment = '00000000000000000000.log';
const deleteRecords = { key: 21, version: 2 };
const incrementalAlterConfigs = { key: 44, version: 1 };
const faultyNode = join(import.meta.dirname, '../../support/nodes/faulty-disk-node.ts');
const onLinux = { skip: process.platform !== 'linux' };

function firstSegments({ directory }: Millrace): string[] {
  return Array.from({ length: riverPartitions }, (_, n) => join(directory, `${river}-${n}`, firstSegment));
}

test('kcat and a Java consumer get what was produced, in large responses', async (t) => {
  if (!requireKcat(t) || !requireApacheKafka(t)) return;
  const node = await startMillrace({ properties: { ...oneShard, 'num.partitions': '1' } }, t);
  const lines = Array.from({ length: 40_000 }, (_, n) => `${n} ${'abcdefghij'.repeat(20 + (n % 17))}`);
  const text = `${lines.join('\n')}\n`;
  const produced = await runKcat(['-b', node.bootstrap, '-P', '-t', 'river', '-X', 'linger.ms=20'], { input: text });
  assert.equal(produced.code, 0, produced.stderr);
  const args = ['-C', '-q', '-t', 'river', '-o', 'beginning', '-e', '-X', 'check.crcs=true'];
  const { stdout } = await runKcat(['-b', node.bootstrap, ...args]);
  assert.ok(stdout === text, `${stdout.length} of ${text.length} characters`);
  const tools = new ApacheTools();
  t.after(() => tools.close());
  const asked = ['--bootstrap-server', node.bootstrap, '--topic', 'river', '--partition', '0', '--from-beginning'];
  const read = await tools.run(tool.consoleConsumer, [...asked, '--max-messages', String(lines.length)]);
  assert.ok(read.stdout === text, `${read.stdout.length} of ${text.length} characters\n${read.stderr}`);
});

test('a slow reader gets its whole response even if the segments are deleted meanwhile', onLinux, async (t) => {
  const properties = { ...oneShard, 'log.retention.check.interval.ms': '200' };
  const node = await startMillrace({ properties }, t);
  await createTopic(node.port, river, riverPartitions, { configs: riverSegments });
  const producer = await fillLargeTopic(t, node.port);
  const reader = await readSlowly(t, node.port);
  const partitions = Array.from({ length: riverPartitions }, (_, partitionIndex) => ({ partitionIndex, offset: -1n }));
  const request = { topics: [{ name: river, partitions }], timeoutMs: 30_000 };
  await producer.call(deleteRecords.key, deleteRecords.version, request);
  await until(() => !firstSegments(node).some((path) => existsSync(path)), 'the first segments are deleted');
  // The count is 0 if the directory stalled recently, because records are then read into memory.
  t.diagnostic(`${unlinkedSegments(node.pid)} deleted files are held for the reader`);
  assertFirstSegments(await reader.read());
  await until(() => unlinkedSegments(node.pid) === 0, 'no deleted file is held any more');
});

test('a slow reader gets the original records even if the segments are compacted meanwhile', onLinux, async (t) => {
  const properties = { ...oneShard, 'log.cleaner.backoff.ms': '200' };
  const node = await startMillrace({ properties }, t);
  // Hold off compaction until the reader has sent its fetch.
  const configs = { ...riverSegments, 'cleanup.policy': 'compact', 'min.compaction.lag.ms': '600000000' };
  await createTopic(node.port, river, riverPartitions, { configs: configs });
  const producer = await fillLargeTopic(t, node.port);
  const reader = await readSlowly(t, node.port);
  const soon = { name: 'min.compaction.lag.ms', configOperation: 0, value: '0' };
  const resources = [{ resourceType: 2, resourceName: river, configs: [soon] }];
  await producer.call(incrementalAlterConfigs.key, incrementalAlterConfigs.version, { resources, validateOnly: false });
  // Each segment keeps its newest record of the key.
  const isCleaned = (path: string) => existsSync(path) && statSync(path).size < 1_000_000;
  await until(() => firstSegments(node).every(isCleaned), 'the first segments are cleaned');
  t.diagnostic(`${unlinkedSegments(node.pid)} replaced files are held for the reader`);
  assertFirstSegments(await reader.read());
  await until(() => unlinkedSegments(node.pid) === 0, 'no replaced file is held any more');
});

test('a slow reader gets its whole response even if the log directory fails meanwhile', onLinux, async (t) => {
  const home = tempDirFor(t);
  const [metadata, broken, sound] = ['metadata', 'broken', 'sound'].map((name) => join(home, name));
  const properties = { ...oneShard, 'log.dirs': `${broken},${sound}`, 'metadata.log.dir': metadata! };
  const node = await startMillrace({ properties, program: faultyNode }, t);
  await createTopic(node.port, river, riverPartitions, { configs: riverSegments });
  const producer = await fillLargeTopic(t, node.port);
  const reader = await readSlowly(t, node.port);
  setFault(broken!, 'write', true);
  const codes = new Set<number>();
  for (let partition = 0; partition < riverPartitions; partition++) {
    const records = batchOf([Buffer.from('late')], {});
    const { responses } = await produce(producer, [{ topic: river, partition, records }]);
    codes.add(responses[0]!.partitionResponses[0]!.errorCode);
  }
  assert.deepEqual([...codes].sort(), [errorCode.NONE, errorCode.KAFKA_STORAGE_ERROR]);
  assertFirstSegments(await reader.read());
});
