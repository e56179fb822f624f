/**
 * Seeds with tiered storage, share groups and streams groups.
 * They share a process, because warming up the simulator costs as much as their short forms.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { firstStreamsSeed } from './cluster/setup.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { mutations } from './mutations/list.ts';
import { describeFailure, range, runSeeds } from './run-seeds.ts';
import { streamsPaths } from './workload/streams-process.ts';

const tierKinds = [
  { name: 'plain records', seeds: byLength(0, 300), kind: {} },
  { name: 'transactions', seeds: byLength(2, 300), kind: { withTransactions: true } },
  { name: 'a share group', seeds: byLength(0, 60), kind: { withShares: true } },
  { name: 'delayed records', seeds: byLength(0, 60), kind: { withDelays: true } },
];

for (const { name, seeds, kind } of tierKinds.filter(({ seeds }) => seeds > 0)) {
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

test('under faults, no share group record is locked twice, lost or delivered beyond its limit', (t) =>
  assertSeedsPass(t, range(1, byLength(2, 300)), { withData: true, withShares: true }));

test('share group invariants hold for a seed that also runs a streams group', (t) =>
  assertSeedsPass(t, [firstStreamsSeed], { withData: true, withShares: true }));

const last = firstStreamsSeed + byLength(2, 300) - 1;

test(`no streams task runs twice, and every task eventually runs: seeds ${firstStreamsSeed} to ${last}`, async () => {
  const { failures, coverage } = await runSeeds(range(firstStreamsSeed, last), () => {}, { withData: true });
  assert.deepEqual(failures.map(describeFailure), []);
  if (byLength(false, true)) assert.deepEqual(coverage.missing(streamsPaths), []);
  else assert.ok(coverage.of(streamsPaths[0]) > 0);
});
