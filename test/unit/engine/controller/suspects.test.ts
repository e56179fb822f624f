import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Suspects } from '#engine/controller/suspects.ts';
import type { BrokerState } from '#engine/metadata/image/states.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

/** Suspects a broker whose port accepts or refuses each probe in turn. */
function suspecting(...isListening: boolean[]) {
  const clock = new SteppedClock();
  const events: string[] = [];
  const suspects = new Suspects({
    clock,
    isSilent: () => true,
    isListening(_broker, done) {
      events.push('probe');
      done(isListening.shift() ?? true);
    },
    gone: () => events.push('gone'),
  });
  suspects.suspect({ id: 2 } as BrokerState);
  return { clock, events, suspects };
}

test('a broker is gone only after two refused connections in a row', () => {
  const { clock, events } = suspecting(false, true, false, false);
  clock.advance(10_000);
  assert.deepEqual(events, ['probe', 'probe', 'probe', 'probe', 'gone']);
});

test('no probe follows the close', () => {
  const { clock, events, suspects } = suspecting(false, false);
  clock.advance(0);
  suspects.close();
  clock.advance(10_000);
  assert.deepEqual(events, ['probe']);
});
