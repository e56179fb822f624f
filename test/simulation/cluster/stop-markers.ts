import type { Disk } from '#engine/base/disk.ts';
import { type NodeDirectory, readCleanShutdown } from '#engine/coordinator/log-directories.ts';

export function newDirectory(disk: Disk, isClean = false): NodeDirectory {
  const [stateWord, logsWord] = [new SharedArrayBuffer(4), new SharedArrayBuffer(12)];
  return { path: disk.root, disk, stateWord, logsWord, isClean, previousBrokerEpoch: -1 };
}

/**
 * Opens a log directory as a real node does. The running marker depends on the kernel's boot ID, so it is modelled by
 * `killedEpoch`: the broker epoch of a process that was killed since the machine's last boot, or -1.
 */
export async function readStopMarkers(disk: Disk, killedEpoch: number): Promise<NodeDirectory> {
  const directory = newDirectory(disk);
  await readCleanShutdown(directory);
  if (!directory.isClean) directory.previousBrokerEpoch = killedEpoch;
  return directory;
}
