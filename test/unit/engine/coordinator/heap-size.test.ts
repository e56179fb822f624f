import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { initialHeapMb } from '#engine/coordinator/heap-size.ts';

const gib = 2 ** 30;

test('the shards share a small part of the memory, and scarce memory leaves the size to V8', () => {
  const sizes = [
    [1, 1],
    [1, 2],
    [1, 7],
    [8, 7],
    [16, 4],
    [256, 7],
  ].map(([memory, shards]) => initialHeapMb(memory * gib, shards, ''));
  assert.deepEqual(sizes, [32, undefined, undefined, 36, 64, 64]);
});

test("an initial size in Node's options is kept", () => {
  for (const option of ['--initial-old-space-size=64', '--expose-gc --initial_heap_size=64'])
    assert.equal(initialHeapMb(16 * gib, 1, option), undefined);
  assert.equal(initialHeapMb(16 * gib, 1, '--max-old-space-size=4096'), 64);
});

/** A thread promotes about 30 MB of garbage, and reports its major collections and its heap's maximum. */
function churn(memoryBytes: number): { majorCount: number; limitBytes: number } {
  const thread = `
    const { GCProfiler, getHeapStatistics } = require('node:v8');
    gc();
    const profiler = new GCProfiler();
    profiler.start();
    const recent = new Array(50_000);
    for (let index = 0; index < 400_000; index++) recent[index % recent.length] = [index, index, index, index];
    const majorCount = profiler.stop().statistics.filter(({ gcType }) => gcType === 'MarkSweepCompact').length;
    console.log(JSON.stringify({ majorCount, limitBytes: getHeapStatistics().heap_size_limit }));`;
  const script = `
    const { sizeHeaps } = require(${JSON.stringify(`${import.meta.dirname}/../../../../engine/coordinator/heap-size.ts`)});
    sizeHeaps(${memoryBytes}, 1);
    new (require('node:worker_threads').Worker)(${JSON.stringify(thread)}, { eval: true });`;
  return JSON.parse(
    execFileSync(process.execPath, ['--expose-gc', '--max-semi-space-size=1', '-e', script], { encoding: 'utf8' }),
  );
}

test('a thread that starts afterwards postpones its major collections, and keeps the maximum of its heap', () => {
  const [sized, unsized] = [churn(16 * gib), churn(0)];
  assert.equal(sized.majorCount, 0);
  assert.equal(sized.limitBytes, unsized.limitBytes);
  assert.ok(unsized.majorCount > 0);
});
