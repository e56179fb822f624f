import type { DescribedGroup, Member, Subtopology } from '../../protocol/generated/streams-group-describe-response.js';
import { descriptionStatus, type StreamsDescribeCall } from '../../protocol/streams-calls.ts';
import type { Waiter } from '../../protocol/topic-machine.ts';
import type { Init } from '../../protocol/types.ts';
import { groupOfType, missingGroup } from '../lookup.ts';
import type { GroupContext } from '../types.ts';
import { readDescription } from './descriptions.ts';
import type { Layout } from './layout.ts';
import type { StreamsMember } from './member.ts';
import { pairsOf } from './records.ts';
import type { ServedStreamsGroup } from './served-streams-group.ts';
import type { StreamsGroup } from './streams-group.ts';
import { compareTexts, listsOf, type StreamsTask, taskOf, toTaskIds } from './tasks.ts';
import { TopicView } from './topic-view.ts';
import type { TopicInfo, Topology } from './topology.ts';

export function describeStreamsGroups(context: GroupContext, call: StreamsDescribeCall, waiter: Waiter): void {
  const described = call.groupIds.map((groupId): Init<DescribedGroup> => {
    const served = groupOfType<ServedStreamsGroup>(context, 'streams', groupId);
    const topology = served?.isRecorded === true ? served.group.topology : null;
    if (served === undefined || topology === null) return { groupId, ...missingGroup(context, 'streams', groupId) };
    const { group } = served;
    // After a coordinator failover, no heartbeat may have built the view yet.
    served.view ??= TopicView.of(topology, context.topics, null);
    return {
      groupId,
      groupState: group.state,
      groupEpoch: group.head.epoch,
      assignmentEpoch: group.targetEpoch.epoch,
      assignorName: 'sticky',
      topology: { epoch: topology.epoch, subtopologies: describeParts(topology, served.view.layout) },
      members: Array.from(group.members.values(), (member) => describeMember(group, member)),
      ...(call.withDescription ? descriptionOf(topology) : {}),
    };
  });
  context.respond(waiter, 'streamsDescribe', described);
}

function descriptionOf({ description }: Topology): Init<DescribedGroup> {
  if (description === null) return { topologyDescriptionStatus: descriptionStatus.notStored };
  return { topologyDescriptionStatus: descriptionStatus.available, topologyDescription: readDescription(description) };
}

/** Internal topics have their real numbers of partitions once they exist. */
function describeParts({ subtopologies }: Topology, layout: Layout): Init<Subtopology>[] {
  const decided = layout.kind === 'ready' ? layout.partitions : null;
  const sized = (topics: readonly TopicInfo[]) =>
    topics
      .map((topic) => ({ ...topic, partitions: decided?.get(topic.name) ?? topic.partitions }))
      .sort((one, other) => compareTexts(one.name, other.name));
  return subtopologies
    .map((part) => ({
      subtopologyId: part.subtopologyId,
      sourceTopics: part.sourceTopics.toSorted(),
      repartitionSinkTopics: part.repartitionSinkTopics.toSorted(),
      repartitionSourceTopics: sized(part.repartitionSourceTopics),
      stateChangelogTopics: sized(part.stateChangelogTopics),
    }))
    .sort((one, other) => compareTexts(one.subtopologyId, other.subtopologyId));
}

function describeMember(group: StreamsGroup, member: StreamsMember): Init<Member> {
  const { id, instanceId, rackId, clientId, clientHost, topologyEpoch, processId } = member;
  const { offsets, endOffsets } = group.reportOf(id);
  return {
    memberId: id,
    memberEpoch: member.epoch,
    instanceId,
    rackId,
    clientId,
    clientHost,
    topologyEpoch,
    processId,
    userEndpoint: member.endpoint,
    clientTags: pairsOf(member.tags),
    taskOffsets: listOffsets(offsets),
    taskEndOffsets: listOffsets(endOffsets),
    assignment: listsOf(member.assigned),
    targetAssignment: listsOf(group.targetOf(id)),
  };
}

function listOffsets(offsets: ReadonlyMap<StreamsTask, bigint>) {
  return toTaskIds(offsets.keys()).flatMap(({ subtopologyId, partitions }) =>
    partitions.map((partition) => ({
      subtopologyId,
      partition,
      offset: offsets.get(taskOf(subtopologyId, partition))!,
    })),
  );
}
