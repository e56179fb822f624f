/**
 * After a full run, the few files that failed are run once more, alone. That tells a race from a test that always fails.
 * It is only a diagnosis: the first run decides the exit code.
 */
import type { Counts, Outcome } from './outcome.ts';

/** More files than this don't fail by chance. */
const maxFiles = 3;

/** The files to run again; none where all is well, or too much is not. */
export function filesToRunAgain(outcomes: readonly Outcome[]): readonly string[] {
  const failed = outcomes.filter(({ failures }) => failures.length > 0).map(({ file }) => file);
  return failed.length <= maxFiles ? failed : [];
}

/** Totals in the form of node:test's own. */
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
