import type { AppendSink } from '#engine/replica/appending/append.ts';

/** For tests that only look at the result of an append. */
export function appendSink(completed: AppendSink['completed']): AppendSink {
  return { written: () => undefined, completed };
}
