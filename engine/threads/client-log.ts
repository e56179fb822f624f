import type { LoggerName } from '../base/log-levels.ts';
import { type Logger, loggerOf } from '../base/logger.ts';
import { textHash } from '../base/text-hash.ts';

/** The maximum number of similar log lines per minute. */
const maxLinesPerMinute = {
  /** With the same message, client and reason. */
  same: 1,
  /** With the same message and client, or the same message and no client. */
  ofClient: 6,
  /** With the same message. */
  ofMessage: 20,
} as const;

const minuteMs = 60_000;
const minuteAt = 0;
const suppressedCountAt = 1;
const firstCount = 2;
/** Counters of lines. Two kinds of line that share a counter are limited together. */
const counters = 4096;

/**
 * A rate-limited logger for lines that clients can trigger. A looping or malicious client gets a few lines per minute.
 * Further lines are demoted to debug, and their count is logged when the minute ends. Lines identify the client in
 * `client`, and the cause in `reason`.
 *
 * All threads count in the same fixed-size shared memory.
 */
export class ClientLog implements Logger {
  private readonly words: Int32Array;
  private readonly logger: Logger;
  private readonly nowMs: () => number;

  /** `nowMs` reads a clock that all threads share. */
  constructor(buffer: SharedArrayBuffer, logger: Logger, nowMs: () => number) {
    this.words = new Int32Array(buffer);
    this.logger = logger;
    this.nowMs = nowMs;
  }

  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer((firstCount + counters) * Int32Array.BYTES_PER_ELEMENT);
  }

  named(name: LoggerName): Logger {
    return new ClientLog(this.words.buffer as SharedArrayBuffer, loggerOf(this.logger, name), this.nowMs);
  }

  debug(fields: object, message: string): void {
    this.logger.debug(fields, message);
  }

  info(fields: object, message: string): void {
    this.logger[this.mayWrite(fields, message) ? 'info' : 'debug'](fields, message);
  }

  warn(fields: object, message: string): void {
    this.logger[this.mayWrite(fields, message) ? 'warn' : 'debug'](fields, message);
  }

  error(fields: object, message: string): void {
    this.logger[this.mayWrite(fields, message) ? 'error' : 'debug'](fields, message);
  }

  /** Starts a new minute if the last has ended. Call it periodically, so that the final count is logged too. */
  tick(): void {
    const { words } = this;
    const minute = Math.floor(this.nowMs() / minuteMs) | 0;
    const known = Atomics.load(words, minuteAt);
    if (known === minute || Atomics.compareExchange(words, minuteAt, known, minute) !== known) return;
    const lines = Atomics.exchange(words, suppressedCountAt, 0);
    for (let at = firstCount; at < words.length; at++) Atomics.store(words, at, 0);
    if (lines > 0) this.logger.warn({ lines }, 'log lines about clients were suppressed in the last minute');
  }

  private mayWrite(fields: object, message: string): boolean {
    this.tick();
    const { words } = this;
    const { client = '', reason } = fields as { readonly client?: string; readonly reason?: string };
    const ofMessage = counterOf(message);
    const ofClient = counterOf(`${message}\n${client}`);
    const same = client === '' || reason === undefined ? -1 : counterOf(`${message}\n${client}\n${reason}`);
    if (
      Atomics.load(words, ofMessage) >= maxLinesPerMinute.ofMessage ||
      Atomics.load(words, ofClient) >= maxLinesPerMinute.ofClient ||
      (same >= 0 && Atomics.load(words, same) >= maxLinesPerMinute.same)
    ) {
      Atomics.add(words, suppressedCountAt, 1);
      return false;
    }
    // Only written lines are counted, so that one client cannot use up the lines of others.
    for (const at of [ofMessage, ofClient, same]) if (at >= 0) Atomics.add(words, at, 1);
    return true;
  }
}

function counterOf(key: string): number {
  return firstCount + (textHash(key) % counters);
}
