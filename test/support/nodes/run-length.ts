import { type TestContext, test } from 'node:test';

/** `npm run test:long` runs tests with more seeds, states and rounds. It selects the files that import this module. */
export const isLongRun = process.env.MILLRACE_LONG_TESTS === '1';

export function byLength<T>(short: T, long: T): T {
  return isLongRun ? long : short;
}

/** Declares a test that is only part of long runs. Its file must have another test that always runs. */
export function longTest(title: string, body: (t: TestContext) => Promise<void>): void {
  if (isLongRun) test(title, body);
}
