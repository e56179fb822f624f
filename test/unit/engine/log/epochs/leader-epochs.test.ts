import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaderEpochs } from '#engine/log/epochs/leader-epochs.ts';
import { encodeText } from '#engine/log/files/text-lines.ts';

function epochsOf(...entries: [epoch: number, startOffset: number][]): LeaderEpochs {
  const epochs = new LeaderEpochs();
  for (const [epoch, startOffset] of entries) epochs.assign(epoch, startOffset);
  return epochs;
}

test('an epoch ends where the next one starts, and the latest ends at the log end offset', () => {
  const epochs = epochsOf([2, 10], [3, 20], [6, 30]);
  assert.deepEqual(epochs.endOffsetFor(6, 45), { epoch: 6, endOffset: 45 });
  assert.deepEqual(epochs.endOffsetFor(3, 45), { epoch: 3, endOffset: 30 });
  assert.deepEqual(epochs.endOffsetFor(5, 45), { epoch: 3, endOffset: 30 });
  assert.deepEqual(epochs.endOffsetFor(1, 45), { epoch: 1, endOffset: 10 });
  assert.deepEqual(epochs.endOffsetFor(7, 45), { epoch: -1, endOffset: -1 });
  assert.deepEqual(epochs.endOffsetFor(-1, 45), { epoch: -1, endOffset: -1 });
  assert.deepEqual(
    [9, 10, 19, 20, 100].map((offset) => epochs.epochForOffset(offset)),
    [-1, 2, 2, 3, 6],
  );
});

test('a new epoch removes entries with a later start offset', () => {
  const epochs = epochsOf([1, 0], [2, 10], [3, 20]);
  epochs.assign(4, 15);
  assert.deepEqual(epochs.entries(), [
    { epoch: 1, startOffset: 0 },
    { epoch: 2, startOffset: 10 },
    { epoch: 4, startOffset: 15 },
  ]);
});

test('entries can be truncated from either end, and the epoch at the log start offset is kept', () => {
  const epochs = epochsOf([1, 0], [2, 10], [3, 20]);
  epochs.truncateFromEnd(20);
  assert.equal(epochs.latestEpoch, 2);
  epochs.truncateFromStart(14);
  assert.deepEqual(epochs.entries(), [{ epoch: 2, startOffset: 14 }]);
  epochs.truncateFromEnd(14);
  assert.equal(epochs.latestEpoch, -1);
});

test('the checkpoint file round-trips, and a malformed one is rejected', () => {
  const epochs = epochsOf([1, 0], [2, 10]);
  assert.deepEqual(epochs.toFile(), encodeText('0\n2\n1 0\n2 10\n'));
  assert.deepEqual(LeaderEpochs.fromFile(epochs.toFile())?.entries(), epochs.entries());
  for (const bad of [
    '',
    '0\n',
    '1\n0\n',
    '0\n2\n1 0\n',
    '0\n1\n1 x\n',
    '0\n2\n2 0\n1 5\n',
    '0\n1\n1 -5\n',
    '0\n1\n1\n',
    '\u0000',
  ]) {
    assert.equal(LeaderEpochs.fromFile(encodeText(bad)), null, JSON.stringify(bad));
  }
});

test('earlier epochs are prepended, and may overlap the first known epoch', () => {
  for (const first of [2, 3]) {
    const epochs = new LeaderEpochs();
    epochs.assign(first, 30);
    epochs.assign(5, 40);
    epochs.prepend([
      { epoch: 0, startOffset: 0 },
      { epoch: 2, startOffset: 15 },
    ]);
    assert.deepEqual(
      [0, 15, 29, 30, 40].map((offset) => epochs.epochForOffset(offset)),
      [0, 2, 2, first, 5],
    );
  }
});
