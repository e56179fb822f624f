import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registryWith } from './memory-registry.ts';

test('the limit on the size of a schema does not count its whitespace', async () => {
  const { register } = registryWith();
  assert.equal(await register('a', 'JSON', `{${' '.repeat(1_100_000)}"type":"string"}`), 1);
  await assert.rejects(register('b', 'JSON', `{"title":"${'x'.repeat(1_100_000)}"}`), /longer than 1048576/);
  await assert.rejects(register('c', 'JSON', `{${' '.repeat(4_200_000)}}`), /longer than 4194304/);
});
