import type { TimestampMs } from './brands.ts';

export interface Clock {
  /** Wall-clock time, for timestamps that are stored or reported. It can go backward. */
  wallMs(): TimestampMs;
  /** Monotonic milliseconds from an arbitrary origin, with a fraction. All time-outs use it. */
  monotonicMs(): number;
  /** Calls `fire` once, `delayMs` from now, on this thread, never inside `schedule`. */
  schedule(delayMs: number, fire: () => void): Timer;
}

export interface Timer {
  cancel(): void;
}
