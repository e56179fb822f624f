/** Requests of which a client may send only some parts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { freeAccess } from '#engine/security/access.ts';
import type { AnyCheck } from '#engine/security/checks/check.ts';
import { checkDeleteGroups, checkDescribeGroups } from '#engine/security/checks/groups.ts';
import { checkOffsetFetch } from '#engine/security/checks/offset-fetch.ts';
import { checkCreatePartitions, checkCreateTopics } from '#engine/security/checks/topics.ts';
import { checkAddPartitionsToTxn } from '#engine/security/checks/transactions.ts';
import { anonymous } from '#engine/security/principal.ts';

const { GROUP_AUTHORIZATION_FAILED: groupDenied, TOPIC_AUTHORIZATION_FAILED: topicDenied } = errorCode;

interface Checked {
  readonly errorCode?: number;
  readonly request?: object;
  readonly response?: object;
  complete(response: object): object;
}

/** Checks a request of a client with permissions such as `Describe orders`. A topic's ID is its name in capitals. */
function checked(check: AnyCheck, version: number, request: object, ...permissions: string[]): Checked {
  const allows = (operation: string, _type: string, name: string) => permissions.includes(`${operation} ${name}`);
  const access = { ...freeAccess, isFree: false, allows };
  const topicName = (id: string) => id.toLowerCase();
  return check(request as never, { access, principal: anonymous, version, topicName }) as Checked;
}

test('only allowed groups are described or deleted, and the others get an error', () => {
  const denied = { groupId: 'secret', errorCode: groupDenied };
  const described = checked(checkDescribeGroups, 5, { groups: ['g', 'secret'] }, 'Describe g');
  assert.deepEqual(described.request, { groups: ['g'] });
  assert.deepEqual(described.complete({ groups: [{ groupId: 'g' }] }), { groups: [denied, { groupId: 'g' }] });
  const deleted = checked(checkDeleteGroups, 2, { groupsNames: ['g', 'secret'] }, 'Delete g', 'Describe secret');
  assert.deepEqual(deleted.request, { groupsNames: ['g'] });
  assert.deepEqual(deleted.complete({ results: [{ groupId: 'g' }] }), { results: [{ groupId: 'g' }, denied] });
});

for (const [version, topic] of [
  // A decoded request has both fields, whichever its version carries.
  [9, (name: string) => ({ name, topicId: 'NONE' })],
  [10, (name: string) => ({ name: '', topicId: name.toUpperCase() })],
] as const) {
  test(`OffsetFetch ${version} reveals only the offsets of allowed groups and topics`, () => {
    const topics = ['orders', 'secret'].map((name) => ({ ...topic(name), partitionIndexes: [3] }));
    const groups = [
      { groupId: 'secret', topics },
      { groupId: 'some', topics },
      { groupId: 'all', topics: null },
    ];
    const permissions = ['Describe some', 'Describe all', 'Describe orders'];
    const { request, complete } = checked(checkOffsetFetch, version, { groups }, ...permissions);
    assert.deepEqual(request, { groups: [{ groupId: 'some', topics: [topics[0]] }, groups[2]] });
    const found = [
      { groupId: 'some', topics: [topic('orders')] },
      { groupId: 'all', topics: [topic('orders'), topic('secret'), { name: 'secret' }] },
    ];
    const partitions = [{ partitionIndex: 3, committedOffset: -1n, metadata: '', errorCode: topicDenied }];
    const denied = { ...(version === 10 ? { topicId: 'SECRET' } : { name: 'secret' }), partitions };
    assert.deepEqual(complete({ groups: found }), {
      groups: [
        { groupId: 'secret', errorCode: groupDenied },
        { groupId: 'some', topics: [topic('orders'), denied] },
        { groupId: 'all', topics: [topic('orders')] },
      ],
    });
  });
}

test('a client adds no partition to a transaction unless it may write to all topics', () => {
  const topics = ['orders', 'secret'].map((name) => ({ name, partitions: [0] }));
  const request = { v3AndBelowTransactionalId: 'id', v3AndBelowTopics: topics };
  const withCodes = (...codes: number[]) => ({
    response: {
      resultsByTopicV3AndBelow: topics.map(({ name }, at) => {
        return { name, resultsByPartition: [{ partitionIndex: 0, partitionErrorCode: codes[at] }] };
      }),
    },
  });
  const add = (version: number, ...names: string[]) =>
    checked(checkAddPartitionsToTxn, version, request, ...names.map((name) => `Write ${name}`));
  const idDenied = errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  assert.deepEqual(add(3, 'id', 'orders', 'secret'), { request });
  assert.deepEqual(add(3, 'id', 'orders'), withCodes(errorCode.OPERATION_NOT_ATTEMPTED, topicDenied));
  assert.deepEqual(add(3, 'orders', 'secret'), withCodes(idDenied, idDenied));
  assert.deepEqual(add(4, 'id', 'orders', 'secret'), { errorCode: errorCode.CLUSTER_AUTHORIZATION_FAILED });
});

test('the configuration of a new topic is hidden without DescribeConfigs, but an error is not changed', () => {
  const request = { topics: ['open', 'hidden', 'taken'].map((name) => ({ name, configs: [] })) };
  const { complete } = checked(checkCreateTopics, 7, request, 'Create kafka-cluster', 'DescribeConfigs open');
  const created = { numPartitions: 1, replicationFactor: 1, configs: [{ name: 'retention.ms' }] };
  const hidden = { topicConfigErrorCode: topicDenied, numPartitions: -1, replicationFactor: -1, configs: [] };
  const open = { name: 'open', ...created };
  const taken = { name: 'taken', errorCode: errorCode.TOPIC_ALREADY_EXISTS };
  assert.deepEqual(complete({ topics: [open, { name: 'hidden', ...created }, taken] }), {
    topics: [open, { name: 'hidden', ...hidden }, taken],
  });
});

test('only allowed topics get more partitions, and a request with no others is passed on without a copy', () => {
  const request = { topics: ['orders', 'secret', 'secret'].map((name) => ({ name, count: 2 })), validateOnly: true };
  const partly = checked(checkCreatePartitions, 3, request, 'Alter orders', 'Describe secret');
  assert.deepEqual(partly.request, { topics: [request.topics[0]], validateOnly: true });
  assert.deepEqual(partly.complete({ results: [{ name: 'orders' }] }), {
    results: [{ name: 'orders' }, { name: 'secret', errorCode: topicDenied, errorMessage: null }],
  });
  assert.deepEqual(checked(checkCreatePartitions, 3, request, 'Alter orders', 'Alter secret'), { request });
});
