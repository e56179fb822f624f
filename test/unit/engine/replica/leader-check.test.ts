import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FollowedPartition } from '#engine/replica/follower.ts';
import { ForkCheck } from '#engine/replica/recovery/fork-check.ts';
import { checkAgainstLeader } from '#engine/replica/recovery/leader-check.ts';
import type { PeerLogs } from '#engine/replica/recovery/peer-logs.ts';

test("a follower without a fork is truncated only to drop an empty epoch above its leader's", async (t) => {
  t.mock.method(ForkCheck.prototype, 'run', async () => ({ kind: 'none' }));
  const truncationsWith = async (lastEpoch: number) => {
    const offsets: number[] = [];
    const truncateToOffset: FollowedPartition['truncateToOffset'] = (offset, done) => {
      offsets.push(offset);
      done('ok');
    };
    const sourceCheck = { beforeFetching: async () => 'ok' };
    const follower = { sourceCheck, isCurrent: true, leaderEpoch: 4, lastEpoch, endOffset: 10, truncateToOffset };
    assert.ok(await checkAgainstLeader({} as PeerLogs, 1, follower as unknown as FollowedPartition));
    return offsets;
  };
  assert.deepEqual([await truncationsWith(4), await truncationsWith(5)], [[], [10]]);
});
