import { NoResponse } from '../../client/errors.ts';
import { clearTimeout, setTimeout } from '../../client/timers.ts';

/** Holds the calls of `add` to their deadline, whichever request they are waiting for. */
export class PendingAdds {
  private readonly timeoutMs: number;
  private count = 0;
  private whenSettled: (() => void) | undefined;

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs;
  }

  track<T>(work: Promise<T>): Promise<T> {
    let timer: NodeJS.Timeout;
    this.count++;
    return new Promise<T>((resolve, reject) => {
      timer = setTimeout(() => reject(this.timedOut()), this.timeoutMs);
      work.then(resolve, reject);
    }).finally(() => {
      clearTimeout(timer);
      if (--this.count === 0) this.whenSettled?.();
    });
  }

  async settled(): Promise<void> {
    if (this.count === 0) return;
    await new Promise<void>((resolve) => {
      this.whenSettled = resolve;
    });
  }

  private timedOut(): NoResponse {
    return new NoResponse(
      'timeout',
      `add: no broker acknowledged the job within delivery.timeout.ms=${this.timeoutMs}; it may still be stored`,
    );
  }
}
