/** Runs the manual's commands for setting up a cluster and changing its nodes, with local directories as hosts. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { apacheScripts } from '../support/apache/apache-scripts.ts';
import { isRunning, killDaemonAfter, pidOf } from '../support/nodes/daemon.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { hasPseudoTerminals, PseudoTerminal } from '../support/nodes/pseudo-terminal.ts';
import { type CommandResult, runCommand } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const root = join(import.meta.dirname, '../..');
const page = ['docs/operations/cluster-setup.md', 'docs/operations/nodes.md']
  .map((path) => readFileSync(join(root, path), 'utf8'))
  .join('');
/** These node IDs are unique to this test, so that stopping by ID cannot affect other tests. */
const firstNodeId = 73_101;

interface Host {
  readonly nodeId: number;
  readonly home: string;
  readonly port: number;
  readonly controllerPort: number;
}

/** Returns the page's code blocks whose tag after the language is `kind`, in order. */
function blocks(kind: string): string[] {
  return [...page.matchAll(/```(\w+)(?: (\w+))?\n([\s\S]*?)```/g)]
    .filter((match) => (match[2] ?? match[1]) === kind)
    .map((match) => match[3]);
}

/** Adapts a code block to one of the hosts. */
function substituteHosts(text: string, hosts: readonly Host[], at: number, ids: readonly string[]): string {
  let own = text
    .replace(/node\.id=[14]\b/, `node.id=${hosts[at].nodeId}`)
    .replace(/--id 4\b/, `--id ${hosts[3].nodeId}`)
    .replace(/(?<=--broker-list )[\d,]+/, (list) => list.replace(/\d/g, (id) => String(hosts[Number(id) - 1].nodeId)))
    .replaceAll('/var/lib/millrace', join(hosts[at].home, 'data'))
    .replace(/--node-id 1\b/, `--node-id ${hosts[at].nodeId}`)
    .replace(/:\/\/host1:/g, `://host${at + 1}:`)
    .replace(
      'PLAINTEXT://:9092,CONTROLLER://:9093',
      `PLAINTEXT://:${hosts[at].port},CONTROLLER://:${hosts[at].controllerPort}`,
    )
    .replace('listeners=PLAINTEXT://:9092', `listeners=PLAINTEXT://:${hosts[at].port}`)
    .replace('CLUSTER_ID', ids[0])
    // A generous timeout, because the machine may be busy with other tests.
    .replace('--wait 60', '--wait 120')
    .replace('--timeout-ms 30000', '--timeout-ms 120000');
  for (const [index, { nodeId, port, controllerPort }] of hosts.entries()) {
    const name = `host${index + 1}`;
    own = own
      .replaceAll(`${index + 1}@${name}:`, `${nodeId}@${name}:`)
      .replaceAll(`${name}:9092`, `127.0.0.1:${port}`)
      .replaceAll(`${name}:9093`, `127.0.0.1:${controllerPort}`)
      .replaceAll(`DIRECTORY_ID_${index + 1}`, ids[index + 1]);
  }
  return own;
}

async function makeHosts(t: TestContext): Promise<Host[]> {
  const ports = await freePorts(8);
  return [0, 1, 2, 3].map((index) => {
    const home = tempDirFor(t);
    symlinkSync(join(root, 'bin'), join(home, 'bin'));
    mkdirSync(join(home, 'config'));
    const host = { nodeId: firstNodeId + index, home, port: ports[2 * index], controllerPort: ports[2 * index + 1] };
    killDaemonAfter(t, home, host.nodeId);
    return host;
  });
}

function shellOf({ home }: Host, path: string) {
  return { cwd: home, env: { LOG_DIR: join(home, 'logs'), PATH: `${path}:${process.env.PATH}` } };
}

/** Returns the output. The terminal closes afterwards, which a node that the script has started must survive. */
async function runOnTerminal(script: string, host: Host, path = ''): Promise<string> {
  if (!hasPseudoTerminals) return (await run(script, host, path)).stdout;
  const terminal = new PseudoTerminal(script, shellOf(host, path));
  assert.equal(await terminal.ended, 0, `${script}\n${terminal.output}`);
  return terminal.output;
}

