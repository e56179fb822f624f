/** Records and prints the results of a run as they come, and says at its end how far they may be trusted. */
import { isCold, parseRuns, type Run } from '../tools/figures/runs.ts';
import { doubtsOf, monitorMachine, setStallsAside } from './doubts.ts';
import type { Options } from './options.ts';
import { Progress } from './progress.ts';
import { lineOf, type Measured, type RunResult, record, tableOf } from './report.ts';

export class Logbook {
  readonly progress = new Progress(process.stderr);
  readonly runs: Run[] = [];
  private readonly suite = new Date().toISOString();
  private readonly tables: NodeJS.WritableStream;
  private readonly failed: string[] = [];

  constructor(tables: NodeJS.WritableStream = process.stdout) {
    this.tables = tables;
  }

  /** A measurement that fails is reported and skipped, and the result is false. One that gives null has no result. */
  async take(workload: string, options: Options, measure: () => Promise<Measured | null>): Promise<boolean> {
    const machineDoubts = monitorMachine();
    let measured: Measured | null;
    try {
      measured = await measure();
    } catch (error) {
      this.failed.push(workload);
      this.progress.note(`${workload} failed: ${error instanceof Error ? error.message : String(error)}`);
      return false;
    }
    if (measured === null) return true;
    const doubts = machineDoubts();
    this.write({ ...measured, workload }, options, doubts);
    if (measured.withStoringSink !== undefined) {
      const stored = { ...measured, workload: `${workload} sink=stores`, rounds: measured.withStoringSink };
      this.write(stored, { ...options, sinkStores: true }, doubts);
    }
    return true;
  }

  /** Sets the exit status if a measurement failed. */
  close(): void {
    if (this.runs.length > 0) this.progress.note(`\n${trustIn(this.runs)}`);
    if (this.failed.length === 0) return;
    this.progress.note(`failed: ${this.failed.join(', ')}`);
    process.exitCode = 1;
  }

  private write(whole: RunResult, options: Options, machineDoubts: readonly string[]): void {
    const result = setStallsAside(whole);
    const line = { ...lineOf(result, options, this.suite), doubts: [...machineDoubts, ...doubtsOf(result)] };
    record(line, options.results);
    this.runs.push(...parseRuns(JSON.stringify(line)));
    this.progress.clear();
    this.tables.write(options.json ? `${JSON.stringify(line)}\n` : tableOf(result));
  }
}

export function trustIn(runs: readonly Run[]): string {
  const doubted = runs.filter(({ doubts = [] }) => doubts.length > 0);
  const cold = runs.filter(isCold).length;
  const signs = 'other programs, stolen time, unsteady brokers, stalls or a wide spread';
  return [
    `How far to trust this run: ${doubted.length} of ${runs.length} results show signs of ${signs}.`,
    ...doubted.map(({ workload, doubts }) => `- ${workload}: ${doubts!.join('; ')}.`),
    ...(cold === 0
      ? []
      : [`Apache Kafka was cold in ${cold} of them, which flatters Millrace. \`--warm 60\` gives fair ratios.`]),
  ].join('\n');
}
