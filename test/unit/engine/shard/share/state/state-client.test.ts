import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { type StateResult, type StateStep, stateResult } from '#engine/protocol/share-state.ts';
import { StateClient } from '#engine/shard/share/state/state-client.ts';
import { SteppedClock } from '../../../../../support/worlds/stepped-clock.ts';

const here = 1;
const keyOf = (partition: number, groupId = 'g') => ({ groupId, topicId: 'a', partition });

function change(offset: number, leaderEpoch = 0) {
  const stateBatches = [{ firstOffset: offset, lastOffset: offset, deliveryState: 2, deliveryCount: 1 }];
  return {
    stateEpoch: 1,
    leaderEpoch,
    startOffset: offset % 2 === 0 ? offset : -1,
    deliveryCompleteCount: offset,
    stateBatches,
  };
}

/** A client whose requests the test responds to. */
function world(coordinator: number | null) {
  const clock = new SteppedClock();
  const sent: { node: number; steps: readonly StateStep[]; done(results: readonly StateResult[]): void }[] = [];
  const state = { coordinator, creations: 0, exists: true };
  const client = new StateClient({
    nodeId: here,
    clock,
    defer: (run) => clock.schedule(0, run),
    coordinatorOf: () => state.coordinator,
    exists: () => state.exists,
    createTopic: () => {
      state.creations += 1;
    },
    askHere: (steps, done) => sent.push({ node: here, steps, done }),
    askBroker: (node, steps, done) => sent.push({ node, steps, done }),
  });
  const ended: string[] = [];
  return {
    clock,
    sent,
    state,
    client,
    ended,
    note: (name: string) => (result: StateResult) => ended.push(`${name} ${result.errorCode}`),
    /** Responds to the oldest request, and returns it. */
    respond(code = 0) {
      clock.advance(1000);
      const request = sent.shift()!;
      request.done(request.steps.map(() => stateResult(code)));
      return request;
    },
  };
}

test("queued writes are merged, and a share partition's calls keep their order across retries", () => {
  const { client, clock, state, ended, note, respond, sent } = world(here);
  client.write(keyOf(0), change(1), note('first'));
  clock.advance(0);
  client.write(keyOf(0), change(2), note('second'));
  client.write(keyOf(0), change(3), note('third'));
  client.write(keyOf(0), change(4, 1), note('of the next leader'));
  client.delete(keyOf(0), note('deletion'));
  state.coordinator = 2;
  assert.deepEqual(respond(errorCode.NOT_COORDINATOR).steps, [{ op: 'write', key: keyOf(0), change: change(1) }]);
  const again = respond();
  assert.deepEqual([again.node, again.steps.length, sent.length], [2, 1, 0]);
  const both = { ...change(2), stateBatches: [...change(2).stateBatches, ...change(3).stateBatches] };
  assert.deepEqual(respond(errorCode.FENCED_LEADER_EPOCH).steps, [{ op: 'write', key: keyOf(0), change: both }]);
  respond();
  respond();
  assert.deepEqual(ended, ['first 0', 'second 74', 'third 74', 'of the next leader 0', 'deletion 0']);
});

test('requests to another broker are batched, with one in flight per group and operation', () => {
  const { client, clock, note, respond, sent } = world(2);
  const partitionsOf = ({ steps }: (typeof sent)[number]) => steps.map(({ key }) => `${key.groupId}${key.partition}`);
  for (const key of [keyOf(0), keyOf(1), keyOf(2), keyOf(0, 'h')]) {
    client.write(key, change(1), note(''));
    clock.advance(1);
  }
  client.read(keyOf(3), 0, note(''));
  assert.deepEqual([respond(), respond(), respond(), respond()].map(partitionsOf), [
    ['g0'],
    ['h0'],
    ['g3'],
    ['g1', 'g2'],
  ]);
});

test('the state topic is created on demand, and a call times out without a coordinator', () => {
  const { client, clock, state, ended, note, respond } = world(null);
  client.summary(keyOf(0), note('in vain'));
  clock.advance(29_000);
  assert.ok(state.creations > 0);
  assert.deepEqual(ended, []);
  client.summary(keyOf(0), note('later'));
  clock.advance(2000);
  state.coordinator = here;
  respond();
  assert.deepEqual(ended, [`in vain ${errorCode.COORDINATOR_NOT_AVAILABLE}`, 'later 0']);
});

test('a request is retried if the coordinator does not know the topic yet, unless the topic was deleted', () => {
  const { client, state, ended, note, respond } = world(2);
  client.initialize(keyOf(0), 1, -1, note('start'));
  respond(errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.deepEqual(ended, []);
  state.exists = false;
  respond(errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.deepEqual(ended, [`start ${errorCode.UNKNOWN_TOPIC_OR_PARTITION}`]);
});
