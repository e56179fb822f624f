import { readFile, stat } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { isPortable } from '#native/portable.ts';
import { errnoOf } from './disk/errors.ts';
import { type FileLock, lockFile, lockHolder } from './file-lock.ts';

/**
 * A log directory could not be locked. The message is a single line, suitable for printing before the process exits.
 */
export class DirectoryLockError extends Error {
  override readonly name = 'DirectoryLockError';
  readonly directory: string;
  /** `held`: another process, or this one, already holds the lock. `unavailable`: locking could not be attempted. */
  readonly reason: 'held' | 'unavailable';

  constructor(reason: 'held' | 'unavailable', directory: string, detail: string) {
    super(`log directory ${directory} ${detail}`);
    this.reason = reason;
    this.directory = directory;
  }
}

export interface DirectoryLock {
  readonly directory: string;
  release(): Promise<void>;
}

/**
 * Locks log directories, all or none, before any file in them is opened; the kernel frees the locks when the process
 * dies, for whatever reason. Each directory has two locks. On Linux one is a listening socket with an abstract name,
 * made of the directory's device and inode, which leaves no trace on disk. The other is the POSIX lock on `.lock` that
 * Apache Kafka takes; it keeps Apache Kafka and Millrace apart, and is the only one in the portable mode. Rejects with
 * DirectoryLockError.
 *
 * While they are held no other code of this process may open `.lock`: closing any descriptor of a file releases the
 * process's POSIX locks on it.
 */
export async function lockDirectories(directories: readonly string[]): Promise<DirectoryLock[]> {
  const locks: HeldLock[] = [];
  try {
    // All sockets come first, so that a second Millrace process is refused before it touches a file.
    for (const directory of directories) {
      locks.push(new HeldLock(directory, isPortable ? null : await lockName(directory)));
    }
    for (const lock of locks) lock.fileLock = await takeFileLock(lock.directory);
  } catch (error) {
    await Promise.all(locks.map((lock) => lock.release()));
    throw error;
  }
  return locks;
}

/** Locks one log directory, as `lockDirectories` does. */
export async function lockDirectory(directory: string): Promise<DirectoryLock> {
  const [lock] = await lockDirectories([directory]);
  return lock!;
}

class HeldLock implements DirectoryLock {
  readonly directory: string;
  fileLock: FileLock | null = null;
  readonly #socket: Server | null;

  constructor(directory: string, socket: Server | null) {
    this.directory = directory;
    this.#socket = socket;
  }

  async release(): Promise<void> {
    this.fileLock?.release();
    this.fileLock = null;
    if (this.#socket?.listening) await new Promise((resolve) => this.#socket!.close(resolve));
  }
}

async function takeFileLock(directory: string): Promise<FileLock | null> {
  const path = `${directory}/.lock`;
  try {
    // Unlike the locking error, the error from `stat` names the missing directory.
    await stat(directory);
    const lock = await lockFile(path);
    if (lock === 'held') throw await lockHeldError(directory);
    if (lock !== 'unsupported') return lock;
  } catch (error) {
    if (error instanceof DirectoryLockError) throw error;
    const detail = `cannot be locked: ${messageOf(error)}${await foreignOwnerText([directory, path])}`;
    throw new DirectoryLockError('unavailable', directory, detail);
  }
  // Without POSIX locks the socket still keeps Millrace processes apart, and the kernel's list shows Apache Kafka's
  // lock.
  if (isPortable) {
    throw new DirectoryLockError('unavailable', directory, 'cannot be locked: this Node is built without node:sqlite');
  }
  if ((await lockHolder(path)) !== null) throw await lockHeldError(directory);
  return null;
}

/** Names the usual cause of a failure to lock: another user, often root, has formatted the directory. */
async function foreignOwnerText(paths: readonly string[]): Promise<string> {
  const own = process.geteuid?.();
  for (const [at, found] of (await Promise.allSettled(paths.map((path) => stat(path)))).entries()) {
    if (!own || found.status === 'rejected' || found.value.uid === own) continue;
    const owner = found.value.uid === 0 ? 'root' : `user ${found.value.uid}`;
    return `; ${paths[at]} belongs to ${owner}, and the node runs as user ${own} (chown -R changes the owner)`;
  }
  return '';
}

/** An abstract name belongs to the process that listens on it, and disappears with it. */
async function lockName(directory: string): Promise<Server> {
  let name: string;
  try {
    const { dev, ino } = await stat(directory, { bigint: true });
    name = `\0millrace-log-directory-${dev}-${ino}`;
  } catch (error) {
    throw new DirectoryLockError('unavailable', directory, `cannot be locked: ${messageOf(error)}`);
  }
  const server = createServer((socket) => socket.destroy());
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen({ path: name }, resolve);
    });
  } catch (error) {
    if (errnoOf(error) === 'EADDRINUSE') throw await lockHeldError(directory);
    throw new DirectoryLockError('unavailable', directory, `cannot be locked: ${messageOf(error)}`);
  }
  server.unref();
  return server;
}

async function lockHeldError(directory: string): Promise<DirectoryLockError> {
  const pid = await lockHolder(`${directory}/.lock`);
  if (pid === null) return new DirectoryLockError('held', directory, 'is in use by another process');
  if (pid === process.pid) return new DirectoryLockError('held', directory, 'is already in use by this process');
  return new DirectoryLockError('held', directory, `is in use by process ${pid}${await commandOf(pid)}`);
}

async function commandOf(pid: number): Promise<string> {
  try {
    return ` (${(await readFile(`/proc/${pid}/comm`, 'utf8')).trim()})`;
  } catch (error) {
    // The process has exited or belongs to another user, so only its PID can be shown.
    if (errnoOf(error) !== '') return '';
    throw error;
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
