/** The offsets at which groups resume after a point-in-time restore. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Commit, GroupsPart } from '#features/backup/format/manifest.ts';
import { evidenceIn, positionsAt } from '#features/backup/restore/commits.ts';
import { addOffset, type PlannedGroup } from '#features/backup/restore/groups.ts';
import { RestorePointFinder } from '#features/backup/restore/restore-point.ts';
import { TransactionOutcomes } from '#features/backup/restore/transactions.ts';

const place = { topic: 'a', partition: 0 };
const none = new TransactionOutcomes([]);

function partOf(commits: readonly Commit[], more: Partial<GroupsPart> = {}): GroupsPart {
  const known = { ...place, leaderEpoch: 2, metadata: 'm', logOffset: 0, history: commits.slice(0, -1) };
  const offsets = commits.slice(-1).map((last) => ({ ...known, ...last }));
  const groups = [{ name: 'g', type: 'classic' as const, configs: {}, offsets }];
  return { groups, historyFromMs: 0, historyStepMs: 0, resume: null, deleted: [], ...more };
}

const commits = [
  { timeMs: 10, offset: 3 },
  { timeMs: 20, offset: 8 },
  { timeMs: 30, offset: 9 },
];

test('a group resumes at its offset at the restore time, capped at the restored log end offset', () => {
  const at = (atMs: number, end: number) => {
    const planned = new Map<string, PlannedGroup>();
    for (const each of positionsAt(partOf(commits), null, atMs, none)) addOffset(planned, each, 'b', end);
    return planned.get('g')?.offsets.map((each) => `${each.topic} ${each.offset} ${each.leaderEpoch} ${each.metadata}`);
  };
  assert.deepEqual(
    [at(Number.POSITIVE_INFINITY, 9), at(15, 9), at(25, 6), at(5, 9)],
    [['b 9 2 m'], ['b 3 -1 '], ['b 6 -1 '], undefined],
  );
});

function positionAt(atMs: number, part: GroupsPart, earlier: GroupsPart | null = null) {
  const [position] = positionsAt(part, earlier, atMs, none);
  return [position!.commit?.offset, position!.isExact];
}

test("a group's offsets are restored only if the group still existed at the restore time", () => {
  const part = partOf([], { deleted: [{ group: 'g', ...place, history: commits, deletedAtMs: 40 }] });
  const earlier = partOf(commits.slice(0, 1));
  assert.deepEqual(positionAt(25, part, earlier), [8, true]);
  assert.deepEqual(positionAt(45, part, earlier), [undefined, true]);
});

test('if commits were pruned, compacted or thinned, a group gets the last known offset, marked as inexact', () => {
  const earlier = partOf(commits.slice(0, 1));
  assert.deepEqual(positionAt(25, partOf(commits.slice(2), { historyFromMs: 35 }), earlier), [3, false]);
  assert.deepEqual(positionAt(25, partOf([], { historyFromMs: 35 }), earlier), [3, false]);
  assert.deepEqual(positionAt(32, partOf(commits.slice(2), { historyFromMs: 35 }), earlier), [9, true]);
  assert.deepEqual(positionAt(15, partOf(commits, { incompleteUntilMs: 18 })), [3, false]);
  assert.deepEqual(positionAt(25, partOf(commits, { incompleteUntilMs: 18 })), [8, true]);
  assert.deepEqual(positionAt(25, partOf(commits, { historyStepMs: 8 })), [8, false]);
  assert.deepEqual(positionAt(23, partOf(commits, { historyStepMs: 8 })), [8, true]);
});

for (const step of [0, 1]) {
  test(`offsets follow their transaction, whichever marker came first (${step === 0 ? 'before' : 'with'} KIP-890)`, () => {
    for (const [offsetsMs, outputMs] of [
      [100, 101],
      [101, 100],
    ] as const) {
      const transaction = { producerId: '7', producerEpoch: 0, timeMs: 90, markerEpoch: step };
      const part = partOf([commits[0]!, { timeMs: offsetsMs, offset: 8, transaction }]);
      const at = (atMs: number) => {
        const finder = new RestorePointFinder(atMs, 0, new Map(), true);
        finder.take({ kind: 'data', nextOffset: 1, timeMs: 80, producerId: 7n, producerEpoch: 0 });
        finder.take({ kind: 'commit', nextOffset: 2, timeMs: outputMs, producerId: 7n, producerEpoch: step });
        const outcomes = new TransactionOutcomes([...finder.evidence(), ...evidenceIn(part, atMs)]);
        const isCommitted = finder.finish(outcomes).closings.every(({ isCommit }) => isCommit);
        return [isCommitted, positionsAt(part, null, atMs, outcomes)[0]!.commit?.offset];
      };
      assert.deepEqual([99, 100, 101].flatMap(at), [false, 3, true, 8, true, 8]);
    }
  });
}
