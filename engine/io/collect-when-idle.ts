import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const checkIntervalMs = 500;
/** The thread is idle if it worked for less than this fraction of the time between two checks. */
const idleShare = 0.05;
/** After this many checks there has been so much other work that the rest of the start no longer matters. */
const maxChecks = 60;

type Collect = (options: { type: 'major' | 'minor'; execution: 'sync'; flavor?: 'last-resort' }) => void;

/**
 * A start leaves a third of a thread's heap as garbage: the young generation has grown, and some modules ran only once.
 * V8 frees that when memory is needed, which never happens in an idle thread. So V8 is asked to, once, as soon as this
 * thread is idle; a thread that is busy from the start is left alone.
 */
export function collectWhenIdle(): void {
  let looks = 0;
  let last = performance.eventLoopUtilization();
  const timer = setInterval(() => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, last);
    last = now;
    looks += 1;
    if (utilization <= idleShare) collector()({ type: 'major', execution: 'sync', flavor: 'last-resort' });
    if (utilization <= idleShare || looks === maxChecks) clearInterval(timer);
  }, checkIntervalMs);
  timer.unref();
}

export function collector(): Collect {
  // The flag holds for the whole process, and stays set: another thread may be about to look for the function that it
  // creates.
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as Collect;
}
