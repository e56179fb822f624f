import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absenceMutations } from '../absences/mutations.ts';
import { findMutation } from './find-mutation.ts';

for (const mutation of absenceMutations) {
  test(`the checkers detect the mutation: ${mutation.name}`, async (t) => {
    const found = await findMutation(mutation);
    t.diagnostic(`seed ${found.seed}: ${found.how}`);
    assert.notEqual(found.invariant, null);
  });
}
