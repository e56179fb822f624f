import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deletionLimits } from '#engine/base/partition-limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { WaitingDeletions } from '#engine/replica/leading/waiting-deletions.ts';
import { ManualClock } from '../../../../support/worlds/log-fixture.ts';

function fixture() {
  const clock = new ManualClock();
  const state = { low: 0 };
  const waiting = new WaitingDeletions(clock, () => state.low);
  const responses: string[] = [];
  const add = (name: string, offset: number, timeoutMs: number): void =>
    waiting.add(offset, timeoutMs, (code, low) => responses.push(`${name} ${code} ${low}`));
  return { clock, state, waiting, responses, add };
}

test('a deletion completes as soon as the low watermark reaches its offset', () => {
  const { state, waiting, responses, add } = fixture();
  state.low = 10;
  add('a', 10, 1000);
  add('b', 11, 1000);
  add('c', 20, 1000);
  assert.deepEqual(responses, ['a 0 10']);
  state.low = 15;
  waiting.check();
  assert.deepEqual(responses, ['a 0 10', 'b 0 15']);
  state.low = 20;
  waiting.check();
  assert.deepEqual(responses.at(-1), 'c 0 20');
  assert.equal(waiting.isEmpty, true);
});

test('a deletion that times out reports the initial low watermark', () => {
  const { clock, state, responses, add } = fixture();
  add('now', 5, 0);
  assert.deepEqual(responses, [`now ${errorCode.REQUEST_TIMED_OUT} 0`]);
  add('short', 5, 300);
  add('long', 5, 10_000);
  state.low = 3;
  clock.advance(299);
  assert.equal(responses.length, 1);
  clock.advance(1);
  assert.equal(responses.at(-1), `short ${errorCode.REQUEST_TIMED_OUT} 0`);
  // No event reports a dead broker; the periodic check finds it.
  state.low = 5;
  clock.advance(deletionLimits.checkIntervalMs);
  assert.equal(responses.at(-1), 'long 0 5');
});

test('waiting deletions fail when leadership moves, and their number is limited', () => {
  const { waiting, responses, add } = fixture();
  for (let n = 0; n < deletionLimits.waitingPerPartition; n++) add(String(n), 5, 1000);
  assert.deepEqual(responses, []);
  add('more', 5, 1000);
  assert.deepEqual(responses, [`more ${errorCode.REQUEST_TIMED_OUT} 0`]);
  waiting.failAll(errorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(responses.length, deletionLimits.waitingPerPartition + 1);
  assert.equal(responses.at(-1), `999 ${errorCode.NOT_LEADER_OR_FOLLOWER} -1`);
});
