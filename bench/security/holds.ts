/**
 * Loaded into each thread of the node under test to record event loop stalls, one per line, in milliseconds. It uses
 * the thread's CPU time, so that other processes do not affect the result.
 */
import { appendFileSync } from 'node:fs';

const file = process.env.MILLRACE_BENCH_HOLDS;
const lookEveryMs = 5;
const shortestMs = 10;

/** Undefined in Node releases that do not report per-thread CPU time. */
const timeOfThread: (() => NodeJS.CpuUsage) | undefined = process.threadCpuUsage?.bind(process);

if (file !== undefined && timeOfThread !== undefined) {
  const usedMs = (): number => {
    const { user, system } = timeOfThread();
    return (user + system) / 1000;
  };
  let before = usedMs();
  setInterval(() => {
    const heldMs = usedMs() - before;
    if (heldMs > shortestMs) appendFileSync(file, `${heldMs.toFixed(1)}\n`);
    before = usedMs();
  }, lookEveryMs).unref();
}
