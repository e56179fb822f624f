import assert from 'node:assert/strict';
import { matchesGlob } from 'node:path';
import { test } from 'node:test';
import { listFiles, readSource } from '#tools/source-files.ts';
import { declaresTests, testModulesOf } from '#tools/test/changed-tests.ts';
import { readFileCosts } from '#tools/test/file-costs.ts';
import { everyRunFiles, readRotation, sliceCount, withAllFiles } from '#tools/test/rotation.ts';
import { allTestFiles, endToEndFiles, rotationRun } from '#tools/test/selection.ts';

const [all, rotation, costs] = [allTestFiles(), readRotation(), readFileCosts()];
const sources = listFiles().filter((path) => /^test\/.*\.[cm]?[jt]sx?$/.test(path));
const unchanged = { required: [], related: [] };

test('any eight consecutive counters select every module that declares tests, apart from those for releases', () => {
  assert.equal(sliceCount, 8);
  // Git lists the files here, so that a test with a name or a place that the runner overlooks is noticed.
  const declaring = sources.filter((path) => /\.test\./.test(path) || declaresTests(readSource(path)));
  assert.ok(declaring.length > all.length, 'some scenarios are modules that a test file imports');
  const modulesOf = new Map(all.map((file) => [file, [...testModulesOf(file).keys()]]));
  for (let first = rotation.counter; first < rotation.counter + sliceCount; first++) {
    const counters = Array.from({ length: sliceCount }, (_, index) => first + index);
    const files = counters.flatMap((counter) => rotationRun({ ...rotation, counter }, all, unchanged, costs).files);
    const loaded = new Set([...files, ...rotation.release].flatMap((file) => modulesOf.get(file)!));
    assert.deepEqual(
      declaring.filter((path) => !loaded.has(path)),
      [],
      `counters ${counters}`,
    );
  }
});

test('only seeds.ts knows the counter, the slice and the scale, so a selected file declares all its scenarios', () => {
  const knows = /MILLRACE_(?:ROTATION|SLICE|SCALE|LONG)|test\/rotation\.|process\.env\.CI\b/;
  const others = sources.filter((path) => !/^test\/unit\/(?:tools\/test\/|test\/support\/samples\/seeds)/.test(path));
  assert.deepEqual(
    others.filter((path) => knows.test(readSource(path))),
    ['test/support/samples/seeds.ts'],
  );
});

test('every run has the end-to-end files of npm test, and no file has two places', () => {
  const always = everyRunFiles(rotation, all);
  for (const file of endToEndFiles) assert.ok(always.includes(file), file);
  const listed = [...rotation.core, ...rotation.slices.flat(), ...rotation.release];
  assert.deepEqual(
    listed.filter((file, at) => listed.indexOf(file) !== at),
    [],
  );
});

test('each trigger matches a source and a test, so that a renamed file cannot disable it', () => {
  const paths = listFiles();
  for (const [changed, tests] of Object.entries(rotation.triggers)) {
    assert.ok(
      paths.some((path) => matchesGlob(path, changed)),
      changed,
    );
    assert.ok(
      all.some((file) => matchesGlob(file, tests)),
      tests,
    );
  }
});

test('a new file runs every time until it has a slice, and then no other file has moved', () => {
  const slices = [['a'], ['b', 'gone'], ['c'], ['d'], ['e'], ['f']];
  const before = { ...rotation, core: ['core'], slices, release: ['rare', 'removed'] };
  const seconds: Record<string, number> = { a: 9, b: 2, c: 3, d: 9, e: 9, f: 9, large: 8, small: 1, core: 1, rare: 1 };
  const files = [...Object.keys(seconds), 'test/unit/new.test.ts'];
  assert.deepEqual(everyRunFiles(before, files), ['large', 'small', 'core', 'test/unit/new.test.ts']);
  const after = withAllFiles(before, files, (file) => seconds[file]);
  assert.deepEqual(after.slices, [['a'], ['b', 'large'], ['c', 'small'], ['d'], ['e'], ['f']]);
  assert.deepEqual(after.release, ['rare']);
  assert.throws(() => everyRunFiles(before, ['a']), /names core files that do not exist: core$/);
});

test('MILLRACE_ROTATION overrides the counter, and must be a number', () => {
  assert.equal(readRotation({ MILLRACE_ROTATION: '17' }).counter, 17);
  for (const text of ['', '-1', '1.5', 'next'])
    assert.throws(() => readRotation({ MILLRACE_ROTATION: text }), /MILLRACE_ROTATION must be a whole number/);
});
