/**
 * The real timers and clocks, as they were when this module was loaded. The client runs inside its users' tests, where
 * fake timers replace the global ones.
 */
import { performance as realPerformance } from 'node:perf_hooks';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';

export const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
export const sleep = timerPromises.setTimeout;
export const monotonicMs: () => number = realPerformance.now.bind(realPerformance);
export const wallMs: () => number = Date.now;

/** Waits for `work`, but at most for `timeoutMs`. */
export async function waitAtMost(work: Promise<unknown>, timeoutMs: number): Promise<void> {
  const { promise: expired, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, timeoutMs);
  await Promise.race([work, expired]).finally(() => clearTimeout(timer));
}
