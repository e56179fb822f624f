/** A bench of a few parts, each a result of its own: `--only TEXT` runs those that have TEXT in their names. */
import { hostname } from 'node:os';
import { currentWorkloadName } from '../tools/figures/runs.ts';
import { exitOnSignals } from './children.ts';
import { Logbook } from './logbook.ts';
import { type Options, readOptions } from './options.ts';
import type { Progress } from './progress.ts';
import type { Measured } from './report.ts';

type Measure = (options: Options, progress: Progress) => Promise<Measured>;

/** Takes the options from the command line, over `defaults`. */
export async function runParts(
  parts: Readonly<Record<string, Measure>>,
  defaults: readonly string[] = [],
): Promise<void> {
  exitOnSignals();
  const options = readOptions([...defaults, ...process.argv.slice(2)], hostname());
  if (options === null) return;
  const logbook = new Logbook();
  for (const [workload, measure] of Object.entries(parts)) {
    if (workload.includes(currentWorkloadName(options.only)))
      await logbook.take(workload, options, () => measure(options, logbook.progress));
  }
  logbook.close();
}
