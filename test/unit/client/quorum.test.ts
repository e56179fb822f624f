import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeMembers } from '#client/quorum.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import type { QuorumMember } from '#engine/metadata/quorum-members.ts';
import { quorumWarnings } from '#features/health/quorum.ts';

const nowMs = 1_000_000;

/** Describes a quorum of three voters, as reported by the first, which is the leader. */
function membersOf(third: object, observers: readonly object[] = []): Promise<QuorumMember[]> {
  const replica = { logEndOffset: 7n, lastFetchTimestamp: BigInt(nowMs), replicaDirectoryId: 'first' };
  const partition = {
    errorCode: 0,
    leaderId: 1,
    highWatermark: 7n,
    currentVoters: [
      { ...replica, replicaId: 1 },
      { ...replica, replicaId: 2 },
      { ...replica, replicaId: 3, ...third },
    ],
    observers: observers.map((each) => ({ ...replica, replicaId: 3, ...each })),
  };
  const response = { errorCode: 0, errorMessage: null, topics: [{ partitions: [partition] }] };
  return describeMembers(async () => response as never);
}

const longAgo = { lastFetchTimestamp: BigInt(nowMs - 60_000) };

test('three voters that fetch cause no warning', async () => {
  const members = await membersOf({});
  assert.deepEqual(
    members.map(({ role }) => role),
    ['active', 'standby', 'standby'],
  );
  assert.deepEqual(quorumWarnings(members, 'b:1'), []);
});

test('a controller with a new disk is distinguished from its former voter identity', async () => {
  const [warning, ...others] = quorumWarnings(await membersOf(longAgo, [{ replicaDirectoryId: 'second' }]), 'b:1');
  assert.deepEqual(others, []);
  assert.match(warning!.what, /^controller 3 is not a voter.*: 2 of 3 voters are left\. The cluster stops/);
  assert.match(
    warning!.advice,
    /--bootstrap-server b:1 remove-controller --controller-id 3 --controller-directory-id first$/m,
  );
  assert.match(warning!.advice, /--command-config config\/server\.properties add-controller$/);
});

test('a removed voter is not a current member', async () => {
  const members = await membersOf({ replicaDirectoryId: 'second' }, [{ replicaDirectoryId: 'first', ...longAgo }]);
  assert.deepEqual(quorumWarnings(members, 'b:1'), []);
});

test('a dead voter is named, and can be removed only where the voters are dynamic', async () => {
  const [dynamic] = quorumWarnings(await membersOf(longAgo), 'b:1');
  assert.match(dynamic!.what, /^controller 3 does not respond, but still counts as a voter: 2 of 3/);
  assert.match(dynamic!.advice, /^Start node 3 again\.[\s\S]*remove-controller/);
  const [configured] = quorumWarnings(await membersOf({ ...longAgo, replicaDirectoryId: zeroUuid }), 'b:1');
  assert.equal(configured!.advice, 'Start node 3 again.');
});
