/**
 * Adds up the time in which a thread sleeps while one of its writer threads is copying records. Requests queue then as
 * they do behind the thread's own work, and another shard would bring another writer thread.
 */
export class WriterWaits {
  readonly #readIdleMs: () => number;
  #writingCount = 0;
  #idleBeforeMs = 0;
  #waitedMs = 0;

  /** `readIdleMs` returns how long the event loop has slept so far. */
  constructor(readIdleMs: () => number) {
    this.#readIdleMs = readIdleMs;
  }

  /** How long the event loop has slept so far with no writer thread at work. */
  get idleMs(): number {
    return (this.#writingCount > 0 ? this.#idleBeforeMs : this.#readIdleMs()) - this.#waitedMs;
  }

  /** How long it has slept while they were at work. */
  get waitedMs(): number {
    return this.#waitedMs + (this.#writingCount > 0 ? this.#readIdleMs() - this.#idleBeforeMs : 0);
  }

  /** A writer thread has been given a batch. The returned function must be called once, when it is done or stalls. */
  begin(): () => void {
    if (this.#writingCount++ === 0) this.#idleBeforeMs = this.#readIdleMs();
    return this.#end;
  }

  readonly #end = (): void => {
    if (--this.#writingCount === 0) this.#waitedMs += this.#readIdleMs() - this.#idleBeforeMs;
  };
}

export const threadWriterWaits = new WriterWaits(() => performance.nodeTiming.idleTime);
