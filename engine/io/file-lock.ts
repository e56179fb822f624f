import { readFile, stat } from 'node:fs/promises';
import type { DatabaseSync } from 'node:sqlite';
import { isPortable } from '#native/portable.ts';
import { errnoOf } from './disk/errors.ts';

export interface FileLock {
  release(): void;
}

/** SQLite's error code if another process has the lock. */
const sqliteBusy = 5;

/**
 * Takes an exclusive POSIX lock (fcntl) on a file, which is created if needed and never written. Node has no API for
 * this, but its built-in SQLite locks bytes from 2^30 of its database file. That range overlaps the whole-file lock of
 * Java's FileChannel.tryLock, so the two exclude each other. Returns `unsupported` if Node lacks SQLite.
 */
export async function lockFile(path: string): Promise<FileLock | 'held' | 'unsupported'> {
  const sqlite = await loadSqlite();
  if (sqlite === null) return 'unsupported';
  let database: DatabaseSync | null = null;
  try {
    database = new sqlite.DatabaseSync(path, { timeout: 0 });
    // With the journal in memory no journal file is created beside the lock. Nothing is ever written.
    database.exec('PRAGMA journal_mode = MEMORY; PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE');
  } catch (error) {
    database?.close();
    if (isBusy(error)) return 'held';
    throw error;
  }
  const locked = database;
  return { release: () => locked.close() };
}

/** The PID that holds a POSIX lock on a file; null if there is none, or in portable mode, where it is unknown. */
export async function lockHolder(path: string): Promise<number | null> {
  if (isPortable) return null;
  try {
    const { ino } = await stat(path, { bigint: true });
    return holderIn(await readFile('/proc/locks', 'utf8'), ino);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return null;
    throw error;
  }
}

/**
 * Reads lines like `1: POSIX ADVISORY WRITE 21651 fe:00:9988372 0 EOF`. Only the inode is compared, because on some
 * file systems (btrfs) the device there differs from the one in stat.
 */
export function holderIn(locks: string, inode: bigint): number | null {
  for (const line of locks.split('\n')) {
    const words = line.trim().split(/\s+/);
    if (words[1] !== 'POSIX' || words[5]?.split(':')[2] !== String(inode)) continue;
    const pid = Number(words[4]);
    return Number.isInteger(pid) && pid > 0 ? pid : null;
  }
  return null;
}

async function loadSqlite(): Promise<typeof import('node:sqlite') | null> {
  try {
    return await import('node:sqlite');
  } catch (error) {
    if (errnoOf(error) === 'ERR_UNKNOWN_BUILTIN_MODULE') return null;
    throw error;
  }
}

function isBusy(error: unknown): boolean {
  return typeof error === 'object' && error !== null && 'errcode' in error && error.errcode === sqliteBusy;
}
