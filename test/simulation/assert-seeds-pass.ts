import assert from 'node:assert/strict';
import { describeFailure, runSeeds, type SeedKind } from './run-seeds.ts';

/** Runs the seeds and reports how often each fault and rare path was hit. A failure includes a command to replay it. */
export async function assertSeedsPass(
  t: { diagnostic(message: string): void },
  seeds: Iterable<number>,
  kind: SeedKind = {},
  required: readonly string[] = [],
): Promise<void> {
  const { failures, missing, coverage } = await runSeeds(seeds, () => {}, kind);
  for (const line of coverage.table().split('\n')) t.diagnostic(line);
  const numbers = failures.map(({ seed }) => seed).join(', ');
  assert.equal(failures.length, 0, failures.length === 0 ? '' : `seeds ${numbers}\n${describeFailure(failures[0]!)}`);
  assert.deepEqual([...missing, ...coverage.missing(required)], [], 'faults and paths that no seed has shown');
}
