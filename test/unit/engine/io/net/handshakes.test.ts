import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handshakeLimits } from '#engine/base/io-limits.ts';
import { type Handshake, Handshakes } from '#engine/io/net/handshakes.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

/** Clients send their first bytes at once, and finish `roundTripMs` after their handshake has begun. */
function outcomesOf(roundTripsMs: readonly number[]): string[] {
  const clock = new SteppedClock();
  const handshakes = new Handshakes(clock, (run) => void clock.schedule(1, run));
  const outcomes = roundTripsMs.map(() => 'waiting');
  let begunCount = 0;
  for (const [index, roundTripMs] of roundTripsMs.entries()) {
    const end = (outcome: string): void => {
      if (outcomes[index] === 'begun') begunCount -= 1;
      outcomes[index] = outcome;
      handshakes.done(handshake);
    };
    const begin = (): void => {
      outcomes[index] = 'begun';
      clock.schedule(handshakeLimits.begunMs + 1, () => assert.notEqual(outcomes[index], 'begun'));
      assert.ok(++begunCount <= handshakeLimits.begunAtOnce);
      clock.schedule(roundTripMs, () => outcomes[index] === 'begun' && end('served'));
    };
    const handshake: Handshake = { begin, giveUp: () => end('closed') };
    handshakes.add(handshake);
    handshakes.ready(handshake);
  }
  for (let ms = 0; ms <= 2 * handshakeLimits.begunMs; ms++) clock.advance(1);
  assert.equal(handshakes.size, 0);
  return outcomes;
}

test('2,000 distant clients that connect at once are all served', () => {
  assert.deepEqual(new Set(outcomesOf(new Array(2000).fill(500))), new Set(['served']));
});

test('all handshakes of a slow client that opens 1,000 connections at once succeed', () => {
  const roundTripsMs = Array.from({ length: 1000 }, (_, index) => 8000 + 10 * index);
  assert.deepEqual(new Set(outcomesOf(roundTripsMs)), new Set(['served']));
});

test('stalled handshakes never lock out a new client', () => {
  for (const count of [handshakeLimits.begunAtOnce, handshakeLimits.atOnce + 100]) {
    const outcomes = outcomesOf([...new Array(count).fill(3_600_000), 50]);
    assert.deepEqual([outcomes.pop(), new Set(outcomes)], ['served', new Set(['closed'])]);
  }
});

test('handshake concurrency is limited, and handshakes in progress take priority over new ones', () => {
  const clock = new SteppedClock();
  const handshakes = new Handshakes(clock, (run) => void clock.schedule(1, run));
  let [running, begun, served] = [0, 0, 0];
  const step = (next: () => void): void =>
    handshakes.step((stepped) => {
      assert.ok(++running <= handshakeLimits.stepsAtOnce);
      // The whole queue takes much longer than the time limit of one client.
      clock.schedule(50, () => {
        running -= 1;
        next();
        stepped();
      });
    });
  for (let client = 0; client < 2000; client++) {
    const finish = (): void => {
      served += 1;
      handshakes.done(handshake);
    };
    const begin = (): void => {
      assert.ok(++begun - served <= 2 * handshakeLimits.stepsAtOnce);
      step(() => clock.schedule(2, () => step(finish)));
    };
    const handshake: Handshake = { begin, giveUp: assert.fail };
    handshakes.add(handshake);
    handshakes.ready(handshake);
  }
  while (handshakes.size > 0) clock.advance(1);
  assert.equal(served, 2000);
});

test('a flood of silent connections closes no handshake that has begun', () => {
  const handshakes = new Handshakes(new SteppedClock(), (run) => run());
  const begun: Handshake = { begin() {}, giveUp: assert.fail };
  handshakes.add(begun);
  handshakes.ready(begun);
  for (let count = 0; count < 2 * handshakeLimits.atOnce; count++) handshakes.add({ begin: assert.fail, giveUp() {} });
  assert.equal(handshakes.size, handshakeLimits.atOnce);
});
