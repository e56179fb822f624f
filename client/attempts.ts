import { backoffDelayMs } from '#engine/base/backoff.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { KafkaError, NoResponse } from './errors.ts';
import type { ClientSettings } from './settings.ts';
import { monotonicMs, sleep } from './timers.ts';

/** Keeps many clients from retrying at the same moment. */
const jitter = 0.2;

/** Errors that may mean either stale metadata, or that the topic or node really does not exist. */
const staleMetadataErrors: ReadonlySet<number> = new Set([
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.UNKNOWN_TOPIC_ID,
  errorCode.BROKER_NOT_AVAILABLE,
]);
/** How long such errors must persist to be believed. An outage before them does not count. */
const unknownForMs = 5000;

/** The retry state of one operation: its deadline and exponential backoff. */
export class Attempts {
  private readonly settings: ClientSettings;
  private readonly signal: AbortSignal;
  private readonly nowMs: () => number;
  private readonly startMs: number;
  private readonly endMs: number;
  private failures = 0;
  /** The latest run of attempts that each had an error of stale metadata. */
  private stale: { readonly sinceMs: number; readonly lastAttempt: number } | undefined;

  constructor(settings: ClientSettings, signal: AbortSignal, timeoutMs = settings.callTimeoutMs, nowMs = monotonicMs) {
    this.settings = settings;
    this.signal = signal;
    this.nowMs = nowMs;
    this.startMs = nowMs();
    this.endMs = this.startMs + timeoutMs;
  }

  get elapsedMs(): number {
    return this.nowMs() - this.startMs;
  }

  get remainingMs(): number {
    return Math.max(0, this.endMs - this.nowMs());
  }

  /** The remaining time, capped at the request timeout. */
  get requestTimeoutMs(): number {
    return Math.max(1, Math.min(this.remainingMs, this.settings.requestTimeoutMs));
  }

  /**
   * Backs off before a retry. Returns false if no time is left. Throws NoResponse (`closed`) once the client is closed.
   */
  async another(): Promise<boolean> {
    const { retryBackoffMs, retryBackoffMaxMs } = this.settings;
    const plainMs = backoffDelayMs(retryBackoffMs, retryBackoffMaxMs, this.failures++);
    const waitMs = plainMs * (1 - jitter + 2 * jitter * Math.random());
    if (waitMs >= this.remainingMs) return false;
    await sleep(waitMs, undefined, { signal: this.signal }).catch((cause) => {
      throw new NoResponse('closed', 'the client was closed', { cause });
    });
    return true;
  }

  /**
   * Backs off before a retry, or throws `error` if retrying is pointless.
   *
   * @param isRepeatable whether the request is safe to execute twice.
   */
  async backOffOrThrow(error: unknown, isRepeatable: boolean): Promise<void> {
    if (!this.canRetry(error, isRepeatable) || !(await this.another())) throw error;
  }

  /** Whether `error`, which the current attempt has had, is retriable. */
  canRetry(error: unknown, isRepeatable: boolean): boolean {
    if (!(error instanceof KafkaError && staleMetadataErrors.has(error.code)))
      return isRetriableError(error, isRepeatable);
    const { stale, failures } = this;
    const sinceMs = stale !== undefined && stale.lastAttempt >= failures - 1 ? stale.sinceMs : this.nowMs();
    this.stale = { sinceMs, lastAttempt: failures };
    return this.nowMs() - sinceMs < unknownForMs;
  }
}

function isRetriableError(error: unknown, isRepeatable: boolean): boolean {
  if (error instanceof KafkaError) return error.isRetriable;
  if (!(error instanceof NoResponse)) return false;
  return error.reason === 'unreachable' || (isRepeatable && error.isDisconnected);
}
