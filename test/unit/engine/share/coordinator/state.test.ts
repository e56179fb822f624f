import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StateRecord } from '#engine/share/coordinator/records.ts';
import { assertValidTransition, stateAfter } from '#engine/share/coordinator/state.ts';

const key = { groupId: 'g', topicId: 'id', partition: 0 };
const common = { snapshotEpoch: 0, leaderEpoch: 0, deliveryCompleteCount: 0, stateBatches: [] };

function snapshot(stateEpoch: number, startOffset: number): StateRecord {
  const value = { ...common, stateEpoch, startOffset, createTimestamp: 0n, writeTimestamp: 0n };
  return { kind: 'snapshot', key, value };
}

const update = (startOffset: number): StateRecord => ({ kind: 'update', key, value: { ...common, startOffset } });

test('the share coordinator writes no record that moves a share partition backwards', () => {
  const state = stateAfter(undefined, snapshot(3, 10), 500);
  assertValidTransition(state, update(10));
  // An offset reset.
  assertValidTransition(state, snapshot(3, 0));
  assert.throws(() => assertValidTransition(state, update(9)), /must not lower the start offset/);
  assert.throws(() => assertValidTransition(state, snapshot(2, 10)), /state epoch must not decrease/);
  assert.throws(() => assertValidTransition(undefined, update(10)), /needs an initialized share partition/);
});

test('replay accepts records that move a share partition backwards', () => {
  const state = stateAfter(undefined, snapshot(3, 10), 500);
  assert.equal(stateAfter(state, update(9), 500)?.value.startOffset, 9);
  assert.equal(stateAfter(state, snapshot(2, 10), 500)?.value.stateEpoch, 2);
  assert.equal(stateAfter(undefined, update(10), 500)?.value.startOffset, 10);
});
