/** Runs each test file in its own process, and prints their output one file at a time. */
import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { run } from 'node:test';
import { spec, type TestEvent } from 'node:test/reporters';
import { setTimeout as sleep } from 'node:timers/promises';
import { repositoryRoot } from '../source-files.ts';
import { killProcessTree } from './kill-process-tree.ts';
import { isRunLevelEvent, type Outcome, readOutcome, unfinishedTests } from './outcome.ts';
import type { Schedule } from './schedule.ts';

/**
 * The timeout for a hung file. The longest files need minutes of CPU time, and may get only a tenth of a core on a busy
 * machine. CI has the machine to itself, and must finish in time.
 */
const defaultDeadlineMs = process.env.CI === undefined ? 3_600_000 : 900_000;
const ticksPerSecond = 100;
/** Another file only starts if the running files have been idle over this long a window. */
const idleWindowMs = 1000;

/** `run` does not expose a file's process, so this set tracks each one until its pipes close. */
const children = new Set<ChildProcess>();
subscribe('child_process', (message) => {
  const child = (message as { readonly process: ChildProcess }).process;
  children.add(child.once('close', () => children.delete(child)));
});

/** A file that runs longer than `deadlineMs` is killed with its descendants, and fails. */
export async function runFiles(schedule: Schedule, deadlineMs = defaultDeadlineMs): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  const report = new spec();
  report.pipe(process.stdout, { end: false });
  const lanes = new Set<Promise<void>>();
  const idleCores = idleMeter();
  for (;;) {
    for (const file of schedule.take(idleCores())) {
      const lane = runFile(file, deadlineMs, report).then((outcome) => {
        outcomes.push(outcome);
        schedule.ended();
        lanes.delete(lane);
      });
      lanes.add(lane);
    }
    if (lanes.size === 0) break;
    await Promise.race([...lanes, sleep(idleWindowMs, undefined, { ref: false })]);
  }
  // The reporter repeats the failures at its end.
  const printed = new Promise((resolve) => report.once('end', resolve));
  report.end();
  await printed;
  return outcomes;
}

/** Returns a function that says how many cores were idle since its last call, or 0 if that was too recent. */
function idleMeter(): () => number {
  const read = () => ({ atMs: performance.now(), idleMs: cpus().reduce((sum, { times }) => sum + times.idle, 0) });
  let last = read();
  return () => {
    if (performance.now() - last.atMs < 0.9 * idleWindowMs) return 0;
    const before = last;
    last = read();
    return (last.idleMs - before.idleMs) / (last.atMs - before.atMs);
  };
}

async function runFile(file: string, deadlineMs: number, report: NodeJS.WritableStream): Promise<Outcome> {
  const startedAtMs = performance.now();
  const events: TestEvent[] = [];
  const path = join(repositoryRoot, file);
  const stream = run({ files: [path], cwd: repositoryRoot, execArgv: ['--disable-warning=ExperimentalWarning'] });
  // The `timeout` of `run` limits each test, but not a process that is blocked or stays alive after its tests.
  const deadline = setTimeout(() => {
    const unfinished = unfinishedTests(events).filter((title) => title !== path);
    const running = unfinished.length === 0 ? '' : `; still running: ${unfinished.join(', ')}`;
    killFile(path, `${file} did not end within ${deadlineMs / 1000} s and was killed${running}`);
  }, deadlineMs);
  for await (const event of stream as AsyncIterable<TestEvent>) events.push(event);
  clearTimeout(deadline);
  const cpuSeconds = cpuSecondsOfChildren();
  for (const event of events) if (!isRunLevelEvent(event)) report.write(event as unknown as string);
  return { file, ...readOutcome(events), wallSeconds: (performance.now() - startedAtMs) / 1000, cpuSeconds };
}

function killFile(path: string, reason: string): void {
  for (const child of children) {
    if (!child.spawnargs.includes(path)) continue;
    killProcessTree(child);
    // An orphaned process may still hold the pipes. `run` reports this error as the failure of the file.
    child.stdout?.destroy(new Error(reason));
    child.stderr?.destroy();
  }
}

let countedTicks = 0;

/**
 * Returns the CPU time of the children that have exited since the last call, which Linux accumulates. It is called
 * right after a file's process exits, so the time is only misattributed if two exit at once.
 */
function cpuSecondsOfChildren(): number {
  if (process.platform !== 'linux') return 0;
  // The program name in parentheses may contain any character.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  const ticks = Number(fields[13]) + Number(fields[14]);
  const since = ticks - countedTicks;
  countedTicks = ticks;
  return since / ticksPerSecond;
}
