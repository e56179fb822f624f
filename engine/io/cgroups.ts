import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { errnoOf } from './disk/errors.ts';

/** The text of a file; empty if this system or this cgroup does not have it. */
export type ReadText = (path: string) => string;

const root = '/sys/fs/cgroup';
/** Where distributions and container runtimes mount the controllers of cgroup v1. */
const v1Mounts = { cpu: ['cpu', 'cpu,cpuacct', 'cpuacct,cpu'], memory: ['memory'], pids: ['pids'] };

export function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    // A sandbox may hide these files in many ways. The limits that Node knows then apply.
    if (errnoOf(error) !== '') return '';
    throw error;
  }
}

/** The directories of this process's cgroups of either version, and of their ancestors, whose limits apply too. */
export function cgroupDirectories(controller: keyof typeof v1Mounts, read: ReadText): string[] {
  return [...read('/proc/self/cgroup').matchAll(/^\d+:([^:\n]*):(\/.*)$/gm)].flatMap(([, controllers, path]) => {
    if (controllers === '') return withAncestors(root, path);
    if (!controllers.split(',').includes(controller)) return [];
    return v1Mounts[controller].flatMap((name) => withAncestors(`${root}/${name}`, path));
  });
}

/** A container often has its own cgroup mounted as the root, while `path` is the one on the host. */
function withAncestors(mount: string, path: string): string[] {
  return path === '/' ? [mount] : [mount + path, ...withAncestors(mount, posix.dirname(path))];
}

/** Infinity for a missing file, and for `max` or `unlimited`. */
export function limitOf(text: string | undefined): number {
  return Number(text) || Number.POSITIVE_INFINITY;
}
