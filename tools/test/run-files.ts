/** Runs test files in parallel processes, and prints their output one file at a time. */
import { cpus } from 'node:os';
import { join } from 'node:path';
import { spec } from 'node:test/reporters';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { repositoryRoot } from '../source-files.ts';
import { printedAs, type TestMessage } from './messages.ts';
import { type Outcome, readOutcome, unfinishedTests } from './outcome.ts';
import type { Schedule } from './schedule.ts';
import { TestProcess } from './test-process.ts';

export interface RunOptions {
  /** A file that runs longer than this is killed with its descendants, and fails. */
  readonly deadlineMsOf: (file: string) => number;
  /** The variables that a process gets, by its first file. */
  readonly environmentOf?: (file: string) => NodeJS.ProcessEnv;
  /** The executable of the test processes, if it is not that of the runner. */
  readonly node?: string;
  /** Otherwise, the first failure ends the run. */
  readonly keepsGoing: boolean;
  /** After the first failure, the running files have this long to finish. */
  readonly graceMs?: number;
  readonly progressIntervalMs?: number;
  readonly onOutcome?: (outcome: Outcome) => void;
}

/** Another file only starts if the running files have been idle over this long a window. */
const idleWindowMs = 1000;

/** Returns the outcomes of the files that ran to their end or failed. */
export function runFiles(schedule: Schedule, options: RunOptions): Promise<readonly Outcome[]> {
  return new Run(schedule, options).toEnd();
}

class Run {
  private readonly schedule: Schedule;
  private readonly options: RunOptions;
  private readonly outcomes: Outcome[] = [];
  private readonly report = new spec();
  private readonly processes = new Map<TestProcess, Promise<void>>();
  private readonly startedAtMs = performance.now();
  /** Set by the first failure, unless the run keeps going. */
  private grace: NodeJS.Timeout | undefined;

  constructor(schedule: Schedule, options: RunOptions) {
    this.schedule = schedule;
    this.options = options;
  }

  async toEnd(): Promise<readonly Outcome[]> {
    this.report.pipe(process.stdout, { end: false });
    const progress = setInterval(() => this.printProgress(), this.options.progressIntervalMs ?? 10_000);
    const idleCores = idleMeter();
    for (;;) {
      if (this.grace === undefined) for (const file of this.schedule.take(idleCores())) this.start(file);
      if (this.processes.size === 0) break;
      await Promise.race([...this.processes.values(), sleep(idleWindowMs, undefined, { ref: false })]);
    }
    clearInterval(progress);
    clearTimeout(this.grace);
    // The reporter repeats the failures at its end.
    const printed = new Promise((resolve) => this.report.once('end', resolve));
    this.report.end();
    await printed;
    return this.outcomes;
  }

  private start(file: string): void {
    const { environmentOf, node } = this.options;
    const host = new TestProcess(file, environmentOf?.(file) ?? {}, () => this.failed(), node);
    const ended = this.runProcess(host, file).then(() => {
      this.schedule.ended();
      this.processes.delete(host);
    });
    this.processes.set(host, ended);
  }

  /** Runs a file, and then the files that may share its process, until one of them fails. */
  private async runProcess(host: TestProcess, first: string): Promise<void> {
    for (let next: string | undefined = first; next !== undefined; ) {
      const file: string = next;
      const [startedAtMs, deadlineMs] = [performance.now(), this.options.deadlineMsOf(file)];
      // The `timeout` of node:test limits each test, but not a process that is blocked or stays alive after its tests.
      const deadline = setTimeout(() => {
        const isIdle = unfinishedTests(host.events).length === 0;
        const hint = isIdle ? '; no test was running, so look for an open handle or a hook that hangs' : '';
        host.kill(`did not end within ${deadlineMs / 1000} s and was killed${hint}`);
        this.failed();
      }, deadlineMs);
      const end = await host.run(file);
      const mayShare = end.isReusable && host.killedBecause === undefined && this.grace === undefined;
      next = mayShare ? this.schedule.takeAfter(file) : undefined;
      const exitProblem = next === undefined ? await host.end() : null;
      clearTimeout(deadline);
      // A file that was stopped for another one's failure has no outcome.
      if (host.killedBecause === null) return;
      const problem = host.killedBecause ?? end.problem ?? exitProblem;
      const events = problem === null ? host.events : [...host.events, ...fileFailure(host, problem)];
      this.printEvents(events);
      const wallSeconds = (performance.now() - startedAtMs) / 1000;
      const outcome = { file, ...readOutcome(events), wallSeconds, cpuSeconds: end.cpuSeconds };
      this.outcomes.push(outcome);
      this.options.onOutcome?.(outcome);
      if (outcome.failures.length > 0) this.failed();
    }
  }

  private printEvents(events: readonly TestMessage[]): void {
    for (const event of events) {
      this.report.write(event);
      // The reporter prints errors only at its end, which may be an hour away if the run keeps going.
      if (event.type === 'test:fail' && this.options.keepsGoing) this.print(inspect(event.data.details?.error));
    }
  }

  private print(line: string): void {
    this.report.write({ type: 'test:stdout', data: { message: `${line}\n` } });
  }

  private failed(): void {
    if (this.options.keepsGoing) return;
    this.grace ??= setTimeout(() => {
      for (const host of this.processes.keys()) {
        const hasFailed = readOutcome(host.events).failures.length > 0;
        host.kill(hasFailed ? 'had a failure and was stopped' : null);
      }
    }, this.options.graceMs ?? 15_000);
  }

  private printProgress(): void {
    const seconds = Math.round((performance.now() - this.startedAtMs) / 1000);
    const elapsed = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
    const failedCount = this.outcomes.filter(({ failures }) => failures.length > 0).length;
    const done = `${this.outcomes.length} of ${this.schedule.fileCount} files done`;
    const running = Array.from(this.processes.keys(), ({ files }) => files.at(-1)).join(' ');
    this.print(`[${elapsed}] ${done}${failedCount > 0 ? `, ${failedCount} failed` : ''}; running ${running}`);
  }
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

/** Returns the events of a failed test that is named after the process's latest file. */
function fileFailure({ files, events }: TestProcess, problem: string): TestMessage[] {
  const file = files.at(-1)!;
  const unfinished = unfinishedTests(events);
  const running = unfinished.length === 0 ? '' : `; still running: ${unfinished.join(', ')}`;
  const shared = files.length === 1 ? '' : `\nIts process had already run ${files.slice(0, -1).join(' ')}`;
  const details = { duration_ms: 0, error: printedAs(`${file} ${problem}${running}${shared}`) };
  const data = { name: file, nesting: 0, file: join(repositoryRoot, file), line: 1, column: 1, details };
  return [
    { type: 'test:start', data },
    { type: 'test:fail', data },
  ];
}
