import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KafkaError } from '#client/errors.ts';
import { errorCode, errorMessage } from '#engine/protocol/errors.ts';

test("an error has the broker's message, or else the default message of its code", () => {
  const code = errorCode.COORDINATOR_NOT_AVAILABLE;
  for (const none of [undefined, null, '']) {
    assert.equal(new KafkaError(code, 'group a', none).text, errorMessage(code));
  }
  assert.equal(new KafkaError(code, 'group a', 'later').message, 'group a: COORDINATOR_NOT_AVAILABLE: later');
});
