import assert from 'node:assert/strict';
import { test } from 'node:test';
import { staticVoters } from '#engine/quorum/quorum-voters.ts';

test('static voters use the first controller listener, and the last entry for an ID wins', () => {
  const named = [
    { nodeId: 1, host: 'a.example', port: 9093 },
    { nodeId: 2, host: 'b.example', port: 9093 },
    { nodeId: 2, host: '::1', port: 19093 },
  ];
  assert.deepEqual(
    staticVoters(named, 'CONTROLLER').map(({ id, endpoints }) => ({ id, endpoints })),
    [
      { id: 1, endpoints: [{ name: 'CONTROLLER', host: 'a.example', port: 9093 }] },
      { id: 2, endpoints: [{ name: 'CONTROLLER', host: '::1', port: 19093 }] },
    ],
  );
  assert.deepEqual(staticVoters([], 'CONTROLLER'), []);
});
