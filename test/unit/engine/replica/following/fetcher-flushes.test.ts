import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fetcherWriteLimits } from '#engine/base/io-limits.ts';
import { Script } from './fetcher-script.ts';

const { flushWaitMs } = fetcherWriteLimits;

function flushingFetcher() {
  const script = new Script();
  const log = script.add(0);
  script.fetcher.changed();
  const receive = (): void => {
    log.unflushedCount += 4;
    script.respondToPartitions({ partitionIndex: 0, highWatermark: 10n, records: new Uint8Array(4) });
  };
  return { script, log, receive };
}

test('one request reports the records and their flush if that is quick', () => {
  const { script, log, receive } = flushingFetcher();
  receive();
  assert.ok(script.isSilent());
  log.endFlush();
  assert.deepEqual([script.asked(), script.earlyCompletions], ['5/1 0@14', 0]);
});

test('a fetcher goes on without a slow flush, and ends its waiting fetch to report it', () => {
  const { script, log, receive } = flushingFetcher();
  receive();
  script.clock.advance(flushWaitMs);
  assert.equal(script.asked(), '5/1 0@14/10');
  script.clock.advance(1);
  log.endFlush();
  assert.equal(script.earlyCompletions, 1);
  script.respondToPartitions();
  assert.equal(script.asked(), '5/2 0@14');
});

test('after a slow flush, no request waits for another until one has been quick', () => {
  const { script, log, receive } = flushingFetcher();
  receive();
  script.clock.advance(flushWaitMs + 1);
  log.endFlush();
  receive();
  assert.equal(script.asked(), '5/2 0@18/14');
  log.endFlush();
  receive();
  assert.ok(script.isSilent());
});
