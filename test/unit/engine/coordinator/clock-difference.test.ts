import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClockDifference } from '#engine/coordinator/clock-difference.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

class Follower {
  readonly clock = new SteppedClock();
  readonly logger = new MemoryLogger();
  readonly difference = new ClockDifference(this.clock, this.logger);

  /** Applies two commits per second from a controller whose clock is `behindMs` behind this node's. */
  follow(seconds: number, behindMs: number, delayMs: (commit: number) => number = () => 5): string[] {
    for (let commit = 0; commit < 2 * seconds; commit++) {
      this.clock.advance(500);
      this.difference.committed(this.clock.wallMs() - behindMs - delayMs(commit));
    }
    return this.logger.lines.splice(0).map(({ message }) => message);
  }
}

test("a clock that differs from the controller's by more than a second is logged once", () => {
  const follower = new Follower();
  assert.deepEqual(follower.follow(20, 900), []);
  assert.deepEqual(follower.follow(30, 2000), ["this node's clock is 2.0 s ahead of the active controller's"]);
  assert.deepEqual(follower.follow(20, 0), []);
  assert.deepEqual(follower.follow(30, -3000), ["this node's clock is 3.0 s behind the active controller's"]);
});

test('delayed commits and the replay of an old log do not count as clock skew', () => {
  const follower = new Follower();
  assert.deepEqual(
    follower.follow(30, 0, (commit) => (commit % 5 === 0 ? 5 : 4000)),
    [],
  );
  // Replay an hour of the log in half a minute.
  assert.deepEqual(
    follower.follow(30, 0, (commit) => 3_600_000 - commit * 60_000),
    [],
  );
});
