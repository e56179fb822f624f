/** The production loads and the safeguards of `millrace bench`, on three nodes with TLS and ACLs. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { LocalNodes } from '#bench/harness/cluster/local-nodes.ts';
import { connectTarget } from '#bench/harness/cluster/target.ts';
import { Generator } from '#bench/harness/load/generator.ts';
import { defaultWorkload, groupOf } from '#bench/harness/load/workload.ts';
import { parseReport, readReport } from '#bench/harness/results/read-report.ts';
import { summaryOf } from '#bench/harness/results/summary.ts';
import { fleetWorkload } from '#bench/harness/scenarios/fleet.ts';
import { runRound } from '#bench/harness/scenarios/round.ts';
import { RoundTopics } from '#bench/harness/scenarios/round-topics.ts';
import { run } from '#cli/millrace/main.ts';
import { createAcls, describeAcls } from '#client/acls.ts';
import type { Client } from '#client/client.ts';
import { groupOffsets } from '#client/groups.ts';
import { changeQuotas } from '#client/quotas.ts';
import { aclOperation, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { connectTo } from '#features/common/connect.ts';
import { runOurs } from '../support/apache/same-command.ts';
import { killOnExit } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const root = join(import.meta.dirname, '../..');
const brief = '--seconds 0.3 --rounds 1 --warm-up 0 --no-out';
const generator = new Generator(2);
const context = { generator, signal: new AbortController().signal, tell() {} };
let nodes: LocalNodes;
let admin: Client;
let server: string;

before(async () => {
  // With write caching, only the durable benchmark can be the cause of a journal.
  const caching = { 'millrace.write.caching': 'true', 'millrace.write.caching.internal.topics': 'true' };
  const properties = { 'offsets.topic.num.partitions': '3', ...caching };
  nodes = await LocalNodes.start({ count: 3, parent: tmpdir(), properties, securedPrefix: 'millrace-bench' });
  server = `-s ${nodes.bootstrap} --command-config ${nodes.security!.clientFile}`;
  admin = await connectTo({ bootstrap: nodes.bootstrap }, join(nodes.directory, 'broker.properties'));
  await admin.admin.createTopic({ name: 'orders' });
  await using producer = admin.producer();
  await producer.send({ topic: 'orders', value: 'hidden from the benchmark' });
});
after(async () => {
  await Promise.all([generator[Symbol.asyncDispose](), admin.close()]);
  await nodes[Symbol.asyncDispose]();
});

const bench = (words: string) => runOurs(run, ['bench', ...words.split(' ')], '');

async function reportOf(words: string) {
  const { code, stdout, stderr } = await bench(`${words} --yes --format json`);
  assert.equal(code, 0, stdout + stderr);
  return parseReport(stdout, words);
}

function spawnBench(words: string) {
  const child = spawn(process.execPath, [join(root, 'bin/millrace.js'), 'bench', ...words.split(' ')], {
    stdio: 'ignore',
  });
  killOnExit(child);
  return child;
}

async function targetFor(t: TestContext) {
  const { bootstrap, security } = nodes;
  const target = await connectTarget({
    name: 'nodes',
    bootstrap,
    configFile: security!.clientFile,
    topicPrefix: 'millrace-bench',
  });
  t.after(() => target.topics.deleteAll().finally(() => target.client.close()));
  return target;
}

test('the fleet workload reuses its topics and fetch sessions, and commits the consumed offsets', async (t) => {
  const target = await targetFor(t);
  const topics = new RoundTopics(target);
  const workload = { ...fleetWorkload({ topics: 2, partitions: 6 }), rate: 200, replicas: 3 };
  for (let round = 0; round < 2; round++) {
    const outcome = await runRound(context, target, { workload, isConcurrent: true, seconds: 0.5, topics });
    assert.partialDeepStrictEqual(outcome, { lost: 0, duplicates: 0, reordered: 0, sessionlessFetches: 0 });
    assert.equal(outcome.consume.records, 2 * outcome.produce.records);
  }
  assert.ok(topics.partitions.reduce((sum, { startOffset }) => sum + startOffset - 1, 0) >= topics.records);
  for (const { topic, partition, startOffset } of topics.partitions) {
    const committed = await groupOffsets(admin, groupOf(topic, 1));
    assert.equal(committed.find((each) => each.partition === partition)?.offset, startOffset);
  }
  await target.topics.deleteAll();
  await until(async () => (await admin.admin.groups()).length === 0, 'the groups are deleted');
});

test('the fleet benchmark reports broker CPU and memory for both compared installations', async () => {
  const small = '--nodes 1 --topics 1 --partitions 2 --rate 100';
  const { clusters, measurements } = await reportOf(`fleet ${small} --against-home ${root} --names a,b ${brief}`);
  assert.deepEqual(
    clusters.map(({ name, setup }) => `${name}: ${setup?.split(',')[0]}`),
    ['a: TLS and ACLs', 'b: TLS and ACLs'],
  );
  for (const figures of measurements.map(summaryOf))
    assert.ok(figures['broker CPU cores'] >= 0 && figures['broker memory MB'] > 0);
});

test('the durable benchmark makes every broker of a given cluster sync its records', async () => {
  const journals = () => globSync('**/millrace-journal-*', { cwd: nodes.directory });
  assert.deepEqual(journals(), []);
  const { measurements } = await reportOf(`durable --partitions 6 --rate 200 --max-disk 100MB ${server} ${brief}`);
  assert.deepEqual(
    measurements.map(({ name }) => name),
    ['Durable keyed records at 200 records/s', 'Durable keyed records at the highest rate'],
  );
  for (const each of measurements) {
    assert.match(JSON.stringify(each), /with keys.*3 replicas.*flush\.messages=1/);
    assert.ok(summaryOf(each)['records/s'] > 0, each.name);
  }
  await until(() => new Set(journals().map(dirname)).size === 3, 'each broker has a journal');
});

