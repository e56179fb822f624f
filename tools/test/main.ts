/** The test runner. docs/internals/testing.md describes its commands and flags. */
import { availableParallelism, devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { changedPaths, changedTests } from './changed-tests.ts';
import { costOf, deadlineMsOf, readFileCosts, writeFileCosts } from './file-costs.ts';
import { type Outcome, totals } from './outcome.ts';
import { addPassedFile, readPassedFiles, startPassedFiles } from './passed-files.ts';
import { everyRunFiles, isUnitTest, readRotation, sliceCount, wholeNumberOf } from './rotation.ts';
import { runFiles } from './run-files.ts';
import { Schedule } from './schedule.ts';
import { allTestFiles, defaultFiles, expectedMinutes, rotationRun, sharingFiles } from './selection.ts';

const flag = { type: 'boolean', default: false } as const;
const { positionals: filters, values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    rotation: flag,
    changed: flag,
    all: flag,
    long: flag,
    rest: flag,
    resume: flag,
    'keep-going': flag,
    list: flag,
    isolate: flag,
    record: flag,
  },
});
const slowestNamed = 20;
/** Runs with this few files do not list the slowest ones. */
const fewFiles = 10;
/** The maximum duration of a quick unit test. */
const quickSeconds = 2;
/** `--long` multiplies the numbers of seeds and rounds by this. */
const longScale = 10;

const [all, costs, rotation, cores] = [allTestFiles(), readFileCosts(), readRotation(), availableParallelism()];
const isWholeSuite = (flags.all || flags.long) && filters.length === 0;
const scale = wholeNumberOf(process.env, 'MILLRACE_SCALE', 1) ?? (flags.long ? longScale : 1);
const print = (line: string): void => void process.stdout.write(`${line}\n`);

process.env.MILLRACE_SCALE = String(scale);
// Share the compile cache of `bin/millrace.js`, because compilation dominates the time of a short test file.
process.env.NODE_COMPILE_CACHE ??= join(tmpdir(), 'node-compile-cache');
// No test may reach a cloud's metadata service; test/support/nodes/no-cloud-credentials.ts covers `node --test`.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
Object.assign(process.env, { AWS_EC2_METADATA_DISABLED: 'true', AWS_CONFIG_FILE: devNull });

function select(): readonly string[] {
  if (filters[0] === 'quick') {
    return all.filter((file) => isUnitTest(file) && costOf(file, costs).wallSeconds <= quickSeconds);
  }
  if (filters.length > 0) {
    const unmatched = filters.filter((filter) => !all.some((file) => file.includes(filter)));
    if (unmatched.length > 0) throw new Error(`No file of tests matches: ${unmatched.join(' ')}`);
    return all.filter((file) => filters.some((filter) => file.includes(filter)));
  }
  if (isWholeSuite) return all;
  if (!flags.rotation && !flags.changed) return defaultFiles(all);
  const endToEnd = all.filter((file) => !isUnitTest(file));
  const changed = changedTests(endToEnd, changedPaths(rotation.base));
  if (flags.changed) return [...changed.edited, ...changed.related].sort();
  const { files, deferred } = rotationRun(rotation, all, changed, costs);
  if (flags.list) return files;
  const { counter, base } = rotation;
  print(`Counter ${counter}: the core, slice ${counter % sliceCount}, and the changes since ${base.slice(0, 8)}.`);
  if (deferred.length > 0) {
    print(
      `${deferred.length} files that concern the changes wait for their slices. \`npm test -- --changed\` runs them.`,
    );
  }
  return files;
}

/** A file that is part of every run may leave some of its cases to later counters. Any other file runs them all. */
function environments(): (file: string) => NodeJS.ProcessEnv {
  const isRoutine = filters.length === 0 && !isWholeSuite && !flags.changed;
  const sliced = new Set(isRoutine ? everyRunFiles(rotation, all) : []);
  return (file) => ({ MILLRACE_SLICE: sliced.has(file) ? String(rotation.counter % sliceCount) : undefined });
}

function printSlowest(outcomes: readonly Outcome[]): void {
  const cpuSeconds = outcomes.reduce((sum, outcome) => sum + outcome.cpuSeconds, 0);
  print(`\nThe slowest files, and the CPU time they took (${cpuSeconds.toFixed(0)} s in all):`);
  for (const each of outcomes.toSorted((a, b) => b.wallSeconds - a.wallSeconds).slice(0, slowestNamed)) {
    print(`${each.wallSeconds.toFixed(1).padStart(7)} s ${each.cpuSeconds.toFixed(1).padStart(7)} s  ${each.file}`);
  }
}

/** Returns the outcomes that this run takes over from the one that it resumes. */
function earlierOutcomes(selected: readonly string[]): readonly Outcome[] {
  if (flags.resume && !isWholeSuite) throw new Error('--resume needs --all or --long, and no filter.');
  if (!isWholeSuite) return [];
  const settings = `counter ${rotation.counter}, seed ${process.env.MILLRACE_SEED ?? 'by counter'} and scale ${scale}`;
  if (!flags.resume) startPassedFiles(settings);
  const passed = readPassedFiles(settings).filter(({ file }) => selected.includes(file));
  if (flags.resume) print(`${passed.length} files passed earlier, and are not run again even if they have changed.`);
  return passed;
}

/** Returns whether all selected files have run and passed. */
async function run(selected: readonly string[]): Promise<boolean> {
  const earlier = earlierOutcomes(selected);
  const files = selected.filter((file) => !earlier.some((outcome) => outcome.file === file));
  const minutes = scale === 1 ? `: about ${expectedMinutes(files, costs, cores)} min` : ` at scale ${scale},`;
  print(`Runs ${files.length} of ${all.length} test files${minutes} on ${cores} processors.\n`);
  const outcomes = await runFiles(new Schedule(files, sharingFiles(flags.isolate ? [] : files), costs, cores), {
    deadlineMsOf: (file) => scale * deadlineMsOf(file, costs),
    environmentOf: environments(),
    keepsGoing: flags['keep-going'],
    onOutcome: (outcome) => {
      if (isWholeSuite && outcome.failures.length === 0) addPassedFile(outcome);
    },
  });
  if (outcomes.length > fewFiles) printSlowest(outcomes);
  const passed = [...earlier, ...outcomes.filter(({ failures }) => failures.length === 0)];
  if (flags.record) writeFileCosts(passed);
  for (const { file, failures } of outcomes) for (const title of failures) print(`Failed in ${file}: ${title}`);
  if (outcomes.length < files.length) {
    const resume = isWholeSuite ? ', and --resume continues this run' : '';
    print(`${files.length - outcomes.length} files did not run to their end. --keep-going runs them${resume}.`);
  }
  process.stdout.write(`\n${totals([...earlier, ...outcomes])}`);
  return passed.length === selected.length;
}

if (flags.record && scale !== 1) throw new Error('--record needs the usual numbers of seeds and rounds.');
const omitted = new Set(flags.rest ? defaultFiles(all) : []);
const selected = select().filter((file) => !omitted.has(file));
if (flags.list) for (const file of selected) print(file);
else if (selected.length === 0 && !flags.changed) throw new Error('No test file is selected.');
else process.exitCode = (await run(selected)) ? 0 : 1;
