/**
 * What files of tests cost, as `npm run test:all -- --record` measured it: those that take longest start first, and
 * `npm test` leaves out the costliest.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../source-files.ts';
import type { Outcome } from './outcome.ts';

export interface FileCost {
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
}

export type FileCosts = ReadonlyMap<string, FileCost>;

const path = join(import.meta.dirname, 'file-costs.json');
/** Below this a unit test is not worth a line. */
const minWallSeconds = 2;
/** A unit test without a line. */
const quickCost: FileCost = { wallSeconds: 0.6, cpuSeconds: 0.6 };
/** Another new file: most start a node or two. */
const newCost: FileCost = { wallSeconds: 8, cpuSeconds: 5 };

export function readFileCosts(): FileCosts {
  const rows = JSON.parse(readFileSync(path, 'utf8')) as Record<string, readonly [number, number]>;
  return new Map(Object.entries(rows).map(([file, [wallSeconds, cpuSeconds]]) => [file, { wallSeconds, cpuSeconds }]));
}

/** What the table says, or a guess for a file that it does not know. */
export function costOf(file: string, costs: FileCosts): FileCost {
  return costs.get(file) ?? (isUnitTest(file) ? quickCost : newCost);
}

export function isUnitTest(file: string): boolean {
  return file.startsWith('test/unit/');
}

/** Writes down what a run showed. Rows of files that did not run stay, except of those that are gone. */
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
