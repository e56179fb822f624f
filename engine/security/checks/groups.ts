import { type TopicId, zeroUuid } from '../../base/brands.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { DeleteGroupsRequest } from '../../protocol/generated/delete-groups-request.js';
import type { DeleteGroupsResponse } from '../../protocol/generated/delete-groups-response.js';
import type { DescribeGroupsRequest } from '../../protocol/generated/describe-groups-request.js';
import type { DescribeGroupsResponse } from '../../protocol/generated/describe-groups-response.js';
import type { JoinGroupRequest } from '../../protocol/generated/join-group-request.js';
import type { JoinGroupResponse } from '../../protocol/generated/join-group-response.js';
import type { ListGroupsRequest } from '../../protocol/generated/list-groups-request.js';
import type { ListGroupsResponse } from '../../protocol/generated/list-groups-response.js';
import type { OffsetCommitRequest } from '../../protocol/generated/offset-commit-request.js';
import type { OffsetCommitResponse } from '../../protocol/generated/offset-commit-response.js';
import type { OffsetDeleteRequest } from '../../protocol/generated/offset-delete-request.js';
import type { OffsetDeleteResponse } from '../../protocol/generated/offset-delete-response.js';
import type { Init } from '../../protocol/types.ts';
import { clusterName } from '../acl-codes.ts';
import { type Check, type CheckContext, eachTopic, splitByAccess } from './check.ts';

const groupRefused = errorCode.GROUP_AUTHORIZATION_FAILED;
const topicRefused = errorCode.TOPIC_AUTHORIZATION_FAILED;

/** For requests of members whose response has one error code: Heartbeat, LeaveGroup, SyncGroup and others. */
export const checkMember: Check<{ readonly groupId: string }, never> = (request, { access }) =>
  access.allows('Read', 'Group', request.groupId) ? { request } : { errorCode: groupRefused };

/** The first version in which the response may have no protocol. */
const nullProtocolSince = 7;

export const checkJoinGroup: Check<JoinGroupRequest, JoinGroupResponse> = (request, { access, version }) => {
  if (access.allows('Read', 'Group', request.groupId)) return { request };
  return { response: { errorCode: groupRefused, protocolName: version < nullProtocolSince ? '' : null } };
};

interface CommittedTopic {
  readonly name: string;
  readonly topicId: TopicId;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

/** The result for a topic of a commit. `idsSince`: the first version in which topics have ids instead of names. */
export function denyCommit(idsSince: number, code: number) {
  return ({ name, topicId, partitions }: CommittedTopic, { version }: CheckContext) => ({
    ...(version >= idsSince ? { topicId } : { name }),
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: code })),
  });
}

export function committedName(idsSince: number) {
  return ({ name, topicId }: CommittedTopic, context: CheckContext): string | undefined =>
    context.version >= idsSince ? context.topicName(topicId ?? zeroUuid) : name;
}

const commitIdsSince = 10;
const checkCommittedTopics: Check<OffsetCommitRequest, OffsetCommitResponse> = eachTopic(
  'Read',
  committedName(commitIdsSince),
  denyCommit(commitIdsSince, topicRefused),
);

export const checkOffsetCommit: typeof checkCommittedTopics = (request, context) => {
  if (context.access.allows('Read', 'Group', request.groupId)) return checkCommittedTopics(request, context);
  const refuse = denyCommit(commitIdsSince, groupRefused);
  return { response: { topics: request.topics.map((topic) => refuse(topic, context)) } };
};

const checkDeletedOffsets: Check<OffsetDeleteRequest, OffsetDeleteResponse> = eachTopic(
  'Read',
  ({ name }) => name,
  ({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: topicRefused })),
  }),
);

export const checkOffsetDelete: typeof checkDeletedOffsets = (request, context) =>
  context.access.allows('Delete', 'Group', request.groupId)
    ? checkDeletedOffsets(request, context)
    : { errorCode: groupRefused };

export const checkDescribeGroups: Check<DescribeGroupsRequest, DescribeGroupsResponse> = (request, { access }) => {
  const { allowed, refused } = splitByAccess(request.groups, (groupId) => access.allows('Describe', 'Group', groupId));
  if (refused.length === 0) return { request };
  const responses = refused.map((groupId) => ({ groupId, errorCode: groupRefused }));
  const complete = ({ groups = [], ...rest }: Init<DescribeGroupsResponse>) => ({
    ...rest,
    groups: [...responses, ...groups],
  });
  return { request: { ...request, groups: allowed }, complete };
};

export const checkDeleteGroups: Check<DeleteGroupsRequest, DeleteGroupsResponse> = (request, { access }) => {
  const { allowed, refused } = splitByAccess(request.groupsNames, (groupId) =>
    access.allows('Delete', 'Group', groupId),
  );
  if (refused.length === 0) return { request };
  const responses = Array.from(new Set(refused), (groupId) => ({ groupId, errorCode: groupRefused }));
  const complete = ({ results = [], ...rest }: Init<DeleteGroupsResponse>) => ({
    ...rest,
    results: [...results, ...responses],
  });
  return { request: { ...request, groupsNames: allowed }, complete };
};

/** Lists only groups that the client may see. */
export const checkListGroups: Check<ListGroupsRequest, ListGroupsResponse> = (request, { access }) => {
  if (access.allows('Describe', 'Cluster', clusterName, 'ifAllowed')) return { request };
  const complete = ({ groups = [], ...rest }: Init<ListGroupsResponse>) => ({
    ...rest,
    groups: groups.filter(({ groupId = '' }) => access.allows('Describe', 'Group', groupId, 'ifAllowed')),
  });
  return { request, complete };
};
