import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientLog } from '#engine/base/client-log.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

/** Two threads of one process. */
function setUp() {
  const buffer = ClientLog.allocate();
  const clock = { nowMs: 90_000_000 };
  const logger = new MemoryLogger();
  const [one, two] = [0, 1].map(() => new ClientLog(buffer, logger, () => clock.nowMs)) as [ClientLog, ClientLog];
  const written = (): object[] => {
    const lines = logger.lines.splice(0).filter(({ level }) => level !== 'debug');
    return lines.map(({ fields }) => fields);
  };
  return { clock, logger, one, two, written };
}

test('a repeatedly failing client is logged once a minute across all threads, with a count of suppressed lines', () => {
  const { clock, one, two, written } = setUp();
  const line = { client: '10.0.0.1', reason: 'TLS' };
  for (let n = 0; n < 5000; n++) for (const log of [one, two]) log.warn(line, 'a connection was closed');
  assert.deepEqual(written(), [line]);
  clock.nowMs += 60_000;
  two.tick();
  one.tick();
  assert.deepEqual(written(), [{ lines: 9999, subjects: { 'a connection was closed: client=10.0.0.1': 9999 } }]);
  one.warn(line, 'a connection was closed');
  assert.deepEqual(written(), [line]);
});

test('a client with thousands of distinct failures gets a few lines, without suppressing other clients', () => {
  const { one, written } = setUp();
  for (let n = 0; n < 20_000; n++) one.warn({ client: '10.0.0.1', reason: `way ${n}` }, 'a connection was closed');
  assert.equal(written().length, 6);
  for (let n = 2; n < 12; n++) one.warn({ client: `10.0.0.${n}`, reason: 'TLS' }, 'a connection was closed');
  assert.equal(written().length, 10);
  for (let n = 0; n < 20_000; n++) one.warn({ client: `10.1.${n}`, reason: 'TLS' }, 'a connection was closed');
  assert.equal(written().length, 1000 - 11, 'and thousands of clients have 1,000 first lines together');
});

test('lines without a subject are rate-limited by message and level, and the excess is logged at debug level', () => {
  const { logger, one, written } = setUp();
  for (let n = 0; n < 50; n++) {
    one.info({ offsets: n, reason: 'they are old' }, 'removing expired offsets');
    one.error({ api: 'Produce' }, 'a request failed');
  }
  const levels = logger.lines.map(({ level }) => level);
  assert.deepEqual([levels.filter((l) => l === 'info').length, levels.filter((l) => l === 'error').length], [6, 6]);
  assert.equal(levels.length, 100);
  assert.equal(written().length, 12);
});

test('busy subjects of any kind never hide the first line of a quiet one', () => {
  for (const field of ['group', 'transactionalId', 'principal', 'client', 'partition', 'topic', 'api']) {
    const { one, two, written } = setUp();
    for (let n = 0; n < 20_000; n++) one.info({ [field]: `busy-${n % 500}`, reason: `${n}` }, 'it happened');
    assert.equal(written().length, 500 + 200, field);
    for (let n = 0; n < 400; n++) two.info({ [field]: `quiet-${n}` }, 'it happened');
    assert.equal(written().length, 400, field);
  }
});

test('every line is written or counted, also when there are more subjects than the table holds', () => {
  const { clock, one, written } = setUp();
  for (let n = 0; n < 60_000; n++) one.warn({ group: `${'g'.repeat(n % 300)}${n % 30_000}` }, `message ${n % 30}`);
  const count = written().length;
  assert(count > 10_000 && count < 30_000, `${count} lines`);
  clock.nowMs += 60_000;
  for (let n = 0; n < 8; n++) one.warn({ group: 'next' }, 'message 0');
  const [summary, ...ofNext] = written() as { lines: number }[];
  assert.deepEqual([summary.lines, ofNext.length], [60_000 - count, 6]);
});
