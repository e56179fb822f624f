/** `millrace bench` against real nodes, with very short rounds. The package test runs it against Apache Kafka. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectTarget } from '#bench/harness/cluster/target.ts';
import { Generator } from '#bench/harness/load/generator.ts';
import { Histogram } from '#bench/harness/load/histogram.ts';
import { defaultWorkload } from '#bench/harness/load/workload.ts';
import { parseReport } from '#bench/harness/results/read-report.ts';
import type { BenchReport } from '#bench/harness/results/report.ts';
import { summaryOf, totalOf } from '#bench/harness/results/summary.ts';
import { runRound } from '#bench/harness/scenarios/round.ts';
import { run } from '#cli/millrace/main.ts';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { setBatchBaseOffset } from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { runOurs } from '../support/apache/same-command.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { type Millrace, propertiesText, startMillrace } from '../support/nodes/millrace.ts';
import { killOnExit, runCommand } from '../support/nodes/run-command.ts';
import { jaas, saslClient } from '../support/nodes/sasl-properties.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { TestCertificates } from '../support/nodes/test-certificates.ts';
import { until } from '../support/nodes/until.ts';

const launcher = join(import.meta.dirname, '../../bin/millrace.js');
const brief = '--seconds 0.1 --rounds 1 --warm-up 0 --max-disk 100MB';
const certificates = new TestCertificates();
const generator = new Generator(2);
const { signal } = new AbortController();
let node: Millrace;
let client: Client;
let server: string;
let secure: string;

before(async () => {
  const [port, controllerPort, securePort] = await freePorts(3);
  secure = `localhost:${securePort}`;
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort},SECURE://${secure}`;
  node = await startMillrace({
    properties: {
      listeners,
      'advertised.listeners': listeners,
      'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL',
      'listener.name.secure.sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.secure.plain.sasl.jaas.config': jaas('PLAIN', { user_admin: 'admin-secret' }),
      ...certificates.properties(certificates.keyStore('node', ['localhost'])),
      'log.segment.delete.delay.ms': '0',
      'millrace.shards.min': '2',
      'millrace.shards.max': '2',
    },
  });
  server = `127.0.0.1:${port}`;
  client = await connect({ bootstrap: server });
});
after(async () => {
  await Promise.all([generator[Symbol.asyncDispose](), client.close()]);
  await node.stop();
});

const bench = (words: string, input = '') => runOurs(run, ['bench', ...words.split(' ')], input);
const untilNoTopics = () => until(async () => (await client.admin.topics()).length === 0, 'all topics are deleted');

/** Also asserts that every record was read back exactly once. */
async function reportOf(words: string): Promise<BenchReport> {
  const { code, stdout, stderr } = await bench(`${words} --format json${words.includes('--out') ? '' : ' --no-out'}`);
  assert.equal(code, 0, stdout + stderr);
  const report = parseReport(stdout, words);
  const { records, lost, duplicates } = totalOf(report.measurements.map(({ verified }) => verified));
  assert.deepEqual([records > 0, lost, duplicates], [true, 0, 0], words);
  return report;
}

async function targetFor(t: TestContext) {
  const target = await connectTarget({ name: 'node', bootstrap: server, topicPrefix: 'test' });
  t.after(() => target.topics.deleteAll().finally(() => target.client.close()));
  return target;
}

test('the default run compares two clusters, one over TLS and SASL, and its files can be read again', async (t) => {
  const directory = tempDirFor(t);
  const [config, out] = ['client.properties', 'run'].map((name) => join(directory, name));
  const properties = { ...saslClient('PLAIN'), ...certificates.properties(), 'security.protocol': 'SASL_SSL' };
  writeFileSync(config, propertiesText(properties));
  const report = await reportOf(`-s ${server} --against ${secure} --against-config ${config} ${brief} --out ${out}`);
  const own = report.measurements.filter(({ cluster }) => cluster === secure);
  const names = own.map(({ name }) => name.split(' of ')[0]);
  assert.deepEqual(names, ['Highest throughput', 'Highest end-to-end rate', 'Latency at 50%', 'Latency at 90%']);
  assert.ok(summaryOf(own[0])['consumed MB/s'] > 0 && summaryOf(own[3])['p99 ms'] > 0);
  assert.equal(report.measurements.at(-2)!.workload, own[3].workload);
  const page = readFileSync(`${out}.html`, 'utf8');
  assert.match(page, /latency by percentile[\s\S]*latency over throughput[\s\S]*including the warm-up/);
  assert.doesNotMatch(page + readFileSync(`${out}.json`, 'utf8'), /admin-secret/);
  assert.match((await bench(`report ${out}.json`)).stdout, /^ {2}p99 \(ms\) .*× +inconclusive$/m);
  assert.equal((await bench(`compare ${out}.json ${out}.json`)).code, 0);
  // One round cannot exclude a regression.
  assert.equal((await bench(`compare ${out}.json ${out}.json --fail`)).code, 1);
  await untilNoTopics();
});

