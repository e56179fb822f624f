import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pagePlanOf } from '../../../../bench/page-figures.ts';
import { renderHeadlines } from '../../../../tools/figures/headlines.ts';
import { freshFiles, withFigures } from '../../../../tools/figures/main.ts';
import { renderOverview, renderWeakSpots } from '../../../../tools/figures/overview.ts';
import { overviewChart } from '../../../../tools/figures/overview-charts.ts';
import { overviewRows } from '../../../../tools/figures/overview-rows.ts';
import { noResults, renderFigures } from '../../../../tools/figures/render.ts';
import { newestRuns, parseRuns, type Run, readRuns } from '../../../../tools/figures/runs.ts';
import { readSource } from '../../../../tools/source-files.ts';

const spread = (median: number, rounds = 7) => ({ median, low: median * 0.9, high: median * 1.1, rounds });
const machine = { cpu: 'A CPU', cores: 2, memoryMb: 16_000, system: 'linux', node: 'v26' };

function run(at: string, workload: string, ours: number, rounds = 7): Run {
  const summary = { ours: { 'MB/s': spread(ours, rounds) }, peer: { 'MB/s': spread(100, rounds) } };
  return { at, workload, commit: 'abc', dirty: false, machine, summary };
}

/** At first contact ours was nine times as fast. */
function warmed(one: Run): Run {
  const side = (speed: number) => ({ seconds: 60, isSteady: true, cold: { 'MB/s': speed } });
  return { ...one, warmth: { ours: side(90), peer: side(10) } };
}

test('the figures on the pages are those of the newest results', () => {
  for (const [file, fresh] of freshFiles(readRuns())) {
    assert.equal(readSource(file), fresh, 'run `node tools/figures/main.ts`');
  }
});

test('without results the page says how to get some', () => {
  assert.equal(renderFigures([]), noResults);
  assert.equal(renderFigures([{ ...run('2026', 'fetch', 1), summary: {} }]), noResults);
});

test('the newest run of enough rounds stands for its workload', () => {
  const runs = [
    run('2026-01-02', 'fetch', 2),
    run('2026-01-03', 'fetch', 3, 1),
    run('2026-01-01', 'fetch', 1),
    run('2026-01-01', 'produce-1m', 4, 1),
  ];
  const newest = newestRuns(parseRuns(`${runs.map((one) => JSON.stringify(one)).join('\n')}\n`));
  assert.equal(newest.get('fetch')!.at, '2026-01-02');
  assert.equal(newest.get('produce-1m')!.at, '2026-01-01');
});

test('a run with warm brokers stands before newer ones without', () => {
  const warm = { ...run('2026-01-01', 'fetch', 1), flags: { warmSeconds: 60 } };
  const newest = newestRuns([warm, run('2026-01-02', 'fetch', 2)]);
  assert.equal(newest.get('fetch'), warm);
  assert.match(renderFigures([warm]), /^\| fetch, .* \| 1 \(0\.9–1\.1\) \|.* \*\*0\.01×\*\* /m);
});

test('a row shows medians, quartiles, ratios and its machine', () => {
  const sink = { 'MB/s': spread(500) };
  const one = run('2026-01-02T03:04:05Z', 'produce-64k', 400);
  const cold = { ...one, summary: { ...one.summary, sink } };
  const elsewhere = { ...run('2026', 'fetch', 1), machine: { ...machine, cpu: 'Another CPU' }, doubts: ['unsteady'] };
  const text = renderFigures([cold, elsewhere]);
  assert.match(text, /\| 400 \(360–440\) \| 100 \(90–110\) \| 500 \(450–550\) \| {2}\| 80 % \| 4× \| A \|\n/);
  assert.match(renderFigures([warmed(cold)]), /\(450–550\) \| \*\*4×\*\* \| 80 % \| 9× \| A \|\n/);
  assert.match(text, /^\| fetch, .* \| B † \|$/m);
  assert.match(text, /^- A: A CPU × 2, 16 GB, linux, Node v26\.\n- B: Another CPU × 2/m);
});

test('a claim stands on the page only where both brokers were warm', () => {
  const summary = { ours: { 'requests/s': spread(400) }, peer: { 'requests/s': spread(100) } };
  const [inMemory, onDisk] = ['claim flush', 'claim flush disk'].map((name) => ({ ...run('2026', name, 1), summary }));
  const other = run('2026', 'fetch', 1);
  assert.doesNotMatch(renderFigures([other, inMemory, onDisk]), /Published claims/);
  assert.match(renderFigures([other, warmed(inMemory), onDisk]), /\| 400 \| 100 \| \*\*4×\*\* \| {2}\|/);
});

