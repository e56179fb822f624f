/** Apache Kafka's inspection tools on a three-node Millrace cluster and its files. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { copyFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { run as features } from '#cli/kafka/kafka-features.ts';
import { run as metadataShell } from '#cli/kafka/kafka-metadata-shell.ts';
import { apacheKafkaClasspath, requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { runApacheShell } from '../../support/apache/metadata-shell.ts';
import { compareCommands, runOurs } from '../../support/apache/same-command.ts';
import { leaderOfQuorum } from '../../support/clients/quorum-calls.ts';
import { clusterId, TestCluster } from '../../support/nodes/cluster.ts';
import { killOnExit } from '../../support/nodes/run-command.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
const home = makeTempDir('millrace-inspection-');
const cleanUp: (() => Promise<void>)[] = [];
let cluster: TestCluster;
/** A metadata log offset after the topic's creation. */
let made = 0;
const ids = [1, 2, 3] as const;

before(async () => {
  if (apacheKafkaClasspath() === null) return;
  // A low threshold, so that a snapshot follows soon after bootstrap.
  const properties = { 'metadata.log.max.record.bytes.between.snapshots': '2000' };
  const members = ids.map((id) => ({ id, of: 'millrace', roles: 'broker,controller', properties }) as const);
  cluster = await TestCluster.start(members, { after: (run) => cleanUp.push(run) });
  const create = ['--create', '--topic', 'shown', '--partitions', '6', '--replication-factor', '3'];
  await run(tool.topics, ...create, '--config', 'retention.ms=123456789');
  made = await cluster.informed();
  const input = Array.from({ length: 60 }, (_, at) => `${at}\n`).join('');
  await tools.output(tool.consoleProducer, ['--bootstrap-server', cluster.bootstrap(), '--topic', 'shown'], { input });
});

after(async () => {
  tools.close();
  for (const end of cleanUp) await end();
  removeTempDir(home);
});

async function run(main: string, ...args: string[]): Promise<string> {
  await cluster.informed();
  return tools.output(main, ['--bootstrap-server', cluster.bootstrap(), ...args]);
}

function controllers(): string[] {
  return ['--bootstrap-controller', ids.map((id) => `127.0.0.1:${cluster.node(id).place.controllerPort}`).join(',')];
}

test('kafka-cluster reports the cluster ID and the endpoints of brokers and controllers', async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const where of [['--bootstrap-server', cluster.bootstrap()], controllers()]) {
    assert.match(await tools.output(tool.cluster, ['cluster-id', ...where]), new RegExp(`Cluster ID: ${clusterId}`));
  }
  const brokers = await tools.output(tool.cluster, ['list-endpoints', '--bootstrap-server', cluster.bootstrap()]);
  const controllerList = await tools.output(tool.cluster, ['list-endpoints', ...controllers()]);
  const rows = (text: string): string[] =>
    [...text.matchAll(/^(\d)\s+(\S+)\s+(\d+)\s+.*(broker|controller)\s*$/gm)].map((row) => row.slice(1).join(' '));
  assert.deepEqual(
    rows(brokers).sort(),
    ids.map((id) => `${id} 127.0.0.1 ${cluster.portOf(id)} broker`),
    brokers,
  );
  assert.deepEqual(
    rows(controllerList).sort(),
    ids.map((id) => `${id} 127.0.0.1 ${cluster.node(id).place.controllerPort} controller`),
    controllerList,
  );
});

