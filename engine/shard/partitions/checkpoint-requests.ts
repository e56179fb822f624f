/** Coalesces requests to write the checkpoint files, with one request in flight at a time. */
export class CheckpointRequests {
  private readonly requestWrite: () => void;
  /** Callbacks that wait for the write in flight. */
  private inFlight: (() => void)[] = [];
  /** Callbacks added after the in-flight write was requested, which it may not cover. */
  private waiting: (() => void)[] = [];

  constructor(ask: () => void) {
    this.requestWrite = ask;
  }

  /** Calls `done` once a write requested after this call has completed. */
  write(done: () => void): void {
    this.waiting.push(done);
    if (this.inFlight.length === 0) this.next();
  }

  written(): void {
    const done = this.inFlight;
    this.inFlight = [];
    if (this.waiting.length > 0) this.next();
    for (const each of done) each();
  }

  private next(): void {
    this.inFlight = this.waiting;
    this.waiting = [];
    this.requestWrite();
  }
}
