/** Each long crash test run appends one JSON result line, as benchmarks do. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeMachine } from '#bench/harness/cluster/process-stats.ts';
import { describeCommit } from './commit.ts';

const file = join(import.meta.dirname, '../../../results/recovery.jsonl');

type Cleanup = { after(run: () => void | Promise<void>): void };

/** Performs a run, then records and prints its result. A failed run throws and is not recorded. */
export async function recordRun(name: string, options: object, run: (t: Cleanup) => Promise<object>): Promise<void> {
  const cleanups: (() => void | Promise<void>)[] = [];
  const startedMs = performance.now();
  try {
    const found = await run({ after: (cleanup) => void cleanups.unshift(cleanup) });
    const seconds = Math.round((performance.now() - startedMs) / 100) / 10;
    const at = new Date().toISOString();
    const line = JSON.stringify({
      at,
      run: name,
      ...describeCommit(),
      machine: describeMachine(),
      options,
      seconds,
      found,
    });
    appendFileSync(file, `${line}\n`);
    console.log(line);
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}
