/**
 * Asks for the checkpoint files to be written. Callers that ask at the same time share one request, and only one
 * request is under way.
 */
export class CheckpointRequests {
  private readonly ask: () => void;
  /** Callbacks that wait for the write in flight. */
  private asked: (() => void)[] = [];
  /** Callbacks that came after that write was asked for: it may not contain what they wait for. */
  private waiting: (() => void)[] = [];

  constructor(ask: () => void) {
    this.ask = ask;
  }

  /** Calls `done` after a write that was asked for after this call. */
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
