/**
 * The fuzzer. `node test/fuzz/run.ts --cases 1000000 --seed 7` divides the cases among all targets, and appends a JSON
 * line to results/fuzz.jsonl. `--target NAME` runs one target, and `--round N` only one of its rounds, as in the
 * command that a failure prints. Exits with status 1 on any failure.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { describeMachine } from '#bench/harness/cluster/process-stats.ts';
import { describeCommit } from '../support/nodes/commit.ts';
import { Coverage } from './support/coverage.ts';
import { collectGarbage, heldBytes } from './support/memory.ts';
import { distributeCases, runRound, runTarget, type TargetReport } from './support/runner.ts';

const maxGrowthMb = 64;
const minDecoded = 0.5;
/** Coverage doubles the run time, so it is measured by rerunning only this many cases. */
const casesWithCoverage = 20_000;
/** The folders that handle untrusted input. */
const coveredFolders = [
  'engine/broker/handlers',
  'engine/controller/apis',
  'engine/groups',
  'engine/log',
  'engine/controller-access/listener',
  'engine/shard/groups',
  'engine/quorum/network',
];
const { values } = parseArgs({
  options: {
    cases: { type: 'string', default: '20000' },
    seed: { type: 'string', default: '1' },
    target: { type: 'string' },
    round: { type: 'string' },
    results: { type: 'string', default: join(import.meta.dirname, '../../results/fuzz.jsonl') },
    'no-coverage': { type: 'boolean', default: false },
    'only-coverage': { type: 'boolean', default: false },
  },
});
const seed = Number(values.seed);
const cases = Number(values.cases);
// Start coverage before importing the targets, so that code that runs at load time is counted.
const coverage = values['only-coverage'] ? await Coverage.start() : undefined;
const { fuzzTargets } = await import('./targets/all.ts');
const targets = fuzzTargets.filter(({ name }) => values.target === undefined || name === values.target);
const uncaught: string[] = [];
process.on('uncaughtException', (error) => uncaught.push(String(error.stack)));
process.on('unhandledRejection', (error) => uncaught.push(String((error as Error)?.stack ?? error)));

function printLine(text: string): void {
  process.stdout.write(`${text}\n`);
}

async function replay(): Promise<number> {
  const outcome = await runRound(targets[0]!, seed, Number(values.round), cases);
  printLine(outcome.failure ?? `${outcome.cases} cases, ${outcome.decoded} decoded, no failure`);
  return outcome.failure === undefined && uncaught.length === 0 ? 0 : 1;
}

/** Prints the line coverage of each target's first cases. */
async function showCoverage(of: Coverage): Promise<number> {
  for (const [target, wanted] of distributeCases(targets, cases))
    await runTarget(target, { seed, cases: wanted, maxFailures: 5 });
  printLine(JSON.stringify(await of.ofFolders(coveredFolders)));
  return 0;
}

/** Measures coverage in a separate process. */
function askForCoverage(): unknown {
  if (values['no-coverage']) return undefined;
  const only = values.target === undefined ? [] : ['--target', values.target];
  const count = String(Math.min(cases, casesWithCoverage));
  const args = [import.meta.filename, '--only-coverage', '--seed', values.seed, '--cases', count, ...only];
  const { stdout, status } = spawnSync(process.execPath, args, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (status !== 0) throw new Error(`the run for coverage ended with status ${status}`);
  return JSON.parse(stdout);
}

/** Runs every target briefly, so that one-time allocations happen before memory is measured. */
async function warmUp(): Promise<void> {
  for (const target of targets)
    await runTarget(target, { seed: seed + 1, cases: Math.min(300, cases), maxFailures: 1 });
}

async function runAll(): Promise<number> {
  await warmUp();
  const before = await heldBytes();
  const startedMs = performance.now();
  const reports: Record<string, TargetReport & { heldMb: number }> = {};
  for (const [target, wanted] of distributeCases(targets, cases)) {
    const report = await runTarget(target, { seed, cases: wanted, maxFailures: 5, progress: collectGarbage });
    const heldMb = inMb((await heldBytes()) - before);
    reports[target.name] = { ...report, heldMb };
    printLine(
      `${target.name}: ${report.cases} cases, ${report.decoded} decoded, ${report.failures.length} failures, ${report.seconds.toFixed(1)} s, ${heldMb} MB more held`,
    );
    for (const failure of report.failures) printLine(failure);
  }
  const growthMb = inMb((await heldBytes()) - before);
  const all = Object.values(reports);
  const sum = (of: (report: TargetReport) => number): number => all.reduce((total, report) => total + of(report), 0);
  const failures = sum((report) => report.failures.length) + uncaught.length;
  const line = {
    at: new Date().toISOString(),
    workload: 'fuzz',
    ...describeCommit(),
    machine: describeMachine(),
    seed,
    cases: sum((report) => report.cases),
    decoded: sum((report) => report.decoded),
    failures,
    growthMb,
    seconds: Number(((performance.now() - startedMs) / 1000).toFixed(1)),
    summary: Object.fromEntries(
      Object.entries(reports).map(([name, { failures: failed, ...rest }]) => [
        name,
        { ...rest, failures: failed.length },
      ]),
    ),
    lineCoverage: askForCoverage(),
  };
  mkdirSync(join(values.results, '..'), { recursive: true });
  if (cases >= 1000 && values.target === undefined) appendFileSync(values.results, `${JSON.stringify(line)}\n`);
  printLine(JSON.stringify(line));
  for (const error of uncaught) printLine(`uncaught: ${error}`);
  const isGood = failures === 0 && growthMb <= maxGrowthMb && line.decoded >= line.cases * minDecoded;
  return isGood ? 0 : 1;
}

function inMb(bytes: number): number {
  return Number((bytes / 1_000_000).toFixed(1));
}

if (coverage !== undefined) process.exit(await showCoverage(coverage));
process.exit(values.round === undefined ? await runAll() : await replay());
