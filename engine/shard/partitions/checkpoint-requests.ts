/** Coalesces requests to write the checkpoint files, with one request in flight at a time. */
export class CheckpointRequests {
  private readonly ask: () => void;
  /** Callbacks that wait for the write in flight. */
  private asked: (() => void)[] = [];
  /** Callbacks added after the in-flight write was requested, which it may not cover. */
  private waiting: (() => void)[] = [];

  constructor(ask: () => void) {
    this.ask = ask;
  }

  /** Calls `done` once a write requested after this call has completed. */
  write(done: () => void): void {
    this.waiting.push(done);
    if (this.asked.length === 0) this.next();
  }

  written(): void {
    const done = this.asked;
    this.asked = [];
    if (this.waiting.length > 0) this.next();
    for (const each of done) each();
  }

  private next(): void {
    this.asked = this.waiting;
    this.waiting = [];
    this.ask();
  }
}
