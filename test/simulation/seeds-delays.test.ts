import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { mutations } from './mutations/list.ts';
import { range } from './run-seeds.ts';

const seeds = byLength(2, 400);

test(`no delayed record is lost, duplicated, delivered early or stuck: seeds 1 to ${seeds}`, (t) =>
  assertSeedsPass(t, range(1, seeds), { withData: true, withDelays: true }));

const ofDelays = mutations.filter(({ withDelays }) => withDelays === true);

for (const mutation of byLength([], ofDelays)) {
  test(`the checkers detect the mutation: ${mutation.name}`, async () => {
    assert.notEqual((await findMutation(mutation)).seeds, null, 'no seed fails');
  });
}
