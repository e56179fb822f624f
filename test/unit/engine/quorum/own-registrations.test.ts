import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { OwnRegistrations } from '#engine/quorum/own-registrations.ts';

const registration = (brokerId: number, incarnationId: string, brokerEpoch: bigint) => ({
  apiKey: recordKey.registerBroker,
  version: 3,
  message: { brokerId, incarnationId, brokerEpoch, logDirs: [incarnationId] },
});

test('a missed registration is found although the new one follows it in the same image', () => {
  const own = new OwnRegistrations(1, 'current');
  const records = [registration(1, 'restored', 5n), registration(1, 'missed', 9n), registration(2, 'other', 10n)];
  for (const record of [...records, registration(1, 'current', 12n)]) own.replay(record, 0);
  assert.deepEqual([own.formerEpoch, own.formerLogDirs], [9, ['missed']]);
});

test('only a snapshot that lacks a registration which was already replayed counts as foreign', () => {
  const own = new OwnRegistrations(1, 'current');
  const isGoneAfter = (incarnationId: string): boolean => {
    own.beginSnapshot();
    own.replay(registration(1, incarnationId, 5n), 7);
    return own.isCurrentGone;
  };
  assert.deepEqual(['former', 'current', 'current', 'foreign'].map(isGoneAfter), [false, false, false, true]);
});

test('a snapshot may lack a registration that the active controller has written but not committed', () => {
  const isGoneAfter = (highWatermark: number, resigns: boolean): boolean => {
    const own = new OwnRegistrations(1, 'current');
    own.replay(registration(1, 'current', 5n), 5);
    own.committed(highWatermark);
    if (resigns) {
      own.resigned();
      own.committed(9);
    }
    own.beginSnapshot();
    own.endSnapshot();
    return own.isCurrentGone;
  };
  assert.deepEqual([isGoneAfter(5, true), isGoneAfter(5, false), isGoneAfter(6, true)], [false, false, true]);
});

test('a registration that follows a snapshot is expected only once it is committed, also by the next leader', () => {
  const isGoneAfter = (isKept: boolean): boolean => {
    const own = new OwnRegistrations(1, 'current');
    own.beginSnapshot();
    own.endSnapshot();
    own.replay(registration(1, 'current', 5n), 5);
    own.resigned();
    if (isKept) own.replay(registration(1, 'current', 5n), 5);
    own.committed(9);
    own.beginSnapshot();
    own.endSnapshot();
    return own.isCurrentGone;
  };
  assert.deepEqual([isGoneAfter(false), isGoneAfter(true)], [false, true]);
});

test('a snapshot is foreign if it has only a new registration of this process, unless the log has shown that one', () => {
  const isGoneAfter = (replayedEpochs: readonly bigint[]): boolean => {
    const own = new OwnRegistrations(1, 'current');
    for (const epoch of replayedEpochs) own.replay(registration(1, 'current', epoch), Number(epoch));
    own.committed(10);
    own.beginSnapshot();
    own.replay(registration(1, 'current', 9n), 20);
    own.endSnapshot();
    return own.isCurrentGone;
  };
  assert.deepEqual([[], [5n], [9n], [5n, 9n]].map(isGoneAfter), [false, true, false, false]);
});
