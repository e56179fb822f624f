import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SafeStop } from '#engine/coordinator/safe-stop.ts';
import { systemClock } from '#engine/io/clock.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { serverProperties } from '../../../support/worlds/controller-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const incarnationId = 'AAAAAAAAAAAAAAAAAAAAAQ';
const config = parseBrokerConfig(new Map([...serverProperties, ['millrace.safe.shutdown.timeout.ms', '60000']]));

/** Node 1 was asked to stop. `broker` is absent on a controller-only node. */
function stopping(t: TestContext, broker?: { lacksController: boolean; flushLogs(): Promise<void> }) {
  const [clock, logger] = [new SteppedClock(), new MemoryLogger()];
  t.mock.method(systemClock, 'schedule', (delayMs: number, fire: () => void) => clock.schedule(delayMs, fire));
  const requests: ((response: object) => void)[] = [];
  const ask = (_key: number, _request: object, respond: (response: object) => void) => void requests.push(respond);
  const committed = { brokers: new Map<number, object>(), controllers: new Map<number, object>() };
  const metadata = { toController: { ask }, image: { committed } };
  const stop = new SafeStop({ config, logger, metadata, broker, incarnationId } as never);
  const isOver = () => Promise.race([stop.over.then(() => true), nextTurn(false)]);
  const allow = () => requests[0]({ errorCode: 0, stopVerdict: { mayStop: true, reason: 'it is safe' } });
  return { clock, logger, requests, committed, stop, isOver, allow };
}

test('a broker flushes its logs, then asks the controller, and stops with its permission', async (t) => {
  const flush = Promise.withResolvers<void>();
  const { requests, isOver, allow } = stopping(t, { lacksController: false, flushLogs: () => flush.promise });
  assert.deepEqual([await isOver(), requests.length], [false, 0]);
  flush.resolve();
  assert.deepEqual([await isOver(), requests.length], [false, 1]);
  allow();
  assert.equal(await isOver(), true);
});

test('a broker whose logs cannot be flushed says so, and asks all the same', async (t) => {
  const flushLogs = () => Promise.reject(new Error('the disk has failed'));
  const { logger, requests, isOver } = stopping(t, { lacksController: false, flushLogs });
  assert.deepEqual([await isOver(), requests.length], [false, 1]);
  assert.deepEqual(
    logger.lines.map(({ level }) => level),
    ['warn'],
  );
});

test('a broker that already lacks a controller does not wait for one', async (t) => {
  const { requests, isOver } = stopping(t, { lacksController: true, flushLogs: async () => {} });
  assert.deepEqual([await isOver(), requests.length], [true, 0]);
});

test('a permission in the metadata ends the wait, unless it belongs to an earlier process', async (t) => {
  const { clock, committed, stop, isOver } = stopping(t);
  const isOverWith = (registration: object) => {
    committed.controllers.set(1, registration);
    stop.imageChanged();
    clock.advance(1000);
    return isOver();
  };
  assert.equal(await isOverWith({ incarnationId: 'AAAAAAAAAAAAAAAAAAAAAg', mayStop: true }), false);
  assert.equal(await isOverWith({ incarnationId }), false);
  assert.equal(await isOverWith({ incarnationId, mayStop: true }), true);
});
