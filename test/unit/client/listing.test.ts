import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { repositoryRoot } from '#tools/source-files.ts';

test('commands and routes use the listings that report their gaps', () => {
  const files = globSync('{cli,client,features}/**/*.ts', { cwd: repositoryRoot });
  const usesBareList = (file: string) =>
    /admin\.(topics|allTopics|groups)\(/.test(readFileSync(join(repositoryRoot, file), 'utf8'));
  // Mirrors and the bench check the permissions of their users themselves.
  assert.deepEqual(
    files.filter((file) => !/mirror|bench/.test(file) && usesBareList(file)),
    [],
  );
});
