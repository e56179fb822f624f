import assert from 'node:assert/strict';
import { test } from 'node:test';
import { damageMutations } from '../faults/damage-mutations.ts';
import { hostMutations } from '../hosts/mutations.ts';
import { findMutation } from './find-mutation.ts';

for (const mutation of damageMutations) {
  test(`the checkers detect the mutation: ${mutation.name}`, async (t) => {
    const found = await findMutation(mutation);
    t.diagnostic(`seed ${found.seed}`);
    assert.notEqual(found.invariant, null);
  });
}

for (const mutation of hostMutations) {
  test(`the host checkers detect the mutation: ${mutation.name}`, async (t) => {
    const found = await findMutation(mutation);
    t.diagnostic(`seed ${found.seed}`);
    assert.match(found.invariant ?? 'no seed fails', /vanished host/);
  });
}
