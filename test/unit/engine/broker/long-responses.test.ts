import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LongResponses } from '#engine/broker/long-responses.ts';
import { Request } from '#engine/broker/request.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { FakeBroker, FakeExchange } from '../../../support/worlds/fake-broker-services.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

function request(): Request {
  const { peer } = new FakeBroker();
  return new Request(new FakeExchange(new Uint8Array(0)), peer, apiRow(3)!, 12, 1, null, 0);
}

test('a response that fails at any step does not affect the queued responses', () => {
  const clock = new SteppedClock();
  const responses = new LongResponses((next) => clock.schedule(0, next));
  const told: unknown[] = [];
  const prepare = (name: string, failsAt: number): void => {
    const steps = function* (): Generator<undefined, string, undefined> {
      for (let step = 0; step < 3; step++) {
        if (step === failsAt) throw new Error(`${name} failed`);
        yield;
      }
      return name;
    };
    const done = (made: string): void => {
      told.push(made);
      if (failsAt === 3) throw new Error(`${name} failed at the end`);
    };
    responses.prepare(request(), steps, done, (error) => told.push((error as Error).message));
  };
  for (const [index, name] of ['a', 'b', 'c', 'd', 'e'].entries()) prepare(name, index);
  while (clock.fireDue());
  assert.deepEqual(told, ['a failed', 'b failed', 'c failed', 'd', 'd failed at the end', 'e']);
});
