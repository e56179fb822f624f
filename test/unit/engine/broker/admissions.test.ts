import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transactionLimits as limits } from '../../../../engine/base/coordinator-limits.ts';
import { Admissions } from '../../../../engine/broker/admissions.ts';

const participant = { transactionalId: 'orders', producerId: 7n, epoch: 3, adds: true };
const [first, second] = [1, 2].map((row) => ({ row, topicGeneration: 0 }));

function admitted(partitions = [first], codes = [0]): Admissions {
  const admissions = new Admissions();
  admissions.asked(participant);
  admissions.onResponse(participant, partitions, codes, 1000);
  return admissions;
}

test('a partition that was admitted is not asked for again, for a short time', () => {
  const admissions = admitted();
  assert.equal(admissions.find(participant, [first], 1000 + limits.admittedMs), 1000);
  assert.equal(admissions.find(participant, [first], 1001 + limits.admittedMs), undefined);
});

test('another partition, producer, epoch, id or topic is asked for', () => {
  const admissions = admitted([first, second], [0, 48]);
  for (const other of [{ producerId: 8n }, { epoch: 4 }, { transactionalId: 'others' }]) {
    assert.equal(admissions.find({ ...participant, ...other }, [first], 1001), undefined);
  }
  assert.equal(admissions.find(participant, [first, second], 1001), undefined);
  assert.equal(admissions.find(participant, [{ ...first, topicGeneration: 1 }], 1001), undefined);
  assert.equal(admissions.find(participant, [first], 1001), 1000);
});

test('a request does not overtake one for which the coordinator is still being asked', () => {
  const admissions = admitted();
  admissions.asked(participant);
  assert.equal(admissions.find(participant, [first], 1001), undefined);
  admissions.onResponse(participant, [second], [0], 1002);
  assert.equal(admissions.find(participant, [first, second], 1003), 1002);
});

test('clients whose epoch stays the same are asked for each time', () => {
  const older = { ...participant, adds: false };
  const admissions = new Admissions();
  admissions.asked(older);
  admissions.onResponse(older, [first], [0], 1000);
  assert.equal(admissions.find(older, [first], 1001), undefined);
});

test('only so many are remembered, the newest', () => {
  const admissions = new Admissions();
  for (let row = 0; row <= limits.admissions; row++) {
    admissions.asked(participant);
    admissions.onResponse(participant, [{ row, topicGeneration: 0 }], [0], 1000);
  }
  assert.equal(admissions.find(participant, [{ row: 0, topicGeneration: 0 }], 1001), undefined);
  assert.equal(admissions.find(participant, [{ row: limits.admissions, topicGeneration: 0 }], 1001), 1000);
});
