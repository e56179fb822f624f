import type {
  DescribedGroup,
  Member,
  TopicPartitions,
} from '../../protocol/generated/consumer-group-describe-response.js';
import type { Waiter } from '../../protocol/topic-machine.ts';
import type { Init } from '../../protocol/types.ts';
import { groupOfType, missingGroup } from '../lookup.ts';
import type { GroupContext } from '../types.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { GroupTopics } from './group-topics.ts';
import type { ConsumerMember } from './member.ts';
import { listOwned, unionOf } from './partition-sets.ts';
import type { ServedGroup } from './served-group.ts';
import { preferredAssignor, targetOf } from './targets.ts';

const memberType = { classic: 0, consumer: 1 } as const;

export function describeConsumerGroups(context: GroupContext, groupIds: readonly string[], waiter: Waiter): void {
  const described = groupIds.map((groupId): Init<DescribedGroup> => {
    const served = groupOfType<ServedGroup>(context, 'consumer', groupId);
    if (served?.isRecorded === true) return describe(context, served.group);
    return { groupId, ...missingGroup(context, 'consumer', groupId) };
  });
  context.respond(waiter, 'consumerDescribe', described);
}

function describe(context: GroupContext, group: ConsumerGroup): Init<DescribedGroup> {
  return {
    groupId: group.id,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: preferredAssignor(context, group),
    members: Array.from(group.members.values(), (member) => describeMember(group, member, context.topics)),
  };
}

function describeMember(group: ConsumerGroup, member: ConsumerMember, topics: GroupTopics): Init<Member> {
  const { id, instanceId, rackId, epoch, clientId, clientHost, assigned, revoking, classic } = member;
  const target = Array.from(targetOf(group, id), ([topicId, partitions]) => ({ topicId, partitions }));
  return {
    memberId: id,
    instanceId,
    rackId,
    memberEpoch: epoch,
    clientId,
    clientHost,
    subscribedTopicNames: member.topics,
    subscribedTopicRegex: member.pattern,
    // A member still owns partitions that are pending revocation.
    assignment: { topicPartitions: withTopicNames(listOwned(unionOf(assigned, revoking)), topics) },
    targetAssignment: { topicPartitions: withTopicNames(target, topics) },
    memberType: classic === null ? memberType.consumer : memberType.classic,
  };
}

/** Deleted topics are left out. */
export function withTopicNames(
  listed: readonly { readonly topicId: string; readonly partitions: readonly number[] }[],
  topics: GroupTopics,
): Init<TopicPartitions>[] {
  return listed.flatMap(({ topicId, partitions }) => {
    const topicName = topics.nameOf(topicId);
    return topicName === null ? [] : [{ topicId, topicName, partitions }];
  });
}
