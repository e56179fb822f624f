/** For each check, the permissions that let a request pass, and what a client learns without one of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import type { AnyCheck } from '#engine/security/checks/check.ts';
import * as cluster from '#engine/security/checks/cluster.ts';
import * as consumers from '#engine/security/checks/consumer-groups.ts';
import * as groups from '#engine/security/checks/groups.ts';
import { checkOffsetFetch } from '#engine/security/checks/offset-fetch.ts';
import * as privateApis from '#engine/security/checks/private-apis.ts';
import * as shares from '#engine/security/checks/share-groups.ts';
import * as streams from '#engine/security/checks/streams-groups.ts';
import * as tokens from '#engine/security/checks/tokens.ts';
import * as topics from '#engine/security/checks/topics.ts';
import * as transactions from '#engine/security/checks/transactions.ts';

const {
  CLUSTER_AUTHORIZATION_FAILED: clusterDenied,
  GROUP_AUTHORIZATION_FAILED: groupDenied,
  TOPIC_AUTHORIZATION_FAILED: topicDenied,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: idDenied,
} = errorCode;

interface Checked {
  readonly request?: object;
  complete?(response: object): object;
}

const initials = { Topic: 't', Group: 'g', TransactionalId: 'x', Cluster: 'kafka-cluster' } as Record<string, string>;

/**
 * Checks a request of the user alice. In a permission such as `Read t1`, the name begins with the initial of its resource
 * type. The ID of a topic is its name in capitals, and no topic has the ID `NONE`.
 */
function checked(check: AnyCheck, version: number, request: object, ...permissions: string[]): Checked {
  const allows = (operation: string, type: string, name: string) =>
    name.startsWith(initials[type] ?? '') && permissions.includes(`${operation} ${name}`);
  const access = {
    isFree: false,
    allows,
    allowsSome: (operation: string) => permissions.includes(`${operation} some`),
  };
  const topicName = (id: string) => (id === 'NONE' || id === zeroUuid ? undefined : id.toLowerCase());
  return check(
    request as never,
    { access, principal: { type: 'User', name: 'alice' }, version, topicName } as never,
  ) as Checked;
}

function errorsIn(value: unknown): number[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, field]) => (key === 'errorCode' ? field || [] : errorsIn(field)));
}

const responseOf = (result: Checked, found: object = {}): object => result.complete?.(found) ?? result;

const partitions = [{ partitionIndex: 0, partition: 0 }];
const t = { name: 't', topic: 't', topicName: 't', topicId: 'NONE', partitions, partitionIndexes: [0], configs: [] };
const byId = { ...t, name: '', topicId: 'T' };
const ofGroup = { groupId: 'g', topics: [t] };
const inTransaction = { ...ofGroup, transactionalId: 'x' };
const topology = {
  subtopologies: [
    { sourceTopics: ['t'], repartitionSinkTopics: [], repartitionSourceTopics: [], stateChangelogTopics: [] },
  ],
};
const markers = { markers: [{ producerId: 1n, topics: [t] }] };
const resource = (resourceType: number, resourceName: string) => ({
  resources: [{ resourceType, resourceName, configs: [] }],
});
const [action, alter] = ['ClusterAction kafka-cluster', 'Alter kafka-cluster'];