test('a page without markers is refused', () => {
  assert.throws(() => withFigures('no markers', 'figures', 'x'));
});

test('the README shows both values, and only comparisons with a warm Apache Kafka', () => {
  const rowsOf = (runs: Run[]): string[] => renderHeadlines(runs).split('\n').slice(2);
  const fast = warmed(run('2026', 'produce-64k', 1234));
  const alone = { ...warmed(run('2026', 'produce-1', 1)), summary: { ours: { 'requests/s': spread(5) } } };
  assert.deepEqual(rowsOf([fast, alone]), ['| Produce, 64 KB batches (MB/s) | 1 | 1,234 | 100 | 12.3× better |']);
  assert.match(rowsOf([{ ...fast, machine: { ...machine, cores: 8 } }])[0], /\| ≤ 7 \|/);
  assert.equal(renderHeadlines([alone]), noResults);
  assert.equal(renderHeadlines([run('2026', 'produce-64k', 1234)]), noResults);
  const start = {
    ...fast,
    workload: 'start',
    summary: { ours: { 'warm ms': spread(50) }, peer: { 'warm ms': spread(100) } },
  };
  assert.deepEqual(rowsOf([start]), ['| Startup time (ms) | 1 | 50 | 100 | 2.0× better |']);
});

test('the README includes the worst result, even if it is not a headline', () => {
  const withLargeBatches = (speed: number): string =>
    renderHeadlines([warmed(run('2026', 'produce-64k', 400)), warmed(run('2026', 'produce-1m', speed))]);
  assert.match(withLargeBatches(50), /1 MB batches \(MB\/s\) \| 1 \| 50 \| 100 \| 2\.0× worse/);
  assert.doesNotMatch(withLargeBatches(500), /1 MB/);
});

test('a round that stalled does not cost a run its place', () => {
  const stalled = [{ target: 'peer', round: 2, hasStalled: true, figures: {} }] as const;
  const newer = { ...run('2026-01-02', 'fetch', 2, 6), stalled };
  assert.equal(newestRuns([run('2026-01-01', 'fetch', 1), newer]).get('fetch'), newer);
});

test('a cold comparison gets neither a verdict nor a bar in the overview', () => {
  const doubts = ['other programs used 1 cores'];
  const runs = [
    warmed(run('2026', 'produce-64k', 400)),
    { ...warmed(run('2026', 'produce-1m', 90)), doubts },
    run('2026', 'cluster-produce-64k', 110),
  ];
  const lines = renderOverview(runs).split('\n');
  for (const line of [
    '| Produce, 64 KB batches (MB/s) | 400 | 100 | 4.0× better | A |',
    '| Produce, 1 MB batches (MB/s) | 90 | 100 | 1.1× worse | A † |',
    '| Produce, 1 MB batches, on disk (MB/s) |  |  | not measured |  |',
    '| Produce, three replicas (MB/s) | 110 | 100 | measured cold only | A |',
  ]) {
    assert.ok(lines.includes(line), `${line} is not in\n${lines.join('\n')}`);
  }
  assert.match(renderWeakSpots(runs), /or better\*\* in: Produce, 1 MB batches\. .* in: Produce, three replicas\.$/);
  const chart = overviewChart('throughput', runs);
  assert.match(chart, />Produce, 64 KB batches<[\s\S]*>Produce, 1 MB batches</);
  assert.doesNotMatch(chart, /three replicas|NaN/);
});

test('one command measures exactly the figures of the overview, in at most 75 minutes', () => {
  const { nodes, clusters } = pagePlanOf([])!;
  const steps = [...nodes, ...clusters];
  const names = overviewRows.map(({ workload }) => workload.replace(' sink=stores', ''));
  const shown = new Set(names.filter((name) => !name.startsWith('openmessaging')));
  assert.deepEqual(steps.map(({ name }) => name).sort(), [...shown].sort());
  assert.ok(steps.every(({ options }) => options.warmSeconds === 60));
  assert.ok(steps.reduce((sum, { seconds }) => sum + seconds, 0) <= 75 * 60);
});

test('results of the workload log-ins count as those of authentication', () => {
  const lines = ['log-ins', 'authentication'].map((name) => JSON.stringify(run('2026-01-02', name, 1)));
  assert.deepEqual(
    parseRuns(lines.join('\n')).map(({ workload }) => workload),
    ['authentication', 'authentication'],
  );
});
