/** A change of a member is recorded only if a comparison notices it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  isSameAssignment,
  isSameMetadata,
  isSameToAssignors,
  memberState,
  newMember,
  type StreamsMember,
} from '#engine/groups/streams/member.ts';

const member: StreamsMember = { ...newMember('a'), endpoint: { host: 'host', port: 1 } };
const tasks: StreamsMember['assigned'] = new Map([['0_0', 'active']]);

test("any change of a member's assignment is noticed", () => {
  assert.ok(isSameAssignment(member, structuredClone(member)));
  const changes = { epoch: 1, previousEpoch: 1, state: memberState.unreleased, assigned: tasks, revoking: tasks };
  for (const [name, value] of Object.entries(changes))
    assert.equal(isSameAssignment(member, { ...member, [name]: value }), false, name);
});

test("any change of a member's metadata is noticed, but only some matter to assignors", () => {
  assert.ok(isSameMetadata(member, structuredClone(member)));
  const relevant = [{ topologyEpoch: 1 }, { rackId: 'r' }, { processId: 'p' }, { tags: new Map([['zone', 'a']]) }];
  const others = [
    { instanceId: 'i' },
    { clientId: 'c' },
    { clientHost: 'h' },
    { rebalanceTimeoutMs: 1 },
    { endpoint: { host: 'other', port: 1 } },
    { endpoint: { host: 'host', port: 2 } },
  ];
  for (const [index, change] of [...relevant, ...others].entries()) {
    const changed = { ...member, ...change };
    assert.equal(isSameMetadata(member, changed), false, Object.keys(change)[0]);
    assert.equal(isSameToAssignors(member, changed), index >= relevant.length, Object.keys(change)[0]);
  }
});
