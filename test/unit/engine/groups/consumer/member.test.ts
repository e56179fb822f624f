/** A change of a member is recorded only if a comparison notices it, and must survive its record. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  isSameMemberAssignment,
  isSameMetadata,
  type MemberAssignment,
  type MemberMetadata,
  memberState,
} from '#engine/groups/consumer/member.ts';
import { noPartitions, unionOf } from '#engine/groups/consumer/partition-sets.ts';
import { decodeGroupRecord, encodeGroupRecord, type GroupRecord } from '#engine/groups/group-records.ts';

const [orders, payments] = ['AAAAAAAAAAAAAAAAAAAAAQ', 'AAAAAAAAAAAAAAAAAAAAAg'];
const owned = (topicId: string, partition: number, epoch: number) =>
  new Map([[topicId, new Map([[partition, epoch]])]]);
const range = { name: 'range', metadata: Uint8Array.of(1) };
const classic = { sessionTimeoutMs: 45_000, supportedProtocols: [range] };
const metadata: MemberMetadata = {
  instanceId: 'instance',
  rackId: 'rack',
  clientId: 'client',
  clientHost: '/10.0.0.1',
  topics: ['orders'],
  pattern: 'pay.*',
  rebalanceTimeoutMs: 300_000,
  assignor: 'uniform',
  classic,
};
const assignment: MemberAssignment = {
  epoch: 5,
  previousEpoch: 4,
  state: memberState.unrevoked,
  assigned: owned(orders, 0, 3),
  revoking: owned(orders, 1, 2),
};

test("any change of a member's metadata is noticed", () => {
  assert.ok(isSameMetadata(metadata, structuredClone(metadata)));
  const protocols = [[range, range], [{ ...range, name: 'sticky' }], [{ ...range, metadata: Uint8Array.of(2) }]];
  for (const change of [
    ...['instanceId', 'rackId', 'clientId', 'clientHost', 'pattern', 'assignor'].map((name) => ({ [name]: 'other' })),
    { rebalanceTimeoutMs: 1 },
    { topics: ['payments'] },
    { topics: ['orders', 'payments'] },
    { classic: null },
    { classic: { ...classic, sessionTimeoutMs: 1 } },
    ...protocols.map((supportedProtocols) => ({ classic: { ...classic, supportedProtocols } })),
  ]) {
    assert.equal(isSameMetadata(metadata, { ...metadata, ...change }), false, JSON.stringify(change));
  }
});

test("any change of a member's assignment is noticed", () => {
  assert.ok(isSameMemberAssignment(assignment, structuredClone(assignment)));
  const changes = [
    { epoch: 6 },
    { previousEpoch: 5 },
    { state: memberState.stable },
    { revoking: noPartitions },
    ...[owned(payments, 0, 3), owned(orders, 2, 3), owned(orders, 0, 4)].map((assigned) => ({ assigned })),
    ...[owned(orders, 2, 3), owned(payments, 0, 3)].map((more) => ({ assigned: unionOf(assignment.assigned, more) })),
  ];
  for (const [at, change] of changes.entries()) {
    assert.equal(isSameMemberAssignment(assignment, { ...assignment, ...change }), false, `change ${at}`);
  }
});

test('the records of a member are read as they were written', () => {
  const of = { groupId: 'g', of: 'm' };
  const records: GroupRecord[] = [
    { ...of, kind: 'member', value: metadata },
    { ...of, kind: 'current', value: assignment },
    { ...of, kind: 'target', value: new Map([[orders, [0, 1]]]) },
    { ...of, kind: 'current', value: null },
  ];
  for (const record of records) {
    const { key, value } = encodeGroupRecord(record);
    assert.deepEqual(decodeGroupRecord(key, value), record);
  }
});
