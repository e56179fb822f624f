import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics } from '#engine/metrics/metrics.ts';
import { LoopMeter, SaturationTimer } from '#engine/shard/loop-meter.ts';
import { Pulse, PulseMonitor } from '#engine/threads/pulse.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

/** The saturation of an event loop that works in turns of 0.5 ms for `busyMs`, then sleeps for `sleepMs`, and so on. */
function saturationOf(busyMs: number, sleepMs: number): number {
  let [nowMs, idleMs] = [0, 0];
  const timer = new SaturationTimer(() => idleMs);
  while (nowMs < 10_000) {
    for (const endMs = nowMs + busyMs; nowMs < endMs; nowMs += 0.5) timer.turnEnded(nowMs + 0.5);
    nowMs += sleepMs;
    idleMs += sleepMs;
  }
  return timer.saturatedMs / nowMs;
}

test('a loop that is busy 90% of the time is not saturated if it keeps catching up', () => {
  assert.equal(saturationOf(4.5, 0.5), 0);
});

test('a loop is saturated for as long as work keeps waiting, also across tiny sleeps', () => {
  assert.ok(saturationOf(5, 0.01) > 0.99);
  assert.ok(Math.abs(saturationOf(1000, 1000) - 0.5) < 0.02);
});

test("the coordinator thread reads a shard's load, saturation and traffic of the last interval", () => {
  const pulses = Pulse.allocate(2);
  const monitor = new PulseMonitor(pulses, 2, 1000, new SteppedClock(), new MemoryLogger());
  const [meter, metrics, pulse] = [new LoopMeter(), new Metrics(Metrics.allocate()), new Pulse(pulses, 1)];
  const none = { load: 0, saturation: 0, bytesPerSecond: 0 };
  monitor.begin(1);
  metrics.add('producedBytes', 9e9);
  meter.update({ busyMs: 900, idleMs: 0, cpuMs: 900, saturatedMs: 900 }, metrics, pulse);
  assert.deepEqual(monitor.usageOf(1), none, 'the startup does not count');
  for (const counter of ['producedBytes', 'copiedBytes', 'fetchedBytes'] as const) metrics.add(counter, 1e9);
  meter.update({ busyMs: 1125, idleMs: 25, cpuMs: 1100, saturatedMs: 1000 }, metrics, pulse);
  assert.deepEqual(monitor.usageOf(1), { load: 0.8, saturation: 0.4, bytesPerSecond: 12e9 });
  monitor.end(1);
  assert.deepEqual(monitor.usageOf(1), none);
});
