import assert from 'node:assert/strict';
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DiskError, type Done } from '#engine/base/disk.ts';
import { diskLimits } from '#engine/base/io-limits.ts';
import { statFiles } from '#engine/io/disk/name-operations.ts';
import { SharedStats } from '#engine/io/disk/shared-stats.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

const maxBatch = diskLimits.statsPerTask;

type Task = (takePaths: () => readonly string[], done: Done<Float64Array>) => void;

/** Looks up files that are named after their sizes, behind a busy queue. Their times are the negated sizes. */
function queuedStats(runTask: Task) {
  const tasks: (() => void)[] = [];
  const alone: string[] = [];
  const stats = new SharedStats({
    runAlone: (field, path, done) => {
      alone.push(path);
      tasks.push(() => done(null, field === 'size' ? Number(path) : -Number(path)));
    },
    runBatch: (takePaths, done) => tasks.push(() => runTask(takePaths, done)),
  });
  const lookUp = (count: number): void => {
    const results: unknown[] = [];
    const expected = Array.from({ length: count }, (_, at) => (at % 2 === 0 ? at + 1 : -at - 1));
    for (const [at, value] of expected.entries()) {
      stats.run(value > 0 ? 'size' : 'modifiedMs', String(at + 1), (error, found) => (results[at] = error ?? found));
    }
    while (tasks.length > 0) tasks.shift()!();
    assert.deepEqual(results, expected);
  };
  return { lookUp, alone };
}

const valuesOf = (paths: readonly string[]) =>
  Float64Array.from(paths.flatMap((path) => [Number(path), -Number(path)]));

test('the lookups that wait share tasks of a limited size, and none joins a task that has started', () => {
  const sizes: number[] = [];
  const { lookUp, alone } = queuedStats((takePaths, done) => {
    const paths = takePaths();
    if (sizes.push(paths.length) === 3) lookUp(2);
    done(null, valuesOf(paths));
  });
  lookUp(2 * maxBatch + 7);
  assert.deepEqual([sizes, alone], [[maxBatch, maxBatch, 7, 2], []]);
});

test('a lookup that fails in a batch, or whose batch is refused, is repeated alone', () => {
  const failures: [Task, string][] = [
    [(takePaths, done) => done(null, valuesOf(takePaths()).fill(Number.NaN, 2, 4)), '2'],
    [(_, done) => done(null, new Float64Array(0)), '123'],
    [(takePaths, done) => done(new DiskError('EOFFLINE', 'stat', '.'), valuesOf(takePaths())), '123'],
  ];
  for (const [task, repeated] of failures) {
    const { lookUp, alone } = queuedStats(task);
    lookUp(3);
    lookUp(3);
    assert.equal(alone.join(''), repeated + repeated);
  }
});

test('a batch tells a missing file from one that cannot be looked up', { skip: statFiles === null }, async (t) => {
  const root = tempDirFor(t, 'millrace-stats-');
  mkdirSync(join(root, 'größe'));
  writeFileSync(join(root, 'größe/file'), 'seven b');
  utimesSync(join(root, 'größe/file'), 1, 1_700_000_000.25);
  const found = await statFiles!(['größe/file', 'missing', 'größe/file/below'].map((name) => join(root, name)));
  assert.deepEqual([...found], [7, 1_700_000_000_250, -1, -1, Number.NaN, Number.NaN]);
});
