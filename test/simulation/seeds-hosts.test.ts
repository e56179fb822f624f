import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { hostMutations } from './hosts/mutations.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { range } from './run-seeds.ts';

/** Short runs use the first seed that detects each mutation. */
const seeds = byLength([1, 4, 7, 22, 23, 31], [...range(1, 200)]);

test(`a failed host is replaced in time, and no other broker is fenced early: ${seeds.length} seeds`, (t) =>
  assertSeedsPass(t, seeds, { withHosts: true }));

for (const last of byLength([], [10])) {
  test(`no record is lost when hosts become unreachable: seeds 1 to ${last}`, (t) =>
    assertSeedsPass(t, range(1, last), { withHosts: true, withData: true }));
}

for (const mutation of byLength([], hostMutations)) {
  test(`the host checkers detect the mutation: ${mutation.name}`, async () => {
    assert.match((await findMutation(mutation)).invariant ?? 'no seed fails', /vanished host/);
  });
}