test("our kafka-cluster, kafka-features and kafka-metadata-quorum print the same as Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  const brokers = `--bootstrap-server ${cluster.bootstrap()}`;
  const remove = 'remove-controller --controller-id 9 --controller-directory-id AAAAAAAAAAAAAAAAAAAAaQ';
  const lines = [brokers, controllers().join(' ')].flatMap((where) => [
    `kafka-cluster cluster-id ${where}`,
    `kafka-cluster list-endpoints ${where}`,
    `kafka-cluster list-endpoints --include-fenced-brokers ${where}`,
    `kafka-cluster api-versions ${where}`,
    `kafka-cluster unregister --id 77 ${where}`,
    `kafka-cluster unregister-controller --id 77 ${where}`,
    `kafka-metadata-quorum ${where} describe --status`,
    `kafka-metadata-quorum ${where} describe --replication`,
    `kafka-metadata-quorum ${where} describe --replication --human-readable`,
    `kafka-metadata-quorum ${where} ${remove}`,
    `kafka-metadata-quorum ${where} ${remove} --unregister`,
    `kafka-features ${where} describe`,
    `kafka-features ${where} describe --node-id 2`,
    `kafka-features ${where} upgrade --release-version 4.1 --dry-run`,
    `kafka-features ${where} downgrade --feature share.version=0 --feature group.version=0 --dry-run`,
    `kafka-features ${where} upgrade --feature group.version=9 --feature share.version=1`,
    `kafka-features ${where} downgrade --metadata 4.3-IV0 --dry-run`,
    `kafka-features ${where} disable --feature share.version --unsafe --dry-run`,
  ]);
  const more = [
    `kafka-metadata-quorum ${brokers} describe`,
    `kafka-metadata-quorum ${brokers} describe --status --replication`,
    `kafka-metadata-quorum ${brokers} describe --status --human-readable`,
    `kafka-metadata-quorum ${brokers} add-controller`,
    `kafka-metadata-quorum ${brokers} ${remove} --unregister --dry-run`,
    `kafka-metadata-quorum ${brokers} ${remove.replace('9', '-9')}`,
    `kafka-features ${brokers} upgrade`,
    `kafka-features ${brokers} upgrade --feature nope`,
    `kafka-features ${brokers} upgrade --feature a=1 --feature a=2`,
    `kafka-features ${brokers} upgrade --release-version 9.1`,
    `kafka-features ${brokers} upgrade --release-version 4.1 --feature a=1`,
    'kafka-features describe',
    'kafka-features version-mapping --release-version 3.4',
    'kafka-features feature-dependencies --feature transaction.version=2 --feature share.version=9',
  ];
  const replace: [RegExp, string][] = [
    [/HighWatermark: +\d+/g, 'HighWatermark: N'],
    [/MaxFollowerLag: +\d+/g, 'MaxFollowerLag: N'],
    [/MaxFollowerLagTimeMs: +-?\d+/g, 'MaxFollowerLagTimeMs: N'],
    [/Epoch: \d+$/gm, 'Epoch: N'],
    // Masks a row's end offset, lag and timestamps.
    [/(?<=^\d +\t\S{22}\t).*(?=\t(Leader|Follower)\b)/gm, 'N'],
    // Drops an error message that the exception on the next line repeats.
    [/^(.+)\n(?=org\.apache\.kafka\.\S+: \1$)/gm, ''],
  ];
  // Voters report their versions to a new leader after a fetch timeout. Until then, kraft.version is a second reason to
  // reject release 4.1, and the reported reason depends on the order of the features.
  const trial = `${brokers} upgrade --feature kraft.version=1 --dry-run`.split(' ');
  await eventually(async () => (await runOurs(features, trial)).code === 0 || null, 'the versions of the voters');
  await compareCommands(tools, [...lines, ...more], { replace });
});

test('kafka-broker-api-versions, kafka-log-dirs and kafka-get-offsets ask every broker', async (t) => {
  if (!requireApacheKafka(t)) return;
  const versions = await run(tool.brokerApiVersions);
  for (const id of ids) assert.match(versions, new RegExp(`127.0.0.1:${cluster.portOf(id)} \\(id: ${id} `));
  assert.ok(!versions.includes('ERROR'), versions);
  const directories = await run(tool.logDirs, '--describe');
  const line = directories.split('\n').find((each) => each.startsWith('{'));
  const { brokers } = JSON.parse(line!) as {
    readonly brokers: readonly {
      readonly broker: number;
      readonly logDirs: readonly { readonly error: string | null; readonly partitions: readonly object[] }[];
    }[];
  };
  assert.deepEqual(brokers.map(({ broker }) => broker).sort(), [...ids]);
  for (const { logDirs } of brokers) {
    assert.deepEqual(
      logDirs.map(({ error, partitions }) => [error, partitions.length]),
      [[null, 6]],
    );
  }
  const offsets = await run(tool.getOffsets, '--topic', 'shown');
  const ends = [...offsets.matchAll(/^shown:(\d):(\d+)$/gm)].map(([, , end]) => Number(end));
  assert.deepEqual([ends.length, ends.reduce((sum, end) => sum + end, 0)], [6, 60]);
});

test('kafka-configs sets per-broker, cluster-wide and topic configs', async (t) => {
  if (!requireApacheKafka(t)) return;
  const alter = (entity: readonly string[], ...change: string[]) => run(tool.configs, '--alter', ...entity, ...change);
  const describe = (...entity: string[]) => run(tool.configs, '--describe', ...entity);
  const all = ['--entity-type', 'brokers', '--entity-default'];
  const second = ['--entity-type', 'brokers', '--entity-name', '2'];
  const topic = ['--entity-type', 'topics', '--entity-name', 'shown'];
  await alter(all, '--add-config', 'message.max.bytes=700000,log.retention.ms=5000000');
  await alter(second, '--add-config', 'log.retention.ms=6000000');
  await alter(topic, '--add-config', 'max.message.bytes=600000,cleanup.policy=[compact,delete]');
  await alter(topic, '--delete-config', 'retention.ms');
  assert.match(await describe(...all), /message\.max\.bytes=700000/);
  assert.match(
    await describe(...second),
    /log\.retention\.ms=6000000.*DYNAMIC_DEFAULT_BROKER_CONFIG:log\.retention\.ms=5000000/,
  );
  const shown = await describe(...topic);
  assert.match(shown, /max\.message\.bytes=600000/);
  assert.match(shown, /cleanup\.policy=compact,delete/);
  assert.ok(!shown.includes('retention.ms'), shown);
  const refused = await tools.run(tool.configs, [
    ...['--bootstrap-server', cluster.bootstrap(), '--alter', ...second, '--add-config', 'log.retention.ms=soon'],
  ]);
  assert.notEqual(refused.code, 0);
  assert.match(refused.stdout + refused.stderr, /Invalid value soon for configuration log\.retention\.ms/);
});

