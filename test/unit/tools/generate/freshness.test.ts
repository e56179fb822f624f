import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { generate, outputDirectory, readSchema, writeChanged } from '#tools/generate/output.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';

test('the generated codecs match the schemas', () => {
  const files = generate(readSchema());
  const isFresh = (name: string): boolean => readFileSync(join(outputDirectory, name), 'utf8') === files.get(name);
  const names = readdirSync(outputDirectory);
  assert.deepEqual(names.sort(), [...files.keys()].sort(), 'run `npm run generate`');
  assert.deepEqual(
    names.filter((name) => !isFresh(name)),
    [],
    'run `npm run generate`',
  );
});

test('only files affected by a schema change are written or removed', () => {
  const directory = join(makeTempDir(), 'generated');
  const files = new Map([
    ['fetch-request.js', 'one'],
    ['vote-request.js', 'two'],
  ]);
  assert.equal(writeChanged(files, directory), 2);
  for (const name of files.keys()) utimesSync(join(directory, name), 1, 1);
  assert.equal(writeChanged(files, directory), 0);
  writeFileSync(join(directory, 'of-no-schema.js'), '');
  files.set('fetch-request.js', 'other');
  assert.equal(writeChanged(files, directory), 2);
  assert.equal(readFileSync(join(directory, 'fetch-request.js'), 'utf8'), 'other');
  assert.equal(statSync(join(directory, 'vote-request.js')).mtimeMs, 1000);
  assert.ok(!existsSync(join(directory, 'of-no-schema.js')));
});
