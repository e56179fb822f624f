import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeQuorumState, encodeQuorumState } from '#engine/quorum/quorum-state-file.ts';
import { emptyDisk, type LogLoss } from '#engine/raft/loss-states.ts';

const [anyOffset, anyEpoch] = [Number.MAX_SAFE_INTEGER, 0x7fffffff];
const names = ['lostOffset', 'lostEpoch', 'isLossCertain', 'expectedOffset', 'expectedEpoch', 'isLossInMiddle'];
const durable = { offset: 20, epoch: 2 };

const cases: readonly (readonly [LogLoss, readonly unknown[]])[] = [
  [emptyDisk, [anyOffset, anyEpoch, true, anyOffset, anyEpoch, false]],
  [
    { state: { name: 'vote-unknown' }, cause: { kind: 'missing-data', durable } },
    [anyOffset, anyEpoch, true, 20, 2, false],
  ],
  [
    { state: { name: 'length-unknown', epoch: 3 }, cause: { kind: 'torn-write', durable } },
    [anyOffset, 3, false, 20, 2, false],
  ],
  [
    {
      state: { name: 'catching-up', epoch: 3, offset: 30 },
      cause: { kind: 'bad-records', durable: { offset: 'unknown', epoch: 2 } },
    },
    [30, 3, true, anyOffset, 2, true],
  ],
];

for (const [loss, values] of cases) {
  test(`${loss.state.name} after ${loss.cause.kind} is stored in the fields that release 0.7.0 reads and writes`, () => {
    const bytes = encodeQuorumState({ epoch: 3, leaderId: -1, voted: null, loss }, 1, []);
    const fields = JSON.parse(new TextDecoder().decode(bytes));
    assert.deepEqual(
      names.map((name) => fields[name]),
      values,
    );
    assert.deepEqual(decodeQuorumState(bytes).loss, loss);
  });
}

test('a torn write is read as missing data if the vote is unknown too, because that loss must not time out', () => {
  const loss: LogLoss = { state: { name: 'vote-unknown' }, cause: { kind: 'torn-write', durable } };
  const bytes = encodeQuorumState({ epoch: 3, leaderId: -1, voted: null, loss }, 1, []);
  assert.deepEqual(decodeQuorumState(bytes).loss, { ...loss, cause: { kind: 'missing-data', durable } });
});
