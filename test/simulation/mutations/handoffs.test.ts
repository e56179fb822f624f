import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handoffMutations } from '../handoffs/mutations.ts';
import { findMutation } from './find-mutation.ts';

for (const mutation of handoffMutations) {
  test(`the checkers detect the mutation: ${mutation.name}`, async (t) => {
    const found = await findMutation(mutation);
    t.diagnostic(`seed ${found.seed}`);
    assert.notEqual(found.invariant, null);
  });
}
