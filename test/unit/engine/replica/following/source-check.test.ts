import assert from 'node:assert/strict';
import { test } from 'node:test';
import { neverCompacted } from '#engine/protocol/compaction-state.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { PeerLogs } from '#engine/replica/comparing/peer-logs.ts';
import { SourceCheck } from '#engine/replica/following/source-check.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';

/** Whether a follower of a compacted topic may fetch after its leader has responded to the probe with this code. */
function outcomeOf(code: number, { isThrottling = false, isCurrent = true } = {}) {
  const offsets = { logStartOffset: 0, logEndOffset: 10 };
  const log = { ...offsets, cleaner: { mayBeCompacted: true }, copies: { oldCopies: [], state: neverCompacted } };
  const follower = { partition: { log }, isCurrent, logStartOffset: 0, endOffset: 10, lastEpoch: 0 };
  const peers = {
    probe: async () => ({ errorCode: code, diverging: null }),
    isThrottling: () => isThrottling,
    mustRetry: PeerLogs.prototype.mustRetry,
  };
  return new SourceCheck(follower as never).beforeFetching(peers as never, 1);
}

test("a follower of a compacted topic does not fetch while a passing error hides its leader's state", async () => {
  assert.equal(await outcomeOf(errorCode.NONE), 'ok');
  for (const code of [errorCode.REQUEST_TIMED_OUT, errorCode.NOT_LEADER_OR_FOLLOWER])
    assert.equal(await outcomeOf(code), 'later');
});

test('a leader that denies or throttles the probe is trusted, because it may do so for ever', async () => {
  assert.equal(await outcomeOf(errorCode.TOPIC_AUTHORIZATION_FAILED), 'ok');
  assert.equal(await outcomeOf(errorCode.REQUEST_TIMED_OUT, { isThrottling: true }), 'ok');
});

test('the response of a former leader does not let a follower fetch', async () => {
  assert.equal(await outcomeOf(errorCode.NONE, { isCurrent: false }), 'gone');
});

test("the markers that one source has say nothing about another's, even in the same generation", async () => {
  const producers = { openTransactions: [{ producerId: 7, firstOffset: 5 }], entryOf: () => undefined };
  const offsets = { logStartOffset: 0, logEndOffset: 10 };
  const log = { ...offsets, producers: { ...producers, hasOpenTransaction: true }, copies: { state: neverCompacted } };
  const asked: number[] = [];
  const read = async (node: number) => {
    asked.push(node);
    return node === 1 ? { errorCode: 0, bytes: testBatch({ baseOffset: 5, producerId: 7n }) } : undefined;
  };
  const check = new SourceCheck({ partition: { log, host: { uncleanRecovery: { peers: { read } } } } } as never);
  const source = { ...neverCompacted, generation: 3, compactedOffset: 20, compactedEpoch: 0, purgedMarkerOffset: 20 };
  const outcomes = [];
  for (const node of [1, 1, 2]) outcomes.push(await check.admit(node, source, false));
  assert.deepEqual(outcomes, ['ok', 'ok', 'later']);
  assert.deepEqual(asked, [1, 2]);
});
