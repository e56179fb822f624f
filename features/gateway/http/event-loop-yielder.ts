import { setImmediate as nextTurn } from 'node:timers/promises';

const longestMs = 5;

/** Yields to the event loop during long work, so that other requests are served. */
export class EventLoopYielder {
  #sinceMs = performance.now();

  /** Yields, unless the last yield was very recent. */
  async take(): Promise<void> {
    if (performance.now() - this.#sinceMs < longestMs) return;
    await nextTurn();
    this.#sinceMs = performance.now();
  }
}
