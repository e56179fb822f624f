/** Retries of whole operations. `Attempts` retries single requests, within the client's own timeout. */

import { backoffDelayMs } from '#engine/base/backoff.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { KafkaError, NoResponse } from './errors.ts';
import { monotonicMs, sleep } from './timers.ts';

/** Enough for an election, and for a follower to leave the ISR. */
export const defaultRetryTimeoutMs = 120_000;
const maxBackoffMs = 500;

export interface RetryOptions {
  readonly timeoutMs?: number;
  /** Ends a backoff with an AbortError. */
  readonly signal?: AbortSignal;
  /** Error codes that Kafka counts as retriable, but that are permanent for this operation. */
  readonly fatalCodes?: readonly number[];
}

/** Whether an idempotent request that failed with this error may succeed once the cluster has settled. */
export function isRetriable(error: unknown, fatalCodes: readonly number[] = []): boolean {
  if (!(error instanceof KafkaError)) return error instanceof NoResponse && error.isDisconnected;
  return (error.isRetriable || error.code === errorCode.BROKER_NOT_AVAILABLE) && !fatalCodes.includes(error.code);
}

/** Repeats idempotent work while it fails with a retriable error. After the timeout, the last error is thrown. */
export async function withRetries<T>(
  work: (isRetry: boolean) => Promise<T>,
  { timeoutMs = defaultRetryTimeoutMs, signal, fatalCodes }: RetryOptions = {},
): Promise<T> {
  const deadlineMs = monotonicMs() + timeoutMs;
  for (let attempt = 0; ; attempt++) {
    try {
      return await work(attempt > 0);
    } catch (error) {
      if (!isRetriable(error, fatalCodes) || monotonicMs() > deadlineMs) throw error;
    }
    await backOff(attempt, signal);
  }
}

/** Waits exponentially longer after each attempt, which is counted from 0. */
export function backOff(attempt: number, signal?: AbortSignal): Promise<void> {
  return sleep(backoffDelayMs(5, maxBackoffMs, attempt), undefined, { signal });
}
