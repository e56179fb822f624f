import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BenchReport, costlyGeneratorWarning, type Measurement } from '#bench/harness/results/report.ts';
import { unsustainedWarning } from '#bench/harness/scenarios/figures.ts';
import { publishedRuns, readPublished } from '#bench/published/runs.ts';
import { conclusionOf, contradictions, renderConclusions, renderEvidence } from '#tools/figures/conclusions.ts';
import { renderCoresChart } from '#tools/figures/cores-chart.ts';
import { renderHeadlines } from '#tools/figures/headlines.ts';
import { freshFiles, withFigures } from '#tools/figures/main.ts';
import { resultsOf } from '#tools/figures/results.ts';
import { anyRate, resultTables } from '#tools/figures/rows.ts';
import { renderResults } from '#tools/figures/tables.ts';
import { listFiles, readSource } from '#tools/source-files.ts';
import fc from '../../../support/samples/fast-check.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

type Stored = [string, BenchReport];

const allRows = resultTables.flatMap(({ rows }) => rows);
const runs = [...new Set(allRows.map(({ run }) => run))];
const detailsOf = (...reports: Stored[]) =>
  resultTables.map((table) => renderResults(table, new Map(reports), (each) => !conclusionOf(each))).join('\n');
/** Both results pages. */
const pageOf = (...reports: Stored[]) => `${renderEvidence(new Map(reports))}\n${detailsOf(...reports)}`;
const readmeOf = (...reports: Stored[]) => renderHeadlines(new Map(reports), 'english');
const worstOf = (...reports: Stored[]) =>
  readmeOf(...reports)
    .split('\n')
    .at(-1)!;
const cellsOf = (line: string): string[] => line.slice(2, -2).split(' | ');

/** Every figure of the run is `ours` for Millrace, and 100 for the peer. A list has a value for each round. */
function stored(
  run: string,
  ours: number | number[],
  { commit = 'a', seconds = 300, warnings = [] as string[] } = {},
): Stored {
  const clusters = ['Millrace', 'Apache Kafka'].map((name) => ({ name, clusterId: '', brokers: 1, setup: 'ext4' }));
  const own = Array.isArray(ours) ? ours : Array<number>(5).fill(ours);
  const byName = Map.groupBy(
    allRows.filter((row) => row.run === run),
    ({ measurement }) => measurement.replace(anyRate, '1,234 records/s'),
  );
  const measurements = [...byName].flatMap(([name, rows]) =>
    clusters.map(({ name: cluster }, index) => {
      const rounds = own.map((value) => {
        const figures = Object.fromEntries(rows.map(({ figure }) => [figure, index === 0 ? value : 100]));
        return { startedAtMs: 0, endedAtMs: 0, figures };
      });
      const warmUp = { seconds, isSteady: true };
      return { name, cluster, workload: '', rounds, warnings, isPaired: true, warmUp, pooled: rounds[0].figures };
    }),
  );
  const origin = { format: 1, version: '1', commit, startedAt: `2027 ${commit}`, generators: ['a host'] } as const;
  return [run, { ...origin, clusters, measurements, timelines: [], warnings: [], failures: [] }];
}

function changed([run, report]: Stored, cluster: string, change: Partial<Measurement>): Stored {
  const measurements = report.measurements.map((each) => (each.cluster === cluster ? { ...each, ...change } : each));
  return [run, { ...report, measurements }];
}

/** A fifth of Millrace's records took a second. */
function stalled(report: Stored): Stored {
  const buckets: [number, number][] = [
    [100_000, 4],
    [1_000_000, 1],
  ];
  return changed(report, 'Millrace', { latency: { endToEnd: buckets, produce: buckets } });
}

/** A row of the README has the cells of a row of the results page, and its factor is the quotient of its numbers. */
function assertIsShortFormOf(line: string, page: readonly string[]): void {
  const plain = (text: string) => text.replace(/\*\*.*\*\* | \((BullMQ|MirrorMaker 2|pooled [^)]*)\)/g, '');
  const [label, ours, peer, verdict] = cellsOf(plain(line));
  const detailed = page.find((each) => plain(each).startsWith(`| ${label} | ${ours} | ${peer} |`));
  assert.ok(detailed !== undefined, line);
  assert.match(verdict, /^([\d.]+× (better|worse)|equal|inconclusive|not compared)( †)?$/);
  if (verdict === 'not compared') assert.match(peer, /not measured|Confluent/);
  else assert.equal(cellsOf(detailed)[3], verdict);
  if (!verdict.includes('×')) return;
  const quotient = Number.parseFloat(ours) / Number.parseFloat(peer);
  assert.ok(Math.abs(Number.parseFloat(verdict) / Math.max(quotient, 1 / quotient) - 1) < 0.06, line);
}

