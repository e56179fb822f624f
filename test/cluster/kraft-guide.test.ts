/**
 * Sets up three nodes manually, following typical KRaft guides: edit `controller.quorum.voters` in
 * config/kraft/server.properties, format, and start with `-daemon`. The guides' commands then run with both our tools
 * and Apache Kafka's.
 */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { apacheScripts } from '../support/apache/apache-scripts.ts';
import { isRunning, killDaemonAfter, pidOf } from '../support/nodes/daemon.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const root = join(import.meta.dirname, '../..');
/** These node IDs are unique to this test, so that stopping by ID cannot affect other tests. */
const firstNodeId = 74_201;

interface Host {
  readonly nodeId: number;
  /** Contains bin/ and config/, like an unpacked distribution. */
  readonly home: string;
  readonly address: string;
  readonly controller: string;
}

async function makeHosts(t: TestContext): Promise<Host[]> {
  const ports = await freePorts(6);
  const hosts = [0, 1, 2].map((index) => {
    const home = tempDirFor(t);
    symlinkSync(join(root, 'bin'), join(home, 'bin'));
    cpSync(join(root, 'config'), join(home, 'config'), { recursive: true });
    const nodeId = firstNodeId + index;
    killDaemonAfter(t, home, nodeId);
    const [address, controller] = [ports[2 * index], ports[2 * index + 1]].map((port) => `localhost:${port}`);
    return { nodeId, home, address: address!, controller: controller! };
  });
  for (const host of hosts) editProperties(host, hosts);
  return hosts;
}

/** Makes the edits to config/kraft/server.properties that the guides call for. */
function editProperties({ nodeId, home, address, controller }: Host, hosts: readonly Host[]): void {
  const file = join(home, 'config/kraft/server.properties');
  const changes: Readonly<Record<string, string>> = {
    'node.id': String(nodeId),
    'controller.quorum.voters': hosts.map((host) => `${host.nodeId}@${host.controller}`).join(','),
    listeners: `PLAINTEXT://${address},CONTROLLER://${controller}`,
    'advertised.listeners': `PLAINTEXT://${address}`,
    'log.dirs': join(home, 'kraft-combined-logs'),
  };
  let text = readFileSync(file, 'utf8');
  for (const [key, value] of Object.entries(changes)) {
    const line = new RegExp(`^${key.replaceAll('.', '\\.')}=.*$`, 'm');
    assert.match(text, line);
    text = text.replace(line, `${key}=${value}`);
  }
  writeFileSync(file, `${text}millrace.metrics.listener=\n`);
}

/** Runs a line of the guide on a host, with the commands in `tools`. */
async function runLine(host: Host, line: string, tools = join(root, 'bin')): Promise<string> {
  const env = { LOG_DIR: join(host.home, 'logs'), TOOLS: tools };
  const { code, stdout, stderr } = await runCommand('/bin/sh', ['-ec', line], { cwd: host.home, env });
  assert.equal(code, 0, `${line}\n${stdout}\n${stderr}`);
  return stdout;
}

/** As systemd's Type=forking requires, the command exits with 0 once the node is up, and leaves one process. */
async function startAll(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    await runLine(host, 'ulimit -n 16384; bin/kafka-server-start.sh -daemon config/kraft/server.properties');
    const pid = pidOf(host.home, host.nodeId)!;
    assert.match(readFileSync(`/proc/${pid}/limits`, 'utf8'), /^Max open files +16384 /m);
  }
  for (const { home, nodeId } of hosts) {
    const log = join(home, 'logs/kafkaServer.out');
    await until(() => readFileSync(log, 'utf8').includes('"serving on '), `node ${nodeId} serves`);
  }
}

