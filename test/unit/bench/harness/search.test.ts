/** The search for the highest rate that meets an SLO, on simulated clusters with a known limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultWorkload } from '#bench/harness/load/workload.ts';
import type { Measurement } from '#bench/harness/results/report.ts';
import { despiteNoise, highestPassing, highestPassingAround, searchAround } from '#bench/harness/scenarios/latency.ts';
import type { Runner, Scenario } from '#bench/harness/scenarios/runner.ts';
import fc from '../../../support/samples/fast-check.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

const integers = (min: number, max: number) => fc.integer({ min, max });
const knownFor = (limit: number) => new Map([300, 3000].map((rate) => [rate, rate <= limit]));

test('the search finds the highest passing rate to within 8%, and lowers a rate that fails its confirmation', async () => {
  await fc.assert(
    fc.asyncProperty(integers(2000, 999_999), async (limit) => {
      const found = (await highestPassing(1e6, async (rate) => rate <= limit))!;
      assert.ok(found <= limit && found > limit / 1.08, `${found} for ${limit}`);
    }),
  );
  assert.equal(await highestPassing(1e6, async () => false), null);
  const confirmed = (await highestPassing(1e6, async (rate, isFinal) => rate <= (isFinal ? 4e5 : 6e5)))!;
  assert.ok(confirmed <= 4e5 && confirmed > 3e5);
});

test('the search tries low rates before it gives up, if the cluster has become much slower since the trials', async () => {
  const found = (await highestPassing(1e6, async (rate, isFinal) => rate <= (isFinal ? 5e4 : 6e5)))!;
  assert.ok(found <= 5e4 && found > 5e4 / 4, String(found));
  let confirmations = 0;
  assert.equal(await highestPassing(1e6, async (_, isFinal) => !isFinal || confirmations++ < 0), null);
  assert.ok(confirmations <= 10, `${confirmations} confirmations`);
});

test('the search converges below, between and above the fixed rates, whichever single round is wrong', async () => {
  const limits = fc.oneof(integers(100, 4000), integers(100, 9_999_999));
  await fc.assert(
    fc.asyncProperty(limits, integers(0, 30), async (limit, wrongCall) => {
      let calls = 0;
      const passes = despiteNoise(async (rate) => rate <= limit !== (calls++ === wrongCall));
      const found = (await highestPassingAround(knownFor(limit), passes))!;
      assert.ok(found <= limit && found > limit / 1.08, `${found} for ${limit}`);
    }),
  );
});

test('however its trials turn out, a search agrees with the fixed rates', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.boolean(), { minLength: 20, maxLength: 20 }), async (outcomes) => {
      const passes = async () => outcomes.pop() ?? false;
      const between = (await highestPassingAround(knownFor(1000), passes))!;
      assert.ok(between >= 300 && between < 3000, `${between}`);
      assert.ok(((await highestPassingAround(knownFor(100), passes)) ?? 0) < 300);
    }),
  );
  assert.equal(await highestPassingAround(knownFor(1000), async (_, isFinal) => !isFinal), 300);
});

test('a search reports one result, which is a fixed rate if nothing above passes, and fails if no rate does', async () => {
  const search = async (limit: number) => {
    const measurementAt = (rate: number): Measurement => {
      const buckets = [[rate <= limit ? 10_000 : 900_000, 100]];
      const rounds = [{ startedAtMs: 0, endedAtMs: 1, figures: { 'records/s': rate } }];
      return {
        name: '',
        cluster: 'a',
        workload: '',
        warnings: [],
        rounds,
        latency: { endToEnd: buckets, produce: buckets },
      };
    };
    const session = { measurements: [] as Measurement[], failures: [], targets: [{ facts: { name: 'a' } }] };
    const measure = async ({ workload }: Scenario) => [
      { measurement: measurementAt(workload.rate!), isSustained: true },
    ];
    const runner = { session, timing: { rounds: 6 }, measure } as unknown as Runner;
    const fixed = new Map([300, 3000].map((rate) => [rate, measurementAt(rate)]));
    await searchAround(runner, runner.session.targets[0], defaultWorkload, { percent: 99, maxMs: 50 }, fixed);
    const found = session.measurements.filter(({ isSearched }) => isSearched);
    return [found.map(({ rounds }) => rounds[0].figures['records/s']), session.failures.length];
  };
  assert.deepEqual(await search(300), [[300], 0]);
  assert.deepEqual(await search(3000), [[3000], 0]);
  // The first trial is the geometric mean of the fixed rates.
  assert.deepEqual(await search(949), [[949], 0]);
  assert.deepEqual(await search(0), [[], 1]);
});
