/** Runs the topic, config and partition scripts in bin/ as real processes, including pipes and timeouts. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts } from '../support/nodes/free-port.ts';
import { plainProperties, startMillrace } from '../support/nodes/millrace.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { runScript } from '../support/nodes/run-script.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const scripts = [
  'kafka-broker-api-versions.sh',
  'kafka-client-metrics.sh',
  'kafka-configs.sh',
  'kafka-delete-records.sh',
  'kafka-get-offsets.sh',
  'kafka-leader-election.sh',
  'kafka-log-dirs.sh',
  'kafka-reassign-partitions.sh',
  'kafka-topics.sh',
];

test('each script prints the Kafka release that it matches', async () => {
  for (const script of scripts) {
    const { code, stdout, stderr } = await runScript(script, ['--version']);
    assert.deepEqual([code, stdout, stderr], [0, '4.4.0\n', ''], script);
  }
});

test('kafka-topics.sh creates and describes a topic, and exits quietly if its output pipe closes', async (t) => {
  const { bootstrap } = await startMillrace({}, t);
  const server = ['--bootstrap-server', bootstrap];
  const made = await runScript('kafka-topics.sh', [...server, '--create', '--topic', 'wide', '--partitions', '3000']);
  assert.deepEqual([made.code, made.stdout, made.stderr], [0, 'Created topic wide.\n', '']);
  const described = await runScript('kafka-topics.sh', [...server, '--describe', '--topic', 'wide']);
  assert.equal(described.stdout.split('\n').length, 3002);
  assert.match(described.stdout, /\n\tTopic: wide\tPartition: 2999\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: \t.*\n$/);
  const script = join(import.meta.dirname, '../../bin/kafka-topics.sh');
  // The output exceeds the pipe buffer. `$0` is the script.
  const pipe = `"$0" "$@" | head -1`;
  const first = await runCommand('/bin/sh', ['-c', pipe, script, ...server, '--describe', '--topic', 'wide']);
  assert.equal(first.stderr, '');
  assert.match(first.stdout, /^Topic: wide\tTopicId: \S+\tPartitionCount: 3000\t.*\n$/);
  const refused = await runScript('kafka-topics.sh', [...server, '--describe', '--topic', 'narrow']);
  assert.equal(refused.code, 1);
  assert.equal(refused.stdout, "Error while executing topic command : Topic 'narrow' does not exist as expected\n");
});

test('a command waits for a broker that is not listening yet, up to the API timeout', async (t) => {
  const [port, controllerPort] = await freePorts(2);
  const home = tempDirFor(t);
  const shortTimeout = join(home, 'short-timeout.properties');
  writeFileSync(shortTimeout, 'default.api.timeout.ms=300\n');
  const list = ['--bootstrap-server', `127.0.0.1:${port}`, '--list'];
  const late = await runScript('kafka-topics.sh', [...list, '--command-config', shortTimeout]);
  assert.equal(late.code, 1);
  assert.match(
    late.stdout,
    /^Error while executing topic command : 127\.0\.0\.1:\d+ cannot be reached: ECONNREFUSED\n$/,
  );
  const waiting = runScript('kafka-topics.sh', list);
  const properties = plainProperties(port, controllerPort, join(home, 'data'));
  await startMillrace({ properties }, t);
  const { code, stdout } = await waiting;
  assert.deepEqual([code, stdout], [0, '\n']);
});
