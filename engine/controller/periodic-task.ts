/**
 * A task that runs once per interval while the controller is active, and again at once while it says that there is more
 * to do.
 */
export class PeriodicTask {
  readonly #intervalMs: number;
  readonly #run: (goesOn: boolean) => boolean;
  #dueMs = Number.POSITIVE_INFINITY;
  #isMoreLeft = false;

  /**
   * `intervalMs`: Infinity for never. `run` returns whether there is more to do; `goesOn` says that it is called for
   * that reason.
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

  /** Makes the task due now, from its start. */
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
