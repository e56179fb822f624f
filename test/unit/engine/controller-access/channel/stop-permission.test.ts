import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StopPermission } from '#engine/controller-access/channel/stop-permission.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const waits = { errorCode: 0, stopVerdict: { mayStop: false, reason: 'because' } };

/** @param respond gives the response at a time, or undefined if there is never one. */
function begin(respond: (nowMs: number) => object | null | undefined, flushMs = 0) {
  const [clock, logger] = [new SteppedClock(), new MemoryLogger()];
  const [requests, ends]: number[][] = [[], []];
  const permission = new StopPermission({
    nodeId: 1,
    incarnationId: 'AAAAAAAAAAAAAAAAAAAAAQ',
    timeoutMs: 60_000,
    pauseMs: 0,
    silenceMs: 9000,
    clock,
    logger,
    ask: (_key, _request, done) => {
      requests.push(clock.monotonicMs());
      const response = respond(clock.monotonicMs());
      if (response !== undefined) done(response);
    },
    flush: (done) => clock.schedule(flushMs, done),
    done: () => ends.push(clock.monotonicMs()),
  });
  permission.start();
  return { permission, clock, requests, ends, messages: () => logger.lines.map(({ message }) => message) };
}

test('a node asks once its logs are flushed, or when the flush takes too long', () => {
  const firstRequests = [300, 20_000].map((flushMs) => {
    const { clock, requests, ends } = begin(() => ({ stopVerdict: { mayStop: true, reason: 'why' } }), flushMs);
    clock.advance(100_000);
    assert.deepEqual(ends, requests);
    return requests;
  });
  assert.deepEqual(firstRequests, [[300], [5000]]);
});

test('a node says every ten seconds what it waits for, and gives up at its timeout', () => {
  const { clock, ends, messages, requests } = begin(() => waits);
  clock.advance(100_000);
  assert.deepEqual(ends, [60_000]);
  assert.ok(requests.every((ms) => ms <= 60_000));
  assert.deepEqual(messages(), [
    ...new Array(6).fill('waiting until it is safe to stop: because'),
    'stopping without waiting until that is safe: millrace.safe.shutdown.timeout.ms has passed',
  ]);
});

test('a node outlasts an election, but not a controller that stays away', () => {
  for (const failure of [null, { errorCode: errorCode.NOT_CONTROLLER }, { errorCode: errorCode.REQUEST_TIMED_OUT }]) {
    const { clock, ends, messages } = begin((ms) => ((ms > 1000 && ms < 9000) || ms > 20_000 ? failure : waits));
    clock.advance(100_000);
    assert.deepEqual(ends, [29_000]);
    assert.match(messages().at(-1)!, /no active controller has responded for 9000 ms/);
  }
});

test('a node does not wait for a controller that gives no verdict', () => {
  const reasons = [errorCode.STALE_BROKER_EPOCH, errorCode.CLUSTER_AUTHORIZATION_FAILED].map((code) => {
    const { clock, ends, messages } = begin(() => ({ errorCode: code }));
    clock.advance(100_000);
    assert.deepEqual(ends, [0]);
    return messages().join().split(': ')[1];
  });
  assert.deepEqual(reasons, [
    'the active controller does not support that',
    'the active controller responded with CLUSTER_AUTHORIZATION_FAILED',
  ]);
});

test('a permission in the metadata ends the wait for a response, and a later signal changes nothing', () => {
  const { permission, clock, ends, messages } = begin(() => undefined);
  clock.advance(1000);
  permission.foundInMetadata();
  clock.advance(1000);
  permission.giveUp('of a signal');
  clock.advance(100_000);
  assert.deepEqual([ends, messages()], [[1200], ['this node may stop: the controller has allowed it']]);
});
