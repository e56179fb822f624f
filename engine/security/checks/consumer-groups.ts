/** Groups of the consumer protocol (KIP-848), and share groups, whose requests have the fields that are checked. */
import { errorCode } from '../../protocol/errors.ts';
import type { ConsumerGroupDescribeRequest } from '../../protocol/generated/consumer-group-describe-request.js';
import type {
  Assignment,
  ConsumerGroupDescribeResponse,
  DescribedGroup,
} from '../../protocol/generated/consumer-group-describe-response.js';
import type { ConsumerGroupHeartbeatRequest } from '../../protocol/generated/consumer-group-heartbeat-request.js';
import type { Init } from '../../protocol/types.ts';
import { type Check, splitByAccess } from './check.ts';

export const checkConsumerGroupHeartbeat: Check<ConsumerGroupHeartbeatRequest, never> = (request, { access }) => {
  const { groupId, subscribedTopicNames } = request;
  if (!access.allows('Read', 'Group', groupId)) return { errorCode: errorCode.GROUP_AUTHORIZATION_FAILED };
  const mayNotSee = subscribedTopicNames?.some((name) => !access.allows('Describe', 'Topic', name)) ?? false;
  return mayNotSee ? { errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED } : { request };
};

const hidden = 'The group has described topic(s) that the client is not authorized to describe.';

/** Only clients that may see all topics of a group get its members. */
export const checkConsumerGroupDescribe: Check<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse> = (
  request,
  { access },
) => {
  const { allowed, refused } = splitByAccess(request.groupIds, (groupId) =>
    access.allows('Describe', 'Group', groupId),
  );
  const responses = refused.map((groupId) => ({ groupId, errorCode: errorCode.GROUP_AUTHORIZATION_FAILED }));
  const maySee = (assignment: Init<Assignment> | undefined): boolean =>
    (assignment?.topicPartitions ?? []).every(({ topicName = '' }) => access.allows('Describe', 'Topic', topicName));
  const shown = (group: Init<DescribedGroup>): Init<DescribedGroup> => {
    const { members = [] } = group;
    if (members.every(({ assignment, targetAssignment }) => maySee(assignment) && maySee(targetAssignment)))
      return group;
    return { ...group, errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED, errorMessage: hidden, members: [] };
  };
  const complete = ({ groups = [], ...rest }: Init<ConsumerGroupDescribeResponse>) => ({
    ...rest,
    groups: [...responses, ...groups.map(shown)],
  });
  return { request: { ...request, groupIds: allowed }, complete };
};
