import assert from 'node:assert/strict';
import { test } from 'node:test';
import { soakChart } from '#bench/soak/chart.ts';
import { progressLine } from '#bench/soak/outcome.ts';
import type { Timeline } from '#bench/soak/soak.ts';
import { problemsOf, verdictOf } from '#bench/soak/stability.ts';
import '../../support/nodes/no-cloud-credentials.ts';

/** One series, sampled every ten seconds. */
function scenarioOf(name: string, valueAt: (sample: number) => number, count = 400): Timeline {
  const samples = Array.from({ length: count }, (_, at) => ({ atMs: at * 10_000, values: { [name]: valueAt(at) } }));
  return { beatMs: 1000, samples, restartsAtMs: [150_000], tallies: {} };
}

test('a series that levels off, oscillates or has a few spikes is stable', () => {
  for (const valueAt of [
    (at: number) => Math.min(at, 90),
    (at: number) => 100 + (at % 30) * 10,
    (at: number) => (at % 50 === 49 ? 5000 : 100),
  ]) {
    assert.equal(verdictOf(scenarioOf('table, KB', valueAt)), 'nothing grows');
  }
});

test('steady growth is detected despite oscillation or a large baseline', () => {
  assert.deepEqual(problemsOf(scenarioOf('groups', (at) => at)), ['groups grows from 150 to 350']);
  assert.match(verdictOf(scenarioOf('table, KB', (at) => at + (at % 30) * 5)), /^table, KB grows/);
  assert.match(verdictOf(scenarioOf('resident memory, MB', (at) => 200 + at / 5)), /^resident memory, MB grows/);
});

test('a short run gives no verdict on growth', () => {
  assert.equal(verdictOf(scenarioOf('groups', (at) => at, 20)), 'the run was too short to judge growth');
});

test('a periodic task may fail occasionally, but not often or always', () => {
  const tally = (done: number, failed: number) => ({ done, failed, lastSetback: 'refused' });
  const tallies = { seldom: tally(100, 5), often: tally(100, 30), always: tally(0, 1) };
  assert.deepEqual(problemsOf({ ...scenarioOf('groups', () => 1), tallies }), [
    'often failed 30 of 130 times, at last with: refused',
    'always failed 1 of 1 times, at last with: refused',
  ]);
});

test('the chart plots a series even if it is always zero', () => {
  const chart = soakChart(
    'A run',
    scenarioOf('tier, KB', () => 0),
  );
  assert.match(chart, /A run: 67 min, 1 restarts[\s\S]*tier, KB[\s\S]*<polyline points="44\.0,76 /);
  assert.doesNotMatch(chart, /NaN/);
});

test('the progress of a soak names its minute, and the latest memory and descriptors', () => {
  const sampleAt = (atMs: number, descriptors: number) => ({
    atMs,
    values: { 'resident memory, MB': 170, descriptors },
  });
  const timeline = { beatMs: 1000, samples: [sampleAt(0, 1), sampleAt(359_000, 94)], restartsAtMs: [1], tallies: {} };
  assert.equal(progressLine(timeline, 120), 'Minute 6 of 120: 170 MB, 94 descriptors, 1 restart');
});
