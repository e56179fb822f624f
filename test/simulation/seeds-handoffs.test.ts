import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { handoffMutations } from './handoffs/mutations.ts';
import { handoffPaths, plainHandoffPaths, tierHandoffPaths, transactionHandoffPaths } from './handoffs/slot-moves.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { range, withGroups } from './run-seeds.ts';

const kind = { withData: true, withHandoffs: true };
/** Only long runs have enough seeds to hit these paths reliably. */
const rare = ['handoff of a sleeping leader', 'handoff: another shard dies', 'handoff with unflushed sealed segments'];
const common = [...handoffPaths, ...plainHandoffPaths].filter((path) => !rare.includes(path));

test('records survive handoffs and shard crashes, and handoffs are invisible to clients', (t) =>
  assertSeedsPass(t, range(1, byLength(8, 100)), kind, common));

test('transactions survive handoffs', (t) =>
  assertSeedsPass(t, range(1, byLength(5, 100)), { ...kind, withTransactions: true }, transactionHandoffPaths));

test('delayed records survive handoffs', (t) =>
  assertSeedsPass(t, range(1, byLength(1, 20)), { ...kind, withDelays: true }));

test('tiered partitions survive handoffs', (t) =>
  assertSeedsPass(t, range(1, byLength(2, 40)), { ...kind, withTier: true }, tierHandoffPaths));

for (const other of byLength([], ['withShares', 'withDamage'])) {
  test(`handoffs combine with ${other}`, (t) => assertSeedsPass(t, range(1, 20), { ...kind, [other]: true }));
}

for (const seeds of byLength([], [range(101, 160)])) {
  test('groups survive handoffs', (t) => assertSeedsPass(t, withGroups(seeds), kind));
}

for (const mutation of byLength([], handoffMutations)) {
  test(`the checkers detect the mutation: ${mutation.name}`, async () => {
    assert.notEqual((await findMutation(mutation)).invariant, null);
  });
}
