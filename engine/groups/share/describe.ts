import type { DescribedGroup } from '../../protocol/generated/share-group-describe-response.js';
import type { ShareGroupReplies } from '../../protocol/share-group-calls.ts';
import type { Init } from '../../protocol/types.ts';
import { withTopicNames } from '../consumer/describe.ts';
import { groupOfType, missingGroup } from '../lookup.ts';
import type { GroupContext } from '../types.ts';
import { assignorName } from './assignor.ts';
import { listOf } from './records.ts';
import type { ServedShareGroup } from './served-share-group.ts';

export function describeShareGroup(context: GroupContext, groupId: string): Init<DescribedGroup> {
  const served = groupOfType<ServedShareGroup>(context, 'share', groupId);
  if (served?.isRecorded !== true) return { groupId, ...missingGroup(context, 'share', groupId) };
  const { state, head, members } = served.group;
  return {
    groupId,
    groupState: state,
    groupEpoch: head.epoch,
    assignmentEpoch: head.assignmentEpoch,
    assignorName,
    members: Array.from(members.values(), ({ id, rackId, epoch, clientId, clientHost, topics, assigned }) => ({
      memberId: id,
      rackId,
      memberEpoch: epoch,
      clientId,
      clientHost,
      subscribedTopicNames: topics,
      assignment: { topicPartitions: withTopicNames(listOf(assigned), context.topics) },
    })),
  };
}

/** The partitions in which a group has state. A missing group has none. */
export function sharePartitions(context: GroupContext, groupId: string): ShareGroupReplies['sharePartitions'] {
  const initialized = groupOfType<ServedShareGroup>(context, 'share', groupId)?.group.head.partitions.initialized;
  return [...(initialized?.values() ?? [])].filter(({ topicId }) => context.topics.nameOf(topicId) !== null);
}
