import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newMember } from '#engine/groups/consumer/member.ts';
import { consumerCommitError } from '#engine/groups/consumer/offset-checks.ts';
import type { ServedGroup } from '#engine/groups/consumer/served-group.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { OffsetCommitRequest } from '#engine/protocol/generated/offset-commit-request.js';

const { ILLEGAL_GENERATION, STALE_MEMBER_EPOCH, UNKNOWN_MEMBER_ID } = errorCode;
/** In epoch 5, the member has had partition 0 since epoch 3, and is revoking partition 1 from epoch 2. */
const member = {
  ...newMember('m'),
  epoch: 5,
  assigned: new Map([['orders', new Map([[0, 3]])]]),
  revoking: new Map([['orders', new Map([[1, 2]])]]),
};
const served = { group: { members: new Map([['m', member]]) } } as unknown as ServedGroup;

function errorOf(epoch: number, partitionIndex: number, fields: object = {}, commit: object = {}): number {
  const topics = [{ topicId: 'orders', partitions: [{ partitionIndex }] }];
  const request = { generationIdOrMemberEpoch: epoch, memberId: 'm', groupInstanceId: null, topics, ...fields };
  return consumerCommitError(served, { request: request as unknown as OffsetCommitRequest, version: 9, ...commit });
}

test('a member with an old epoch commits only partitions that it had in that epoch', () => {
  assert.deepEqual([errorOf(5, 7), errorOf(3, 0), errorOf(2, 1)], [0, 0, 0]);
  for (const code of [errorOf(2, 0), errorOf(4, 7), errorOf(6, 0)]) assert.equal(code, STALE_MEMBER_EPOCH);
});

test('only a transactional commit that names no member bypasses the members of a group', () => {
  const transactional = { producer: {} };
  assert.equal(errorOf(-1, 0, { memberId: '' }, transactional), 0);
  for (const code of [
    errorOf(-1, 0, { memberId: '' }),
    errorOf(5, 0, { memberId: '' }, transactional),
    errorOf(-1, 0, { memberId: 'gone' }, transactional),
    errorOf(-1, 0, { memberId: '', groupInstanceId: 'instance' }, transactional),
  ]) {
    assert.equal(code, UNKNOWN_MEMBER_ID);
  }
});

test('older versions get the errors that their clients know', () => {
  assert.equal(errorOf(5, 0, {}, { version: 8 }), errorCode.UNSUPPORTED_VERSION);
  assert.equal(errorOf(6, 0, {}, { producer: {} }), ILLEGAL_GENERATION);
  assert.equal(errorOf(6, 0, {}, { producer: {}, version: 10 }), STALE_MEMBER_EPOCH);
});
