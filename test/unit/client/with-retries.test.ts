import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { type RetryOptions, withRetries } from '#client/with-retries.ts';
import { errorCode } from '#engine/protocol/errors.ts';

/** Fails with each error in turn, and then returns whether the last attempt was a retry. */
function failing(errors: Error[], options?: RetryOptions): Promise<boolean> {
  return withRetries(async (isRetry) => {
    if (errors.length > 0) throw errors.shift();
    return isRetry;
  }, options);
}

const kafkaError = (code: number) => new KafkaError(code, 'test');

test('retriable errors are retried', async () => {
  assert.equal(await failing([]), false);
  const errors = [
    kafkaError(errorCode.NOT_LEADER_OR_FOLLOWER),
    kafkaError(errorCode.BROKER_NOT_AVAILABLE),
    new NoResponse('timeout', 'slow'),
  ];
  assert.equal(await failing(errors), true);
});

test('retries stop on a non-retriable error, a fatal code, a timeout or an abort', async () => {
  const corrupt = errorCode.CORRUPT_MESSAGE;
  await assert.rejects(failing([kafkaError(errorCode.TOPIC_AUTHORIZATION_FAILED)]), /AUTHORIZATION/);
  await assert.rejects(failing([new NoResponse('closed', 'closed')]), NoResponse);
  await assert.rejects(failing([kafkaError(corrupt)], { fatalCodes: [corrupt] }), /CORRUPT/);
  await assert.rejects(
    failing([kafkaError(corrupt), kafkaError(corrupt), kafkaError(corrupt)], { timeoutMs: 0 }),
    /CORRUPT/,
  );
  await assert.rejects(failing([kafkaError(corrupt)], { signal: AbortSignal.abort() }), { name: 'AbortError' });
});
