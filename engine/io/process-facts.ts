import { readdirSync, readFileSync } from 'node:fs';
import { isPortable } from '#native/portable.ts';
import type { ProcessStats } from '../base/process-stats.ts';
import { openFileLimit } from './open-files.ts';

/** Process-wide statistics, which are the same on every thread. */
export function processStats(startedAtMs: number): ProcessStats {
  const { user, system } = process.cpuUsage();
  return {
    cpuSeconds: (user + system) / 1e6,
    residentBytes: process.memoryUsage.rss(),
    openFiles: openFileCount(),
    maxOpenFiles: openFileLimit(),
    startedAtSeconds: startedAtMs / 1000,
    io: ioCounters(),
  };
}

/** Linux provides these counters, unless the kernel was built without them or access is denied. */
function ioCounters(): Map<string, number> {
  try {
    const lines = isPortable ? [] : readFileSync('/proc/self/io', 'latin1').matchAll(/^(\w+): (\d+)$/gm);
    return new Map(Array.from(lines, ([, name, count]) => [name!, Number(count)]));
  } catch (error) {
    if (['ENOENT', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return new Map();
    throw error;
  }
}

/** Counts open descriptors on Linux, excluding the one used to list them. */
function openFileCount(): number | undefined {
  if (isPortable) return undefined;
  try {
    return readdirSync('/proc/self/fd').length - 1;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
