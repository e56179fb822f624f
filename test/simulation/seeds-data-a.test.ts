import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { describeFailure, range, runSeeds } from './run-seeds.ts';

/** These reach rare paths that the first hundred seeds miss. */
const rareSeeds = [127];

test('acknowledged records always stay readable: seeds 1 to 100', (t) =>
  assertSeedsPass(t, [...range(1, 100), ...rareSeeds], { withData: true }));

const foundFaults = [
  [737_686, 'static members whose ids were lost with their coordinator are not fenced'],
  [514_576, 'a generation has one assignment, also if its record is lost with a second coordinator'],
  [757_633, 'a record wakes all replicas, also at a leader that no client has asked since its power failure'],
  [795_025, 'a paused node with a failed disk starts again while it writes a snapshot'],
  [552_505, 'a snapshot is installed while the metadata log is read'],
  [561_868, "a turned bit in a batch's epoch does not name a snapshot"],
  [864_945, 'a static member keeps its place if its time for giving partitions up ends while its restart waits'],
  [911_704, 'a group has members in the end, although its static members leave after the calm has begun'],
  [971_996, 'a partition has one owner, also while a paused broker has not heard of its topic'],
] as const;

for (const [seed, name] of foundFaults) {
  test(name, async () => {
    const { failures } = await runSeeds([seed], () => {}, { withData: true });
    assert.deepEqual(failures.map(describeFailure), []);
  });
}
