import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pageOf } from '#bench/harness/results/page.ts';
import {
  type BenchReport,
  type Figures,
  otherProgramsWarning,
  saturatedGeneratorWarning,
} from '#bench/harness/results/report.ts';
import { busyCoresFigure, scalingCharts, scalingConclusions } from '#bench/harness/results/scaling.ts';
import { reportLines } from '#bench/harness/results/tables.ts';
import {
  defaultShardCounts,
  type ScalingFlags,
  scalingPlanOf,
  shardProperties,
  timingOfStep,
} from '#bench/harness/scenarios/scaling.ts';
import { sessionOptionsOf } from '#bench/harness/settings.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

const flags: ScalingFlags = { server: '', format: 'table', topicPrefix: 'test' };
const options = sessionOptionsOf({ flags, hasServer: false, defaults: { nodes: 3 } }, {});
const apache = { name: 'Apache Kafka', home: import.meta.dirname };

function step(cluster: string, shardCount: number, figures: Figures, warnings: string[] = []) {
  const rounds = [{ startedAtMs: 0, endedAtMs: 1, figures }];
  return { name: `${shardCount} shards`, cluster, workload: '', rounds, warnings, shardCount };
}

function reportOf(...measurements: ReturnType<typeof step>[]): BenchReport {
  const names = [...new Set(measurements.map(({ cluster }) => cluster))];
  const clusters = names.map((name) => ({ name, clusterId: '', brokers: 3 }));
  const header = { format: 1, version: '1', startedAt: '', generators: [] } as const;
  return { ...header, clusters, measurements, timelines: [], warnings: [], failures: [] };
}

test('the shards double up to the number of cores, which is always measured', () => {
  assert.deepEqual([1, 2, 6, 8].map(defaultShardCounts), [[1], [1, 2], [1, 2, 4, 6], [1, 2, 4, 8]]);
  assert.deepEqual(scalingPlanOf({ ...flags, shards: [4, 1, 4] }).shardCounts, [1, 4]);
});

test('the default steps fit into the memory that the nodes share, and too little memory is named', () => {
  const planOf = (more: Partial<ScalingFlags>, gigabytes: number) => {
    const { shardCounts, warnings } = scalingPlanOf({ ...flags, ...more }, 8, gigabytes * 2 ** 30);
    return [shardCounts, warnings];
  };
  const warning = 'This host has memory for only 4 shards on each node.';
  assert.deepEqual(planOf({}, 8), [[1, 2, 4, 8], []]);
  assert.deepEqual(planOf({}, 4), [[1, 2, 4], [warning]]);
  assert.deepEqual(planOf({ nodes: 1 }, 4), [[1, 2, 4, 8], []]);
  assert.deepEqual(planOf({ againstHome: '/opt/kafka' }, 7), [[1, 2, 4], [warning]]);
  assert.deepEqual(planOf({ shards: [6] }, 4), [[6], [warning]]);
  assert.deepEqual(planOf({ shards: [4] }, 4), [[4], []]);
});

test('the clients have several threads, and Apache Kafka keeps its default threads', () => {
  const { clusters, threads } = scalingPlanOf(flags).adjust({ ...options, clusters: [...options.clusters, apache] });
  assert.deepEqual(clusters, [{ name: 'Millrace', properties: shardProperties(1) }, apache]);
  assert.ok(threads >= 2);
});

test('options that would keep the shards from changing are refused', () => {
  const { adjust } = scalingPlanOf(flags);
  assert.throws(() => adjust({ ...options, nodeProperties: { 'num.io.threads': '8' } }), /use --shards/);
  assert.throws(() => adjust({ ...options, clusters: [apache] }), /needs Millrace/);
});

test('each cluster has a line, and an unknown CPU time is not drawn as zero', () => {
  const report = reportOf(step('a', 2, { 'MB/s': 20 }), step('a', 1, { 'MB/s': 10 }), step('b', 1, { 'MB/s': 5 }));
  const lines = scalingCharts(report)[0].lines.map(({ name, points }) => `${name} ${points.join(' ')}`);
  assert.deepEqual(lines, ['a 1,10 2,20', 'b 1,5']);
  assert.match(pageOf(report), /Throughput over shards/);
  assert.doesNotMatch(pageOf(report), /CPU time of the brokers over shards/);
  assert.match(reportLines(report).join('\n'), /^ {2}a +1 +10 {2}█{10} +-\n {2}a +2 +20 {2}█{20} +-$/m);
});

test('the terminal and the page say at which steps the clients or the cores were the limit', () => {
  const saturated = [`${saturatedGeneratorWarning} the rate.`];
  const report = reportOf(
    step('a', 1, { [busyCoresFigure]: 30 }),
    step('a', 2, { [busyCoresFigure]: 95 }),
    ...[4, 8].map((count) => step('a', count, { [busyCoresFigure]: 95 }, saturated)),
  );
  const [clients, cores, ...others] = scalingConclusions(report);
  assert.match(clients, /^The clients were the limit for a at 4 and 8 shards,/);
  assert.match(cores, /cores were the limit for a at 2 shards,/);
  assert.deepEqual(others, []);
  assert.ok(reportLines(report).includes(clients) && pageOf(report).includes(clients));
});

test('a step beside other programs does not pass for the limit of the brokers', () => {
  const busy = step('a', 1, { 'MB/s': 10, [busyCoresFigure]: 30 }, [`${otherProgramsWarning} 1.3 cores.`]);
  assert.match(reportLines(reportOf(busy)).join('\n'), /^ {2}a +1 +10 .* other programs$/m);
});

test('more replicas than nodes are refused before a node starts', () => {
  assert.throws(() => scalingPlanOf({ ...flags, nodes: 1, replicas: 2 }), /--replicas 2 needs as many --nodes/);
  assert.equal(scalingPlanOf({ ...flags, replicas: 3 }).workload.replicas, 3);
});

test('Apache Kafka warms up for a minute per node before the first step, unless the user says otherwise', () => {
  const timing = { seconds: 3, rounds: 5, warmUpSeconds: 15 };
  const options = { clusters: [{ name: 'Millrace' }, { name: 'Apache Kafka', home: '/opt/none' }], nodes: 3 };
  const secondsOf = (more: object, step: number, clusters = options.clusters) =>
    timingOfStep({ ...timing, ...more }, step, { ...options, clusters }).secondWarmUpSeconds;
  assert.deepEqual([secondsOf({}, 0), secondsOf({}, 1)], [180, undefined]);
  assert.deepEqual(
    [secondsOf({ secondWarmUpSeconds: 5 }, 0), secondsOf({ secondWarmUpSeconds: 5 }, 1)],
    [5, undefined],
  );
  assert.deepEqual([secondsOf({ warmUpSeconds: 0 }, 0), secondsOf({ warmUpSeconds: 300 }, 0)], [0, 300]);
  assert.equal(secondsOf({ secondWarmUpSeconds: 5 }, 1, [{ name: 'a' }, { name: 'b' }]), 5);
});
