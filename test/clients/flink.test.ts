/** Tests Flink's exactly-once sink across a job failure. Flink's jars take 150 MB. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { startBroker } from '#features/embed/index.ts';
import { javaFlags } from '../support/apache/apache-kafka.ts';
import { javaProgram } from '../support/apache/java-program.ts';
import { requireJars } from '../support/apache/maven-jars.ts';
import { runCommand } from '../support/nodes/run-command.ts';

const flink = '2.2.0';
const artifacts = [
  'org.apache.flink:flink-connector-kafka:5.0.0-2.2',
  `org.apache.flink:flink-connector-base:${flink}`,
  `org.apache.flink:flink-streaming-java:${flink}`,
  `org.apache.flink:flink-clients:${flink}`,
  'org.apache.logging.log4j:log4j-slf4j-impl:2.24.3',
  'org.apache.logging.log4j:log4j-core:2.24.3',
];
const opened = ['java.util', 'java.lang', 'java.time'].flatMap((name) => [
  '--add-opens',
  `java.base/${name}=ALL-UNNAMED`,
]);

test('a topic is copied exactly once, although the job fails and restarts from its last checkpoint', async (t) => {
  const classpath = requireJars(t, 'flink-kafka-5.0.0-2.2', artifacts);
  if (classpath === null) return;
  const values = Array.from({ length: 500 }, (_, index) => String(index));
  await using broker = await startBroker({ topics: ['source', 'target'] });
  await broker.produce('source', values);
  const program = javaProgram(join(import.meta.dirname, '../support/apache/java/FlinkCopy.java'), classpath);
  const args = [...javaFlags(1024), ...opened, ...program, broker.address, 'source', 'target'];
  const { code, stderr } = await runCommand('java', args, { timeoutMs: 300_000 });
  assert.equal(code, 0, stderr.slice(-4000));
  await using client = await connect({ bootstrap: broker.address });
  await using reader = client.reader({ topics: ['target'], from: 'earliest', isolation: 'read_committed' });
  const copied: string[] = [];
  while (copied.length < values.length) {
    for (const { value } of await reader.read()) copied.push(Buffer.from(value!).toString());
  }
  assert.deepEqual(await reader.read({ maxWaitMs: 500 }), []);
  assert.deepEqual(copied, values);
});