async function run(script: string, host: Host, path = ''): Promise<CommandResult> {
  const ran = await runCommand('/bin/sh', ['-ec', script], shellOf(host, path));
  assert.equal(ran.code, 0, `${script}\n${ran.stdout}\n${ran.stderr}`);
  return ran;
}

test('the steps of the three-node guide work', async (t) => {
  if (!requireApacheKafka(t)) return;
  const all = await makeHosts(t);
  const hosts = all.slice(0, 3);
  const [once] = blocks('once');
  const [properties] = blocks('properties');
  const [formats, starts, stops] = blocks('every');
  const [use] = blocks('client');
  const ids = (await runOnTerminal(once, hosts[0])).trim().split('\n');
  assert.equal(new Set(ids).size, 4);
  for (const [at, host] of hosts.entries()) {
    const own = `${substituteHosts(properties, all, at, ids)}millrace.metrics.listener=\n`;
    writeFileSync(join(host.home, 'config/server.properties'), own);
    const stdout = await runOnTerminal(substituteHosts(formats, all, at, ids), host);
    assert.match(stdout, /Found log directory:/);
    assert.ok(stdout.includes(`cluster.id=${ids[0]}, directory.id=${ids[at + 1]}, node.id=${host.nodeId}`), stdout);
  }
  // The guide itself must wait for the brokers.
  for (const [at, host] of hosts.entries()) await runOnTerminal(substituteHosts(starts, all, at, ids), host);
  const used = await runOnTerminal(substituteHosts(use, all, 0, ids), hosts[0], apacheScripts(t));
  assert.match(used, /Created topic orders\.[\s\S]*ReplicationFactor: 3[\s\S]*one order/);
  await addAndRemoveFourth(all, ids, stops);
  await replaceThird(all, ids, starts);
  for (const [at, host] of hosts.entries()) {
    const pid = pidOf(host.home, host.nodeId)!;
    await runOnTerminal(substituteHosts(stops, all, at, ids), host);
    await until(() => !isRunning(pid), `node ${host.nodeId} stops`);
    if (at < hosts.length - 1) await startAll(all, [host], starts, ids);
  }
  for (const { home } of hosts) assert.match(readFileSync(join(home, 'logs/kafkaServer.out'), 'utf8'), /"stopped"/);
  const others = hosts.slice(0, 2).map((host) => pidOf(host.home, host.nodeId)!);
  for (const pid of others) process.kill(pid, 'SIGTERM');
  for (const pid of others) await until(() => !isRunning(pid), 'the others stop');
  await restoreAll(all, ids, starts);
});

/** A node joins, gets its share of the partitions, gives it back and leaves. */
async function addAndRemoveFourth(all: readonly Host[], ids: readonly string[], stops: string): Promise<void> {
  const [first, fourth] = [all[0], all[3]];
  const [[properties], [join4], [spread], [moved], [leave]] = ['fourth', 'join', 'spread', 'moved', 'leave'].map(
    blocks,
  );
  writeFileSync(
    join(fourth.home, 'config/server.properties'),
    `${substituteHosts(properties, all, 3, ids)}millrace.metrics.listener=\nmillrace.http.listeners=\n`,
  );
  const shown = await run(
    substituteHosts('bin/kafka-cluster.sh cluster-id --bootstrap-server host1:9092', all, 0, ids),
    first,
  );
  assert.ok(shown.stdout.includes(ids[0]), shown.stdout);
  await run(substituteHosts(join4, all, 3, ids), fourth);
  await until(() => timesServed(fourth) === 1, 'the fourth node serves');
  const replicas = async (): Promise<number> => {
    const text = substituteHosts('bin/kafka-topics.sh --bootstrap-server host1:9092 --describe', all, 0, ids);
    return (await run(text, first)).stdout.split(/\s/).filter((word) => word.split(',').includes(`${fourth.nodeId}`))
      .length;
  };
  const move = async (script: string): Promise<void> => {
    await run(substituteHosts(script, all, 0, ids), first);
    const isDone = async () =>
      !/still in progress/.test((await run(substituteHosts(moved, all, 0, ids), first)).stdout);
    await until(isDone, 'the partitions are moved');
  };
  await move(spread);
  assert.ok((await replicas()) > 0);
  await move(spread.replace('1,2,3,4', '1,2,3'));
  assert.equal(await replicas(), 0);
  const pid = pidOf(fourth.home, fourth.nodeId)!;
  await run(substituteHosts(stops, all, 3, ids), fourth);
  await until(() => !isRunning(pid), 'the fourth node stops');
  assert.match((await run(substituteHosts(leave, all, 0, ids), first)).stdout, /no longer registered/);
}