/** The check, a version, a request, and the permissions that it needs together. */
const cases: Record<string, [AnyCheck, number, object, ...string[]]> = {
  'a request of a node': [cluster.clusterAction.check, 0, {}, action],
  DescribeAcls: [cluster.mayDescribeAcls.check, 0, {}, 'Describe kafka-cluster'],
  DescribeClientQuotas: [cluster.checkDescribeClientQuotas, 0, {}, 'DescribeConfigs kafka-cluster'],
  AlterReplicaLogDirs: [cluster.checkAlterReplicaLogDirs, 0, { dirs: [{ topics: [t] }] }, alter],
  'FindCoordinator 3': [cluster.checkFindCoordinator, 3, { keyType: 0, key: 'g', coordinatorKeys: [] }, 'Describe g'],
  'FindCoordinator 4': [cluster.checkFindCoordinator, 4, { keyType: 1, key: '', coordinatorKeys: ['x'] }, 'Describe x'],
  'FindCoordinator for share state': [cluster.checkFindCoordinator, 6, { keyType: 2, coordinatorKeys: ['g'] }, action],
  'AlterConfigs for a topic': [cluster.checkAlterConfigs, 0, resource(2, 't'), 'AlterConfigs t'],
  'AlterConfigs for a group': [cluster.checkAlterConfigs, 0, resource(32, 'g'), 'AlterConfigs g'],
  'AlterConfigs for a broker': [cluster.checkAlterConfigs, 0, resource(4, '1'), 'AlterConfigs kafka-cluster'],
  Heartbeat: [groups.checkMember, 0, { groupId: 'g' }, 'Read g'],
  JoinGroup: [groups.checkJoinGroup, 0, { groupId: 'g' }, 'Read g'],
  'OffsetCommit 9': [groups.checkOffsetCommit, 9, ofGroup, 'Read g', 'Read t'],
  'OffsetCommit 10': [groups.checkOffsetCommit, 10, { groupId: 'g', topics: [byId] }, 'Read g', 'Read t'],
  OffsetDelete: [groups.checkOffsetDelete, 0, ofGroup, 'Delete g', 'Read t'],
  'OffsetFetch 1': [checkOffsetFetch, 1, ofGroup, 'Describe g', 'Describe t'],
  'OffsetFetch 7': [checkOffsetFetch, 7, ofGroup, 'Describe g', 'Describe t'],
  DescribeGroups: [groups.checkDescribeGroups, 0, { groups: ['g'] }, 'Describe g'],
  DeleteGroups: [groups.checkDeleteGroups, 0, { groupsNames: ['g'] }, 'Delete g'],
  ConsumerGroupHeartbeat: [
    consumers.checkConsumerGroupHeartbeat,
    0,
    { groupId: 'g', subscribedTopicNames: ['t'] },
    'Read g',
    'Describe t',
  ],
  ConsumerGroupDescribe: [consumers.checkConsumerGroupDescribe, 0, { groupIds: ['g'] }, 'Describe g'],
  StreamsGroupHeartbeat: [streams.checkStreamsGroupHeartbeat, 0, { groupId: 'g', topology }, 'Read g', 'Describe t'],
  StreamsGroupDescribe: [streams.checkStreamsGroupDescribe, 0, { groupIds: ['g'] }, 'Describe g'],
  AlterShareGroupOffsets: [shares.checkAlterShareOffsets, 0, ofGroup, 'Read g', 'Read t'],
  DeleteShareGroupOffsets: [shares.checkDeleteShareOffsets, 0, ofGroup, 'Delete g', 'Read t'],
  DescribeShareGroupOffsets: [shares.checkDescribeShareOffsets, 0, { groups: [ofGroup] }, 'Describe g', 'Describe t'],
  ListOffsets: [topics.checkListOffsets, 0, { replicaId: -1, topics: [t] }, 'Describe t'],
  OffsetForLeaderEpoch: [topics.checkOffsetForLeaderEpoch, 0, { topics: [t] }, 'Describe t'],
  DeleteRecords: [topics.checkDeleteRecords, 0, { topics: [t] }, 'Delete t'],
  DescribeProducers: [topics.checkDescribeProducers, 0, { topics: [t] }, 'Read t'],
  CreatePartitions: [topics.checkCreatePartitions, 0, { topics: [t] }, 'Alter t'],
  CreateTopics: [topics.checkCreateTopics, 7, { topics: [t] }, 'Create t'],
  'DeleteTopics by name': [topics.checkDeleteTopics, 5, { topics: [], topicNames: ['t'] }, 'Delete t'],
  'DeleteTopics by ID': [
    topics.checkDeleteTopics,
    6,
    { topics: [{ name: null, topicId: 'T' }], topicNames: [] },
    'Delete t',
  ],
  InitProducerId: [transactions.checkInitProducerId, 0, { transactionalId: 'x' }, 'Write x'],
  EndTxn: [transactions.checkTransaction, 0, { transactionalId: 'x' }, 'Write x'],
  AddOffsetsToTxn: [transactions.checkAddOffsetsToTxn, 0, inTransaction, 'Write x', 'Read g'],
  AddPartitionsToTxn: [transactions.checkAddPartitionsToTxn, 4, {}, action],
  'TxnOffsetCommit 5': [transactions.checkTxnOffsetCommit, 5, inTransaction, 'Write x', 'Read g', 'Read t'],
  'TxnOffsetCommit 6': [
    transactions.checkTxnOffsetCommit,
    6,
    { ...inTransaction, topics: [byId] },
    'Write x',
    'Read g',
    'Read t',
  ],
  DescribeTransactions: [transactions.checkDescribeTransactions, 0, { transactionalIds: ['x'] }, 'Describe x'],
  'WriteTxnMarkers of a coordinator': [transactions.checkWriteTxnMarkers, 1, markers, action],
  'WriteTxnMarkers of a tool': [transactions.checkWriteTxnMarkers, 1, markers, alter],
  RestoreBatches: [privateApis.checkRestoreBatches, 1, {}, alter],
  AlterMirroredLogs: [privateApis.checkAlterMirroredLogs, 1, {}, action],
  FetchWakeList: [privateApis.checkFetchWakeList, 4, {}, action],
  FetchStray: [privateApis.checkFetchStray, 4, {}, action],
  HoldCommits: [privateApis.checkHoldCommits, 1, {}, action],
};

