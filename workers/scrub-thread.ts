import type { Piscina } from 'piscina';
import { DiskError } from '#engine/base/disk.ts';
import type { VerifySegment } from '#engine/log/scrub/verification.ts';
import { jobFile, poolOf } from './job-pool.ts';

/** The thread that verifies segments. It starts on demand, and exits when idle. */
export class ScrubThread {
  private pool: Piscina | undefined;

  readonly verify: VerifySegment = (request) => {
    // Tasks run concurrently, so that a repair does not wait for a throttled pass, nor a new pass for the one it cancels.
    this.pool ??= poolOf(1, { concurrentTasksPerWorker: 3, atomics: 'disabled' });
    return this.pool.run(request, { filename: jobFile('./jobs/verify-segment.ts') }).catch((error: unknown) => {
      throw new DiskError('EOTHER', 'verify', request.segment.directory, String(error));
    });
  };

  async close(): Promise<void> {
    await this.pool?.destroy();
  }
}
