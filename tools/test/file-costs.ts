/**
 * The cost of each test file, as measured by `npm run test:all -- --record`. It orders the files, sets their
 * deadlines, and balances the slices of the rotation.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../source-files.ts';
import type { Outcome } from './outcome.ts';
import { isUnitTest } from './rotation.ts';

export interface FileCost {
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
}

export type FileCosts = ReadonlyMap<string, FileCost>;

const path = join(import.meta.dirname, 'file-costs.json');
/** Unit tests that are faster than this are not listed. */
const minWallSeconds = 2;
/** The assumed cost of an unlisted unit test. */
const quickCost: FileCost = { wallSeconds: 0.2, cpuSeconds: 0.2 };
/** The assumed cost of any other unlisted file. Most of them start a node or two. */
const newCost: FileCost = { wallSeconds: 8, cpuSeconds: 5 };

export function readFileCosts(): FileCosts {
  const rows = JSON.parse(readFileSync(path, 'utf8')) as Record<string, readonly [number, number]>;
  return new Map(Object.entries(rows).map(([file, [wallSeconds, cpuSeconds]]) => [file, { wallSeconds, cpuSeconds }]));
}

/** Returns a file's recorded cost, or an estimate if it is not listed. */
export function costOf(file: string, costs: FileCosts): FileCost {
  return costs.get(file) ?? (isUnitTest(file) ? quickCost : newCost);
}

/**
 * The time after which a file counts as hung. It outlasts a wait in `until`, which names what it waited for, and the
 * first download of a peer. CI has the machine to itself, but elsewhere a file may get a fraction of a core.
 */
export function deadlineMsOf(file: string, costs: FileCosts, scale: number): number {
  const slowdown = process.env.CI === undefined ? 10 : 3;
  return 1000 * Math.ceil((isUnitTest(file) ? 150 : 300) + slowdown * scale * costOf(file, costs).wallSeconds);
}

/** Records the costs from a run. Files that did not run keep their entries, unless they were deleted. */
export function writeFileCosts(outcomes: readonly Outcome[]): void {
  const costs = new Map<string, FileCost>(readFileCosts());
  for (const outcome of outcomes) costs.set(outcome.file, outcome);
  const rows = [...costs]
    .filter(([file, { wallSeconds }]) => wallSeconds >= minWallSeconds || !isUnitTest(file))
    .filter(([file]) => existsSync(join(repositoryRoot, file)))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([file, { wallSeconds, cpuSeconds }]) => {
      return `  ${JSON.stringify(file)}: [${wallSeconds.toFixed(1)}, ${cpuSeconds.toFixed(1)}]`;
    });
  writeFileSync(path, `{\n${rows.join(',\n')}\n}\n`);
}
