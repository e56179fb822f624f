import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { repositoryRoot } from '#tools/source-files.ts';
import { type FileCosts, readFileCosts } from '#tools/test/file-costs.ts';
import { alwaysShort, expectedMinutes, filesNeedingPrograms, selectFiles } from '#tools/test/selection.ts';

/** The same wall and CPU time for each file. */
function costs(rows: Readonly<Record<string, number>>): FileCosts {
  return new Map(Object.entries(rows).map(([file, seconds]) => [file, { wallSeconds: seconds, cpuSeconds: seconds }]));
}

test('the short run selects Node-only files, cheapest first, up to five minutes on two cores', () => {
  const [always] = alwaysShort;
  const files = ['cheap', 'dear', 'java', 'middling', 'dearest', always!];
  const table = costs({ cheap: 1, dear: 200, java: 1, middling: 120, dearest: 300, [always!]: 200 });
  assert.deepEqual(selectFiles(files, new Set(['java']), table), {
    short: ['cheap', 'middling', always],
    needingPrograms: ['java'],
    long: ['dear', 'dearest'],
  });
});

test('a file needs a program if it imports the skip helper, directly or indirectly', () => {
  const needing = filesNeedingPrograms();
  for (const file of [
    'clients/kcat',
    'clients/console',
    'clients/registry-clients',
    'chaos/chaos',
    'clients/mixed-nodes',
  ]) {
    assert.ok(needing.has(`test/${file}.test.ts`), file);
  }
  for (const file of ['clients/kafkajs', 'clients/cluster', 'crash/kill-nine', 'unit/tools/test/selection']) {
    assert.ok(!needing.has(`test/${file}.test.ts`), file);
  }
});

test('every test file is selected once, and the short run includes every Node-only test category', () => {
  const files = globSync('test/**/*.test.ts', { cwd: repositoryRoot });
  const table = readFileCosts();
  const { short, needingPrograms, long } = selectFiles(files, filesNeedingPrograms(), table);
  assert.deepEqual([...short, ...needingPrograms, ...long].sort(), files.sort());
  for (const file of alwaysShort) assert.ok(existsSync(join(repositoryRoot, file)) && short.includes(file), file);
  for (const kind of ['unit', 'golden', 'clients', 'crash', 'fuzz', 'simulation']) {
    assert.ok(
      short.some((file) => file.startsWith(`test/${kind}/`)),
      kind,
    );
  }
  assert.ok(expectedMinutes(short, table, 2) <= 5);
});

test('a run lasts at least as long as its longest file', () => {
  const table = costs({ a: 100, b: 100, c: 310 });
  assert.equal(expectedMinutes(['a', 'b'], table, 2), 2);
  assert.equal(expectedMinutes(['a', 'b', 'c'], table, 16), 5);
});
