/** Runs scenarios one after the other, and records and prints each result as it comes. */
import { hostname } from 'node:os';
import { holdMemory } from './ballast.ts';
import { exitOnSignals } from './children.ts';
import { monitorMachine } from './harness/cluster/host-noise.ts';
import { reportOfLines, type SuiteLine } from './harness/results/suite-lines.ts';
import { reportLines } from './harness/results/tables.ts';
import { requireRealDisk, withMemoryDisk } from './memory-disk.ts';
import { type Options, readOptions, usage } from './options.ts';
import { logRoot } from './peer/node-properties.ts';
import { Progress } from './progress.ts';
import { lineOf, type Measured, record } from './report.ts';
import { runMain } from './run-main.ts';

/** Returns null if it has nothing to measure. */
export type Measure = (options: Options, progress: Progress) => Promise<Measured | null>;

export interface Step {
  /** The name of the step's result. */
  readonly name: string;
  readonly options: Options;
  readonly measure: Measure;
}

/** A step that fails is reported and skipped, and sets the exit status. With `--list`, it only prints the names. */
export async function runSteps(steps: readonly Step[]): Promise<SuiteLine[]> {
  if (steps.length === 0) throw new Error('--only matches no name: see --list');
  if (steps[0].options.list) {
    for (const { name } of steps) process.stdout.write(`${name}\n`);
    return [];
  }
  for (const { options } of steps) if (options.isOnDisk) requireRealDisk(logRoot(options.logRoot));
  exitOnSignals();
  using progress = new Progress(process.stderr);
  const startedAt = new Date().toISOString();
  const lines: SuiteLine[] = [];
  for (const sameDisk of Map.groupBy(steps, ({ options }) => options.logRoot).values()) {
    await withLogRoot(sameDisk[0].options, async ({ logRoot, largePages }) => {
      for (const step of sameDisk) {
        progress.begin(`Step ${steps.indexOf(step) + 1} of ${steps.length}: ${step.name}`);
        try {
          lines.push(
            ...(await runStep({ ...step, options: { ...step.options, logRoot, largePages } }, progress, startedAt)),
          );
        } catch (error) {
          progress.note(`${step.name} failed: ${error instanceof Error ? error.message : String(error)}`);
          process.exitCode = 1;
        }
      }
    });
  }
  return lines;
}

/** Prepares the file system for the logs, if it is in memory. */
export function withLogRoot(asked: Options, work: (options: Options) => Promise<void>): Promise<void> {
  return withMemoryDisk(asked, async (options) => {
    const release = await holdMemory(logRoot(options.logRoot), options.ballastGb);
    await work(options).finally(release);
  });
}

async function runStep({ name, options, measure }: Step, progress: Progress, startedAt: string): Promise<SuiteLine[]> {
  const noise = monitorMachine();
  const measured = await measure(options, progress);
  if (measured === null) return [];
  const { warnings: doubts, stealShare } = noise();
  const lines = [{ ...lineOf({ ...measured, workload: name }, options, startedAt), doubts, stealShare }];
  if (measured.withStoringSink !== undefined) {
    const stored = { ...measured, workload: `${name} sink=stores`, rounds: measured.withStoringSink };
    lines.push({ ...lineOf(stored, { ...options, sinkStores: true }, startedAt), doubts, stealShare });
  }
  for (const line of lines) record(line, options.results);
  progress.clear();
  const text = options.json ? lines.map((line) => JSON.stringify(line)) : ['', ...reportLines(reportOfLines(lines))];
  process.stdout.write(`${text.join('\n')}\n`);
  return lines;
}

/** The entry point of a feature's benchmark. Command-line options take precedence over `defaults`. */
export function runParts(parts: Readonly<Record<string, Measure>>, defaults: readonly string[] = []): Promise<void> {
  return runMain(async () => {
    const own = ['--ballast-gb', '0', '--log-root', logRoot(undefined), ...defaults];
    const options = readOptions([...own, ...process.argv.slice(2)], hostname());
    if (options === null)
      return void process.stdout.write(`${usage}\n--only selects among: ${Object.keys(parts).join(', ')}\n`);
    const texts = options.only.split(',');
    const chosen = Object.entries(parts).filter(([name]) => texts.some((text) => name.includes(text)));
    await runSteps(chosen.map(([name, measure]) => ({ name, options, measure })));
  });
}