/** A node loses its data and rejoins as a voter, so that the cluster survives the next failure. */
async function replaceThird(all: readonly Host[], ids: readonly string[], starts: string): Promise<void> {
  const [first, second, third] = all;
  const [[replace], [whole]] = ['replace', 'whole'].map(blocks);
  await kill(third);
  rmSync(join(third.home, 'data'), { recursive: true });
  const before = timesServed(third);
  await run(substituteHosts(replace, all, 2, ids), third);
  await until(() => timesServed(third) > before, 'the new third node serves');
  const status = async (): Promise<{ nodes: { controller: string }[]; partitions: object; warnings: object[] }> =>
    JSON.parse((await run(`${substituteHosts(whole, all, 0, ids).trim()} --format json`, first)).stdout);
  await until(async () => {
    const { nodes, partitions, warnings } = await status();
    const isWhole = 'underReplicated' in partitions && partitions.underReplicated === 0 && warnings.length === 0;
    return isWhole && nodes.every(({ controller }) => controller === 'active' || controller === 'standby');
  }, 'the cluster is whole again');
  await kill(second);
  const text = `bin/kafka-topics.sh --bootstrap-server host1:9092 --create --topic later --replication-factor 2
    echo 'another order' | bin/kafka-console-producer.sh --bootstrap-server host1:9092 --topic orders
    bin/kafka-console-consumer.sh --bootstrap-server host3:9092 --topic orders --from-beginning --max-messages 2 --timeout-ms 30000`;
  const { stdout } = await run(substituteHosts(text, all, 0, ids), first);
  assert.match(stdout, /one order/);
  assert.match(stdout, /another order/);
  await startAll(all, [second], starts, ids);
}

/** Starts the stopped nodes on copies of their directories, and checks that they have the same records. */
async function restoreAll(all: readonly Host[], ids: readonly string[], starts: string): Promise<void> {
  const hosts = all.slice(0, 3);
  for (const host of hosts) await run('cp -R data copy && rm -r data && mv copy data', host);
  await startAll(all, hosts, starts, ids);
  const read =
    'bin/kafka-console-consumer.sh --bootstrap-server host3:9092 --topic orders --from-beginning --max-messages 2 --timeout-ms 30000';
  assert.match(
    (await run(substituteHosts(read, all, 0, ids), all[0])).stdout,
    /^(one|another) order\n(one|another) order\n/,
  );
  for (const host of hosts) await kill(host);
}

async function kill({ home, nodeId }: Host): Promise<void> {
  const pid = pidOf(home, nodeId)!;
  process.kill(pid, 'SIGKILL');
  await until(() => !isRunning(pid), `node ${nodeId} is dead`);
}

async function startAll(
  all: readonly Host[],
  hosts: readonly Host[],
  starts: string,
  ids: readonly string[],
): Promise<void> {
  const before = hosts.map(timesServed);
  for (const host of hosts) await run(substituteHosts(starts, all, all.indexOf(host), ids), host);
  for (const [at, host] of hosts.entries()) {
    await until(() => timesServed(host) > before[at], `node ${host.nodeId} serves`);
  }
}

function timesServed({ home }: Host): number {
  const log = join(home, 'logs/kafkaServer.out');
  return existsSync(log) ? readFileSync(log, 'utf8').split('"serving on ').length - 1 : 0;
}
