import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { mutations } from './mutations/list.ts';
import { range } from './run-seeds.ts';

const kinds = [
  { name: 'plain records', seeds: byLength(0, 300), kind: {} },
  { name: 'transactions', seeds: byLength(2, 300), kind: { withTransactions: true } },
  { name: 'a share group', seeds: byLength(0, 60), kind: { withShares: true } },
  { name: 'delayed records', seeds: byLength(0, 60), kind: { withDelays: true } },
];

for (const { name, seeds, kind } of kinds.filter(({ seeds }) => seeds > 0)) {
  test(`the tier loses nothing, changes nothing and keeps no orphans, with ${name}: seeds 1 to ${seeds}`, (t) =>
    assertSeedsPass(t, range(1, seeds), { withData: true, withTier: true, ...kind }));
}

test('an object uploaded after a newer leader deleted its segment is not orphaned: seed 85', (t) =>
  assertSeedsPass(t, [85], { withData: true, withTier: true }));

const ofTier = mutations.filter(({ withTier }) => withTier === true);

for (const mutation of byLength([], ofTier)) {
  test(`the checkers detect the mutation: ${mutation.name}`, async () => {
    assert.notEqual((await findMutation(mutation)).seeds, null, 'no seed fails');
  });
}
