import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { bundles, isBundled, sourceStamp } from '#bin/source-stamp.js';
import { threadModuleUrl } from '#workers/thread-module-url.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';

test('the stamp changes if and only if a source file changes', () => {
  const root = makeTempDir();
  for (const folder of [...bundles.broker.folders, 'engine/log', 'native-bindings/prebuilt'])
    mkdirSync(join(root, folder), { recursive: true });
  const source = join(root, 'engine/log/reader.ts');
  writeFileSync(source, 'one');
  const first = sourceStamp(root, 'broker');
  writeFileSync(join(root, 'native-bindings/prebuilt/records.node'), 'built');
  assert.equal(sourceStamp(root, 'broker'), first);
  utimesSync(source, 1, 2);
  const touched = sourceStamp(root, 'broker');
  assert.notEqual(touched, first);
  renameSync(source, join(root, 'engine/log/writer.ts'));
  const renamed = sourceStamp(root, 'broker');
  assert.notEqual(renamed, touched);
  writeFileSync(join(root, 'workers/shard.ts'), '');
  assert.notEqual(sourceStamp(root, 'broker'), renamed);
});

test('a bundle is used only if it matches the current sources, or if the sources are absent', () => {
  const root = makeTempDir();
  mkdirSync(join(root, 'dist'));
  assert.ok(isBundled(root, 'broker'));
  for (const folder of bundles.broker.folders) mkdirSync(join(root, folder));
  assert.ok(!isBundled(root, 'broker'));
  writeFileSync(join(root, 'dist/stamp'), sourceStamp(root, 'broker'));
  assert.ok(isBundled(root, 'broker'));
  writeFileSync(join(root, 'engine/new.ts'), '');
  assert.ok(!isBundled(root, 'broker'));
});

test('a copied checkout still uses its bundle, and refreshes the stamp for later starts', () => {
  const root = makeTempDir();
  for (const folder of ['dist', ...bundles.broker.folders]) mkdirSync(join(root, folder));
  const source = join(root, 'engine/reader.ts');
  writeFileSync(source, 'one');
  const made = sourceStamp(root, 'broker');
  writeFileSync(join(root, 'dist/stamp'), made);
  utimesSync(source, 1, 2);
  assert.ok(isBundled(root, 'broker'));
  const renewed = readFileSync(join(root, 'dist/stamp'), 'utf8');
  assert.notEqual(renewed, made);
  assert.equal(renewed, sourceStamp(root, 'broker'));
  writeFileSync(source, 'two');
  utimesSync(source, 1, 2);
  utimesSync(join(root, 'engine'), 1, 2);
  // The size and mtime are unchanged. Only the contents differ, and they are read only when necessary.
  writeFileSync(join(root, 'dist/stamp'), made);
  assert.ok(!isBundled(root, 'broker'));
});

test("a module is resolved next to its importer, with the importer's extension", () => {
  assert.equal(threadModuleUrl('./jobs/a.ts', 'file:///m/workers/pool.ts').href, 'file:///m/workers/jobs/a.ts');
  assert.equal(
    threadModuleUrl('./jobs/a.ts', 'file:///m/dist/workers/shard.js').href,
    'file:///m/dist/workers/jobs/a.js',
  );
});
