import { totalmem } from 'node:os';
import { cgroupDirectories, limitOf, type ReadText, readText } from './cgroups.ts';

const limitFiles = ['memory.max', 'memory.high', 'memory.limit_in_bytes'];

/**
 * Bytes of memory that this process may use: the machine's memory, or the lowest limit of its cgroups. Node knows only
 * the limit of the process's own cgroup, and misses one on an ancestor, such as a systemd slice.
 *
 * @param limitBytes the limit that Node knows. Without one it is 0, or larger than the machine's memory.
 */
export function availableMemory(
  limitBytes = process.constrainedMemory(),
  machineBytes = totalmem(),
  read: ReadText = readText,
): number {
  const limits = cgroupDirectories('memory', read).flatMap((directory) =>
    limitFiles.map((name) => limitOf(read(`${directory}/${name}`))),
  );
  return Math.min(machineBytes, limitBytes || machineBytes, ...limits);
}