test('the neighbours benchmark runs every tenant load, and warns of loads that had no effect', async () => {
  const { measurements, warnings } = await reportOf(`neighbours --intensity 0.05 ${server} ${brief} --seconds 0.1`);
  assert.equal(measurements.length, 8);
  for (const each of measurements.slice(1)) {
    assert.ok(
      Object.entries(summaryOf(each)).some(([name, value]) => name.startsWith('tenant') && value > 0),
      each.name,
    );
  }
  assert.match(warnings.join(), /probably still in the page cache.*the log cleaner did not run/);
});

test('--reconnect-rate sets the rate of the reconnect storm, and is part of its name', async () => {
  const { measurements } = await reportOf(`neighbours --only reconnects --reconnect-rate 4 ${server} ${brief}`);
  assert.equal(measurements[1].name, 'Beside a reconnect storm of 4 connections/s');
  const rate = summaryOf(measurements[1])['tenant connections/s'];
  // A round rounds its number of connections up.
  assert.ok(rate > 0 && rate <= 10, String(rate));
});

test('producers keep writing while the consumers drain a backlog', async () => {
  const [drained] = (await reportOf(`backlog --backlog 10MB --rate 500 --partitions 3 ${server} ${brief}`))
    .measurements;
  const figures = summaryOf(drained);
  assert.ok(figures['time to catch up s'] > 0 && figures['produced records/s'] > 0 && figures['produce p99 ms'] > 0);
  assert.ok(drained.verified!.records > 9800);
  assert.doesNotMatch(drained.warnings.join(), /only caught up/);
});

test('the report includes throttling, the payload, its compression ratio and the produce latency', async (t) => {
  const [config, payload] = ['client.properties', 'payload'].map((name) => join(tempDirFor(t), name));
  writeFileSync(config, `${readFileSync(nodes.security!.clientFile)}client.id=limited\n`);
  writeFileSync(payload, 'x'.repeat(1000));
  await changeQuotas(admin, [{ entity: { 'client-id': 'limited' }, limits: { producer_byte_rate: 1000 } }]);
  const load = `--payload ${payload} --compression zstd --partitions 1 --producers 1 --in-flight 1`;
  // A slow machine needs a longer round to exceed the quota.
  for (const seconds of [0.5, 1, 2, 4, 8, 16, 32]) {
    const [produced] = (
      await reportOf(`produce ${load} ${server} --command-config ${config} ${brief} --seconds ${seconds}`)
    ).measurements;
    const figures = summaryOf(produced);
    assert.ok(
      figures['compression ratio ×'] > 10 &&
        figures['sent MB/s'] < figures['produced MB/s'] &&
        figures['produce p99 ms'] > 0,
    );
    assert.match(produced.workload, /1 value from a file/);
    if (figures['max throttle time ms'] > 0)
      return assert.match(produced.warnings.join(), /quota throttled.*same value/);
  }
  assert.fail('no round was throttled');
});

