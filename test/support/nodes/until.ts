import { AssertionError } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaError } from '#client/errors.ts';
import './no-cloud-credentials.ts';

/** The default timeout for waits in tests, which is generous even for the slowest machine. */
export const waitTimeoutMs = 120_000;
const maxPauseMs = 100;

/**
 * The pause before the next poll. It grows to a twentieth of the time waited, because each poll costs the test and the
 * nodes CPU time, and a long wait gains nothing from many.
 */
function pauseMs(minMs: number, giveUpAtMs: number): number {
  const waitedMs = performance.now() - (giveUpAtMs - waitTimeoutMs);
  return Math.min(Math.max(minMs, waitedMs / 20), maxPauseMs);
}

/** Polls until the condition holds. */
export async function until(isSo: () => boolean | Promise<boolean>, what = String(isSo)): Promise<void> {
  const giveUpAtMs = performance.now() + waitTimeoutMs;
  while (!(await isSo())) {
    if (performance.now() > giveUpAtMs) throw new Error(`not within ${waitTimeoutMs} ms: ${what}`);
    await sleep(pauseMs(10, giveUpAtMs));
  }
}

type NoResponseYet = null | undefined | false;

/**
 * Polls until `ask` has a result, and returns it. Errors are retried, because nodes may be starting or being killed. A
 * failed assertion or a rejection by a broker ends the wait.
 */
export async function eventually<T>(
  ask: () => Promise<T | NoResponseYet> | T | NoResponseYet,
  what = String(ask),
): Promise<T> {
  const giveUpAtMs = performance.now() + waitTimeoutMs;
  for (let cause: unknown; ; await sleep(pauseMs(20, giveUpAtMs))) {
    try {
      const response = await ask();
      if (response !== null && response !== undefined && response !== false) return response;
    } catch (error) {
      if (error instanceof AssertionError || error instanceof KafkaError) throw error;
      cause = error;
    }
    if (performance.now() > giveUpAtMs) throw new Error(`not within ${waitTimeoutMs} ms: ${what}`, { cause });
  }
}

/** Waits until the URL responds with any status. */
export async function untilResponds(url: string): Promise<void> {
  const respondsTo = (): Promise<boolean> =>
    fetch(url).then(
      () => true,
      () => false,
    );
  await eventually(respondsTo, `${url} responds`);
}
