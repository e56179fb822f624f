import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeAlterPartitionResponse } from '#engine/protocol/generated/alter-partition-response.js';
import { Writer } from '#engine/protocol/writer.ts';
import type { AlterPartitionResult } from '#engine/replica/common/isr-change.ts';
import { IsrChanges } from '#engine/replica/leading/isr-changes.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const topicId = 'OLW_-dMFRtW3H0fKVauU7w';

function responseOf(version: number): Uint8Array {
  const partition = { partitionIndex: 0, errorCode: 0, leaderId: 1, leaderEpoch: 3, isr: [1, 2], partitionEpoch: 8 };
  const writer = new Writer();
  const topics = [{ topicId, partitions: [{ ...partition, leaderRecoveryState: 0 }] }];
  encodeAlterPartitionResponse(writer, { throttleTimeMs: 0, errorCode: 0, topics }, version);
  return writer.toBytes();
}

test('a malformed response is treated as a lost one: the change is retried', () => {
  const clock = new SteppedClock();
  const responses = [Uint8Array.of(1, 2, 3), null, responseOf(3)];
  let sent = 0;
  const changes = new IsrChanges({
    nodeId: 1,
    clock,
    brokerEpoch: () => 5,
    send: (version, _body, onResponse) => {
      assert.equal(version, 3);
      onResponse(responses[sent++]!);
    },
  });
  const change = {
    topicId,
    partition: 0,
    leaderEpoch: 3,
    partitionEpoch: 7,
    isr: [
      { brokerId: 1, brokerEpoch: 5 },
      { brokerId: 2, brokerEpoch: 6 },
    ],
  };
  const results: AlterPartitionResult[] = [];
  changes.ask(
    () => change,
    (_asked, result) => void results.push(result),
  );
  for (let ms = 0; ms < 10 && results.length === 0; ms++) clock.advance(50);
  assert.equal(sent, 3);
  assert.deepEqual(results, [{ errorCode: 0, isr: [1, 2], leaderEpoch: 3, partitionEpoch: 8 }]);
});

test('a stream of expansions shares ten requests a second, which delays no shrink and no full request', () => {
  const clock = new SteppedClock();
  let [sent, answered] = [0, 0];
  const changes = new IsrChanges({
    nodeId: 1,
    clock,
    brokerEpoch: () => 5,
    send: (_version, _body, onResponse) => {
      sent += 1;
      onResponse(responseOf(3));
    },
  });
  const change = { topicId, partition: 0, leaderEpoch: 3, partitionEpoch: 7, isr: [] };
  const ask = (isExpansion = true) =>
    changes.ask(
      () => change,
      () => void answered++,
      isExpansion,
    );
  ask();
  clock.advance(0);
  assert.deepEqual([sent, answered], [1, 1]);
  for (let ms = 0; ms < 1000; ms++) {
    ask();
    clock.advance(1);
  }
  assert.deepEqual([sent, answered], [11, 1001]);
  ask();
  ask(false);
  clock.advance(0);
  assert.deepEqual([sent, answered], [12, 1003]);
  for (let count = 0; count < 8193; count++) ask();
  clock.advance(0);
  assert.deepEqual([sent, answered], [14, 1003 + 8192]);
});

test('the changes that are due together set one timer', (t) => {
  const clock = new SteppedClock();
  const schedule = t.mock.method(clock, 'schedule');
  const changes = new IsrChanges({ nodeId: 1, clock, brokerEpoch: () => 5, send: () => {} });
  for (let count = 0; count < 3; count++) changes.ask(() => null, assert.fail as never);
  assert.equal(schedule.mock.callCount(), 1);
});
