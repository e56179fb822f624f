/** The test runner. docs/internals/testing.md describes its commands and flags. */
import { availableParallelism, devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { affectedTests, changedPaths, changedTests } from './changed-tests.ts';
import { costOf, deadlineMsOf, readFileCosts, writeFileCosts } from './file-costs.ts';
import { type TestRuntime, testRuntime } from './node-release.ts';
import { type Options, readOptions } from './options.ts';
import { type Outcome, totals } from './outcome.ts';
import { addPassedFile, readPassedFiles, startPassedFiles } from './passed-files.ts';
import { everyRunFiles, isUnitTest, type Rotation, readRotation, sliceCount } from './rotation.ts';
import { runFiles } from './run-files.ts';
import { Schedule } from './schedule.ts';
import { allTestFiles, defaultFiles, expectedMinutes, repeatedFiles, rotationRun, sharingFiles } from './selection.ts';
import { reportUsageErrors, UsageError } from './usage-error.ts';

const slowestNamed = 20;
/** Runs with this few files do not list the slowest ones. */
const fewFiles = 10;
/** The maximum duration of a quick unit test. */
const quickSeconds = 2;
/** The oldest supported release of Node. */
const oldestNode = 24;

const [all, costs, cores] = [allTestFiles(), readFileCosts(), availableParallelism()];
const requiresPeers = process.env.MILLRACE_REQUIRE_PEERS === '1';
const print = (line: string): void => void process.stdout.write(`${line}\n`);

// Share the compile cache of `bin/millrace.js`, because compilation dominates the time of a short test file.
process.env.NODE_COMPILE_CACHE ??= join(tmpdir(), 'node-compile-cache');
// No test may reach a cloud's metadata service; test/support/nodes/no-cloud-credentials.ts covers `node --test`.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
Object.assign(process.env, { AWS_EC2_METADATA_DISABLED: 'true', AWS_CONFIG_FILE: devNull });

function select({ choice, filters, node, flags }: Options, rotation: Rotation): readonly string[] {
  if (choice === 'all') return all;
  if (choice === 'default') return defaultFiles(rotation, all);
  if (choice === 'quick') {
    return all.filter((file) => isUnitTest(file) && costOf(file, costs).wallSeconds <= quickSeconds);
  }
  if (choice === 'filters') {
    const unmatched = filters.filter((filter) => !all.some((file) => file.includes(filter)));
    if (unmatched.length > 0) throw new UsageError(`No file of tests matches: ${unmatched.join(' ')}`);
    return all.filter((file) => filters.some((filter) => file.includes(filter)));
  }
  if (choice === 'affected') return affectedTests(all.filter(isUnitTest), changedPaths('HEAD'));
  if (choice === 'rotation' && node !== undefined) return repeatedFiles(rotation, all);
  const { counter, base, triggers } = rotation;
  const always = new Set(everyRunFiles(rotation, all));
  const candidates = all.filter((file) => !isUnitTest(file) || !always.has(file));
  const changed = changedTests(candidates, changedPaths(base), triggers);
  if (choice === 'changed') return [...changed.required, ...changed.related].sort();
  const { files, deferred } = rotationRun(rotation, all, changed, costs);
  if (flags.list) return files;
  print(`Counter ${counter}: the core, slice ${counter % sliceCount}, and the changes since ${base.slice(0, 8)}.`);
  if (deferred.length > 0) {
    print(`${deferred.length} related files wait for their turn. \`npm test -- --changed\` runs them now.`);
  }
  return files;
}

/** A file that is part of every run may leave some of its cases to later counters. Any other file runs them all. */
function environments(
  { choice, node, flags, scale }: Options,
  rotation: Rotation,
  { path }: TestRuntime,
): (file: string) => NodeJS.ProcessEnv {
  const isRoutine = (choice === 'default' || (choice === 'rotation' && node === undefined)) && !flags.record;
  const sliced = new Set(isRoutine ? everyRunFiles(rotation, all) : []);
  const slice = String(rotation.counter % sliceCount);
  return (file) => ({
    PATH: path,
    MILLRACE_SCALE: String(scale),
    MILLRACE_SLICE: sliced.has(file) ? slice : undefined,
  });
}

function printSlowest(outcomes: readonly Outcome[]): void {
  const cpuSeconds = outcomes.reduce((sum, outcome) => sum + outcome.cpuSeconds, 0);
  print(`\nThe slowest files, and the CPU time they took (${cpuSeconds.toFixed(0)} s in all):`);
  for (const each of outcomes.toSorted((a, b) => b.wallSeconds - a.wallSeconds).slice(0, slowestNamed)) {
    print(`${each.wallSeconds.toFixed(1).padStart(7)} s ${each.cpuSeconds.toFixed(1).padStart(7)} s  ${each.file}`);
  }
}

/** Returns the outcomes that this run takes over from the one that it resumes. */
function earlierOutcomes(
  { choice, flags, scale }: Options,
  { counter }: Rotation,
  { version }: TestRuntime,
): readonly Outcome[] {
  if (choice !== 'all') return [];
  const seed = process.env.MILLRACE_SEED ?? 'by counter';
  const peers = requiresPeers ? 'required' : 'optional';
  const settings = `counter ${counter}, seed ${seed}, Node ${version}, ${peers} peers and scale ${scale}`;
  if (!flags.resume) startPassedFiles(settings);
  return readPassedFiles(settings);
}

/** Returns whether all selected files have run and passed. */
async function run(selected: readonly string[], options: Options, rotation: Rotation): Promise<boolean> {
  const { choice, flags, scale } = options;
  const runtime = testRuntime(options.node);
  const earlier = earlierOutcomes(options, rotation, runtime).filter(({ file }) => selected.includes(file));
  if (flags.resume) print(`${earlier.length} files passed earlier, and are not run again even if they have changed.`);
  const files = selected.filter((file) => !earlier.some((outcome) => outcome.file === file));
  const minutes = scale === 1 ? `: about ${expectedMinutes(files, costs, cores)} min` : ` at scale ${scale},`;
  print(
    `Runs ${files.length} of ${all.length} test files${minutes} on ${cores} processors, with Node ${runtime.version}.\n`,
  );
  const outcomes = await runFiles(new Schedule(files, sharingFiles(flags.isolate ? [] : files), costs, cores), {
    deadlineMsOf: (file) => deadlineMsOf(file, costs, scale),
    environmentOf: environments(options, rotation, runtime),
    node: runtime.program,
    keepsGoing: flags['keep-going'],
    onOutcome: (outcome) => {
      if (choice === 'all' && outcome.failures.length === 0) addPassedFile(outcome);
    },
  });
  if (outcomes.length > fewFiles) printSlowest(outcomes);
  const passed = [...earlier, ...outcomes.filter(({ failures }) => failures.length === 0)];
  // A file that lacked Java would seem cheap.
  if (flags.record) writeFileCosts(passed.filter(({ counts }) => requiresPeers || counts.skipped === 0));
  const where = options.node === undefined ? '' : ` with Node ${runtime.version}`;
  for (const { file, failures } of outcomes) for (const title of failures) print(`Failed in ${file}${where}: ${title}`);
  if (outcomes.length < files.length) {
    const resume = choice === 'all' ? ', and --resume continues this run' : '';
    print(`${files.length - outcomes.length} files did not run to their end. --keep-going runs them${resume}.`);
  }
  process.stdout.write(`\n${totals([...earlier, ...outcomes])}`);
  return passed.length === selected.length;
}

/** A rotation's run ends with its repetition on the oldest Node. */
async function runAll(selected: readonly string[], options: Options, rotation: Rotation): Promise<boolean> {
  const hasPassed = await run(selected, options, rotation);
  const { choice, node, flags } = options;
  if (choice !== 'rotation' || node !== undefined || !(hasPassed || flags['keep-going'])) return hasPassed;
  const repetition: Options = { ...options, node: oldestNode, flags: { ...flags, record: false } };
  print('');
  return (await run(repeatedFiles(rotation, all), repetition, rotation)) && hasPassed;
}

await reportUsageErrors(async () => {
  const [options, rotation] = [readOptions(), readRotation()];
  const omitted = new Set(options.flags.rest ? defaultFiles(rotation, all) : []);
  const selected = select(options, rotation).filter((file) => !omitted.has(file));
  if (options.flags.list) for (const file of selected) print(file);
  else if (selected.length === 0) throw new UsageError('No test file is selected.');
  else process.exitCode = (await runAll(selected, options, rotation)) ? 0 : 1;
});
