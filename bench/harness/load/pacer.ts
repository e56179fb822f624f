import { Histogram } from './histogram.ts';

/** Timers have a resolution of a millisecond, which would be added to every latency, so they only cover longer waits. */
const minTimerMs = 1.2;
/** The kernel oversleeps by about this much. */
const timerSlackMs = 0.07;
/** While responses are expected, the thread polls its sockets after each sleep of this length. */
const pollSleepMs = 0.01;

/** Calls a step when woken, and within about 0.1 ms of the time returned by the previous call. */
export class Pacer {
  /** How late the step was called. This is the generator's own share of the latencies. */
  readonly delay = new Histogram();
  private readonly step: (nowMs: number) => number;
  private readonly expectsResponses: () => boolean;
  private readonly isPrecise: boolean;
  private readonly sleeper = new Int32Array(new SharedArrayBuffer(4));
  private timer: NodeJS.Timeout | undefined;
  private nextMs = Number.POSITIVE_INFINITY;
  private isScheduled = false;
  private isWoken = false;
  private isStopped = false;

  /** Without `isPrecise`, the pacer uses only timers, which can be a millisecond late but do not occupy a core. */
  constructor(step: (nowMs: number) => number, expectsResponses: () => boolean, isPrecise: boolean) {
    this.isPrecise = isPrecise;
    this.step = step;
    this.expectsResponses = expectsResponses;
  }

  readonly wake = (): void => {
    this.isWoken = true;
    this.schedule();
  };

  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    setImmediate(this.run);
  }

  private readonly run = (): void => {
    this.isScheduled = false;
    clearTimeout(this.timer);
    if (this.isStopped) return;
    if (this.isPrecise && !this.isWoken) this.sleep();
    const nowMs = performance.now();
    if (nowMs >= this.nextMs) this.delay.add(nowMs - this.nextMs);
    if (this.isWoken || nowMs >= this.nextMs) {
      this.isWoken = false;
      this.nextMs = this.step(nowMs);
    }
    const waitMs = this.nextMs - performance.now();
    if (waitMs < (this.isPrecise ? minTimerMs : 0)) this.schedule();
    else if (Number.isFinite(waitMs))
      this.timer = setTimeout(this.run, Math.floor(Math.max(1, Math.min(1000, waitMs - 0.2))));
  };

  private sleep(): void {
    const waitMs = this.nextMs - performance.now() - timerSlackMs;
    if (waitMs <= 0 || waitMs > minTimerMs) return;
    Atomics.wait(this.sleeper, 0, 0, this.expectsResponses() ? Math.min(waitMs, pollSleepMs) : waitMs);
  }
}
