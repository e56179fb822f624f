import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { posix } from 'node:path';
import { errnoOf } from './disk/errors.ts';

/** The text of a file; empty if this system or this cgroup does not have it. */
export type ReadText = (path: string) => string;

const root = '/sys/fs/cgroup';
/** Where distributions and container runtimes mount the CPU controller of cgroup v1. */
const v1Mounts = ['cpu', 'cpu,cpuacct', 'cpuacct,cpu'].map((name) => `${root}/${name}`);

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    // A sandbox may hide these files in many ways. Fall back to Node's own count.
    if (errnoOf(error) !== '') return '';
    throw error;
  }
}

/**
 * The number of whole cores that this process may use, at least one. Node's count misses the CPU quota in some cgroup
 * v1 layouts, so this reads the quotas of the process's cgroup and its ancestors.
 */
export function availableCores(read: ReadText = readText, hostCores = availableParallelism()): number {
  const quotas = read('/proc/self/cgroup')
    .split('\n')
    .flatMap((line) => {
      const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
      if (path === undefined) return [];
      if (controllers === '') return withAncestors(root, path).map((directory) => v2Quota(read, directory));
      if (!controllers.split(',').includes('cpu')) return [];
      return v1Mounts.flatMap((mount) => withAncestors(mount, path)).map((directory) => v1Quota(read, directory));
    });
  return Math.max(1, Math.floor(Math.min(hostCores, ...quotas)));
}

/** How many more threads this process may start under its cgroups' `pids.max` and `ulimit -u`; Infinity without one. */
export function availableThreads(read: ReadText = readText): number {
  const limitOf = (text: string | undefined): number => Number(text) || Number.POSITIVE_INFINITY;
  const free = [...read('/proc/self/cgroup').matchAll(/^\d+:(pids)?:(\/.*)$/gm)]
    .flatMap(([, v1, path]) => withAncestors(v1 === undefined ? root : `${root}/pids`, path))
    .map((directory) => limitOf(read(`${directory}/pids.max`)) - Number(read(`${directory}/pids.current`)));
  return Math.min(limitOf(/^Max processes\s+(\d+)/m.exec(read('/proc/self/limits'))?.[1]), ...free);
}

/** A container often has its own cgroup mounted as the root, while `path` is the one on the host. */
function withAncestors(mount: string, path: string): string[] {
  return path === '/' ? [mount] : [mount + path, ...withAncestors(mount, posix.dirname(path))];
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
