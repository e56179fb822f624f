import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FileCosts } from '#tools/test/file-costs.ts';
import type { Rotation } from '#tools/test/rotation.ts';
import { defaultFiles, endToEndFiles, expectedMinutes, rotationRun } from '#tools/test/selection.ts';

const empty: Rotation = { counter: 0, base: '', core: [], slices: [], release: [], triggers: {} };

/** The same wall and CPU time for each file. */
function costs(rows: Readonly<Record<string, number>>): FileCosts {
  return new Map(Object.entries(rows).map(([file, seconds]) => [file, { wallSeconds: seconds, cpuSeconds: seconds }]));
}

test('npm test runs every unit file that no list names, and the named end-to-end files', () => {
  const all = ['test/unit/a.test.ts', 'test/crash/other.test.ts', ...endToEndFiles, 'test/unit/new/b.test.ts'];
  assert.deepEqual(defaultFiles(empty, all), all.toSpliced(1, 1));
  assert.deepEqual(defaultFiles({ ...empty, slices: [[all[0]]] }, all), all.slice(2));
});

test('a named file that does not exist is an error', () => {
  const [gone, ...others] = endToEndFiles;
  assert.throws(() => defaultFiles(empty, others), {
    message: `tools/test/selection.ts names files that do not exist: ${gone}`,
  });
});

test('a run lasts at least as long as its longest file', () => {
  const table = costs({ a: 100, b: 100, c: 310 });
  assert.equal(expectedMinutes(['a', 'b'], table, 2), 2);
  assert.equal(expectedMinutes(['a', 'b', 'c'], table, 16), 5);
});

test('a run has every required file, and the related files that fit into a sixth of its slice', () => {
  const table = costs({ core: 50, turn: 156, edited: 900, first: 20, costly: 10, cheap: 5, other: 1 });
  const slices = [['turn'], ['edited', 'first', 'costly', 'cheap', 'other'], [], [], [], [], [], []];
  const changed = { required: ['edited'], related: ['core', 'turn', 'first', 'costly', 'cheap'] };
  assert.deepEqual(rotationRun({ ...empty, counter: 8, core: ['core'], slices }, [...table.keys()], changed, table), {
    files: ['core', 'turn', 'edited', 'first', 'cheap'],
    deferred: ['costly'],
  });
});
