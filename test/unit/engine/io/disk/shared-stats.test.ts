import assert from 'node:assert/strict';
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DiskError, type Done } from '#engine/base/disk.ts';
import { diskLimits } from '#engine/base/io-limits.ts';
import { statFiles } from '#engine/io/disk/name-operations.ts';
import { SharedStats } from '#engine/io/disk/shared-stats.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

const { tasksAtOnce, maxBatch } = diskLimits.sharedStats;

/** Looks up files that are named after their sizes. Their times are the negated sizes. */
function lookUp(count: number, batchResult: (paths: readonly string[], done: Done<Float64Array>) => void) {
  const tasks: (() => void)[] = [];
  const batchSizes: number[] = [];
  const stats = new SharedStats({
    queue: { maxInFlight: diskLimits.operationsInFlight, maxQueued: diskLimits.operationsQueued },
    runAlone: (field, path, done) => {
      batchSizes.push(1);
      tasks.push(() => done(null, field === 'size' ? Number(path) : -Number(path)));
    },
    runBatch: (paths, done) => {
      batchSizes.push(paths.length);
      tasks.push(() => batchResult(paths, done));
    },
  });
  const results: unknown[] = [];
  const expected = Array.from({ length: count }, (_, at) => (at % 2 === 0 ? at + 1 : -at - 1));
  for (const [at, value] of expected.entries()) {
    stats.run(value > 0 ? 'size' : 'modifiedMs', String(at + 1), (error, found) => (results[at] = error ?? found));
  }
  assert.equal(tasks.length, tasksAtOnce);
  while (tasks.length > 0) tasks.shift()!();
  assert.deepEqual(results, expected);
  return batchSizes.slice(tasksAtOnce);
}

const valuesOf = (paths: readonly string[]) =>
  Float64Array.from(paths.flatMap((path) => [Number(path), -Number(path)]));

test('the lookups that wait share tasks of a limited size', () => {
  const sizes = lookUp(tasksAtOnce + 2 * maxBatch + 7, (paths, done) => done(null, valuesOf(paths)));
  assert.deepEqual(sizes, [maxBatch, maxBatch, 7]);
});

test('a lookup that fails in a batch is repeated alone', () => {
  const count = tasksAtOnce + 3;
  assert.deepEqual(
    lookUp(count, (paths, done) => done(null, valuesOf(paths).fill(Number.NaN, 2, 4))),
    [3, 1],
  );
  assert.deepEqual(
    lookUp(count, (_paths, done) => done(null, new Float64Array(0))),
    [3, 1, 1, 1],
  );
  assert.deepEqual(
    lookUp(count, (paths, done) => done(new DiskError('EOFFLINE', 'stat', '.'), valuesOf(paths))),
    [3, 1, 1, 1],
  );
});

test('a batch tells a missing file from one that cannot be looked up', { skip: statFiles === null }, async (t) => {
  const root = tempDirFor(t, 'millrace-stats-');
  mkdirSync(join(root, 'größe'));
  writeFileSync(join(root, 'größe/file'), 'seven b');
  utimesSync(join(root, 'größe/file'), 1, 1_700_000_000.25);
  const found = await statFiles!(['größe/file', 'missing', 'größe/file/below'].map((name) => join(root, name)));
  assert.deepEqual([...found], [7, 1_700_000_000_250, -1, -1, Number.NaN, Number.NaN]);
});
