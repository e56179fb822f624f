import { createRequire } from 'node:module';
import type { Piscina } from 'piscina';
import { DiskError } from '#engine/base/disk.ts';
import type { VerifySegment } from '#engine/log/scrub/verification.ts';
import { threadModuleUrl } from './thread-module-url.ts';

const require = createRequire(import.meta.url);

/** The thread that verifies segments. It starts on demand, and exits when idle. */
export class ScrubThread {
  private pool: Piscina | undefined;

  readonly verify: VerifySegment = (request) => {
    this.pool ??= new (require('piscina') as typeof import('piscina')).Piscina({
      filename: threadModuleUrl('./jobs/verify-segment.ts', import.meta.url).href,
      minThreads: 0,
      maxThreads: 1,
      // Tasks run concurrently, so that a repair does not wait for a throttled pass, nor a new pass for the one it
      // cancels.
      concurrentTasksPerWorker: 3,
      idleTimeout: 30_000,
      atomics: 'disabled',
    });
    return this.pool.run(request).catch((error: unknown) => {
      throw new DiskError('EOTHER', 'verify', request.segment.directory, String(error));
    });
  };

  async close(): Promise<void> {
    await this.pool?.destroy();
  }
}
