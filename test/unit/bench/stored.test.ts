import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pageOf } from '#bench/harness/results/page.ts';
import { parseReport, readReport } from '#bench/harness/results/read-report.ts';
import { reportOfLines, type SideName, type SuiteLine } from '#bench/harness/results/suite-lines.ts';
import { tablesOf, warningsOf } from '#bench/harness/results/tables.ts';
import { comparedLines, storedLines } from '#bench/stored.ts';
import '../../support/nodes/no-cloud-credentials.ts';

const machine = { cpu: 'A CPU', cores: 2, memoryMb: 16_000, system: 'linux', node: 'v26' };
const full = [100, 102, 98, 101, 99, 103, 97];
const half = full.map((value) => value / 2);

function line(values: Partial<Record<SideName, number[]>>, workload = 'fetch', figure = 'MB/s'): SuiteLine {
  const rounds = Object.entries(values).flatMap(([side, all]) =>
    all.map((value) => ({ target: side as SideName, figures: { [figure]: value } })),
  );
  return { at: '2026-01-01', workload, commit: 'abc', machine, rounds };
}

function verdicts(before: SuiteLine[], after: SuiteLine[], isAbsolute = false): string[] {
  return tablesOf(comparedLines(before, after, isAbsolute)).flatMap((table) =>
    table.verdicts.map((each) => `${each.figure}: ${each.verdict}`),
  );
}

test('an equal slowdown of both brokers is not a change, unless absolute figures are compared', () => {
  const [before, after] = [full, half].map((values) => [line({ ours: values, peer: values })]);
  assert.deepEqual(verdicts(before, after), ['ratio to the peer in MB/s: same']);
  assert.deepEqual(verdicts(before, after, true), ['MB/s: worse']);
  for (const peer of [[], half.slice(1)])
    assert.deepEqual(verdicts(before, [line({ ours: half, peer })]), ['MB/s: worse']);
});

test("a workload missing from one run is reported, and the client's cost gets no verdict", () => {
  const client = line({ ours: full, peer: full }, 'fetch', 'client CPU s/GB');
  assert.deepEqual(verdicts([client], [client]), []);
  assert.deepEqual(comparedLines([client, line({ ours: full }, 'gone')], [client], false).warnings, [
    'gone: only before has it.',
  ]);
});

test('a report uses the latest result of a workload, and warns if Apache Kafka was not warmed up', () => {
  const newer = { ...line({ ours: full, peer: full }), at: '2027', stalled: line({ ours: [1] }).rounds };
  const report = reportOfLines([newer, line({ ours: [5] })]);
  assert.deepEqual(
    report.measurements.map(({ rounds }) => rounds.length),
    [8, 7],
  );
  assert.match(warningsOf(report).join(), /Apache Kafka: there was no warm-up/);
});

test('the results of earlier releases still load, and damaged lines are refused', () => {
  // The log has one line of each shape that a release has written.
  const paths = ['suite.jsonl', 'format-1.json'].map((name) =>
    join(import.meta.dirname, '../../golden/bench-results', name),
  );
  const workloads = storedLines([paths[0]]).map(({ workload }) => workload);
  assert.equal(workloads.length, 13);
  assert.ok(workloads.includes('authentication') && !workloads.includes('log-ins'));
  for (const path of paths) assert.match(pageOf(readReport(path)), /Millrace against Apache Kafka/);
  for (const text of ['', 'null', '{', '{"summary":{"ours":{}}}'])
    assert.throws(() => parseReport(text, 'a.jsonl'), /is not a result file/);
});
