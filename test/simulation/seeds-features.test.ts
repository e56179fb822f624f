/**
 * Seeds with delayed records, mirrors and handoffs.
 * They share a process, because warming up the simulator costs as much as their short forms.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { handoffMutations } from './handoffs/mutations.ts';
import { handoffPaths, plainHandoffPaths, tierHandoffPaths, transactionHandoffPaths } from './handoffs/slot-moves.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { mutations } from './mutations/list.ts';
import { range, withGroups } from './run-seeds.ts';

const delaySeeds = byLength(2, 400);

test(`no delayed record is lost, duplicated, delivered early or stuck: seeds 1 to ${delaySeeds}`, (t) =>
  assertSeedsPass(t, range(1, delaySeeds), { withData: true, withDelays: true }));

const ofDelays = mutations.filter(({ withDelays }) => withDelays === true);

for (const mutation of byLength([], ofDelays)) {
  test(`the checkers detect the mutation: ${mutation.name}`, async () => {
    assert.notEqual((await findMutation(mutation)).seeds, null, 'no seed fails');
  });
}

const mirrorSeeds = byLength(6, 400);

test(`a mirror holds a single history of its source and never drops records by itself: seeds 1 to ${mirrorSeeds}`, (t) =>
  assertSeedsPass(t, range(1, mirrorSeeds), { withData: true, withMirror: true }));

const handoffs = { withData: true, withHandoffs: true };
/** Only long runs have enough seeds to hit these paths reliably. */
const rare = ['handoff of a sleeping leader', 'handoff: another shard dies', 'handoff with unflushed sealed segments'];
const common = [...handoffPaths, ...plainHandoffPaths].filter((path) => !rare.includes(path));

test('records survive handoffs and shard crashes, and handoffs are invisible to clients', (t) =>
  assertSeedsPass(t, range(1, byLength(8, 100)), handoffs, common));

test('transactions survive handoffs', (t) =>
  assertSeedsPass(t, range(1, byLength(5, 100)), { ...handoffs, withTransactions: true }, transactionHandoffPaths));

test('delayed records survive handoffs', (t) =>
  assertSeedsPass(t, range(1, byLength(1, 20)), { ...handoffs, withDelays: true }));

test('tiered partitions survive handoffs', (t) =>
  assertSeedsPass(t, range(1, byLength(2, 40)), { ...handoffs, withTier: true }, tierHandoffPaths));

for (const other of byLength([], ['withShares', 'withDamage'])) {
  test(`handoffs combine with ${other}`, (t) => assertSeedsPass(t, range(1, 20), { ...handoffs, [other]: true }));
}

for (const seeds of byLength([], [range(101, 160)])) {
  test('groups survive handoffs', (t) => assertSeedsPass(t, withGroups(seeds), handoffs));
}

for (const mutation of byLength([], handoffMutations)) {
  test(`the checkers detect the mutation: ${mutation.name}`, async () => {
    assert.notEqual((await findMutation(mutation)).invariant, null);
  });
}
