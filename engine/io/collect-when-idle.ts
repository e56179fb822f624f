import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** The most that a thread's heap may grow before its first major collection. */
export const maxInitialHeapMb = 64;
const checkIntervalMs = 500;
/** The thread is idle if it worked for less than this fraction of the time between two checks. */
const idleShare = 0.05;
/** After this many checks, the thread has done so much work that startup garbage no longer matters. */
const maxChecks = 60;
const growthCheckMs = 10_000;
const maxGrowth = 1.25;
/** V8 collects a larger heap by itself, in steps. Doing it at once would stall the thread. */
const maxCollectedBytes = maxInitialHeapMb * 2 ** 20;

type Collect = (options: { type: 'major' | 'minor'; execution: 'sync'; flavor?: 'last-resort' }) => void;

/**
 * Startup leaves a third of a thread's heap as garbage: the young generation has grown, and some modules ran only once.
 * V8 collects only when it needs memory, which never happens in an idle thread, so this forces one GC as soon as the
 * thread is idle. A thread that stays busy is left alone.
 */
export function collectWhenIdle(): void {
  let looks = 0;
  const timer = checkIdleness(checkIntervalMs, (isIdle) => {
    looks += 1;
    if (isIdle) collector()({ type: 'major', execution: 'sync', flavor: 'last-resort' });
    if (isIdle || looks === maxChecks) clearInterval(timer);
  });
}

/**
 * Threads start with heaps that postpone collections under load (docs/decisions/0026), which an idle one would slowly
 * fill with garbage. This collects such a heap whenever it has grown by a quarter.
 */
export function collectAfterGrowth(intervalMs = growthCheckMs): void {
  let smallestBytes = Number.POSITIVE_INFINITY;
  let collect: Collect | undefined;
  checkIdleness(intervalMs, (isIdle) => {
    const { used_heap_size: usedBytes } = getHeapStatistics();
    smallestBytes = Math.min(smallestBytes, usedBytes);
    if (!isIdle || usedBytes < maxGrowth * smallestBytes || usedBytes > maxCollectedBytes) return;
    collect ??= collector();
    collect({ type: 'major', execution: 'sync' });
    smallestBytes = getHeapStatistics().used_heap_size;
  });
}

/** Tells `checked` after each interval whether the thread was idle in it. */
function checkIdleness(intervalMs: number, checked: (isIdle: boolean) => void): NodeJS.Timeout {
  let last = performance.eventLoopUtilization();
  return setInterval(() => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, last);
    last = now;
    checked(utilization <= idleShare);
  }, intervalMs).unref();
}

export function collector(): Collect {
  // The flag is process-wide. It stays set, because another thread may be about to look up `gc`.
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as Collect;
}
