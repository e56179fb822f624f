import { readFileSync } from 'node:fs';
import { isPortable } from '../../native-bindings/portable.ts';
import { limits } from '../base/limits.ts';
import { errnoOf } from './disk/errors.ts';

/** The limit that is assumed if the system does not tell it. */
const assumedLimit = 1024;
/** Descriptors for everything else: listeners, the controller's connections, pipes, the metadata log, checkpoints. */
const reserved = 512;
/** A thread can work with as few as these, but slowly. */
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
 * The maximum number of connections that the brokers' listeners hold, whatever `max.connections` says (it is unlimited
 * by default): two thirds of what the limit leaves after a reserve. Otherwise a flood of connections would take the
 * descriptors from the log's files, and a file that cannot be opened takes its directory offline.
 */
export function connectionCeiling(limit: number): number {
  return Math.max(fewest, Math.floor(((limit - reserved) * 2) / 3));
}

/**
 * How many descriptors each thread may hold open for log files: the limit, less one for each connection that clients
 * may have, that may wait for room, and that is reserved for brokers, less a reserve, divided among the threads.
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
