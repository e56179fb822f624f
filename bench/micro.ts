/** Runs the micro-benchmarks as a workload. Each round gets its own process, so that the code is compiled afresh. */

import { join } from 'node:path';
import { runProgram } from './load/run-program.ts';
import type { Options } from './options.ts';
import type { Progress } from './progress.ts';
import type { Figures, Measured } from './report.ts';
import { millraceOnlyRounds } from './rounds.ts';

const program = join(import.meta.dirname, 'micro/main.ts');
/** The fraction of a round's duration for which each benchmark runs. */
const share = 1 / 40;

/** Micro-benchmarks only apply to Millrace. */
export async function runMicro(options: Options, progress: Progress): Promise<Measured | null> {
  if (!options.ours) return null;
  const args = [program, '--json', '--ms', String(options.seconds * 1000 * share)];
  return {
    ...(await millraceOnlyRounds(options, progress, () => runProgram(process.execPath, args) as Promise<Figures>)),
    details: {},
  };
}
