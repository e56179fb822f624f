import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transactionLimits as limits } from '#engine/base/coordinator-limits.ts';
import { Admissions } from '#engine/broker/admissions.ts';

const participant = { transactionalId: 'orders', producerId: 7n, epoch: 3, adds: true };
const [first, second] = [1, 2].map((row) => ({ row, topicGeneration: 0 }));

function admitted(partitions = [first], codes = [0]): Admissions {
  const admissions = new Admissions();
  admissions.asked(participant);
  admissions.onResponse(participant, partitions, codes, 1000);
  return admissions;
}

test("a partition's admission to a transaction is cached briefly", () => {
  const admissions = admitted();
  assert.equal(admissions.find(participant, [first], 1000 + limits.admittedMs), 1000);
  assert.equal(admissions.find(participant, [first], 1001 + limits.admittedMs), undefined);
});

test('a different partition, producer ID, epoch, transactional ID or topic generation misses the cache', () => {
  const admissions = admitted([first, second], [0, 48]);
  for (const other of [{ producerId: 8n }, { epoch: 4 }, { transactionalId: 'others' }]) {
    assert.equal(admissions.find({ ...participant, ...other }, [first], 1001), undefined);
  }
  assert.equal(admissions.find(participant, [first, second], 1001), undefined);
  assert.equal(admissions.find(participant, [{ ...first, topicGeneration: 1 }], 1001), undefined);
  assert.equal(admissions.find(participant, [first], 1001), 1000);
});

test('the cache is bypassed while an earlier request is waiting for the coordinator', () => {
  const admissions = admitted();
  admissions.asked(participant);
  assert.equal(admissions.find(participant, [first], 1001), undefined);
  admissions.onResponse(participant, [second], [0], 1002);
  assert.equal(admissions.find(participant, [first, second], 1003), 1002);
});

test('clients that do not bump their epoch are verified every time', () => {
  const older = { ...participant, adds: false };
  const admissions = new Admissions();
  admissions.asked(older);
  admissions.onResponse(older, [first], [0], 1000);
  assert.equal(admissions.find(older, [first], 1001), undefined);
});

test('the cache is bounded and keeps the newest entries', () => {
  const admissions = new Admissions();
  for (let row = 0; row <= limits.admissions; row++) {
    admissions.asked(participant);
    admissions.onResponse(participant, [{ row, topicGeneration: 0 }], [0], 1000);
  }
  assert.equal(admissions.find(participant, [{ row: 0, topicGeneration: 0 }], 1001), undefined);
  assert.equal(admissions.find(participant, [{ row: limits.admissions, topicGeneration: 0 }], 1001), 1000);
});
