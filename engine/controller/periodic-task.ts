/** A task that runs periodically while the controller is active, and repeats immediately while it has more work. */
export class PeriodicTask {
  readonly #intervalMs: number;
  readonly #run: (goesOn: boolean) => boolean;
  #dueMs = Number.POSITIVE_INFINITY;
  #isMoreLeft = false;

  /**
   * An `intervalMs` of Infinity means never. `run` returns whether work remains, and `goesOn` marks the continuation.
   */
  constructor(intervalMs: number, run: (goesOn: boolean) => boolean) {
    this.#intervalMs = intervalMs;
    this.#run = run;
  }

  get dueMs(): number {
    return this.#dueMs;
  }

  start(nowMs: number): void {
    this.#dueMs = nowMs + this.#intervalMs;
    this.#isMoreLeft = false;
  }

  /** Restarts the task from the beginning, and makes it due now. */
  startNow(nowMs: number): void {
    this.#dueMs = nowMs;
    this.#isMoreLeft = false;
  }

  /** Makes the task due at this time, unless it is due earlier. */
  startBy(dueMs: number): void {
    this.#dueMs = Math.min(this.#dueMs, dueMs);
  }

  runIfDue(nowMs: number): void {
    if (nowMs < this.#dueMs) return;
    const goesOn = this.#isMoreLeft;
    // Set before it runs: after a failure the task starts again one interval later.
    this.#dueMs = nowMs + this.#intervalMs;
    this.#isMoreLeft = false;
    this.#isMoreLeft = this.#run(goesOn);
    if (this.#isMoreLeft) this.#dueMs = nowMs;
  }
}
