import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findMutation } from './find-mutation.ts';
import { mutations } from './list.ts';

for (const mutation of mutations.filter(({ withDelays, withTier }) => withDelays || withTier)) {
  test(`the checkers detect the mutation: ${mutation.name}`, async (t) => {
    const found = await findMutation(mutation);
    t.diagnostic(`seed ${found.seed}`);
    assert.notEqual(found.seeds, null, 'no seed fails');
  });
}
