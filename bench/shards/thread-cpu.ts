/** The CPU time of a process and of its threads, from /proc/PID/task. */
import { readdirSync, readFileSync } from 'node:fs';
import { cpuSeconds, ticksPerSecond } from '../harness/cluster/process-stats.ts';

export interface CpuSample {
  /** Includes threads that have exited, but is only precise to a clock tick. */
  readonly processSeconds: number;
  /** By thread id, precise to a nanosecond. */
  readonly threadSeconds: ReadonlyMap<number, number>;
}

/** CPU seconds between two samples. */
export interface CpuUsage {
  readonly total: number;
  readonly busiestThread: number;
  readonly mainThread: number;
}

/** Call it before a load. The returned function gives the usage since then. */
export function monitorCpu(pid: number): () => CpuUsage {
  // User time and system time are each rounded down to a tick.
  const roundingSeconds = 2 / ticksPerSecond();
  const before = sampleCpu(pid);
  return () => usageBetween(before, sampleCpu(pid), pid, roundingSeconds);
}

/** Call this before a load. The returned function reports how often the threads have been scheduled since then. */
export function monitorWakeUps(pid: number): () => number {
  const before = readSchedstat(pid, 2);
  return () => [...readSchedstat(pid, 2)].reduce((sum, [id, count]) => sum + count - (before.get(id) ?? 0), 0);
}

function sampleCpu(pid: number): CpuSample {
  const threadSeconds = new Map([...readSchedstat(pid, 0)].map(([id, runNs]) => [id, runNs / 1e9]));
  return { processSeconds: cpuSeconds(pid), threadSeconds };
}

/** One field of the scheduler's statistics, by thread id. */
function readSchedstat(pid: number, field: number): Map<number, number> {
  const values = new Map<number, number>();
  for (const id of readdirSync(`/proc/${pid}/task`)) {
    try {
      values.set(Number(id), Number(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8').split(' ')[field]));
    } catch (error) {
      // The thread has exited since the directory was listed.
      if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }
  if (!values.has(pid)) throw new Error(`/proc/${pid}/task/${pid}/schedstat cannot be read`);
  return values;
}

/** The total is the sum over the threads, unless the process's own counter shows that exited threads are missing. */
export function usageBetween(before: CpuSample, after: CpuSample, pid: number, roundingSeconds: number): CpuUsage {
  const usedBy = (id: number): number => after.threadSeconds.get(id)! - (before.threadSeconds.get(id) ?? 0);
  const threads = [...after.threadSeconds.keys()].map(usedBy);
  const ofThreads = threads.reduce((sum, seconds) => sum + seconds, 0);
  const ofProcess = after.processSeconds - before.processSeconds;
  return {
    total: ofProcess - ofThreads > roundingSeconds ? ofProcess : ofThreads,
    busiestThread: Math.max(...threads),
    mainThread: usedBy(pid),
  };
}
