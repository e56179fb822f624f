import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toClientErrorCode } from '#engine/broker/verify-transaction.ts';
import { errorCode } from '#engine/protocol/errors.ts';

test('a producer retries while the coordinator does not know a new topic yet', () => {
  const participant = { transactionalId: 't', producerId: 1n, epoch: 0, adds: true };
  // The coordinator returns the first code for the new topic, and the second for the others in the same request.
  for (const code of [errorCode.UNKNOWN_TOPIC_OR_PARTITION, errorCode.OPERATION_NOT_ATTEMPTED]) {
    assert.equal(toClientErrorCode(code, participant, true), errorCode.NOT_ENOUGH_REPLICAS);
  }
});