const deniedFor = (permission: string): number =>
  ({ t: topicDenied, g: groupDenied, x: idDenied })[permission.split(' ')[1]] ?? clusterDenied;

test('a request passes unchanged with its permissions, and gets the error of the one that it lacks', () => {
  for (const [name, [check, version, request, ...needed]] of Object.entries(cases)) {
    const allowed = checked(check, version, request, ...needed);
    assert.deepEqual([allowed.request, errorsIn(responseOf(allowed))], [request, []], name);
    for (const lacking of needed) {
      const result = checked(check, version, request, ...needed.filter((each) => each !== lacking));
      assert.notDeepEqual(result.request, request, `${name} without ${lacking}`);
      assert.deepEqual(errorsIn(responseOf(result)), [deniedFor(lacking)], `${name} without ${lacking}`);
    }
  }
});

test('some permissions on the cluster replace those on topics', () => {
  const passes = (check: AnyCheck, request: object, ...permissions: string[]) =>
    errorsIn(responseOf(checked(check, 5, request, ...permissions))).length === 0;
  const listsOffsets = (replicaId: number, ...permissions: string[]) =>
    passes(topics.checkListOffsets, { replicaId, topics: [t] }, ...permissions);
  assert.deepEqual(
    [0, readerId.comparer, -1].map((id) => listsOffsets(id, action)),
    [true, true, false],
  );
  assert.equal(listsOffsets(0), false);
  assert.ok(passes(topics.checkOffsetForLeaderEpoch, { topics: [t] }, action));
  assert.ok(passes(topics.checkCreateTopics, { topics: [t] }, 'Create kafka-cluster'));
  assert.ok(passes(topics.checkDeleteTopics, { topics: [], topicNames: ['t'] }, 'Delete kafka-cluster'));
  const getsId = (permission: string) =>
    passes(transactions.checkInitProducerId, { transactionalId: null }, permission);
  assert.deepEqual(['IdempotentWrite kafka-cluster', 'Write some', 'Read some'].map(getsId), [true, true, false]);
  const restore = { topics: [{ ...t, restoredTopic: {} }] };
  assert.equal(passes(topics.checkCreateTopics, restore, 'Create t'), false);
  assert.ok(passes(topics.checkCreateTopics, restore, 'Create t', alter));
});

test('an unknown topic ID and the metadata topic are left to the API, which has its own error for them', () => {
  const unknown = { name: null, topicId: 'NONE', partitions, partitionIndexes: [0] };
  const requests: [AnyCheck, number, object][] = [
    [groups.checkOffsetCommit, 10, { groupId: 'g', topics: [unknown] }],
    [checkOffsetFetch, 10, { groups: [{ groupId: 'g', topics: [unknown] }] }],
    [topics.checkDeleteTopics, 6, { topics: [unknown], topicNames: [] }],
    [topics.checkCreateTopics, 7, { topics: [{ ...t, name: '__cluster_metadata' }] }],
  ];
  for (const [check, version, request] of requests)
    assert.deepEqual(checked(check, version, request, 'Read g', 'Describe g').request, request);
});

test('a denied deletion reveals the name for a topic ID only to a client that may describe the topic', () => {
  const nameFor = (wanted: object, ...permissions: string[]) => {
    const result = checked(topics.checkDeleteTopics, 6, { topics: [wanted], topicNames: [] }, ...permissions);
    return (responseOf(result) as { responses: { name: string | null }[] }).responses[0].name;
  };
  assert.equal(nameFor({ name: null, topicId: 'T' }), null);
  assert.equal(nameFor({ name: null, topicId: 'T' }, 'Describe t'), 't');
  assert.equal(nameFor({ name: 't', topicId: zeroUuid }), 't');
});

test('a denial has the fields of its version', () => {
  const commit = (version: number) =>
    checked(groups.checkOffsetCommit, version, { groupId: 'g', topics: [{ ...t, topicId: 'T' }] });
  const denied = [{ partitionIndex: 0, errorCode: groupDenied }];
  assert.deepEqual(commit(9), { response: { topics: [{ name: 't', partitions: denied }] } });
  assert.deepEqual(commit(10), { response: { topics: [{ topicId: 'T', partitions: denied }] } });
  for (const [version, protocolName] of [
    [6, ''],
    [7, null],
  ] as const)
    assert.deepEqual(checked(groups.checkJoinGroup, version, ofGroup), {
      response: { errorCode: groupDenied, protocolName },
    });
  assert.deepEqual(checked(checkOffsetFetch, 2, ofGroup), { response: { errorCode: groupDenied } });
  assert.match(JSON.stringify(checked(checkOffsetFetch, 1, ofGroup), ['response', 'topics', 'name']), /"name":"t"/);
  assert.deepEqual(
    [clusterDenied, topicDenied].map((code) => cluster.alterErrorMessage(code) === null),
    [true, false],
  );
});

