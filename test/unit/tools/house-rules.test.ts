import assert from 'node:assert/strict';
import { test } from 'node:test';
import { importCycles, layerCycles } from '#tools/import-cycles.ts';
import { layerViolations, readLayerTable } from '#tools/layers.ts';
import { importStyleViolations, listFiles, readSource } from '#tools/source-files.ts';
import { tidyTree } from '#tools/tidy/main.ts';
import { sharedNames, sharedNamesInTree } from '#tools/tidy/names.ts';
import { tidy } from '#tools/tidy/rules.ts';

test('imports follow the table of layers', () => {
  assert.deepEqual(layerViolations(readLayerTable(), listFiles()), []);
});

test('the layer check sees an import that points the wrong way', () => {
  const sources: Record<string, string> = {
    'engine/log/x.ts': "import { a } from '../controller/y.ts';\nimport { readFileSync } from 'node:fs';\n",
    'engine/io/x.ts':
      "import { readFileSync } from 'node:fs';\nconst worker = new URL('../../workers/shard.ts', import.meta.url);\n",
  };
  const violations = layerViolations(readLayerTable(), Object.keys(sources), (path) => sources[path]!);
  assert.deepEqual(violations, [
    'engine/log/x.ts: engine/log may not import engine/controller (../controller/y.ts)',
    'engine/log/x.ts: the pure folder engine/log imports node:fs',
    'engine/io/x.ts: engine/io may not import workers (../../workers/shard.ts)',
  ]);
});

test('the parts of a layer import only earlier parts', () => {
  const violationsOf = (path: string, specifier: string) =>
    layerViolations(readLayerTable(), [`engine/log/${path}`], () => `import type { X } from '${specifier}';\n`);
  assert.deepEqual([violationsOf('state/a.ts', '../files/b.ts'), violationsOf('a.ts', './scrub/b.ts')], [[], []]);
  for (const specifier of ['../state/b.ts', '../b.ts'])
    assert.deepEqual(violationsOf('files/a.ts', specifier), [
      `engine/log/files/a.ts: its part of engine/log may not import a later one (${specifier})`,
    ]);
  assert.throws(() => violationsOf('new/a.ts', '../files/b.ts'), /engine\/log\/new is not listed/);
});

test('a file belongs to the innermost layer, and a source file in no layer is reported', () => {
  const sources: Record<string, string> = {
    'features/mirror/fetch/x.ts': "import { a } from '../mirrors.ts';\n",
    'features/mirror/x.ts': "import { a } from './fetch/x.ts';\nimport { b } from '#cli/kit/command.ts';\n",
    'features/new/x.ts': '',
  };
  const violations = layerViolations(readLayerTable(), Object.keys(sources), (path) => sources[path]!);
  assert.deepEqual(violations, [
    'features/mirror/fetch/x.ts: features/mirror/fetch may not import features/mirror (../mirrors.ts)',
    'features/mirror/x.ts: features/mirror may not import cli/kit (#cli/kit/command.ts)',
    'features/new/x.ts is in no layer',
  ]);
});

test('the table of layers allows no cycle', () => {
  const table = readLayerTable();
  assert.deepEqual(layerCycles(table), []);
  assert.deepEqual(layerCycles({ ...table, mayImport: { a: ['b/*'], 'b/c': ['a'] } }), ['a imports b/c imports a']);
  assert.throws(() => layerCycles({ ...table, mayImport: { a: ['gone'] } }), /gone, which is not another layer/);
});

test('imports are relative within a top-level folder, and subpath imports between two', () => {
  const paths = listFiles().filter((path) => /\.tsx?$/.test(path));
  assert.deepEqual(
    paths.flatMap((path) => importStyleViolations(path, readSource(path))),
    [],
  );
  const source = "import '../client/a.ts';\nimport '#cli/b.ts';\nimport './c.ts';\nimport '#client/d.ts';\n";
  assert.deepEqual(importStyleViolations('cli/x.ts', source), [
    'cli/x.ts: ../client/a.ts should be a subpath import',
    'cli/x.ts: #cli/b.ts should be relative',
  ]);
});

test('the acyclic folders have no import cycle', () => {
  assert.deepEqual(importCycles(readLayerTable().acyclic, listFiles()), []);
});

test('an import cycle is found, even if it consists of types', () => {
  const sources: Record<string, string> = {
    'bench/a.ts': "import { b } from './b.ts';\nimport { c } from './c.ts';\n",
    'bench/b.ts': "import { c } from './c.ts';\n",
    'bench/c.ts': "import type { B } from './b.ts';\n",
    'client/d.ts': "import { d } from './d.ts';\n",
  };
  assert.deepEqual(
    importCycles(['bench'], Object.keys(sources), (path) => sources[path]!),
    ['bench/b.ts imports bench/c.ts imports bench/b.ts'],
  );
});

test('the source tree follows the tidy rules', () => {
  assert.deepEqual(
    tidyTree().map((complaint) => `${complaint.path}:${complaint.line} ${complaint.what}`),
    [],
  );
});

test('the tidy rules detect their violations', () => {
  const source = `const now = Date.now();\n// ${'TO'}DO later\ntry {} catch ${'{}'}\n`;
  assert.deepEqual(
    tidy('x.ts', source, true).map((complaint) => complaint.line),
    [1, 2, 3],
  );
  assert.equal(tidy('x.ts', 'const now = Date.now();\n', false).length, 0);
  assert.equal(tidy('x.ts', 'step();\n'.repeat(501), false).length, 1);
  const fields = 'class A {\n  readonly #a = 1;\n  private b = 2;\n}\n';
  assert.equal(tidy('client/x.ts', fields, false).length, 1);
  assert.equal(tidy('engine/x.ts', fields, true).length, 0);
  assert.equal(tidy('x.ts', `const ${'most'}Rows = read${'Answer'}();\n`, false).length, 1);
  assert.equal(tidy('x.ts', 'const maxRows = readResponse(atMost);\n', false).length, 0);
});

test('the tidy rules tell a backoff that is written out from other doublings', () => {
  const backoffs = [
    'sleep(Math.min(firstMs * 2 ** failures++, maxMs));',
    'this.retryMs = isRepeated ? Math.min(2 * this.retryMs, maxMs) : firstMs;',
    'queue.pauseMs = Math.min(queue.pauseMs * 2, maxMs);',
    'pauseMs *= 2;',
  ];
  for (const line of backoffs) assert.equal(tidy('x.ts', line, false).length, 1, line);
  const others = [
    'const bytes = 3 * 2 ** log;',
    'deadlineMs = Math.min(deadlineMs, nowMs + 2 * retryMs);',
    'this.stepMs = Math.max(firstStepMs, 2 * this.stepMs);',
  ];
  for (const line of others) assert.equal(tidy('x.ts', line, false).length, 0, line);
});

test('types and classes have unique names', () => {
  assert.deepEqual(sharedNamesInTree(), []);
});

test('duplicate type names are reported, unless an exception is listed', () => {
  const sources: Record<string, string> = {
    'client/reader.ts': 'export class Reader {}\nexport type Place = 1;\n',
    'engine/reader.ts': 'export interface Reader {}\nexport type Place = 2;\nexport function read() {}\n',
  };
  const reasons = { Place: 'both are places', Gone: '' };
  const [shared, idle, ...others] = sharedNames(Object.keys(sources), reasons, (path) => sources[path]!);
  assert.match(shared!, /^Reader is exported by client\/reader.ts and engine\/reader.ts: /);
  assert.match(idle!, /^Gone is exported once at most: /);
  assert.deepEqual(others, []);
});
