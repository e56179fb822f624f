import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers';

/** Times the turns of this thread: the stretches in which it handles events or deferred work without polling. */
class TurnTimer {
  /** Receives the duration and the end of each turn. */
  onEnd: ((durationMs: number, endMs: number) => void) | undefined = undefined;
  #startMs = 0;

  get elapsedMs(): number {
    return performance.now() - this.#startMs;
  }

  begin(): void {
    this.#startMs = performance.now();
  }

  end(): void {
    const endMs = performance.now();
    this.onEnd?.(endMs - this.#startMs, endMs);
  }

  /** Runs a function as a turn of its own, after the pending events. */
  readonly defer = (run: () => void): void => {
    setImmediate(this.#timed, run);
  };

  readonly #timed = (run: () => void): void => {
    this.begin();
    run();
    this.end();
  };
}

export const turnTimer = new TurnTimer();
