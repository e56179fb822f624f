import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BenchReport, costlyGeneratorWarning } from '#bench/harness/results/report.ts';
import { unsustainedWarning } from '#bench/harness/scenarios/figures.ts';
import { publishedRuns } from '#bench/published/runs.ts';
import { freshFiles, withFigures } from '#tools/figures/main.ts';
import { everydayRows, kafkaRows, mirrorRows, queueRows, scalingRows } from '#tools/figures/rows.ts';
import { renderHeadlines, renderResults } from '#tools/figures/tables.ts';
import { readSource } from '#tools/source-files.ts';
import fc from '../../../support/samples/fast-check.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

const runs = [...new Set(kafkaRows.map(({ run }) => run))];
const pageOf = (...reports: [string, BenchReport][]) => renderResults(kafkaRows, new Map(reports), 'Apache Kafka');

/** Every figure of the run is `ours` for Millrace, and 100 for Apache Kafka. */
function stored(
  run: string,
  ours: number,
  { commit = 'a', seconds = 200, warnings = [] as string[] } = {},
): [string, BenchReport] {
  const clusters = ['Millrace', 'Apache Kafka'].map((name) => ({
    name,
    clusterId: '',
    brokers: 1,
    setup: 'logs on ext4',
  }));
  const byName = Map.groupBy(
    kafkaRows.filter((row) => row.run === run),
    ({ measurement }) => measurement,
  );
  const measurements = [...byName].flatMap(([name, rows]) =>
    clusters.map(({ name: cluster }, index) => {
      const isSearched = rows[0].maxP99Ms !== undefined;
      const figures = Object.fromEntries(rows.map(({ figure }) => [figure, index === 0 ? ours : 100]));
      const rounds = Array(5).fill({ startedAtMs: 0, endedAtMs: 0, figures });
      return { name, cluster, workload: '', rounds, warnings, isSearched, warmUp: { seconds, isSteady: true } };
    }),
  );
  const origin = { format: 1, version: '1', commit, startedAt: `2027 ${commit}`, generators: ['a host'] } as const;
  return [run, { ...origin, clusters, measurements, timelines: [], warnings: [], failures: [] }];
}

const cellsOf = (line: string): string[] => line.slice(2, -2).split(' | ');

/** The README's row must have the label, unit, values, verdict and remarks of a row of the results page. */
function assertIsShortFormOf(line: string, page: readonly string[]): void {
  const [label, ...cells] = cellsOf(line);
  const detailed = page.find((each) => each.startsWith(`| ${label} (`));
  assert.ok(detailed !== undefined, line);
  const [fullLabel, ours, peer, verdict] = cellsOf(detailed);
  const unit = fullLabel.slice(label.length + 2, -1);
  const values = [ours, peer].map((value) => value.replace(/^[\d.,]+/, `$& ${unit}`));
  const short = verdict
    .replace(/^about .*?\)|^within noise/, 'about the same')
    .replace(/ \(.*?\)/, '')
    .replace(/^inconclusive/, Number(ours) < Number(peer) ? 'possibly worse' : 'possibly better');
  const factor = /^[\d.–]+(?=×)/;
  assert.deepEqual(cells.with(2, cells[2].replace(factor, '')), [...values, short.replace(factor, '')]);
  if (!factor.test(short)) return;
  const quotient = Math.max(Number(ours) / Number(peer), Number(peer) / Number(ours));
  const shown = factor.exec(cells[2])![0].split('–').map(Number);
  const shows = (value: number, margin: number) => shown.some((each) => Math.abs(each / value - 1) < margin);
  assert.ok(shows(quotient, 0.05), line);
  assert.ok(shows(Number.parseFloat(short), 0.15), `${line} contradicts ${detailed}`);
}

test('the figures in the docs match the stored results', () => {
  for (const [path, text] of freshFiles())
    assert.equal(readSource(path), text, `${path}: run node tools/figures/main.ts`);
  assert.throws(() => withFigures('no markers', 'figures', ''), /no markers/);
});

test('table rows and benchmark runs match, and the default runs take two hours, or about 100 minutes for one table', () => {
  assert.deepEqual(
    new Set([...kafkaRows, ...queueRows, ...mirrorRows, ...everydayRows, ...scalingRows].map(({ run }) => run)),
    new Set(publishedRuns.map(({ name }) => name)),
  );
  assert.ok(
    publishedRuns.filter(({ isOnRequest }) => !isOnRequest).reduce((sum, { minutes }) => sum + minutes, 0) <= 116,
  );
  for (const rows of [kafkaRows, queueRows, mirrorRows, everydayRows, scalingRows]) {
    const ofTable = publishedRuns.filter(({ name }) => rows.some(({ run }) => run === name));
    assert.ok(ofTable.reduce((sum, { minutes }) => sum + minutes, 0) <= 105);
  }
});

