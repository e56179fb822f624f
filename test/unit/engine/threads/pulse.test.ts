import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '#engine/base/limits.ts';
import { activity, Pulse, PulseMonitor } from '#engine/threads/pulse.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

function setUp() {
  const buffer = Pulse.allocate(2);
  const clock = new SteppedClock();
  const logger = new MemoryLogger();
  const watch = new PulseMonitor(buffer, 2, 3000, clock, logger);
  const pulses = [new Pulse(buffer, 0), new Pulse(buffer, 1)];
  const pass = (ms: number, beating: readonly number[]): void => {
    for (let gone = 0; gone < ms; gone += limits.pulseIntervalMs) {
      clock.advance(limits.pulseIntervalMs);
      for (const shard of beating) pulses[shard]!.beat();
      watch.check();
    }
  };
  return {
    clock,
    logger,
    watch,
    pulses,
    pass,
    said: () => logger.lines.map(({ message, fields }) => ({ message, ...fields })),
  };
}

test('an unresponsive shard is logged as stalled, then as stuck, and finally as resumed', () => {
  const { watch, pulses, pass, said } = setUp();
  watch.begin(0);
  watch.begin(1);
  pass(2000, [0, 1]);
  assert.deepEqual(said(), []);
  pulses[1]!.doing(activity.request + 3);
  pass(2000, [0]);
  assert.deepEqual(said(), [{ message: 'a shard has stalled', shard: 1, lateMs: 1250, doing: 'a request of api 3' }]);
  assert.equal(watch.isStuck, false);
  pass(2000, [0]);
  assert.equal(watch.isStuck, true);
  pass(500, [0, 1]);
  assert.equal(watch.isStuck, false);
  assert.deepEqual(
    said().map(({ message }) => message),
    [
      'a shard has stalled',
      'a shard is stuck: heartbeats are suspended until it resumes',
      'a stalled shard has resumed',
    ],
  );
});

test('a dead or starting shard is not reported as stalled, nor is any shard after a coordinator pause', () => {
  const { clock, watch, pass, said } = setUp();
  watch.begin(0);
  watch.begin(1);
  pass(1000, [0, 1]);
  watch.end(1);
  pass(10_000, [0]);
  clock.advance(20_000);
  watch.check();
  pass(1000, [0]);
  assert.deepEqual(said(), []);
});
