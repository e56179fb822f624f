/** Derives a test file's outcome from the events that node:test's `run` emits for it. */
import type { EventData } from 'node:test';
import type { TestEvent } from 'node:test/reporters';

export type Counts = Omit<EventData.TestSummary['counts'], 'topLevel'>;

export interface Outcome {
  /** Relative to the root of the repository. */
  readonly file: string;
  readonly counts: Counts;
  /** Titles of the tests that failed, or the path of a file whose process failed. */
  readonly failures: readonly string[];
  /** The lifetime of the file's process. */
  readonly wallSeconds: number;
  /** The CPU time of the file's process and its reaped children, or 0 if the system does not report it. */
  readonly cpuSeconds: number;
}

/** Whether an event belongs to the enclosing run. Events of the tests themselves name their file. */
export function isRunLevelEvent({ type, data }: TestEvent): boolean {
  return (type === 'test:summary' || type === 'test:diagnostic' || type === 'test:plan') && data.file === undefined;
}

export function readOutcome(events: readonly TestEvent[]): Pick<Outcome, 'counts' | 'failures'> {
  const failures = events.flatMap(({ type, data }) => (type === 'test:fail' ? [data.name] : []));
  const summary = events.findLast((event) => event.type === 'test:summary' && isRunLevelEvent(event));
  if (summary?.type !== 'test:summary') throw new Error('a run of tests ended without its summary');
  return { counts: summary.data.counts, failures };
}

/** Titles of the tests and suites that have started and not ended. */
export function unfinishedTests(events: readonly TestEvent[]): string[] {
  const running = new Set<string>();
  for (const { type, data } of events) {
    if (type === 'test:dequeue') running.add(data.name);
    else if (type === 'test:complete') running.delete(data.name);
  }
  return [...running];
}
