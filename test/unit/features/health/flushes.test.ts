import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryHealth, minSlowFlushMs } from '#engine/base/directory-health.ts';
import { type FlushFacts, flushWarnings } from '#features/health/flush-limits.ts';
import { topicsThatOlderBrokersCache } from '#features/health/flushes.ts';

const sound: FlushFacts = { slowFlushMs: 0, fileSystem: 0xef53, kernel: '6.1.0', logCount: 2000 };
const textOf = (facts: Partial<FlushFacts>) =>
  flushWarnings('/data', { ...sound, ...facts })
    .map(({ what }) => what)
    .join('\n');

test('slow flushes, Btrfs, and a system that cannot share flushes among many logs are named', () => {
  assert.equal(textOf({}), '');
  assert.match(textOf({ slowFlushMs: 120 }), /^Flushes in \/data take 120 ms/);
  assert.match(textOf({ fileSystem: 0x9123683e }), /Btrfs/);
  assert.match(textOf({ kernel: '5.15.0-91' }), /2,000 logs .* because Linux 5\.15\.0-91 /);
  assert.match(textOf({ fileSystem: 0x6969 }), /because its file system /);
  assert.equal(textOf({ kernel: '5.15.0-91', logCount: 10 }), '');
  assert.equal(textOf({ kernel: '', fileSystem: 0 }), '');
});

test('a disk counts as slow only while most of its latest flushes are', () => {
  const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(0)));
  const after = (count: number, ms: number): number => {
    for (let each = 0; each < count; each++) health.noteFlush(ms);
    return health.slowFlushMs;
  };
  assert.deepEqual(
    [after(2, 5000), after(40, minSlowFlushMs - 1), after(8, 70), after(1, 1), after(2, 1)],
    [0, 0, 70, 70, 0],
  );
});

test('older brokers cache the durable topics without flush.messages=1, and the internal topics', () => {
  const own = (configs: Record<string, string>) => Object.entries(configs).map(([name, value]) => ({ name, value }));
  const described = new Map([
    ['orders', own({ 'millrace.write.caching': 'false' })],
    ['flushed', own({ 'millrace.write.caching': 'false', 'flush.messages': '1' })],
    ['cached', own({ 'millrace.write.caching': 'true' })],
    ['plain', []],
    ['__consumer_offsets', []],
  ]);
  assert.deepEqual(
    [...topicsThatOlderBrokersCache(described, own({ 'millrace.write.caching': 'true' }))],
    ['orders', '__consumer_offsets'],
  );
  assert.deepEqual([...topicsThatOlderBrokersCache(described, [])], ['orders', 'plain', '__consumer_offsets']);
});
