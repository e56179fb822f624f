import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { damageMutations } from './faults/damage-mutations.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { range } from './run-seeds.ts';

const kind = { withData: true, withDamage: true };
/** In seed 111, a coordinator hits a corrupt batch while loading its groups. */
const seeds = byLength([1, 2, 3, 111], [...range(1, 150)]);

test(`nothing acknowledged is lost when the files of one replica are damaged: ${seeds.length} seeds`, (t) =>
  assertSeedsPass(t, seeds, kind));

test('transactions survive damage to one replica of any topic', (t) =>
  assertSeedsPass(t, range(1, byLength(2, 60)), { ...kind, withTransactions: true }));

for (const mutation of byLength([], damageMutations)) {
  test(`the checkers detect the mutation: ${mutation.name}`, async () => {
    assert.notEqual((await findMutation(mutation)).invariant, null);
  });
}
