/** Derives a test file's outcome from the events that node:test emits for it. */
import type { EventData } from 'node:test';
import type { TestMessage } from './messages.ts';

export type Counts = Omit<EventData.TestSummary['counts'], 'topLevel'>;

export interface Outcome {
  /** Relative to the root of the repository. */
  readonly file: string;
  readonly counts: Counts;
  /** Titles of the tests that failed, and the file's path if it failed outside its tests. */
  readonly failures: readonly string[];
  readonly wallSeconds: number;
  /** The CPU time of the file and, on Linux, of the processes that it started and waited for. */
  readonly cpuSeconds: number;
}

const cancellations = new Set<string | undefined>(['cancelledByParent', 'testAborted', 'testTimeoutFailure']);

/** Counts the events rather than reading node:test's summary, which a process that dies does not send. */
export function readOutcome(events: readonly TestMessage[]): Pick<Outcome, 'counts' | 'failures'> {
  const counts = { tests: 0, suites: 0, passed: 0, cancelled: 0, skipped: 0, todo: 0 };
  const failures: string[] = [];
  for (const { type, data } of events) {
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    if (type === 'test:fail') failures.push(data.name!);
    if (data.details?.type === 'suite') {
      counts.suites++;
      continue;
    }
    counts.tests++;
    if (data.skip !== undefined) counts.skipped++;
    else if (data.todo !== undefined) counts.todo++;
    else if (type === 'test:pass') counts.passed++;
    else if (cancellations.has(data.details?.error?.failureType)) counts.cancelled++;
  }
  return { counts, failures };
}

/** Titles of the tests and suites that have started and not ended. */
export function unfinishedTests(events: readonly TestMessage[]): string[] {
  const running = new Set<string>();
  for (const { type, data } of events) {
    if (type === 'test:dequeue') running.add(data.name!);
    else if (type === 'test:complete') running.delete(data.name!);
  }
  return [...running];
}

/** Formats the totals as node:test does. */
export function totals(outcomes: readonly Outcome[]): string {
  const sum = (key: keyof Counts): number => outcomes.reduce((total, { counts }) => total + counts[key], 0);
  const [tests, pass, cancelled, skipped, todo] = (['tests', 'passed', 'cancelled', 'skipped', 'todo'] as const).map(
    sum,
  );
  const fail = tests! - pass! - cancelled! - skipped! - todo!;
  return Object.entries({ tests, suites: sum('suites'), pass, fail, cancelled, skipped, todo })
    .map(([name, total]) => `ℹ ${name} ${total}\n`)
    .join('');
}
