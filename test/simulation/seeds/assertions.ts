import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeeds } from '../../support/samples/seeds.ts';
import { describeFailure, runSeeds, type SeedKind, type SeedsResult } from '../run-seeds.ts';
import type { TestedKind } from './kinds.ts';

/** The message of a failure ends with the command that replays it. */
export async function assertSeedsPass(seeds: readonly number[], kind: SeedKind): Promise<SeedsResult> {
  const result = await runSeeds(seeds, () => {}, kind);
  const { failures } = result;
  if (failures.length > 0) assert.fail(`seeds ${failures.map(({ seed }) => seed)}\n${describeFailure(failures[0])}`);
  assert.ok(result.events > 0, 'nothing was simulated');
  return result;
}

export function testFreshSeeds(kinds: readonly TestedKind[]): void {
  for (const { title, kind, freshCount, offset = 0 } of kinds) {
    const seeds = freshSeeds(freshCount).map((seed) => offset + seed);
    test(`${title}: seeds ${seeds[0]} to ${seeds.at(-1)}`, async () => void (await assertSeedsPass(seeds, kind)));
  }
}

/** Uses the first seeds, because fresh ones might miss a rare path, and stops once all paths are reached. */
export function testCoverage(kinds: readonly TestedKind[]): void {
  for (const { title, kind, offset = 0, coverage } of kinds) {
    if (coverage === undefined) continue;
    test(`the first ${coverage.withinSeeds} seeds reach every fault and rare path: ${title}`, async (t) => {
      let missing = coverage.paths;
      assert.notDeepEqual(missing, []);
      for (let seed = offset + 1; seed <= offset + coverage.withinSeeds && missing.length > 0; seed++) {
        const left = (await assertSeedsPass([seed], kind)).coverage.missing(missing);
        if (left.length < missing.length) t.diagnostic(`after seed ${seed}, ${left.length} paths are missing`);
        missing = left;
      }
      assert.deepEqual(missing, [], 'faults and paths that no seed has shown');
    });
  }
}
