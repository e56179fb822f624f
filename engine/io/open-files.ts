import { readFileSync } from 'node:fs';
import { isPortable } from '#native/portable.ts';
import { limits } from '../base/limits.ts';
import { errnoOf } from './disk/errors.ts';

/** The limit to assume if the system reports none. */
const assumedLimit = 1024;
/** Descriptors for everything else: listeners, the controller's connections, pipes, the metadata log, checkpoints. */
const reserved = 512;
/** The fewest descriptors with which a thread still works, though slowly. */
const fewest = 8;

/**
 * How many files this process may have open, from /proc/self/limits (Node has raised the soft limit to the hard one).
 */
export function openFileLimit(): number {
  if (isPortable) return assumedLimit;
  try {
    return parseOpenFileLimit(readFileSync('/proc/self/limits', 'utf8')) ?? assumedLimit;
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return assumedLimit;
    throw error;
  }
}

/** The soft limit in the text of /proc/<pid>/limits. */
export function parseOpenFileLimit(limits: string): number | null {
  const found = /^Max open files\s+(\S+)/m.exec(limits);
  if (found === null) return null;
  return found[1] === 'unlimited' ? Number.MAX_SAFE_INTEGER : Number(found[1]);
}

/**
 * A hard cap on broker connections, regardless of `max.connections` (unlimited by default): two thirds of the open file
 * limit after a reserve. Otherwise a connection flood would leave no descriptors for log files, and every write that
 * must open one would wait.
 */
export function connectionCeiling(limit: number): number {
  return Math.max(fewest, Math.floor(((limit - reserved) * 2) / 3));
}

/**
 * Each thread's descriptor budget for log files. Client, waiting and inter-broker connections and a reserve are
 * subtracted from the limit, and the rest is divided among the threads.
 */
export function descriptorBudget(limit: number, maxConnections: number, threads: number): number {
  const ceiling = connectionCeiling(limit);
  const beside = ceiling * limits.connectionShareOfBrokers + limits.waitingConnections;
  const forConnections = Math.min(maxConnections + beside, ceiling);
  const forFiles = limit - forConnections - reserved;
  return Math.max(fewest, Math.floor(forFiles / threads));
}

/**
 * The number of threads in libuv's pool: those that Node itself needs, and those for the operations that each Disk may
 * have in flight. It must be set as UV_THREADPOOL_SIZE before the pool is first used.
 *
 * @param disks how many Disks there are: log directories times threads, and one for the metadata log
 */
export function threadPoolSize(disks: number, operationsInFlight: number): number {
  return Math.min(1024, 4 + operationsInFlight * disks);
}
