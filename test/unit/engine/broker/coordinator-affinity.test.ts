import assert from 'node:assert/strict';
import { test } from 'node:test';
import { coordinatorAffinityLimits as limits } from '#engine/base/move-limits.ts';
import { CoordinatorAffinity } from '#engine/broker/coordinator-affinity.ts';

/** Returns the shard that the connection wants to move to while it repeats `work`, or -1. */
function destinationOf(affinity: CoordinatorAffinity, work: (affinity: CoordinatorAffinity) => void): number {
  for (let count = 0; count < 10_000 && affinity.elsewhere === -1; count++) work(affinity);
  return affinity.elsewhere;
}

const noCall = -1;

/** One request for each shard. */
const calls =
  (...shards: number[]) =>
  (affinity: CoordinatorAffinity): void => {
    for (const shard of shards) {
      affinity.requested();
      if (shard !== noCall) affinity.called(shard);
    }
  };

const transaction = (produceCount: number, bytes: number) => (affinity: CoordinatorAffinity) => {
  for (let count = 0; count < produceCount; count++) {
    affinity.requested();
    affinity.produced(bytes);
  }
  calls(2, 2)(affinity);
};

test('a connection follows a coordinator that gets more than two thirds of its calls', () => {
  const destinations = [calls(2), calls(1, 2, 2, 2), calls(1, 2, 2), calls(1, 2), calls(0)].map((work) =>
    destinationOf(new CoordinatorAffinity(0), work),
  );
  assert.deepEqual(destinations, [2, 2, -1, -1, -1]);
});

test('a connection whose requests mostly need no coordinator neither follows one nor is bound to it', () => {
  const [elsewhere, here] = [new CoordinatorAffinity(0), new CoordinatorAffinity(2)];
  for (const affinity of [elsewhere, here]) assert.equal(destinationOf(affinity, calls(2, noCall, noCall, noCall)), -1);
  assert.equal(here.isBound, false);
  assert.equal(destinationOf(elsewhere, calls(2, noCall)), 2);
});

test('a producer follows its transaction coordinator unless its records are most of its work', () => {
  const destinations = [transaction(1, 4096), transaction(10, 100), transaction(1, 2 ** 20)].map((work) =>
    destinationOf(new CoordinatorAffinity(0), work),
  );
  assert.deepEqual(destinations, [2, -1, -1]);
});

test('a connection that has fetched records never follows a coordinator, and is not bound to one', () => {
  const affinity = new CoordinatorAffinity(0);
  affinity.stopFollowing();
  assert.equal(destinationOf(affinity, calls(2)), -1);
  const moved = new CoordinatorAffinity(1, affinity.afterMove(false));
  assert.deepEqual([destinationOf(moved, calls(1)), moved.isBound], [-1, false]);
});

test('after a commanded move, a producer stays, but a connection without records returns to its coordinator', () => {
  const destinations = [transaction(1, 100), calls(2)].map((work) => {
    const affinity = new CoordinatorAffinity(2);
    work(affinity);
    return destinationOf(new CoordinatorAffinity(1, affinity.afterMove(true)), work);
  });
  assert.deepEqual(destinations, [-1, 2]);
});

test('whatever the length of its bursts, a connection moves only a few times in 100,000 calls', () => {
  for (const burst of [limits.firstThreshold, 100, 1000, 10_000]) {
    let [affinity, moveCount] = [new CoordinatorAffinity(0), 0];
    for (let count = 0; count < 100_000; count++) {
      affinity.called(1 + (Math.floor(count / burst) % 2));
      if (affinity.elsewhere === -1) continue;
      affinity = new CoordinatorAffinity(affinity.elsewhere, affinity.afterMove(false));
      moveCount += 1;
    }
    assert.ok(moveCount >= 1 && moveCount <= 4, `${moveCount} moves with bursts of ${burst}`);
  }
});
