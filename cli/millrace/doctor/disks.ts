/** Measures the flushes in the log directories of a broker on this machine. */
import { randomBytes } from 'node:crypto';
import { open, readdir, statfs, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { minSlowFlushMs } from '#engine/base/directory-health.ts';
import { errnoOf } from '#engine/io/disk/errors.ts';
import { linuxRelease } from '#engine/io/disk/volume-space.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import { flushWarnings } from '#features/health/flush-limits.ts';

const flushCount = 5;

export async function examineDisk(directory: string): Promise<Diagnostic[]> {
  const subject = `the log directory ${directory}`;
  try {
    const { type: fileSystem } = await statfs(directory);
    const logCount = (await readdir(directory, { withFileTypes: true })).filter((each) => each.isDirectory()).length;
    const flushMs = await fastestFlushMs(directory);
    const slowFlushMs = flushMs >= minSlowFlushMs ? Math.round(flushMs) : 0;
    return flushWarnings(subject, { slowFlushMs, fileSystem, kernel: linuxRelease, logCount });
  } catch (error) {
    if (errnoOf(error) === '') throw error;
    const what = `Flushes in ${subject} were not measured: ${(error as Error).message}`;
    return [{ what, advice: "Run this as the broker's user, or run `millrace status`." }];
  }
}

/** A busy machine can delay any one flush, but cannot make one faster than the disk. */
async function fastestFlushMs(directory: string): Promise<number> {
  const path = join(directory, `.millrace-doctor-${randomBytes(8).toString('hex')}`);
  await using file = await open(path, 'wx');
  // An interruption must leave nothing in the broker's directory.
  await unlink(path);
  let fastestMs = Number.POSITIVE_INFINITY;
  for (let count = 0; count < flushCount && fastestMs >= minSlowFlushMs; count++) {
    await file.write(randomBytes(4096), 0, 4096, 0);
    const startedMs = performance.now();
    await file.datasync();
    fastestMs = Math.min(fastestMs, performance.now() - startedMs);
  }
  return fastestMs;
}