test('the figures in the docs match the stored results', () => {
  for (const [path, text] of freshFiles())
    assert.equal(readSource(path), text, `${path}: run node tools/figures/main.ts`);
  assert.throws(() => withFigures('no markers', 'figures', ''), /no markers/);
});

test('results/ has only what the results page cites', () => {
  const page = readSource('docs/reference/performance.md') + readSource('docs/reference/measurements.md');
  const files = listFiles().filter((path) => path.startsWith('results/'));
  const isCited = (path: string): boolean => {
    const name = /^results\/published\/([\w-]+)\.(json|svg)$/.exec(path)?.[1];
    return page.includes(`\n- \`${name}\`: `) || page.includes(`/results/published/${name}.svg)`);
  };
  assert.ok(files.length > 0);
  assert.deepEqual(
    files.filter((path) => !isCited(path)),
    [],
  );
});

test('table rows and benchmark runs match, and the default runs take at most 110 minutes', () => {
  assert.deepEqual(new Set(runs), new Set(publishedRuns.map(({ name }) => name)));
  const usual = publishedRuns.filter(({ isOnRequest }) => !isOnRequest);
  assert.ok(usual.reduce((sum, { minutes }) => sum + minutes, 0) <= 110);
});

test('no row compares CPU time at a fixed rate', () => {
  const cpuRows = allRows.filter(({ figure }) => figure.includes('CPU'));
  assert.ok(cpuRows.length > 0);
  assert.deepEqual(
    resultsOf(cpuRows, readPublished()).filter(({ row, condition }) => condition || row.measurement.includes(anyRate)),
    [],
  );
});

test("the README's rows match the results page, in both languages", () => {
  const rounds = fc
    .tuple(fc.integer({ min: 2, max: 400 }), fc.array(fc.integer({ min: 8, max: 14 }), { minLength: 6, maxLength: 6 }))
    .map(([level, tenths]) => tenths.map((each) => (level * each) / 10));
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.constantFrom(...runs), rounds, fc.subarray(['noisy']))), (all) => {
      // Only Millrace is measured with millions of partitions.
      const paired = all.filter(([run]) => !run.startsWith('partitions'));
      const reports = paired.map(([run, ours, warnings]) => stored(run, ours, { warnings }));
      const [english, chinese] = [readmeOf(...reports), renderHeadlines(new Map(reports), 'chinese')];
      const page = pageOf(...reports).split('\n');
      const lines = english.split('\n').slice(2);
      assert.ok(lines.length === 10 || lines.length === 11, english);
      for (const line of lines) assertIsShortFormOf(line, page);
      assert.deepEqual(chinese.match(/\d+/g)!.sort(), english.match(/\d+/g)!.sort());
      const missing = allRows.filter((row) => !paired.some(([run]) => run === row.run));
      assert.equal(page.filter((line) => /^\|[^|]+\| not measured \|/.test(line)).length, missing.length);
      assert.equal(page.filter((line) => /^\| (?!workload |--- )/.test(line)).length, allRows.length);
    }),
    { numRuns: 40 },
  );
});

test('any row may become the worst, so each has the same numbers in both languages', () => {
  for (const { workload, quantity } of allRows) {
    const [english, chinese] = (['english', 'chinese'] as const).map((each) => `${workload[each]} ${quantity[each]}`);
    assert.match(chinese, /\p{Script=Han}/u);
    assert.deepEqual(chinese.match(/\d+/g)?.sort(), english.match(/\d+/g)?.sort(), english);
  }
});

test('the factor on both pages is the quotient of the medians, even if the pairs of rounds give another', () => {
  const report = stored('start', [10, 10, 10, 20, 20]);
  assert.match(pageOf(report), /^\| Startup.* \| 10 ms \| 100 ms \| 10× better \| 3\.5–17 \|$/m);
  assert.match(worstOf(report), /Startup.* \| 10 ms \| 100 ms \| 10× better \|$/);
});

test('an undecided difference is inconclusive on both pages, and latencies are in milliseconds', () => {
  const report = stored('connections', [20, 50, 50, 200, 300]);
  const row = /5,000 clients: produce latency, median of the rounds' p99 \| 0\.05 ms \| 0\.1 ms \| inconclusive \|/;
  assert.match(pageOf(report), row);
  assert.match(readmeOf(stored('latency', [20, 50, 50, 200, 300])), /One node.*p99 .* \| inconclusive \|/);
});

test('rounds that exclude a large difference are equal, in both languages', () => {
  const report = stored('latency', [99, 100, 101, 100, 102]);
  for (const text of [pageOf(report), readmeOf(report)]) assert.match(text, /One node.*p99 .* \| equal \|/);
  assert.match(renderHeadlines(new Map([report]), 'chinese'), /持平/);
  assert.doesNotMatch(renderHeadlines(new Map([stored('latency', [20, 50, 50, 200, 300])]), 'chinese'), /持平/);
});