/** Runs the commands that the guides show for a running cluster. */
async function useCluster([first, second, third]: readonly Host[], topic: string, tools: string): Promise<void> {
  const run = (line: string) => runLine(first!, line, tools);
  const created = await run(
    `$TOOLS/kafka-topics.sh --create --topic ${topic} --partitions 3 --replication-factor 3 --bootstrap-server ${first!.address}`,
  );
  assert.match(created, new RegExp(`^Created topic ${topic}\\.$`, 'm'));
  const listed = await run(`$TOOLS/kafka-topics.sh --list --bootstrap-server ${second!.address}`);
  assert.ok(listed.split('\n').includes(topic), listed);
  await run(
    `echo 'first event' | $TOOLS/kafka-console-producer.sh --topic ${topic} --bootstrap-server ${first!.address}`,
  );
  const read = await run(
    `$TOOLS/kafka-console-consumer.sh --topic ${topic} --from-beginning --max-messages 1 --bootstrap-server ${third!.address}`,
  );
  assert.equal(read, 'first event\n');
  const quorum = await run(`$TOOLS/kafka-metadata-quorum.sh --bootstrap-server ${second!.address} describe --status`);
  assert.match(quorum, /^LeaderId: +7420[123]$/m);
  assert.match(quorum, /^CurrentVoters: +\[.*74201.*74202.*74203/m);
}

test('three nodes are set up and used as the guides describe, and survive the loss of one', async (t) => {
  const hosts = await makeHosts(t);
  const clusterId = (await runLine(hosts[0]!, 'bin/kafka-storage.sh random-uuid')).trim();
  for (const host of hosts) {
    const formatted = await runLine(
      host,
      `bin/kafka-storage.sh format -t ${clusterId} -c config/kraft/server.properties`,
    );
    assert.match(formatted, /^Formatting .*kraft-combined-logs with metadata\.version 4\.4/m);
  }
  await startAll(hosts);
  const ours = join(root, 'bin');
  await useCluster(hosts, 'guide', ours);
  const apache = requireApacheKafka(t) ? apacheScripts(t) : null;
  if (apache !== null) await useCluster(hosts, 'guide-apache', apache);

  const [first, second, third] = hosts;
  const pid = pidOf(third!.home, third!.nodeId)!;
  await runLine(third!, `bin/kafka-server-stop.sh --node-id ${third!.nodeId}`);
  await until(() => !isRunning(pid), 'the third node stops');
  await runLine(
    first!,
    `echo 'without one' | $TOOLS/kafka-console-producer.sh --topic guide --bootstrap-server ${first!.address}`,
  );
  const read = await runLine(
    second!,
    `$TOOLS/kafka-console-consumer.sh --topic guide --from-beginning --max-messages 2 --bootstrap-server ${second!.address}`,
  );
  assert.deepEqual(read.trimEnd().split('\n').sort(), ['first event', 'without one']);

  // The metadata log can be read whether or not the node is running.
  const log = 'kraft-combined-logs/__cluster_metadata-0/00000000000000000000.log';
  const shell = '$TOOLS/kafka-metadata-shell.sh --snapshot';
  const dump = `$TOOLS/kafka-dump-log.sh --cluster-metadata-decoder --skip-record-metadata --files ${log}`;
  const topicRecord = /"type":"TOPIC_RECORD","version":0,"data":\{"name":"guide",/;
  assert.match(await runLine(first!, dump), topicRecord);
  assert.ok((await runLine(first!, `${shell} ${log} ls /topics`)).split(/\s+/).includes('guide'));
  const partition = JSON.parse(await runLine(first!, `${shell} ${log} cat /topics/guide/0/data`));
  assert.deepEqual([partition.partitionId, partition.replicas.length], [0, 3]);
  if (apache === null) return;
  assert.match(await runLine(third!, dump, apache), topicRecord);
  assert.match(await runLine(third!, `${shell} ${log} ls /image/topics/byName`, apache), /\bguide\b/);
  assert.match(await runLine(third!, `${shell} ${log} ls /image/topics/byName`), /\bguide\b/);
});
