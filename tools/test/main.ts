/**
 * The test runner.
 * - `npm test` runs every unit test, and the end-to-end files that ./selection.ts names.
 * - `npm run test:all` runs all tests, or with `--rest` those that `npm test` omits.
 * - `npm test -- FILTER …` runs all files whose paths contain one of the filters.
 * - `npm test -- quick` runs the unit tests, except the slow ones.
 * - `npm run test:long [-- FILTER …]` runs the long form of the tests that have one.
 *
 * It prints the totals and, for large runs, the slowest files. `--record` saves each file's cost, which later runs use
 * for ordering and for `quick`. With MILLRACE_REQUIRE_PEERS=1, a missing Java or kcat fails a test instead of skipping
 * it. If a few files fail in an unfiltered run, they are rerun alone, but the run fails even if they then pass.
 * `--isolate` gives every file its own process.
 */
import { globSync } from 'node:fs';
import { availableParallelism, devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { readSource, repositoryRoot } from '../source-files.ts';
import { isUnitTest, readFileCosts, writeFileCosts } from './file-costs.ts';
import type { Outcome } from './outcome.ts';
import { runFiles } from './run-files.ts';
import { Schedule } from './schedule.ts';
import { filesToRunAgain, flakyFailures, totals } from './second-run.ts';
import { defaultFiles, expectedMinutes, sharingFiles } from './selection.ts';

const { positionals: filters, values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    all: { type: 'boolean', default: false },
    rest: { type: 'boolean', default: false },
    long: { type: 'boolean', default: false },
    isolate: { type: 'boolean', default: false },
    record: { type: 'boolean', default: false },
  },
});
const slowestNamed = 20;
/** Runs with this few files do not list the slowest ones. */
const fewFiles = 10;
/** The maximum duration of a quick unit test. */
const quickSeconds = 2;

const costs = readFileCosts();
const cores = availableParallelism();
// Share the compile cache of `bin/millrace.js`, because compilation dominates the time of a short test file.
process.env.NODE_COMPILE_CACHE ??= join(tmpdir(), 'node-compile-cache');
// No test may reach a cloud's metadata service; test/support/nodes/no-cloud-credentials.ts covers `node --test`.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
Object.assign(process.env, { AWS_EC2_METADATA_DISABLED: 'true', AWS_CONFIG_FILE: devNull });
if (flags.long) process.env.MILLRACE_LONG_TESTS = '1';

function select(): string[] {
  const all = globSync('test/**/*.test.ts', { cwd: repositoryRoot }).sort();
  if (filters[0] === 'quick') {
    return all.filter((file) => isUnitTest(file) && (costs.get(file)?.wallSeconds ?? 0) <= quickSeconds);
  }
  const named = all.filter((file) => filters.length === 0 || filters.some((filter) => file.includes(filter)));
  return flags.long ? named.filter(hasLongForm) : named;
}

/** Prints the size and expected duration of an unfiltered run, and returns its files. */
function announce(all: readonly string[]): readonly string[] {
  const byDefault = new Set(defaultFiles(all));
  const chosen = all.filter((file) => (flags.rest ? !byDefault.has(file) : flags.all || byDefault.has(file)));
  const minutes = expectedMinutes(chosen, costs, cores);
  const others = flags.all || flags.rest ? '' : ' `npm run test:all -- --rest` runs the others.';
  process.stdout.write(
    `Runs ${chosen.length} of ${all.length} test files: about ${minutes} min on ${cores} processors.${others}\n\n`,
  );
  return chosen;
}

function hasLongForm(file: string): boolean {
  return readSource(file).includes('/support/nodes/run-length.ts');
}

/** Prints the slowest files. */
function printSlowest(outcomes: readonly Outcome[]): void {
  const slowest = [...outcomes].sort((a, b) => b.wallSeconds - a.wallSeconds).slice(0, slowestNamed);
  const lines = slowest.map(({ file, wallSeconds, cpuSeconds }) => {
    return `${wallSeconds.toFixed(1).padStart(7)} s ${cpuSeconds.toFixed(1).padStart(7)} s  ${file}\n`;
  });
  const cpuSeconds = outcomes.reduce((sum, outcome) => sum + outcome.cpuSeconds, 0);
  process.stdout.write(`\nThe slowest files, and the CPU time they took (${cpuSeconds.toFixed(0)} s in all):\n`);
  process.stdout.write(lines.join(''));
}

const files = filters.length === 0 && !flags.long ? announce(select()) : select();
if (files.length === 0) process.stderr.write(`No file of tests matches: ${filters.join(' ')}\n`);
const sharing = sharingFiles(flags.isolate ? [] : files);
const outcomes = await runFiles(new Schedule(files, sharing, costs, cores));
if (files.length > fewFiles) printSlowest(outcomes);
const again = filters.length === 0 ? filesToRunAgain(outcomes) : [];
if (again.length > 0) {
  process.stdout.write(`\nOnce more, alone, as a diagnosis: ${again.join(' ')}\n`);
  const second = await runFiles(new Schedule(again, new Set(), costs, cores, 1));
  for (const line of flakyFailures(outcomes, second)) process.stdout.write(`flaky, passed only when alone: ${line}\n`);
}
// What the long forms cost says nothing about the short ones.
if (flags.record && !flags.long) writeFileCosts(outcomes);
process.stdout.write(`\n${totals(outcomes)}`);
process.exitCode = outcomes.length > 0 && outcomes.every(({ failures }) => failures.length === 0) ? 0 : 1;
