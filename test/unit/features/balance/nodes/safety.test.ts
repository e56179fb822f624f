import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { QuorumMember } from '#engine/metadata/quorum-members.ts';
import { risksOfStop } from '#engine/metadata/stop-risks.ts';
import { laggingPartitions } from '#features/balance/nodes/safety.ts';
import { twoVotersWarning } from '#features/health/quorum.ts';
import { partition } from '../clusters.ts';

function member(id: number, more: Partial<QuorumMember> = {}): QuorumMember {
  return { id, directoryId: `d${id}`, role: id === 1 ? 'active' : 'standby', lag: 0, lastFetchMs: 1000, ...more };
}

const quorum = [member(1), member(2), member(3)];

test('a broker may stop if every partition keeps its minimum ISR', () => {
  const risks = (replicas: number[], inSync: number[], minimum: number) =>
    risksOfStop(1, [partition(0, replicas, { inSync })], () => minimum, quorum);
  const passing = [{ text: 'too few other replicas are in sync in 1 partition (t-0)', isLasting: false }];
  const lasting = [{ text: 'no replica can be spared in 1 partition (t-0)', isLasting: true }];
  assert.deepEqual(risks([1, 2, 3], [1, 2, 3], 2), []);
  assert.deepEqual(risks([1, 2, 3], [2], 2), []);
  assert.deepEqual(risks([2], [2], 1), []);
  assert.deepEqual(risks([1, 2, 3], [1, 2], 2), passing);
  assert.deepEqual(risks([1, 2], [1], 1), passing);
  assert.deepEqual(risks([1], [1], 1), lasting);
  assert.deepEqual(risks([1, 2], [1, 2], 2), lasting);
  assert.deepEqual(risks([1, 2], [1], 2), [...lasting, ...passing]);
});

test('a controller may stop if a majority of the voters remains available', () => {
  const risks = (id: number, members: QuorumMember[]) =>
    risksOfStop(id, [], () => 1, members).map(({ isLasting }) => isLasting);
  const silent = member(3, { role: 'silent' });
  assert.deepEqual(risks(1, quorum), []);
  assert.deepEqual(risks(2, [member(1), member(2), silent]), [false]);
  assert.deepEqual(risks(3, [member(1), member(2), silent]), []);
  assert.deepEqual(risks(4, [member(1), member(2), silent]), []);
  assert.deepEqual(risks(2, [member(1), member(2), member(3, { lag: 5000 })]), [false]);
  assert.deepEqual(risks(2, [...quorum, member(3, { role: 'observer', directoryId: 'new', lastFetchMs: 2000 })]), [
    false,
  ]);
  assert.deepEqual(risks(2, [member(1), member(2), silent, member(4), member(5)]), []);
  assert.deepEqual(risks(2, [member(1), member(2)]), [true]);
});

test('a leaderless partition does not count as lagging', () => {
  const partitions = [
    partition(0, [1, 2], { inSync: [2], leader: 2 }),
    partition(1, [1], { inSync: [], leader: -1 }),
    partition(2, [1]),
  ];
  assert.deepEqual(laggingPartitions(1, partitions), [partitions[0]]);
});

test('status warns of a quorum of two voters', () => {
  const quorums = [quorum.slice(0, 1), [...quorum.slice(0, 2), member(3, { role: 'observer' })], quorum];
  assert.deepEqual(
    quorums.map((members) => twoVotersWarning(members).length),
    [0, 1, 0],
  );
});
