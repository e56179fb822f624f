/**
 * Cases that test/engine/security/permissions-differential.test.ts cannot cover, because its client has the broker's
 * permissions.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { freeAccess } from '#engine/security/access.ts';
import type { CheckContext } from '#engine/security/checks/check.ts';
import { checkDescribeShareOffsets, checkShareState } from '#engine/security/checks/share-groups.ts';

const noTags = { unknownTaggedFields: [] };

function allowing(...permissions: readonly string[]): CheckContext {
  const allows = (operation: string, _resource: string, name: string): boolean =>
    permissions.includes(`${operation} ${name}`);
  return { access: { ...freeAccess, isFree: false, allows }, version: 1 } as unknown as CheckContext;
}

test('only cluster nodes may access share state', () => {
  const request = {
    groupId: 'g',
    topics: [{ topicId: 't', partitions: [{ partition: 3, ...noTags }], ...noTags }],
    ...noTags,
  };
  assert.deepEqual(checkShareState(request, allowing('ClusterAction kafka-cluster')), { request });
  const checked = checkShareState(request, allowing('Read g', 'Alter kafka-cluster'));
  assert.ok('response' in checked);
  const { partition, errorCode: code } = checked.response.results![0].partitions![0];
  assert.deepEqual([partition, code], [3, errorCode.CLUSTER_AUTHORIZATION_FAILED]);
});

test('a request for all offsets of a share group gets only the topics that its client may see', () => {
  const groups = ['secret', 'g'].map((groupId) => ({ groupId, topics: null, ...noTags }));
  const checked = checkDescribeShareOffsets({ groups, ...noTags }, allowing('Describe g', 'Describe a'));
  assert.ok('request' in checked);
  assert.deepEqual(checked.request.groups, [groups[1]]);
  assert.deepEqual(
    checked.complete!({ groups: [{ groupId: 'g', topics: [{ topicName: 'a' }, { topicName: 'b' }] }] }).groups,
    [
      { groupId: 'secret', errorCode: errorCode.GROUP_AUTHORIZATION_FAILED },
      { groupId: 'g', topics: [{ topicName: 'a' }] },
    ],
  );
});