test('kafka-replica-verification compares the replicas of a topic until it is stopped', async (t) => {
  if (!requireApacheKafka(t)) return;
  const program = join(import.meta.dirname, '../../../bin/command.js');
  const flags = ['--time', '-2', '--report-interval-ms', '1', '--max-wait-ms', '100', '--topics-include', 'shown'];
  const command = [program, 'kafka-replica-verification', '--broker-list', cluster.bootstrap(), ...flags];
  const child = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'inherit'] });
  killOnExit(child);
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    lines.push(line);
    if (/max lag is 0 for partition shown-\d at offset \d+ among 6 partitions$/.test(line)) child.kill();
  }
  assert.match(lines[0]!, /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}: verification process is started$/);
  assert.ok(!lines.some((line) => /unmatched|doesn't match/.test(line)), lines.join('\n'));
});

async function shell(file: string, ...command: string[]): Promise<string> {
  const stdout = await runApacheShell(file, command);
  assert.doesNotMatch(stdout, /^\s*$|No such file or directory/);
  return stdout;
}

async function dumped(file: string): Promise<string> {
  const text = await tools.output(tool.dumpLogSegments, ['--cluster-metadata-decoder', '--files', file]);
  assert.ok(!/isvalid: false|could not be decoded/i.test(text), text);
  return text;
}

test('kafka-metadata-shell and kafka-dump-log read the log and the snapshots of a node of a cluster', async (t) => {
  if (!requireApacheKafka(t)) return;
  const leader = await leaderOfQuorum(cluster.portOf(1));
  const follower = ids.find((id) => id !== leader)!;
  const files = (id: number): string[] => readdirSync(join(directoryOf(id), '__cluster_metadata-0'));
  for (const id of [leader, follower]) {
    await eventually(async () => {
      const snapshots = files(id).filter((name) => name.endsWith('.checkpoint'));
      return snapshots.some((name) => Number.parseInt(name, 10) >= made) ? true : undefined;
    }, `a snapshot of node ${id} that has the topic`);
    if (id === follower) await cluster.node(id).stop();
    const copy = join(home, `node-${id}`);
    const names = files(id).sort();
    const snapshot = names.filter((name) => name.endsWith('.checkpoint')).at(-1)!;
    const log = names.filter((name) => name.endsWith('.log')).at(-1)!;
    const metadata = join(directoryOf(id), '__cluster_metadata-0');
    assert.match(
      await dumped(join(metadata, snapshot)),
      /SnapshotHeader[\s\S]*REGISTER_BROKER_RECORD[\s\S]*SnapshotFooter/,
    );
    assert.match(await dumped(join(metadata, log)), /"type":"[A-Z_]+"/);
    // Our shell takes no lock, so it can read the running leader's directory.
    for (const place of [directoryOf(id), join(metadata, snapshot)]) {
      const ours = await runOurs(metadataShell, ['--snapshot', place, 'ls', '/topics']);
      assert.deepEqual(ours, { code: 0, stdout: 'shown\n', stderr: '' });
    }
    copyFileSync(join(metadata, snapshot), `${copy}-${snapshot}`);
    const listed = await shell(`${copy}-${snapshot}`, 'ls', '/image/cluster/brokers');
    for (const each of ids) assert.match(listed, new RegExp(`\\b${each}\\b`));
    copyFileSync(join(metadata, log), `${copy}-${log}`);
    assert.match(await shell(`${copy}-${log}`, 'ls', '/image'), /topics/);
  }
  const metadata = join(directoryOf(follower), '__cluster_metadata-0');
  const last = files(follower)
    .filter((name) => name.endsWith('.checkpoint'))
    .sort()
    .at(-1)!;
  const partition = await shell(join(metadata, last), 'cat', '/image/topics/byName/shown/0');
  assert.match(partition, /replicas=\[[123], [123], [123]\].*leader=[123]/);
});

function directoryOf(id: number): string {
  return cluster.node(id).directory;
}
