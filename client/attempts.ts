import { errorCode } from '../engine/protocol/errors.ts';
import { KafkaError, NoResponse } from './errors.ts';
import type { ClientSettings } from './settings.ts';
import { monotonicMs, sleep } from './timers.ts';

/** A fifth more or less, so that many clients do not come back at the same moment. */
const jitter = 0.2;

/** A broker that has not heard of a new topic or node yet says that there is none. So does one that never will. */
const perhapsNotYetKnown: ReadonlySet<number> = new Set([
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.UNKNOWN_TOPIC_ID,
  errorCode.BROKER_NOT_AVAILABLE,
]);
const unknownForMs = 5000;

/** The attempts at one thing: how long is left for them, and the growing wait between two. */
export class Attempts {
  private readonly settings: ClientSettings;
  private readonly signal: AbortSignal;
  private readonly startMs = monotonicMs();
  private readonly endMs: number;
  private failures = 0;

  constructor(settings: ClientSettings, signal: AbortSignal, timeoutMs = settings.callTimeoutMs) {
    this.settings = settings;
    this.signal = signal;
    this.endMs = this.startMs + timeoutMs;
  }

  get elapsedMs(): number {
    return monotonicMs() - this.startMs;
  }

  get leftMs(): number {
    return Math.max(0, this.endMs - monotonicMs());
  }

  /** For one request: what is left, but no more than one request may take. */
  get requestTimeoutMs(): number {
    return Math.max(1, Math.min(this.leftMs, this.settings.requestTimeoutMs));
  }

  /** Waits before another attempt. False: there is no time for one. Throws NoResponse (`closed`) once the client is closed. */
  async another(): Promise<boolean> {
    const { retryBackoffMs, retryBackoffMaxMs } = this.settings;
    const plainMs = Math.min(retryBackoffMaxMs, retryBackoffMs * 2 ** Math.min(this.failures++, 20));
    const waitMs = plainMs * (1 - jitter + 2 * jitter * Math.random());
    if (waitMs >= this.leftMs) return false;
    await sleep(waitMs, undefined, { signal: this.signal }).catch((cause) => {
      throw new NoResponse('closed', 'the client was closed', { cause });
    });
    return true;
  }

  /**
   * Waits before another attempt, or throws `error` where none is of use.
   *
   * @param isRepeatable whether the request may be carried out twice.
   */
  async anotherAfter(error: unknown, isRepeatable: boolean): Promise<void> {
    if (!this.areOfUse(error, isRepeatable) || !(await this.another())) throw error;
  }

  /** Whether `error` may pass: another attempt may succeed. */
  areOfUse(error: unknown, isRepeatable: boolean): boolean {
    if (!(error instanceof KafkaError && perhapsNotYetKnown.has(error.code)))
      return isWorthAnother(error, isRepeatable);
    return this.elapsedMs < unknownForMs;
  }
}

function isWorthAnother(error: unknown, isRepeatable: boolean): boolean {
  if (error instanceof KafkaError) return error.isRetriable;
  if (!(error instanceof NoResponse)) return false;
  return error.reason === 'unreachable' || (isRepeatable && error.isDisconnected);
}
