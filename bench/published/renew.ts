/** `npm run bench -- figures`: measures the published runs, and writes the results page and the READMEs. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { clusterSteps } from '../cluster/command.ts';
import { readReport } from '../harness/results/read-report.ts';
import { reportHeader } from '../harness/session.ts';
import { requireRealDisk } from '../memory-disk.ts';
import { readOptions, usualWarmSeconds, wordsOf } from '../options.ts';
import { runSteps } from '../steps.ts';
import { planOf } from '../suite.ts';
import { originOf, type PublishedRun, publishedDirectory, publishedRuns, readPublished } from './runs.ts';

const usage = `usage: npm run bench -- figures [NAME …] [options]   renews the results pages and the READMEs
  NAME                only these runs; the default is the usual loads, empty partitions, the queue and the mirror, in under two hours
  --list              the runs, with their minutes and commands
  --go-on             skips the runs that have a result from this commit and machine
  --disk DIR          a directory on a disk (${tmpdir()})
  --to DIR            stores the results there, and leaves the pages as they are
  --rounds N --seconds S --max-time S   replace each run's own; --rounds alone is an exact number
  --warm S            replaces the peer's minimum warm-up; in the runs of \`millrace bench\`, Millrace keeps its own
  --no-peer           measures only Millrace, and publishes nothing
  --rest              the suite's workloads instead, warm and unpublished; a NAME may also be one of those
  --ballast-gb N --results FILE   for those workloads, as in the suite
`;
const root = join(import.meta.dirname, '../..');
const text = { type: 'string' } as const;
const flag = { type: 'boolean', default: false } as const;
const flags = { help: flag, list: flag, rest: flag, 'go-on': flag, 'no-peer': flag };
const texts = {
  to: text,
  rounds: text,
  seconds: text,
  'max-time': text,
  warm: text,
  'ballast-gb': text,
  results: text,
};
const options = { ...flags, ...texts, disk: { ...text, default: tmpdir() } };
const parse = (args: readonly string[]) => parseArgs({ args: [...args], allowPositionals: true, options });
type Values = ReturnType<typeof parse>['values'];

export async function figuresCommand(args: readonly string[]): Promise<void> {
  const { values, positionals: names } = parse(args);
  if (values.help) return void process.stdout.write(usage);
  const others = names.filter((name) => !publishedRuns.some((run) => run.name === name));
  if (others.length > 0 || values.rest) await runUnpublished(others, values);
  const stored = readPublished(values.to);
  const origin = originOf(reportHeader());
  const chosen = publishedRuns
    .filter(({ name, isOnRequest }) => (names.length > 0 ? names.includes(name) : !values.rest && !isOnRequest))
    .filter(({ name }) => !(values['go-on'] && stored.has(name) && originOf(stored.get(name)!) === origin));
  if (values.list) {
    for (const { name, minutes, command } of chosen)
      process.stdout.write(`${name.padEnd(16)}${String(minutes).padStart(2)} min  node bench/${command}\n`);
    return;
  }
  requireRealDisk(values.disk);
  if (chosen.length === 0 && !values['go-on']) return;
  const isPublished = values.to === undefined && !values['no-peer'];
  if (isPublished && origin.includes('-dirty')) throw new Error('published figures name their commit: commit first');
  // Nodes start from the bundle, as those of a release do.
  if (values.to === undefined && !runScript('tools/bundle.ts')) throw new Error('the bundle could not be built');
  for (const run of chosen) {
    process.stderr.write(`Measuring ${run.name}, for about ${run.minutes} minutes\n`);
    if (!renewRun(run, values)) process.exitCode = 1;
  }
  // The pages stay as they are until all results of a table come from one commit.
  if (isPublished && !runScript('tools/figures/main.ts')) process.exitCode = 1;
}

/** Returns whether the run succeeded. After a failure, the stored result is unchanged and the run's output is kept. */
export function renewRun(run: PublishedRun, values: Partial<Values>, stdout = 1): boolean {
  const { name, command, warmSeconds, isEmulated } = run;
  const [[script, ...own], call] = command.split(' -- ').map((part) => part.split(' '));
  const scratch = mkdtempSync(join(tmpdir(), 'millrace-figures-'));
  const file = join(scratch, call === undefined && !isEmulated ? 'result.jsonl' : 'result.json');
  const maxTime = `--max-time=${values['max-time'] ?? (values.rounds === undefined ? run.maxSeconds : 0)}`;
  const timing = call?.[0] === 'partitions' ? [] : [maxTime, ...wordsOf(values, ['rounds', 'seconds'])];
  const shared = [
    `--warm=${values.warm ?? warmSeconds}`,
    ...wordsOf(values, isEmulated ? ['no-peer'] : ['disk', 'no-peer']),
  ];
  const output = call === undefined ? [isEmulated ? '--out' : '--results', file] : ['--', ...call, '--out', file];
  try {
    const args = [...own, ...shared, ...output, ...timing];
    if (!runScript(`bench/${script}`, args, stdout)) throw new Error('its command failed');
    const directory = values.to ?? (values['no-peer'] ? scratch : publishedDirectory);
    mkdirSync(directory, { recursive: true });
    // The time series would be most of the file.
    writeFileSync(join(directory, `${name}.json`), `${JSON.stringify({ ...readReport(file), timelines: [] })}\n`);
    rmSync(scratch, { recursive: true });
    return true;
  } catch (error) {
    process.stderr.write(`${name} was not stored: ${(error as Error).message}\n`);
    if (existsSync(file)) process.stderr.write(`Its results so far are in ${file}\n`);
    else rmSync(scratch, { recursive: true });
    return false;
  }
}

/** `stdout` is a file descriptor. */
function runScript(script: string, args: readonly string[] = [], stdout = 1): boolean {
  return (
    spawnSync(process.execPath, [join(root, script), ...args], { stdio: ['inherit', stdout, 'inherit'] }).status === 0
  );
}

async function runUnpublished(names: readonly string[], values: Values): Promise<void> {
  const given = wordsOf(values, ['rounds', 'seconds', 'max-time', 'warm', 'ballast-gb', 'results', 'list', 'no-peer']);
  const [inMemory, onDisk] = [[], ['--disk', values.disk]].map((disk) => {
    const suite = readOptions(['--full', `--warm=${usualWarmSeconds}`, ...given, ...disk], hostname())!;
    return [...planOf(suite), ...clusterSteps(suite)];
  });
  const named = names.map((name) => {
    const step = [...inMemory, ...onDisk].find((each) => each.name === name);
    if (step === undefined) throw new Error(`there is no figure ${name}: see --list, and --rest --list`);
    return step;
  });
  await runSteps(named.length > 0 ? named : inMemory);
}
