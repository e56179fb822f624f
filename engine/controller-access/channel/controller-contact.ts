import type { Logger } from '../../base/logger.ts';

/**
 * Tracks whether a broker's heartbeats reach an active controller. The broker's metadata log cannot show that, because
 * an observer keeps its last known leader until it learns of another.
 */
export class ControllerContact {
  readonly #timeoutMs: number;
  readonly #logger: Logger;
  /** The monotonic time of the first of the consecutive heartbeat failures. */
  #failingSinceMs: number | null = null;
  #isLost = false;

  /** Failures that last less than `timeoutMs` are attributed to an election. */
  constructor(timeoutMs: number, logger: Logger) {
    this.#timeoutMs = timeoutMs;
    this.#logger = logger;
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  onResponse(): void {
    if (this.#isLost) this.#logger.info({}, 'this broker can reach the active controller again');
    this.#failingSinceMs = null;
    this.#isLost = false;
  }

  failed(nowMs: number): void {
    this.#failingSinceMs ??= nowMs;
    const ms = Math.round(nowMs - this.#failingSinceMs);
    if (this.#isLost || ms < this.#timeoutMs) return;
    this.#isLost = true;
    this.#logger.warn({ ms }, 'this broker cannot reach an active controller: topics and leaders cannot change');
  }
}
