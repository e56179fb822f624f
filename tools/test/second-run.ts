/**
 * After a full run with few failures, the failed files are rerun alone to distinguish races from consistent failures.
 * This is only for diagnosis: the first run decides the exit code.
 */
import type { Counts, Outcome } from './outcome.ts';

/** If more files than this fail, the cause is not flakiness. */
const maxFiles = 3;

/** Returns the files to rerun, or none if too many failed. */
export function filesToRunAgain(outcomes: readonly Outcome[]): readonly string[] {
  const failed = outcomes.filter(({ failures }) => failures.length > 0).map(({ file }) => file);
  return failed.length <= maxFiles ? failed : [];
}

/** Formats the totals as node:test does. */
export function totals(outcomes: readonly Outcome[]): string {
  const sum = (key: keyof Counts): number => outcomes.reduce((total, { counts }) => total + counts[key], 0);
  const [tests, pass, cancelled, skipped, todo] = (['tests', 'passed', 'cancelled', 'skipped', 'todo'] as const).map(
    sum,
  );
  const fail = tests! - pass! - cancelled! - skipped! - todo!;
  return Object.entries({ tests, suites: sum('suites'), pass, fail, cancelled, skipped, todo })
    .map(([name, total]) => `ℹ ${name} ${total}\n`)
    .join('');
}

/** One line for each test that failed first and then passed. */
export function flakyFailures(first: readonly Outcome[], second: readonly Outcome[]): readonly string[] {
  return second.flatMap(({ file, failures }) =>
    (first.find((outcome) => outcome.file === file)?.failures ?? [])
      .filter((title) => !failures.includes(title))
      .map((title) => `${file}: ${title}`),
  );
}
