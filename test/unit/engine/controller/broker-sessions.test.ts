import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BrokerSessions } from '#engine/controller/broker-sessions.ts';

test("the offset that a shutdown waits for does not move with the broker's further heartbeats", () => {
  const sessions = new BrokerSessions(9000);
  const offsetAfter = (is: 'here' | 'leaving' | 'gone', epoch: number, endOffset: number): number => {
    sessions.heard({ brokerId: 2, epoch, metadataOffset: 0, is }, endOffset, 0);
    return sessions.shutdownOffset(2);
  };
  assert.deepEqual([offsetAfter('leaving', 7, 10), offsetAfter('leaving', 7, 20)], [10, 10]);
  assert.deepEqual(
    [offsetAfter('leaving', 8, 30), offsetAfter('here', 8, 40), offsetAfter('gone', 8, 50)],
    [30, -1, -1],
  );
  assert.equal(sessions.isAlive(2, 8, 0), false);
});
