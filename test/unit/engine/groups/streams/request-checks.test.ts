import assert from 'node:assert/strict';
import { test } from 'node:test';
import { streamsLimits } from '#engine/groups/streams/limits.ts';
import { heartbeatError } from '#engine/groups/streams/request-checks.ts';
import type { StreamsGroupHeartbeatRequest } from '#engine/protocol/generated/streams-group-heartbeat-request.js';

function errorOf(fields: object): string {
  const ids = { groupId: 'g', memberId: 'm', memberEpoch: 1, instanceId: null, rackId: null };
  const request = { ...ids, topology: null, activeTasks: null, standbyTasks: null, warmupTasks: null, ...fields };
  return JSON.stringify(heartbeatError(request as unknown as StreamsGroupHeartbeatRequest, 'client'));
}

test('a heartbeat reports each offset once, and for a limited number of tasks', () => {
  const offsets = Array.from({ length: streamsLimits.tasks + 1 }, (_, partition) => ({
    subtopologyId: '0',
    partition,
  }));
  assert.equal(errorOf({ taskOffsets: offsets.slice(1) }), 'null');
  for (const field of ['taskOffsets', 'taskEndOffsets']) {
    assert.match(errorOf({ [field]: offsets }), /at most 50000 tasks/);
    assert.match(errorOf({ [field]: [offsets[0], offsets[0]] }), /duplicate entry/);
  }
});
