/** The micro-benchmarks as a workload: each round is a process of its own, since code is compiled again in each. */

import { join } from 'node:path';
import { runProgram } from './load/run-program.ts';
import type { Options } from './options.ts';
import type { Progress } from './progress.ts';
import type { Figures, Measured } from './report.ts';
import { ownRounds } from './rounds.ts';

const program = join(import.meta.dirname, 'micro/main.ts');
/** A benchmark is repeated for this part of a round's seconds. */
const share = 1 / 40;

/** The peer has none. */
export async function runMicro(options: Options, progress: Progress): Promise<Measured | null> {
  if (!options.ours) return null;
  const args = [program, '--json', '--ms', String(options.seconds * 1000 * share)];
  return {
    ...(await ownRounds(options, progress, () => runProgram(process.execPath, args) as Promise<Figures>)),
    details: {},
  };
}