test('listings and descriptions show only what the client may describe', () => {
  const shown = (check: AnyCheck, request: object, found: object, ...permissions: string[]) =>
    responseOf(checked(check, 7, request, ...permissions), found);
  const listed = { groups: [{ groupId: 'g' }, { groupId: 'g2' }] };
  assert.deepEqual(shown(groups.checkListGroups, {}, listed, 'Describe g'), { groups: [{ groupId: 'g' }] });
  assert.equal(checked(groups.checkListGroups, 4, {}, 'Describe kafka-cluster').complete, undefined);
  const states = { transactionStates: [{ transactionalId: 'x' }, { transactionalId: 'x2' }] };
  assert.deepEqual(shown(transactions.checkListTransactions, {}, states, 'Describe x'), {
    transactionStates: [{ transactionalId: 'x' }],
  });
  const described = { transactionStates: [{ transactionalId: 'x', topics: [{ topic: 't' }, { topic: 't2' }] }] };
  assert.deepEqual(
    shown(
      transactions.checkDescribeTransactions,
      { transactionalIds: ['x2', 'x'] },
      described,
      'Describe x',
      'Describe t',
    ),
    {
      transactionStates: [
        { transactionalId: 'x2', errorCode: idDenied, topics: [] },
        { transactionalId: 'x', topics: [{ topic: 't' }] },
      ],
    },
  );
  const all = { groupId: 'g', topics: null };
  const offsets = { topics: [{ name: 't' }, { name: 't2' }] };
  assert.deepEqual(checked(checkOffsetFetch, 7, all, 'Describe g').request, all);
  assert.deepEqual(shown(checkOffsetFetch, all, offsets, 'Describe g', 'Describe t'), { topics: [{ name: 't' }] });
});

test('the members and topology of a group are hidden from a client that may not describe one of its topics', () => {
  const assigned = { topicPartitions: [{ topicName: 't' }] };
  const found: [AnyCheck, object][] = [
    [consumers.checkConsumerGroupDescribe, { members: [{ assignment: assigned }] }],
    [consumers.checkConsumerGroupDescribe, { members: [{}, { targetAssignment: assigned }] }],
    [streams.checkStreamsGroupDescribe, { topology }],
  ];
  for (const [check, fields] of found) {
    const response = { groups: [{ groupId: 'g', ...fields }] };
    const describe = (...more: string[]) =>
      responseOf(checked(check, 0, { groupIds: ['g'] }, 'Describe g', ...more), response);
    assert.deepEqual(describe('Describe t'), response);
    assert.deepEqual(errorsIn(describe()), [topicDenied]);
    assert.doesNotMatch(JSON.stringify(describe()), /"t"/);
  }
});

test('the error of a whole group is not mixed with the denials of its topics', () => {
  const failed = { errorCode: errorCode.NOT_COORDINATOR };
  const ofGroups = { groups: [{ groupId: 'g', ...failed }] };
  const requests: [AnyCheck, object, object][] = [
    [checkOffsetFetch, { groups: [ofGroup] }, ofGroups],
    [shares.checkDescribeShareOffsets, { groups: [ofGroup] }, ofGroups],
    [shares.checkAlterShareOffsets, ofGroup, failed],
  ];
  for (const [check, request, response] of requests)
    assert.deepEqual(responseOf(checked(check, 8, request, 'Describe g', 'Read g'), response), response);
});

test('a token is shown to its owner, its renewers, and clients with a permission for it or its owner', () => {
  const user = (principalName: string, principalType = 'User') => ({ principalType, principalName });
  const isShown = (token: object, ...permissions: string[]) => {
    const response = responseOf(checked(tokens.mayDescribeTokens.check, 3, {}, ...permissions), {
      tokens: [{ tokenId: 'id', ...token }],
    });
    return (response as { tokens: object[] }).tokens.length === 1;
  };
  assert.ok(isShown(user('alice')));
  assert.ok(isShown({ ...user('bob'), renewers: [user('alice')] }));
  assert.ok(isShown(user('bob'), 'Describe id'));
  assert.ok(isShown(user('bob'), 'DescribeTokens User:bob'));
  assert.deepEqual([isShown(user('bob')), isShown(user('alice', 'Role'))], [false, false]);
});

test("Alter on the cluster allows revoking another user's token, but not changing its expiry time", () => {
  const mayRevoke = (expiryTimePeriodMs: bigint, ...permissions: string[]) =>
    (checked(tokens.checkExpireToken, 2, { expiryTimePeriodMs }, ...permissions).request as tokens.CheckedTokenExpiry)
      .mayRevokeAny;
  assert.deepEqual([mayRevoke(-1n, alter), mayRevoke(0n, alter), mayRevoke(-1n)], [true, false, false]);
});
