import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumMember } from '#engine/metadata/quorum-members.ts';
import { quorumRisks } from '#engine/metadata/stop-risks.ts';

test('a voter that fetches but lags far behind cannot take the place of one that stops', () => {
  const voter = (id: number, role: QuorumMember['role'], lag = 0) => ({
    id,
    role,
    lag,
    directoryId: null,
    lastFetchMs: 0,
  });
  const risksWith = (lag: number) =>
    quorumRisks(2, [voter(1, 'active'), voter(2, 'standby'), voter(3, 'standby', lag)]);
  assert.deepEqual(risksWith(100), []);
  assert.deepEqual(risksWith(101), [
    { text: 'the quorum needs it while controller 3 is down or lagging', isLasting: false },
  ]);
});
