import { availableParallelism } from 'node:os';
import { cgroupDirectories, limitOf, type ReadText, readText } from './cgroups.ts';

/**
 * The number of whole cores that this process may use, at least one. Node's count misses the CPU quota in some cgroup
 * v1 layouts, so this reads the quotas of the process's cgroup and its ancestors.
 */
export function availableCores(read: ReadText = readText, hostCores = availableParallelism()): number {
  const quotas = cgroupDirectories('cpu', read).flatMap((each) => [v1Quota(read, each), v2Quota(read, each)]);
  return Math.max(1, Math.floor(Math.min(hostCores, ...quotas)));
}

/** How many more threads this process may start under its cgroups' `pids.max` and `ulimit -u`; Infinity without one. */
export function availableThreads(read: ReadText = readText): number {
  const free = cgroupDirectories('pids', read).map(
    (directory) => limitOf(read(`${directory}/pids.max`)) - Number(read(`${directory}/pids.current`)),
  );
  return Math.min(limitOf(/^Max processes\s+(\d+)/m.exec(read('/proc/self/limits'))?.[1]), ...free);
}

function v1Quota(read: ReadText, directory: string): number {
  return coresOf(read(`${directory}/cpu.cfs_quota_us`), read(`${directory}/cpu.cfs_period_us`));
}

function v2Quota(read: ReadText, directory: string): number {
  const [quota, period] = read(`${directory}/cpu.max`).split(' ');
  return coresOf(quota, period);
}

/** An unlimited quota is `max` in cgroup v2, and -1 in v1. */
function coresOf(quota: string, period: string | undefined): number {
  const cores = Number(quota) / Number(period);
  return cores > 0 ? cores : Number.POSITIVE_INFINITY;
}
