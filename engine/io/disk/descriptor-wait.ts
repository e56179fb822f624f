import type { Clock } from '../../base/clock.ts';
import type { DirectoryHealth } from '../../base/directory-health.ts';
import type { DiskError } from '../../base/disk.ts';
import { Fifo } from '../../base/fifo.ts';
import { diskLimits } from '../../base/io-limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { DescriptorCache } from './descriptor-cache.ts';

export interface DescriptorWaitOptions {
  readonly root: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly descriptors: DescriptorCache;
  readonly health: DirectoryHealth | undefined;
}

/**
 * Repeats the operations of one directory that have found no file descriptor, which says nothing about the disk. They
 * hold neither a descriptor nor a thread of the pool while they wait, and each is limited by its caller.
 */
export class DescriptorWait {
  readonly #options: DescriptorWaitOptions;
  readonly #waiting = new Fifo<() => void>();
  #isScheduled = false;
  #hasReported = false;

  constructor(options: DescriptorWaitOptions) {
    this.#options = options;
  }

  /** Calls `retry` at once if this thread can close an idle file, and otherwise when its turn has come. */
  add(error: DiskError, retry: () => void): void {
    this.#report(error);
    if (this.#options.descriptors.evictOne()) retry();
    else {
      this.#waiting.push(retry);
      this.#schedule();
    }
  }

  /** A repeated operation has got its descriptor. Two follow it, so that a long queue empties at the disk's full speed. */
  succeeded(): void {
    this.#waiting.shift()?.();
    this.#waiting.shift()?.();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return;
    this.#isScheduled = true;
    this.#options.clock.schedule(diskLimits.descriptorRetryMs, () => {
      this.#isScheduled = false;
      this.#waiting.shift()?.();
      this.#schedule();
    });
  }

  #report(error: DiskError): void {
    const { root: directory, logger, health } = this.#options;
    if (this.#hasReported) return;
    this.#hasReported = true;
    if (health?.noteNoDescriptors() === false) return;
    logger.warn(
      { directory, reason: error.message },
      'no file descriptor is left, so the logs wait for one; raise the hard limit of open files (ulimit -Hn, or LimitNOFILE in a systemd unit), or fs.file-max after ENFILE',
    );
  }
}
