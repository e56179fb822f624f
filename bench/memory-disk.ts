/**
 * An in-memory file system with huge pages for a run's logs. It is written in units of up to a megabyte, like the page
 * cache of modern disk file systems. With the 4 KB pages of /dev/shm, a log writer spends a third of its time in the
 * kernel's page allocator.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import type { Options } from './options.ts';

interface MemoryDisk {
  readonly path: string;
  remove(): void;
}

const tmpfsMagic = 0x01021994;

export function isInMemory(directory: string): boolean {
  return statfsSync(directory).type === tmpfsMagic;
}

export function requireRealDisk(disk: string): void {
  if (isInMemory(disk)) throw new Error(`${disk} is in memory: name a directory on a disk with --disk`);
}

/** Returns the kinds of storage that `--on` selects. */
export function storageKindsOf(on: string | undefined): readonly ('memory' | 'disk')[] {
  if (on === undefined) return ['memory', 'disk'];
  if (on === 'memory' || on === 'disk') return [on];
  throw new Error(`--on is memory or disk, not ${on}`);
}

/** Runs with the logs on a memory disk, unless a log root was specified or the disk cannot be mounted. */
export async function withMemoryDisk(asked: Options, run: (options: Options) => Promise<void>): Promise<void> {
  const disk = asked.logRoot === undefined ? mountMemoryDisk() : null;
  try {
    await run(disk === null ? asked : { ...asked, logRoot: disk.path, largePages: true });
  } finally {
    disk?.remove();
  }
}

/** Returns null if this process cannot mount file systems. */
function mountMemoryDisk(): MemoryDisk | null {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return null;
  const path = mkdtempSync(join(tmpdir(), 'millrace-bench-logs-'));
  const options = `size=${Math.floor(totalmem() * 0.85)},huge=within_size`;
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', options, 'millrace-bench', path]);
  if (mounted.status !== 0) {
    rmSync(path, { recursive: true });
    return null;
  }
  let isThere = true;
  const remove = (): void => {
    if (!isThere) return;
    isThere = false;
    // Unmount lazily, because a process that is exiting may still have files open.
    spawnSync('umount', ['--lazy', path]);
    rmSync(path, { recursive: true, force: true });
  };
  process.once('exit', remove);
  return { path, remove };
}
