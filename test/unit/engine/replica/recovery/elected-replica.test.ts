/** What an elected replica waits for before it leads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noUncleanEpochs } from '#engine/log/manifest/manifest.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { EpochRaises } from '#engine/replica/recovery/epoch-raises.ts';
import { UncleanRecovery, type UncleanRecoveryOptions } from '#engine/replica/recovery/unclean-recovery.ts';

const assignment = { replicas: [1, 2], isr: [1], leaderEpoch: 3, partitionEpoch: 4 };

/** A replica whose last record has epoch 7. */
function electedBelowItsLog() {
  const requests: { current(): object | null; done(asked: object, result: object): void }[] = [];
  const alterPartition = (current: () => object, done: () => void) => requests.push({ current, done });
  const partition = {
    ...{ isOnline: true, isReadOnly: false, identity: {}, follow() {} },
    log: { logEndOffset: 5, epochs: { forOffset: () => 7 } },
    host: { replication: { lines: { info() {} }, alterPartition } },
  } as unknown as Partition;
  const leaders: Partition[] = [];
  const raises = new EpochRaises((leader) => leaders.push(leader));
  const defers = (change: object = {}) => raises.defers(partition, { ...assignment, ...change });
  return { defers, requests, leaders };
}

test('a replica leads below the epoch of its log only if the controller cannot raise epochs', () => {
  const { FENCED_LEADER_EPOCH, INVALID_UPDATE_VERSION, INVALID_REQUEST } = errorCode;
  const leadsAfter = (code: number, leaderEpoch: number): boolean => {
    const { defers, requests, leaders } = electedBelowItsLog();
    assert.ok(defers());
    requests[0].done({}, { errorCode: code, leaderEpoch });
    assert.equal(defers(), leaders.length === 0);
    assert.ok(defers({ leaderEpoch: 4, partitionEpoch: 5 }));
    return leaders.length === 1;
  };
  assert.deepEqual([leadsAfter(0, 3), leadsAfter(INVALID_REQUEST, 8)], [true, true]);
  assert.equal(leadsAfter(0, 8), false);
  for (const code of [FENCED_LEADER_EPOCH, INVALID_UPDATE_VERSION]) assert.equal(leadsAfter(code, -1), false);
});

test('a raise is requested once for each partition epoch, and only the latest request counts', () => {
  const { defers, requests, leaders } = electedBelowItsLog();
  assert.deepEqual(
    [defers({ leaderEpoch: 7 }), defers(), defers(), defers({ partitionEpoch: 5 })],
    [false, true, true, true],
  );
  assert.deepEqual(
    requests.map(({ current }) => current() !== null),
    [false, true],
  );
  requests[0].done({}, { errorCode: 0, leaderEpoch: 3 });
  assert.deepEqual(leaders, []);
});

test('a replica in doubt leads at once if it is the only one, or its loss is only suspected and the timeout is 0', () => {
  const comparison = new Error('it follows, to compare its log');
  const leadsAtOnce = (timeoutMs: number, loss: string, replicas: number[]): boolean => {
    let isConfirmed = false;
    const epochs = { uncleanEpochs: noUncleanEpochs, setUncleanEpochs() {} };
    const evidence = { strays: [], ...epochs, expectedEnd: { loss }, confirmEnd: () => (isConfirmed = true) };
    const log = { evidence, epochs: { forOffset: () => 0 } };
    const host = { settingsOf: () => ({}) };
    const published = { endConfirmed: () => {} };
    const partition = {
      isOnline: true,
      identity: {},
      host,
      log,
      published,
      follow: () => assert.fail(comparison),
    } as unknown as Partition;
    const recovery = new UncleanRecovery({ timeoutMs: () => timeoutMs } as UncleanRecoveryOptions);
    try {
      return !recovery.defers(partition, { ...assignment, replicas }) && isConfirmed;
    } catch (error) {
      assert.equal(error, comparison);
      return false;
    }
  };
  assert.deepEqual([leadsAtOnce(0, 'suspected', [1, 2]), leadsAtOnce(9, 'evident', [1])], [true, true]);
  assert.deepEqual([leadsAtOnce(0, 'evident', [1, 2]), leadsAtOnce(9, 'suspected', [1, 2])], [false, false]);
});
