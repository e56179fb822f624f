import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsHold } from './assert-seeds-hold.ts';
import { hostMutations } from './hosts/mutations.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { range } from './run-seeds.ts';

/** The first 31 find every mutation. */
const seeds = byLength(31, 200);
const seedsWithData = byLength(1, 10);

test(`a vanished host is replaced in time, and no other is fenced early: seeds 1 to ${seeds}`, (t) =>
  assertSeedsHold(t, range(1, seeds), { withHosts: true }));

test(`no record is lost when hosts vanish: seeds 1 to ${seedsWithData}`, (t) =>
  assertSeedsHold(t, range(1, seedsWithData), { withHosts: true, withData: true }));

for (const mutation of byLength([], hostMutations)) {
  test(`the checkers of hosts find that ${mutation.name}`, async () => {
    assert.match((await findMutation(mutation)).invariant ?? 'no seed fails', /vanished host/);
  });
}
