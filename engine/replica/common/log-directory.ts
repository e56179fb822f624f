import type { Disk } from '../../base/disk.ts';

/** One of the node's log directories, as a shard uses it. */
export interface LogDirectory {
  readonly disk: Disk;
  /** Whether the last process closed the directory properly, so that its logs need no recovery. */
  readonly isClean: boolean;
  /**
   * Why the directory is not clean, if that is known. Only a system crash, such as a power failure, loses writes that
   * were not flushed.
   */
  readonly crash?: 'process' | 'system' | undefined;
  /** The counters of `directoryWord`, which all shards share. */
  readonly logs: Int32Array;
}

/**
 * - summarySlots: the length of the summary file in slots. While it is 0 or absent, no summaries are kept.
 * - generation: changes whenever Apache Kafka has used the directory, which outdates the manifests of its logs.
 */
export const directoryWord = { logs: 0, summarySlots: 1, generation: 2 } as const;

export function generationOf({ logs }: LogDirectory): number {
  return logs[directoryWord.generation] ?? 0;
}

/** A directory keeps its broker epoch if the process has died but the kernel has kept running. */
export function crashOf(directory: { isClean: boolean; previousBrokerEpoch: number }): LogDirectory['crash'] {
  if (directory.isClean) return undefined;
  return directory.previousBrokerEpoch < 0 ? 'system' : 'process';
}

/**
 * Stands in for a log directory's index if a directory that may hold the log was offline when logs were located. The
 * log is not recreated elsewhere, because its records would appear lost.
 */
export const lostDirectory = -2;

/** The directory for a new log: the online one with the fewest logs; -1 if none is online. */
export function chooseDirectory(directories: readonly LogDirectory[], isCordoned: (root: string) => boolean): number {
  const online = directories.filter(({ disk }) => disk.isOnline());
  const open = online.filter(({ disk }) => !isCordoned(disk.root));
  const allowed = open.length > 0 ? open : online;
  const writable = allowed.filter(({ disk: { health } }) => health === undefined || !(health.isFull || health.isHung));
  let chosen: LogDirectory | undefined;
  for (const directory of writable.length > 0 ? writable : allowed) {
    if (chosen === undefined || Atomics.load(directory.logs, 0) < Atomics.load(chosen.logs, 0)) chosen = directory;
  }
  return chosen === undefined ? -1 : directories.indexOf(chosen);
}