test('every row of an emulated run says so, also as the worst row of the README', () => {
  const emulated = allRows.filter(({ run }) => publishedRuns.find(({ name }) => name === run)?.isEmulated);
  assert.equal(emulated.length, 6);
  for (const { workload } of emulated) assert.match(workload.english, /emulated, logs in memory/);
  assert.match(worstOf(stored('hosts', 50)), /2 cores \(emulated, logs in memory\): throughput .* 2\.0× worse/);
});

test("Confluent's figure is named as such, and has no factor", () => {
  const [run, report] = stored('partitions-3', 20);
  const measurements = [{ ...report.measurements[0], workload: '7,000 of 2,000,000 partitions in use' }];
  const alone: Stored = [run, { ...report, measurements }];
  const workload = '2,000,000 partitions, 3 replicas, only 7,000 with records';
  assert.deepEqual(pageOf(alone).match(/.*Confluent.*/g), [
    `| ${workload}: controlled shutdown | 20 s | 32 s (published by Confluent) |  |  |`,
    `| ${workload}: failover of all partitions | 20 s | 37 s (published by Confluent) |  |  |`,
  ]);
  assert.equal(worstOf(alone), `| ${workload}: restart, until those are served | 20 s | not measured | not compared |`);
});

test('the worst row comes from any table, names its peer, and is shown once', () => {
  const start = stored('start', 120);
  assert.match(worstOf(start, stored('everyday', 300)), /^\| \*\*Our worst row.* Produce, LZ4.* \| 3\.0× worse \|$/);
  assert.match(worstOf(start, stored('scaling', 300)), /1 shard.* \| 3\.0× worse \|$/);
  assert.match(worstOf(start, stored('queue', 50)), /Jobs.* \| 50 jobs\/s \| 100 jobs\/s \(BullMQ\) \| 2\.0× worse/);
  assert.equal(readmeOf(start, stored('failover', 300)).match(/Leader process/g)!.length, 1);
});

test('a decided loss is worse than any undecided row, which in turn is worse than a win', () => {
  const undecided = stored('connections', [20, 50, 300, 300, 900]);
  assert.match(worstOf(undecided, stored('start', 120)), /Startup.* \| 1\.2× worse \|$/);
  assert.match(worstOf(undecided, stored('start', 80)), /5,000 clients.* \| inconclusive \|$/);
});

