import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeeds, isInSlice, scaled } from '../../support/samples/seeds.ts';
import { describeFailure, range, runSeeds, type SeedsResult } from '../run-seeds.ts';
import type { SeedKind } from '../seed-kind.ts';
import type { TestedKind } from './kinds.ts';

/** Each counter has a range of its own, so that no run repeats the seeds of another. */
const seedsPerCounter = 1000;

/** The message of a failure ends with the command that replays it. */
export async function assertSeedsPass(seeds: readonly number[], kind: SeedKind): Promise<SeedsResult> {
  const result = await runSeeds(seeds, () => {}, kind);
  const { failures } = result;
  if (failures.length > 0) assert.fail(`seeds ${failures.map(({ seed }) => seed)}\n${describeFailure(failures[0])}`);
  assert.ok(result.events > 0, 'nothing was simulated');
  return result;
}

/**
 * Runs fresh seeds of each kind. In its slice, a kind continues until it has reached every fault and rare path, so that
 * a checker cannot pass by being idle.
 */
export function testFreshSeeds(kinds: readonly TestedKind[]): void {
  for (const [index, { title, kind, freshCount, offset = 0, coverage }] of kinds.entries()) {
    const fresh = freshSeeds(seedsPerCounter).map((seed) => offset + seed);
    test(`${title}: seeds from ${fresh[0]}`, async (t) => {
      const shown = await assertSeedsPass(fresh.splice(0, scaled(freshCount)), kind);
      if (coverage === undefined || !isInSlice(index)) return;
      assert.notDeepEqual(coverage.paths, []);
      let missing = shown.coverage.missing(coverage.paths);
      // Fresh seeds may miss a rare path by accident, so the first seeds, which are known to reach it, come last.
      for (const seed of [
        ...fresh.slice(0, coverage.withinSeeds),
        ...range(offset + 1, offset + coverage.withinSeeds),
      ]) {
        if (missing.length === 0) break;
        const left = (await assertSeedsPass([seed], kind)).coverage.missing(missing);
        if (left.length < missing.length) t.diagnostic(`after seed ${seed}, ${left.length} paths are missing`);
        missing = left;
      }
      assert.deepEqual(missing, [], 'faults and paths that no seed has shown');
    });
  }
}
