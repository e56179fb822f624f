/** Streams groups (KIP-1071). */
import { errorCode } from '../../protocol/errors.ts';
import type { StreamsGroupDescribeRequest } from '../../protocol/generated/streams-group-describe-request.js';
import type {
  DescribedGroup,
  StreamsGroupDescribeResponse,
} from '../../protocol/generated/streams-group-describe-response.js';
import type { StreamsGroupHeartbeatRequest } from '../../protocol/generated/streams-group-heartbeat-request.js';
import { topicsOf } from '../../protocol/streams-calls.ts';
import type { Init } from '../../protocol/types.ts';
import type { Access } from '../access.ts';
import { type Check, splitByAccess } from './check.ts';

function mayDescribeAllTopics(access: Access, topology: Init<DescribedGroup>['topology']): boolean {
  return topicsOf(topology?.subtopologies).every((name) => access.allows('Describe', 'Topic', name));
}

export const checkStreamsGroupHeartbeat: Check<StreamsGroupHeartbeatRequest, never> = (request, { access }) => {
  if (!access.allows('Read', 'Group', request.groupId)) return { errorCode: errorCode.GROUP_AUTHORIZATION_FAILED };
  return mayDescribeAllTopics(access, request.topology)
    ? { request }
    : { errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED };
};

const hidden = {
  errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED,
  errorMessage: 'The described group uses topics that the client is not authorized to describe.',
};

/** Only clients that may see all topics of a group's topology learn anything about it. */
export const checkStreamsGroupDescribe: Check<StreamsGroupDescribeRequest, StreamsGroupDescribeResponse> = (
  request,
  { access },
) => {
  const { allowed, refused } = splitByAccess(request.groupIds, (groupId) =>
    access.allows('Describe', 'Group', groupId),
  );
  const shown = (group: Init<DescribedGroup>): Init<DescribedGroup> =>
    mayDescribeAllTopics(access, group.topology) ? group : { groupId: group.groupId!, ...hidden };
  return {
    request: { ...request, groupIds: allowed },
    complete: (response) => ({
      ...response,
      groups: [
        ...refused.map((groupId) => ({ groupId, errorCode: errorCode.GROUP_AUTHORIZATION_FAILED })),
        ...(response.groups ?? []).map(shown),
      ],
    }),
  };
};
