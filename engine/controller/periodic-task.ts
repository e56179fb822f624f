/** A task that runs periodically while the controller is active, and repeats immediately while it has more work. */
export class PeriodicTask {
  readonly #intervalMs: number;
  readonly #run: (isContinuation: boolean) => boolean;
  #dueMs = Number.POSITIVE_INFINITY;
  #hasMoreWork = false;

  /**
   * An `intervalMs` of Infinity means never. `run` returns whether work remains; if so, its next call has
   * `isContinuation` set.
   */
  constructor(intervalMs: number, run: (isContinuation: boolean) => boolean) {
    this.#intervalMs = intervalMs;
    this.#run = run;
  }

  get dueMs(): number {
    return this.#dueMs;
  }

  start(nowMs: number): void {
    this.#dueMs = nowMs + this.#intervalMs;
    this.#hasMoreWork = false;
  }

  /** Restarts the task from the beginning, and makes it due now. */
  startNow(nowMs: number): void {
    this.#dueMs = nowMs;
    this.#hasMoreWork = false;
  }

  /** Makes the task due at this time, unless it is due earlier. */
  startBy(dueMs: number): void {
    this.#dueMs = Math.min(this.#dueMs, dueMs);
  }

  runIfDue(nowMs: number): void {
    if (nowMs < this.#dueMs) return;
    const isContinuation = this.#hasMoreWork;
    // Set before it runs: after a failure the task starts again one interval later.
    this.#dueMs = nowMs + this.#intervalMs;
    this.#hasMoreWork = false;
    this.#hasMoreWork = this.#run(isContinuation);
    if (this.#hasMoreWork) this.#dueMs = nowMs;
  }
}
