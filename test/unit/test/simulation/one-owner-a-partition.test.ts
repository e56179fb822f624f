import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommitOutcome, GroupMember } from '../../../simulation/checkers/group-events.ts';
import { OneOwnerAPartition } from '../../../simulation/checkers/one-owner-a-partition.ts';

const member = (memberId: string, generation: number): GroupMember => {
  return { groupId: 'group', memberId, instanceId: null, generation };
};

function commit(checker: OneOwnerAPartition, by: GroupMember, outcome: CommitOutcome = 'acknowledged'): void {
  const sent = { member: by, offsets: new Map([[1, 7]]), sentMs: 0 };
  checker.commitSent(sent);
  checker.onCommitResponse(sent, outcome);
}

test("a partition's previous owner commits no more offsets for it", () => {
  const checker = new OneOwnerAPartition();
  checker.owned(member('a', 3), [0, 1]);
  commit(checker, member('a', 3));
  checker.owned(member('b', 4), [1]);
  commit(checker, member('b', 4));
  commit(checker, member('a', 3), 'refused');
  assert.throws(
    () => commit(checker, member('a', 3)),
    /a of epoch 3 of group commits, and b had partition 1 in epoch 4/,
  );
});

test('a stale assignment does not return a partition that another member has since owned', () => {
  const checker = new OneOwnerAPartition();
  checker.owned(member('b', 5), [1]);
  checker.owned(member('a', 4), [1]);
  commit(checker, member('b', 5));
  assert.throws(() => commit(checker, member('a', 4)), /b had partition 1 in epoch 5/);
});
