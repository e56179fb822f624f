import type { Logger } from '../../base/logger.ts';

/**
 * Whether a broker's heartbeats reach an active controller. The broker's copy of the metadata log cannot tell that: an
 * observer names its last leader until it hears of another one.
 */
export class ControllerContact {
  readonly #limitMs: number;
  readonly #logger: Logger;
  /** Monotonic: when the first heartbeat of an unbroken run of failures failed. */
  #failingSinceMs: number | null = null;
  #isLost = false;

  /** Failures for less than `limitMs` are taken for an election. */
  constructor(limitMs: number, logger: Logger) {
    this.#limitMs = limitMs;
    this.#logger = logger;
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  onResponse(): void {
    if (this.#isLost) this.#logger.info({}, 'an active controller responds to this broker again');
    this.#failingSinceMs = null;
    this.#isLost = false;
  }

  failed(nowMs: number): void {
    this.#failingSinceMs ??= nowMs;
    const ms = Math.round(nowMs - this.#failingSinceMs);
    if (this.#isLost || ms < this.#limitMs) return;
    this.#isLost = true;
    this.#logger.warn({ ms }, 'no active controller responds to this broker: topics and leaders cannot change');
  }
}
