import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pagePlanOf } from '../../../../bench/page-figures.ts';
import { renderHeadlines } from '../../../../tools/figures/headlines.ts';
import { freshFiles, withFigures } from '../../../../tools/figures/main.ts';
import { nameOf, renderOverview, renderProvenance, renderWeakSpots } from '../../../../tools/figures/overview.ts';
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
  assert.match(renderFigures([warm]), /- fetch: 7 rounds, brokers warm; /);
});

test('a row shows medians, quartiles, ratios, and where they come from', () => {
  const sink = { 'MB/s': spread(500) };
  const one = run('2026-01-02T03:04:05Z', 'produce-64k', 400);
  const counters = { producedBytes: 1000, copiedProduceBytes: 50 };
  const cold = { ...one, summary: { ...one.summary, sink }, counters };
  const text = renderFigures([cold]);
  assert.match(text, /\| 400 \(360–440\) \| 100 \(90–110\) \| 500 \(450–550\) \| {2}\| 80 % \| 4× \|\n/);
  assert.match(renderFigures([warmed(cold)]), /\(450–550\) \| \*\*4×\*\* \| 80 % \| 9× \|\n/);
  assert.match(text, /produce-64k: 7 rounds; 2026-01-02; commit abc; A CPU × 2, 16 GB, linux, Node v26; 0\.05 bytes/);
});

test('of what was fetched the copied bytes are those of fetches, whichever sink stood beside', () => {
  const counters = { producedBytes: 1000, copiedProduceBytes: 50, fetchedBytes: 1000, copiedFetchBytes: 20 };
  for (const workload of ['fetch', 'fetch sink=stores']) {
    const text = renderFigures([{ ...run('2026-01-02T03:04:05Z', workload, 400), counters }]);
    assert.match(text, /; 0\.02 bytes copied a byte/, workload);
  }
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

test('the headlines are rounded ratios to Apache Kafka, and only of what was measured beside it when it was warm', () => {
  const flags = { warmSeconds: 60 };
  const alone = { ...run('2026-01-02', 'produce-1', 1), flags, summary: { ours: { 'requests/s': spread(5) } } };
  assert.equal(
    renderHeadlines([{ ...run('2026-01-02', 'produce-64k', 1234), flags }, alone]),
    '- 12 × the throughput with batches of 64 KB',
  );
  assert.equal(renderHeadlines([alone]), noResults);
  assert.equal(renderHeadlines([run('2026-01-02', 'produce-64k', 1234)]), noResults);
  const java = (workload: string, ours: number): Run => ({
    ...run('2026-01-02', workload, 1),
    flags,
    summary: { ours: { 'records/s': spread(ours) }, peer: { 'records/s': spread(100) } },
  });
  const limited = "× the throughput where Apache Kafka's own Java clients are the limit";
  assert.equal(renderHeadlines([java('java-produce', 118), java('java-fetch', 102)]), `- 1.0 to 1.2 ${limited}`);
  assert.equal(renderHeadlines([java('java-produce', 102), java('java-fetch', 102)]), `- 1.0 ${limited}`);
});

test('a round that stalled does not cost a run its place', () => {
  const stalled = [{ target: 'peer', round: 2, hasStalled: true, figures: {} }] as const;
  const newer = { ...run('2026-01-02', 'fetch', 2, 6), stalled };
  assert.equal(newestRuns([run('2026-01-01', 'fetch', 1), newer]).get('fetch'), newer);
});

test('the overview has each aim beside its figure, and a cold ratio neither meets an aim nor gets a bar', () => {
  const doubts = ['other programs used 1 cores'];
  const runs = [
    warmed(run('2026', 'produce-64k', 400)),
    { ...warmed(run('2026', 'produce-1m', 90)), doubts },
    run('2026', 'cluster-produce-64k', 110),
  ];
  const lines = renderOverview(runs).split('\n');
  for (const line of [
    '| 64 KB batches, MB/s | 400 | 100 | **4×** | 9× | 3.5×, met | `produce-64k` |',
    '| 1 MB batches, MB/s | 90 | 100 | **0.9×** † | 9× | 1.5×, missed | `produce-1m` |',
    '| 1 MB batches on a disk, MB/s |  |  | not measured |  | 1.5× | `"produce-1m disk"` |',
    '| three nodes, acks=all, 64 KB, MB/s | 110 | 100 | only cold | 1.1× | 3× | `cluster-produce-64k` |',
  ]) {
    assert.ok(lines.includes(line), `${line} is not in\n${lines.join('\n')}`);
  }
  assert.match(
    renderWeakSpots(runs),
    /or better\*\* in: 1 MB batches \(0\.9×\)\. .* in: three nodes.*\(1\.1×, cold\)\.$/,
  );
  assert.match(renderProvenance(runs), /^- A CPU × 2.*\n- † produce-1m: other programs used 1 cores\.$/);
  const chart = overviewChart('throughput', runs);
  assert.match(chart, />64 KB batches<[\s\S]*>1 MB batches</);
  assert.doesNotMatch(chart, /three nodes|NaN/);
});

test('one command measures exactly the figures of the overview, in at most 75 minutes', () => {
  const { nodes, clusters } = pagePlanOf([])!;
  const steps = [...nodes, ...clusters];
  const shown = new Set(overviewRows.map((row) => nameOf(row).replaceAll(/[`"]/g, '')).filter((name) => name !== ''));
  assert.deepEqual(steps.map(({ name }) => name).sort(), [...shown].sort());
  assert.ok(steps.every(({ options }) => options.warmSeconds === 60));
  assert.ok(steps.reduce((sum, { seconds }) => sum + seconds, 0) <= 75 * 60);
});