test('the benchmark requires confirmation if ACLs may hide other topics', async () => {
  const { code, stderr } = await bench(`produce ${server} ${brief}`);
  assert.equal(code, 1);
  assert.match(stderr, /may have topics that ACLs hide.*Nothing was measured/s);
});

test('without Delete permission the bench stops early, and the next run reports the leftover topic', async () => {
  const allowed = (await describeAcls(admin))!.find(
    (acl) => acl.resourceType === aclResource.Topic && acl.operation === aclOperation.Delete,
  )!;
  await createAcls(admin, [{ ...allowed, resourceName: 'millrace-bench-kept', permissionType: aclPermission.deny }]);
  const { code, stderr } = await bench(`partitions 500 --topic-prefix millrace-bench-kept ${server} --yes --no-out`);
  assert.equal(code, 1);
  assert.match(stderr, /TOPIC_AUTHORIZATION_FAILED/);
  const left = async () => (await admin.admin.allTopics()).filter(({ name }) => name.includes('kept'));
  await until(async () => (await left()).flatMap(({ partitions }) => partitions).length === 1);
  await until(async () =>
    /of other runs: .*millrace-bench-kept-\w+-\*/.test((await bench(`produce ${server} ${brief}`)).stderr),
  );
});

test('Ctrl-C reports the rounds that have finished', async (t) => {
  const out = join(tempDirFor(t), 'run');
  const load = 'latency --rate 100 --partitions 1 --seconds 0.5 --rounds 9999 --warm-up 0';
  const child = spawnBench(`${load} --topic-prefix millrace-bench-stopped ${server} --yes --out ${out}`);
  await until(async () => (await admin.admin.topics()).some((name) => /stopped-\w+-[1-9]/.test(name)));
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'exit'), [130, null]);
  assert.match(readReport(`${out}.json`).measurements[0].warnings.join(), /\d+ of 9999 rounds finished/);
});

/** The IDs of the processes that have this text in their command line. */
function processesWith(text: string): number[] {
  const lines = execFileSync('ps', ['-A', '-ww', '-o', 'pid=', '-o', 'args='], { encoding: 'utf8' }).split('\n');
  return lines.filter((line) => line.includes(text)).map((line) => Number.parseInt(line, 10));
}

test("the bench's own node and directory are cleaned up after kill -9", async (t) => {
  const directory = tempDirFor(t);
  const child = spawnBench(`latency --rate 10 --seconds 600 --warm-up 0 --no-out --dir ${directory}`);
  await until(() => globSync('*/node-1/millrace-bench-*', { cwd: directory }).length > 0);
  child.kill('SIGKILL');
  await until(() => readdirSync(directory).length === 0 && processesWith(directory).length === 0);
});

test('a frozen broker does not hold back the records for the other brokers', async (t) => {
  const { topics, bootstrap, properties } = await targetFor(t);
  const topic = topics.newName();
  await topics.create(
    [{ name: topic, partitions: 3, replicas: (partition) => [partition + 1], configs: {} }],
    context.signal,
  );
  const partitions = await topics.open([topic], context.signal);
  const times = { durationMs: 600_000, leadInMs: 0, graceMs: 600_000, lossTimeoutMs: 600_000 };
  const workload = { ...defaultWorkload, recordBytes: 10, batchBytes: 0, isKeyed: true, producers: 1, rate: 600 };
  await generator.prepare({ ...times, bootstrap, properties, workload, partitions, maxBytes: 1e9, isConcurrent: true });
  const [pid] = processesWith(join(nodes.directory, 'node-3.properties'));
  const { consumed } = generator.sample();
  process.kill(pid, 'SIGSTOP');
  const producing = generator.produce();
  // With one queue, the producer would stop after five requests to each broker.
  await until(() => generator.sample().consumed > consumed + 100).finally(() => process.kill(pid, 'SIGCONT'));
  await generator.end();
  await producing;
  await generator.consume();
  assert.partialDeepStrictEqual(await generator.finish(), { lost: 0, duplicates: 0, reordered: 0, unsent: 0 });
});
