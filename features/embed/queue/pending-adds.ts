import { NoResponse } from '#client/errors.ts';
import { clearTimeout, monotonicMs, setTimeout } from '#client/timers.ts';
import type { AddedJob } from '../job-types.ts';

/** Calls within the same millisecond share a timer, because creating one costs nearly as much as adding a job. */
interface SharedDeadline {
  readonly startMs: number;
  readonly rejects: ((error: unknown) => void)[];
  readonly timer: NodeJS.Timeout;
  pendingCount: number;
}

/** Enforces the deadline of `add` calls, whichever request they are waiting for. */
export class PendingAdds {
  private readonly timeoutMs: number;
  private readonly deadlines = new Set<SharedDeadline>();
  private newest: SharedDeadline | undefined;
  private whenSettled: (() => void) | undefined;

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs;
  }

  /** `start` must throw or call one of its callbacks, once. Callbacks cost less than a second promise for each job. */
  track(start: (stored: (job: AddedJob) => void, failed: (error: unknown) => void) => void): Promise<AddedJob> {
    const deadline = this.currentDeadline();
    deadline.pendingCount++;
    return new Promise((resolve, reject) => {
      deadline.rejects.push(reject);
      const stored = ({ partition, offset }: AddedJob): void => {
        resolve({ partition, offset });
        if (--deadline.pendingCount === 0) this.remove(deadline);
      };
      const failed = (error: unknown): void => {
        reject(error);
        if (--deadline.pendingCount === 0) this.remove(deadline);
      };
      try {
        start(stored, failed);
      } catch (error) {
        failed(error);
      }
    });
  }

  async settled(): Promise<void> {
    if (this.deadlines.size === 0) return;
    await new Promise<void>((resolve) => {
      this.whenSettled = resolve;
    });
  }

  private currentDeadline(): SharedDeadline {
    const startMs = Math.floor(monotonicMs());
    if (this.newest?.startMs === startMs) return this.newest;
    const timer = setTimeout(() => {
      for (const reject of deadline.rejects) reject(this.timedOut());
      this.remove(deadline);
    }, this.timeoutMs);
    const deadline: SharedDeadline = { startMs, rejects: [], timer, pendingCount: 0 };
    this.deadlines.add(deadline);
    this.newest = deadline;
    return deadline;
  }

  private remove(deadline: SharedDeadline): void {
    clearTimeout(deadline.timer);
    this.deadlines.delete(deadline);
    if (this.newest === deadline) this.newest = undefined;
    if (this.deadlines.size === 0) this.whenSettled?.();
  }

  private timedOut(): NoResponse {
    return new NoResponse(
      'timeout',
      `add: no broker acknowledged the job within delivery.timeout.ms=${this.timeoutMs}; it may still be stored`,
    );
  }
}
