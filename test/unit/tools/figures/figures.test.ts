import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BenchReport } from '#bench/harness/results/report.ts';
import { publishedRuns } from '#bench/published/runs.ts';
import { freshFiles, withFigures } from '#tools/figures/main.ts';
import { kafkaRows, mirrorRows, queueRows } from '#tools/figures/rows.ts';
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
      const figures = Object.fromEntries(rows.map(({ figure }) => [figure, index === 0 ? ours : 100]));
      const rounds = Array(5).fill({ startedAtMs: 0, endedAtMs: 0, figures });
      return { name, cluster, workload: '', rounds, warnings, warmUp: { seconds, isSteady: true } };
    }),
  );
  const origin = { format: 1, version: '1', commit, startedAt: `2027 ${commit}`, generators: ['a host'] } as const;
  return [run, { ...origin, clusters, measurements, timelines: [], warnings: [], failures: [] }];
}

test('the figures in the docs match the stored results', () => {
  for (const [path, text] of freshFiles())
    assert.equal(readSource(path), text, `${path}: run node tools/figures/main.ts`);
  assert.throws(() => withFigures('no markers', 'figures', ''), /no markers/);
});

test('table rows and benchmark runs match, and the comparisons take at most 75 minutes', () => {
  assert.deepEqual(
    new Set([...kafkaRows, ...queueRows, ...mirrorRows].map(({ run }) => run)),
    new Set(publishedRuns.map(({ name }) => name)),
  );
  assert.ok(publishedRuns.reduce((sum, { name, minutes }) => sum + (runs.includes(name) ? minutes : 0), 0) <= 75);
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
        for (const line of english.split('\n')) assert.ok(line.startsWith('†') || page.includes(line), line);
        assert.deepEqual(chinese.match(/\d+|†/g)!.sort(), english.match(/\d+|†/g)!.sort());
        const missing = kafkaRows.filter((row) => !all.some(([run]) => run === row.run));
        assert.equal(page.filter((line) => line.endsWith('not measured |')).length, missing.length);
        assert.match(english, /^\| Fleet/m);
      },
    ),
    { numRuns: 40 },
  );
});

test('the README includes the worst row with its warning mark, even if it is not a headline', () => {
  const reports = new Map([stored('fleet', 80), stored('java-producer', 50, { warnings: ['noisy'] })]);
  assert.match(renderHeadlines(reports, 'english'), /^\| Java producer.* 50 \| 100 \| 2\.0× worse † \|$/m);
});

test('results of an earlier commit are ignored, and Apache Kafka without a warm-up gets no verdict', () => {
  const page = pageOf(stored('start', 10), stored('fleet', 10, { commit: 'b', seconds: 60 }));
  assert.match(page, /^\| Startup.* not measured \|$/m);
  assert.match(page, /^\| Fleet.* 10 \| 100 \| inconclusive † \|$[\s\S]*less than its 180 s/m);
});
