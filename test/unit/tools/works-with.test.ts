import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { readSource, repositoryRoot } from '#tools/source-files.ts';

test('every test filter in the tables of works-with.md selects a file', () => {
  const files = globSync('test/**/*.test.ts', { cwd: repositoryRoot });
  const tables = readSource('docs/reference/works-with.md').match(/^\|.*\| tests? \|\n(?:\|.*\n)+/gm) ?? [];
  const cells = tables.flatMap((table) => table.trim().split('\n').slice(2)).map((row) => row.split('|').at(-2)!);
  const filters = cells.flatMap((cell) =>
    Array.from(cell.matchAll(/`([a-z][^` ]*)`(?![a-z])/g), ([, filter]) => filter),
  );
  assert.ok(filters.length > 20, `only ${filters.length} filters`);
  assert.deepEqual(
    filters.filter((filter) => !files.some((file) => file.includes(filter))),
    [],
  );
});
