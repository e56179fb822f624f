/**
 * Callbacks that wait for a credit or memory on one thread, and are retried in every turn. Each completion triggers a
 * turn, and `freed` requests one when memory is released in another way, such as by a socket write.
 */
export class Waiters {
  private waiting: (() => void)[] = [];
  private readonly requestTurn: () => void;

  constructor(requestTurn: () => void) {
    this.requestTurn = requestTurn;
  }

  get size(): number {
    return this.waiting.length;
  }

  add(retry: () => void): void {
    this.waiting.push(retry);
  }

  freed(): void {
    if (this.waiting.length > 0) this.requestTurn();
  }

  /** Runs in every turn. A callback that still lacks a credit or memory must add itself again. */
  retry(): void {
    if (this.waiting.length === 0) return;
    const waiting = this.waiting;
    this.waiting = [];
    for (const retry of waiting) retry();
  }
}