test("a stall shows in the pooled p99 but not in the median of the rounds' p99, and only counts if it is decided", () => {
  const once = stalled(stored('latency', [100, 100, 100, 100, 1000]));
  assert.match(pageOf(once), /^\| One node.*median of the rounds' p99 \| 100 ms \| 100 ms \| inconclusive \|/m);
  assert.match(pageOf(once), /^\| One node.*pooled p99 \| [\d,]{3,} ms \| 100 ms \| inconclusive \| +\|$/m);
  assert.doesNotMatch(worstOf(once), /pooled p99/);
  const always = stalled(stored('latency', 150));
  assert.match(worstOf(always, stored('start', 200)), /pooled p99 \| [\d,]{3,} ms \| 100 ms \| 10(\.0)?× worse \|$/);
});

test("every median of the rounds' p99 has a pooled p99, which is never made up from the rounds", () => {
  const labels = allRows.map(({ workload, quantity }) => `${workload.english}: ${quantity.english}`);
  assert.deepEqual(
    labels.filter((label) => label.endsWith('pooled p99')).sort(),
    labels.flatMap((label) => /^(.*)median of the rounds' p99$/.exec(label)?.[1].concat('pooled p99') ?? []).sort(),
  );
  const pooledAs = (pooled: Measurement['pooled']) =>
    pageOf(changed(stored('connections', 50), 'Millrace', { pooled }));
  assert.match(
    pooledAs({ 'p99 us': 25 }),
    /^\| 5,000 clients.*pooled p99 \| 0\.025 ms \| 0\.1 ms \| 4\.0× better \| +\|$/m,
  );
  assert.match(pooledAs({ 'p99 us': 25 }), /^\| 5,000 clients.*rounds' p99 \| 0\.05 ms \| 0\.1 ms \| 2\.0× better /m);
  assert.match(
    pooledAs(undefined),
    /^\| 5,000 clients.*pooled p99 \| not measured \| 0\.1 ms \| not compared \| +\|$/m,
  );
});

test("a pooled p99 does not show the interval of the rounds' p99 as its own", () => {
  const page = pageOf(stored('queue', 50));
  assert.match(page, /^\| Jobs.*rounds' p99 \|.* better \| [\d.]+–[\d.]+ \|$/m);
  assert.match(page, /^\| Jobs.*pooled p99 \|.* better \| +\|$/m);
});

test('a label has the rate of the stored report', () => {
  const storm = changed(stored('neighbours', 50), 'Millrace', { name: 'Beside a reconnect storm of 7 connections/s' });
  const page = pageOf(stored('keyed', 50), storm);
  assert.match(page, /^\| Keyed.*3 replicas, 1,234 records\/s: end-to-end p50 \| 50 ms/m);
  assert.match(page, /^\| Keyed.*3 replicas: throughput \| 50 records\/s/m);
  assert.match(page, /^\| A small topic beside a reconnect storm with mutual TLS, 7 connections\/s: /m);
});

test('a rate that the peer did not sustain gives no factor, but one that only Millrace did not sustain is a loss', () => {
  const behind = { warnings: [unsustainedWarning] };
  const peerBehind = changed(stored('latency', 50), 'Apache Kafka', behind);
  assert.match(pageOf(peerBehind), /^\| One node.* \| not compared; Apache Kafka did not sustain the rate † \| +\|$/m);
  assert.match(readmeOf(peerBehind), /^\| One node.* \| 50 ms \| 100 ms \| not compared † \|$/m);
  const oursBehind = changed(stored('latency', 500), 'Millrace', behind);
  assert.match(pageOf(oursBehind), /^\| One node.* \| 5\.0× worse; Millrace did not sustain the rate † \|/m);
  assert.match(worstOf(oursBehind), /One node.* \| 5\.0× worse † \|$/);
});

test('results of several commits are refused, and Apache Kafka without a warm-up gets no verdict', () => {
  const mixed = [stored('start', 10), stored('fleet', 10, { commit: 'b' })];
  for (const render of [pageOf, readmeOf]) assert.throws(() => render(...mixed), /start: a on.*fleet: b on/s);
  assert.match(
    pageOf(stored('fleet', 10, { seconds: 60 })),
    /^\| Three nodes.* 10 ms \| 100 ms \| not compared † \|[\s\S]*less than its 210 s/m,
  );
});

test('a row says so if the generator was its limit', () => {
  const page = pageOf(stored('produce', 100, { warnings: [costlyGeneratorWarning] }));
  assert.match(page, /^\| Produce.* \| equal; limited by the generator \|/m);
});

test('the conclusions follow from the stored results, and a row that contradicts one is named', () => {
  assert.deepEqual(contradictions(readPublished()), []);
  assert.equal(renderConclusions().split('\n').length, 10);
  const about = (report: Stored) => contradictions(new Map([report])).filter((text) => text.includes('Startup'));
  assert.deepEqual(about(stored('start', 10)), []);
  assert.match(about(stored('start', 300))[0], /^"Failover" does not follow from "Startup.*, which is worse$/);
  assert.match(about(stored('keyed', 10))[0], /which is not compared$/);
});

test('a row for which a conclusion says that no difference was shown contradicts it once it is decided', () => {
  const beside = (tenant: string, ours: number) =>
    contradictions(new Map([stored('neighbours', ours)])).filter((text) => text.includes(`beside ${tenant}`));
  assert.deepEqual([beside('compaction', 100), beside('a reconnect storm', 10)], [[], []]);
  assert.match(beside('compaction', 10)[0], /which is better$/);
  assert.match(beside('a reconnect storm', 100)[0], /which is same$/);
});

test('every decided loss is on the first page, with its peer, and a row in no conclusion is on the second', () => {
  const reports = [stored('start', 300), stored('queue', 50), stored('single-records', 300)];
  const [, losses] = renderEvidence(new Map(reports)).split('### Where Millrace loses');
  assert.match(losses, /^\| Startup.* 3\.0× worse/m);
  assert.match(losses, /^\| Jobs.* \| 100 jobs\/s \(BullMQ\) \| 2\.0× worse/m);
  assert.doesNotMatch(detailsOf(...reports), /× worse \|/);
  assert.match(detailsOf(...reports), /^\| Produce, single records.* 3\.0× better/m);
});

test("the README has no median of the rounds' p99 without the pooled one", () => {
  const report = changed(stored('connections', 300), 'Millrace', { pooled: { 'p99 us': 200 } });
  assert.match(worstOf(report), /rounds' p99 \| 0\.3 ms \(pooled 0\.2 ms\) \| 0\.1 ms \(pooled 0\.1 ms\) \|/);
  assert.doesNotMatch(readmeOf(stored('latency', 50), stored('start', 300)), /rounds' p99/);
});

test('the chart over cores has both brokers, and is not drawn from a part of the hosts', () => {
  const [run, report] = stored('hosts', 150);
  assert.match(renderCoresChart(new Map([[run, report]]))!, /emulated, logs in memory.*Millrace.*Apache Kafka/s);
  const measurements = report.measurements.slice(0, -1);
  assert.equal(renderCoresChart(new Map([[run, { ...report, measurements }]])), null);
});