test("the README's figures match the full results page, in both languages", () => {
  fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.constantFrom(...runs), fc.integer({ min: 1, max: 500 }), fc.subarray(['noisy']))),
      (all) => {
        const reports = all.map(([run, ours, warnings]) => stored(run, ours, { warnings }));
        const [english, chinese] = (['english', 'chinese'] as const).map((each) =>
          renderHeadlines(new Map(reports), each),
        );
        const page = pageOf(...reports).split('\n');
        const [, , ...lines] = english.split('\n');
        for (const line of lines) {
          if (line.startsWith('|')) assertIsShortFormOf(line, page);
          else assert.ok(line.startsWith('†') || page.includes(line), line);
        }
        assert.deepEqual(chinese.match(/\d+|†/g)!.sort(), english.match(/\d+|†/g)!.sort());
        const missing = kafkaRows.filter((row) => !all.some(([run]) => run === row.run));
        assert.equal(page.filter((line) => /^\|[^|]+\| not measured \|/.test(line)).length, missing.length);
        assert.equal(page.filter((line) => line.startsWith('|')).length, 2 + kafkaRows.length);
        assert.match(english, /^\| Fleet/m);
        assert.ok(english.match(/^\|/gm)!.length <= 2 + 8, english);
      },
    ),
    { numRuns: 40 },
  );
});

test('the README has eight rows: the keyed load first, and the worst with its mark, even if it is no headline', () => {
  const reports = new Map([
    ...runs.map((run) => stored(run, 80)),
    stored('java-producer', 50, { warnings: ['noisy'] }),
  ]);
  const lines = renderHeadlines(reports, 'english').match(/^\|.*/gm)!.slice(2);
  assert.equal(lines.length, 8);
  assert.match(
    lines.join('\n'),
    /^\| Keyed.*CPU.*\n\| Keyed.*throughput.*\| Java producer[^\n]* 50 records\/s \| 100 records\/s \| 2\.0× worse † \|\n/s,
  );
});

test('the worst result may be a stall that the ratio over the pairs of rounds hardly shows', () => {
  const [run, report] = stored('latency', 100);
  const [ours, peer] = report.measurements;
  const bucketsOf = (lastMs: number) => [
    [100_000, 4],
    [1000 * lastMs, 1],
  ];
  const stalled = {
    ...ours,
    rounds: ours.rounds.with(4, { ...ours.rounds[4], figures: { 'p50 ms': 100, 'p99 ms': 1000 } }),
    latency: { endToEnd: bucketsOf(1000), produce: bucketsOf(1000) },
  };
  const reports = new Map([stored('java-producer', 50), [run, { ...report, measurements: [stalled, peer] }]]);
  assert.match(pageOf(...reports), /^\| Latency.*p99.* \| about 1\.6× worse/m);
  assert.match(renderHeadlines(reports, 'english'), /^\| Latency.*p99 \| [\d,]+ ms \| 100 ms \| possibly worse \|$/m);
  assert.match(renderHeadlines(reports, 'chinese'), /^\| 延迟.*p99 \| [\d,]+ ms \| 100 ms \| 可能落后 \|$/m);
});

test("the README shows both the quotient of a row's values and the ratio over its rounds, if they differ", () => {
  const [run, report] = stored('start', 10);
  const [ours, peer] = report.measurements;
  const rounds = [10, 10, 10, 20, 20].map((ms) => ({ ...ours.rounds[0], figures: { 'warm ms': ms } }));
  const reports = new Map([[run, { ...report, measurements: [{ ...ours, rounds }, peer] }]]);
  assert.match(pageOf(...reports), /^\| Startup.* \| 10 \| 100 \| 7\.6× better \(/m);
  assert.match(renderHeadlines(reports, 'english'), /^\| Startup.* \| 10 ms \| 100 ms \| 7\.6–10× better \|$/m);
});

test('the first row counts CPU time per record, and names a broker that did not sustain its rate', () => {
  const [run, report] = stored('keyed', 50);
  const measurements = report.measurements.with(1, { ...report.measurements[1], warnings: [unsustainedWarning] });
  const [, , first, second] = renderHeadlines(new Map([[run, { ...report, measurements }]]), 'english').split('\n');
  assert.match(
    first,
    /5,000\/s: CPU time \| 50 µs\/record \|.* 2\.0× better; Apache Kafka did not sustain the rate † \|$/,
  );
  assert.doesNotMatch(second, /sustain/);
});

test('results of several commits are refused, and Apache Kafka without a warm-up gets no verdict', () => {
  assert.throws(() => pageOf(stored('start', 10), stored('fleet', 10, { commit: 'b' })), /start: a on.*fleet: b on/s);
  assert.match(
    pageOf(stored('fleet', 10, { seconds: 60 })),
    /^\| Fleet.* 10 \| 100 \| +† \|$[\s\S]*less than its 180 s/m,
  );
});

test('a row says so if the generator was its limit', () => {
  const page = pageOf(stored('produce', 100, { warnings: [costlyGeneratorWarning] }));
  assert.match(page, /^\| Produce.*; limited by the generator \|$/m);
});

test('a search that contradicts a fixed rate is withheld, and the page says why', () => {
  const pageWith = (found: number) => {
    const [run, report] = stored('fleet', 10);
    const figures = [{ 'records/s': 300, 'p99 ms': 44 }, { 'records/s': 3000, 'p99 ms': 900 }, { 'records/s': found }];
    const measurements = report.measurements.map((each, index) => {
      return { ...each, rounds: each.rounds.map((round) => ({ ...round, figures: figures[index >> 1] })) };
    });
    return pageOf([run, { ...report, measurements }]);
  };
  for (const found of [300, 2900]) assert.doesNotMatch(pageWith(found), /withheld/);
  assert.match(pageWith(205), /50 ms.* \| +\| +\| withheld.*contradicts its p99 of 44 ms at 300 records/s);
  assert.match(pageWith(4000), /50 ms.* \| +\| +\| withheld.*contradicts its p99 of 900 ms at 3,000 records/s);
});