test("the generator's totals do not fall when its threads are stopped", async (t) => {
  await using own = new Generator(1);
  const plan = { workload: { ...defaultWorkload, replicas: 1, rate: 1000 }, isConcurrent: true, seconds: 0.1 };
  await runRound({ generator: own, signal, tell: () => {} }, await targetFor(t), plan);
  const before = own.sample();
  await own[Symbol.asyncDispose]();
  assert.ok(before.produced > 0);
  assert.deepEqual(own.sample(), { ...before, maxLatencyMs: 0 });
});

test('the bench reads back all records with different codecs, acks and batch sizes', async () => {
  const codecs = ['gzip', 'snappy', 'lz4', 'zstd'];
  for (const words of [
    ...codecs.map((codec) => `produce --keys --topics 2 --compression ${codec} --threads 2 --acks 1`),
    'consume --acks 0 --batch-size 0 --record-size 10 --payload random',
  ]) {
    await reportOf(`${words} -s ${server} ${brief}`);
  }
});

test('a workload file runs at its rate, and each subscription reads every record', async (t) => {
  const file = join(tempDirFor(t), 'workload.yaml');
  const clients = 'subscriptionsPerTopic: 3\nconsumerPerSubscription: 2\nproducersPerTopic: 1\nproducerRate: 10000';
  const records = 'topics: 1\npartitionsPerTopic: 3\nmessageSize: 50\nkeyDistributor: KEY_ROUND_ROBIN';
  writeFileSync(file, `name: A file\n${records}\n${clients}\ntestDurationMinutes: 5\n`);
  const [{ name, verified, warnings }] = (await reportOf(`--workload ${file} --linger 5 -s ${server} ${brief}`))
    .measurements;
  assert.equal(name, 'A file');
  const isOverloaded = warnings.some((text) => text.includes('not sustained'));
  assert.ok(verified!.records % 3 === 0 && (isOverloaded || Math.abs(verified!.records - 3000) <= 3));
});

test('a round ends at the disk usage limit', async () => {
  const [produced] = (await reportOf(`produce -s ${server} ${brief} --seconds 600 --max-disk 4MB`)).measurements;
  // A round may use half of the limit, and its last request may exceed that by 1 MB.
  assert.ok(produced.verified!.records < 3100, `${produced.verified!.records} records of 1 kB`);
  assert.match(produced.warnings.join(), /Raise --max-disk/);
});

test('an SLO that cannot be met fails the run', async () => {
  const { code, stdout } = await bench(`latency --slo p50=0ms -s ${server} ${brief} --seconds 0.05 --no-out`);
  assert.equal(code, 1);
  assert.match(stdout, /^Failed: .* did not meet p50 ≤ 0 ms/m);
});

test('the search reports a rate that meets the SLO', async () => {
  const { measurements } = await reportOf(`latency --slo p99=10s -s ${server} ${brief} --seconds 2 --max-disk 2GB`);
  assert.equal(measurements.at(-1)!.name, 'Highest rate with p99 ≤ 10,000 ms');
});

test('two load generators with the same --start-at run concurrently, and their results merge', async (t) => {
  const files = ['a', 'b'].map((name) => join(tempDirFor(t), name));
  const start = new Date(Date.now() + 20_000).toISOString();
  const words = `latency --rate 500 -s ${server} ${brief} --seconds 3 --rounds 2 --start-at ${start}`;
  await Promise.all(files.map((out) => reportOf(`${words} --out ${out}`)));
  const { stdout } = await bench(`report ${files.map((out) => `${out}.json`).join(' ')} --merge --format json`);
  const [total] = parseReport(stdout, 'merged').measurements;
  assert.doesNotMatch(total.warnings.join(), /at the same time/);
  assert.ok(Math.abs(total.verified!.records - 6000) <= 4, `${total.verified!.records} records`);
});

