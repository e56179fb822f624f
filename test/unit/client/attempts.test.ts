import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Attempts } from '#client/attempts.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import type { ClientSettings } from '#client/settings.ts';
import { errorCode } from '#engine/protocol/errors.ts';

const settings = { callTimeoutMs: 60_000, retryBackoffMs: 0, retryBackoffMaxMs: 0 } as ClientSettings;
const down = new NoResponse('unreachable', 'the leader is down');

/** Each attempt takes a second, and has the given errors. Returns how many attempts were repeated. */
async function retriesOf(...errorsByAttempt: Error[][]): Promise<number> {
  let nowMs = 0;
  const attempts = new Attempts(settings, new AbortController().signal, undefined, () => nowMs);
  for (const [index, errors] of errorsByAttempt.entries()) {
    nowMs += 1000;
    if (!errors.every((error) => attempts.canRetry(error, true)) || !(await attempts.another())) return index;
  }
  return errorsByAttempt.length;
}

const times = (count: number, ...errors: Error[]): Error[][] => Array.from({ length: count }, () => errors);

for (const name of ['BROKER_NOT_AVAILABLE', 'UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID'] as const) {
  const stale = new KafkaError(errorCode[name], 'the leader');

  test(`${name} is believed once it has persisted for five seconds, also beside other errors`, async () => {
    assert.equal(await retriesOf(...times(20, stale)), 5);
    assert.equal(await retriesOf(...times(20, down, stale, stale)), 5);
  });

  test(`${name} is retried for as long after an outage, whether or not it occurred before`, async () => {
    assert.equal(await retriesOf(...times(10, down), ...times(20, stale)), 15);
    assert.equal(await retriesOf([stale], ...times(10, down), ...times(20, stale)), 16);
  });

  test(`${name} in turn with other errors is retried only until the timeout`, async () => {
    assert.equal(await retriesOf(...times(50, stale).flatMap((errors) => [errors, [down]])), 59);
  });
}
