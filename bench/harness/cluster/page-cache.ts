/** Evicts a topic's segments from the page cache, which needs no privileges. */
import { execFile } from 'node:child_process';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { LocalNodes } from './local-nodes.ts';
import { fileSystemOf } from './process-stats.ts';

/** Returns why the segments are still cached, or null. */
export async function evictTopic(local: LocalNodes | null, topic: string): Promise<string | null> {
  if (local === null) return 'the benchmark did not start these brokers';
  if (fileSystemOf(local.directory) === 'tmpfs') return 'the logs are in memory';
  const segments = globSync(`node-*/${topic}-*/*.log`, { cwd: local.directory });
  if (segments.length === 0) return 'the segments were not found';
  try {
    for (const segment of segments) {
      // Node has no posix_fadvise. With these flags, GNU dd syncs and evicts the whole file without changing it.
      const flags = ['oflag=nocache', 'conv=nocreat,notrunc,fdatasync', 'count=0', 'if=/dev/null'];
      await promisify(execFile)('dd', [`of=${join(local.directory, segment)}`, ...flags]);
    }
    return null;
  } catch (error) {
    return `GNU dd failed (${(error as NodeJS.ErrnoException).code})`;
  }
}