test('the consumers detect a missing batch and a duplicate batch', async (t) => {
  const { topics, bootstrap, properties } = await targetFor(t);
  const topic = topics.newName();
  await topics.create([{ name: topic, partitions: 1, replicas: 1, configs: {} }], signal);
  const [partition] = await topics.open([topic], signal);
  const workload = { ...defaultWorkload, isIdempotent: false, producers: 1, batchBytes: 5200 };
  const times = { durationMs: 600_000, leadInMs: 0, graceMs: 0, lossTimeoutMs: 0 };
  // The consumer starts after the first batch of five records.
  const partitions = [{ ...partition, startOffset: partition.startOffset + 5 }];
  await generator.prepare({
    ...times,
    bootstrap,
    properties,
    workload,
    partitions,
    maxBytes: 15_000,
    isConcurrent: false,
  });
  assert.equal((await generator.produce()).records, 15);
  const fetched = [{ topicId: partition.topicId, partitions: [{ fetchOffset: 11n, partitionMaxBytes: 1e6 }] }];
  const { responses } = await client.call(apiKey.Fetch, { topics: fetched });
  const [records] = splitBatches(responses[0].partitions[0].records!);
  setBatchBaseOffset(records, 0, 0);
  const topicData = [{ topicId: partition.topicId, partitionData: [{ records }] }];
  await client.call(apiKey.Produce, { acks: -1, timeoutMs: 60_000, topicData });
  await generator.consume();
  const { lost, duplicates } = await generator.finish();
  assert.deepEqual({ lost, duplicates }, { lost: 5, duplicates: 5 });
});

/** Runs a round at 1,000 records/s, and injects the fault once the first record has been acknowledged. */
async function roundWith(t: TestContext, fault: () => Promise<void>) {
  const target = await targetFor(t);
  const topic = target.topics.newName();
  await target.topics.create([{ name: topic, partitions: 4, replicas: 1, configs: {} }], signal);
  const partitions = await target.topics.open([topic], signal);
  const { bootstrap, properties } = target;
  const times = { durationMs: 600_000, leadInMs: 0, graceMs: 600_000, lossTimeoutMs: 600_000 };
  const workload = { ...defaultWorkload, rate: 1000 };
  await generator.prepare({ ...times, bootstrap, properties, workload, partitions, maxBytes: 1e9, isConcurrent: true });
  const { produced } = generator.sample();
  const producing = generator.produce();
  await until(() => generator.sample().produced > produced);
  await fault();
  await generator.end();
  await producing;
  await generator.consume();
  return generator.finish();
}

test('a broker pause adds to the latency of every record that was scheduled during the pause', async (t) => {
  const { endToEndLatency } = await roundWith(t, async () => {
    process.kill(node.pid, 'SIGSTOP');
    await sleep(500).finally(() => process.kill(node.pid, 'SIGCONT'));
  });
  // A closed-loop benchmark would count only the 20 requests in flight.
  const late = Histogram.of(endToEndLatency.filter(([us]) => us > 200_000));
  assert.ok(late.count > 250, `${late.count} records`);
});

test('idempotent producers lose and duplicate nothing when the node is killed during a round', async (t) => {
  const { lost, duplicates, unsent, retriedBatches } = await roundWith(t, async () => {
    await node.kill();
    await node.restart();
  });
  assert.deepEqual([lost, duplicates, unsent, retriedBatches > 0], [0, 0, 0, true]);
});

test('a round with acks=0 continues until all its records have been consumed', async (t) => {
  const workload = { ...defaultWorkload, acks: 0, isIdempotent: false, replicas: 1 };
  const plan = { workload, isConcurrent: false, seconds: 0.05 };
  const { replicationSeconds, produce, consume } = await runRound(
    { generator, signal, tell() {} },
    await targetFor(t),
    plan,
  );
  assert.ok(replicationSeconds > 0 && consume.records === produce.records);
});

test('the bench asks before it saturates a cluster that has other topics, and keeps those topics', async (t) => {
  await client.admin.createTopic({ name: 'orders' });
  t.after(() => client.admin.deleteTopic('orders'));
  await until(async () => (await client.admin.topics()).join() === 'orders');
  const words = `claims --only latency -s ${server} ${brief} --no-out`;
  for (const input of ['', 'n\n']) {
    const { code, stdout, stderr } = await bench(words, input);
    assert.deepEqual([code, stdout], [1, '']);
    assert.match(stderr, /has 1 other topic, such as orders\..*\nNothing was measured/);
  }
  assert.match((await bench(words, 'y\n')).stdout, /Published by LinkedIn/);
  await until(async () => (await client.admin.topics()).join() === 'orders');
});

test('Ctrl-C deletes the topics of the run', async () => {
  await untilNoTopics();
  const words = `bench latency --rate 10 --seconds 600 --warm-up 0 --no-out -s ${server}`;
  const child = spawn(process.execPath, [launcher, ...words.split(' ')], { stdio: 'ignore' });
  killOnExit(child);
  await until(async () => (await client.admin.topics()).length > 0);
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'exit'), [130, null]);
  await untilNoTopics();
});

test('a cluster error is reported in one line, and leaves no topic behind', async () => {
  for (const [words, cause] of [
    ['--replicas 2', /2 replicas need more than the 1 broker/],
    ['--topic-config no.such=1', /INVALID_CONFIG/],
    ['--record-size 2MB', /MESSAGE_TOO_LARGE/],
    ['--start-at 2020-01-01T00:00:00Z', /within the next day/],
    ['--nodes 3', /--nodes cannot be used with --server/],
  ] as const) {
    const { code, stderr } = await bench(`produce ${words} -s ${server} ${brief} --no-out`);
    assert.equal(code, 1);
    assert.match(stderr.trimEnd().split('\n').at(-1)!, cause);
  }
  await untilNoTopics();
});

test('the partition count on an external cluster stops growing at the latency limit', async () => {
  const { measurements, warnings } = await reportOf(`partitions 100 --max-latency 0 -s ${server}`);
  assert.deepEqual(
    measurements.map(({ partitionCount }) => partitionCount),
    [20],
  );
  assert.match(warnings.join(), /reached a limit after 20 partitions/);
  await untilNoTopics();
});

test('a node with 20,000 partitions accepts records after a restart and after kill -9', async (t) => {
  const directory = tempDirFor(t);
  const { measurements } = await reportOf(`partitions 20000 --steps 2 --in-use 50 --dir ${directory}`);
  assert.deepEqual(
    measurements.map(({ partitionCount }) => partitionCount),
    [10_000, 20_000, 20_000],
  );
  assert.ok(summaryOf(measurements[2])['recovery after kill -9, until the partitions in use are served s'] > 0);
  assert.deepEqual(readdirSync(directory), []);
});

test('--written times the partitions in use and all others separately, and reads every record back', async () => {
  const idle = '--override millrace.partition.idle.ms=1000';
  const { measurements } = await reportOf(`partitions 120 --nodes 3 --steps 1 --in-use 9 --written ${idle}`);
  const { name, verified } = measurements.at(-1)!;
  const figures = summaryOf(measurements.at(-1)!);
  assert.match(name, /all partitions written$/);
  for (const event of ['its restart', 'its start after that']) {
    const inUse = figures[`${event}, until it is in the ISRs of the partitions in use s`];
    assert.ok(inUse > 0 && figures[`${event}, until it is in every ISR s`] >= inUse);
  }
  for (const event of ['restart', 'recovery after kill -9'])
    assert.ok(figures[`${event}, until all partitions are in sync s`] > 0);
  assert.ok(figures['first records in all other partitions s'] > 0 && figures['reading every record back s'] > 0);
  assert.ok(verified!.records > 120 && verified!.lost === 0);
});

test('the partition benchmark times broker failure, recovery and shutdown on three nodes', async () => {
  const { measurements } = await reportOf('partitions 30 3000 --nodes 3 --steps 1 --in-use 9 --reassign 10');
  const figures = summaryOf(measurements.at(-1)!);
  const [inIsr, leading] = ['is in every ISR', 'leads and serves again'].map(
    (end) => figures[`its restart, until it ${end} s`],
  );
  assert.ok(figures['kill -9 of a node, until its partitions in use are served s'] > 0 && leading > inIsr);
  assert.ok(figures['controlled shutdown of all nodes s'] > 0 && figures['bystander max during rejoin ms'] > 0);
});

const onLinux = { skip: process.platform !== 'linux' };

test('the partition stress test shows its steps and results, and warns of other programs', onLinux, async (t) => {
  // This process and its descendants do not count as other programs, so the benchmark runs as a sibling of the loop.
  const loop = spawn(process.execPath, ['-e', 'for (;;);']);
  killOnExit(loop);
  t.after(() => loop.kill('SIGKILL'));
  const words = 'bench partitions 4 --steps 1 --format json --no-out'.split(' ');
  const { code, stdout, stderr } = await runCommand(process.execPath, [launcher, ...words]);
  assert.equal(code, 0, stderr);
  assert.match(
    stderr,
    /Step 1 of 2: Growth.*\n.*creation so far[\s\S]*Step 2 of 2: .*first writes\n.*in use: [\d.]+ s\n/,
  );
  const { measurements } = parseReport(stdout, 'the output');
  const isWarned = measurements.map(({ warnings }) => warnings.some((text) => text.startsWith('other programs used')));
  assert.deepEqual(isWarned, [true, true]);
});
