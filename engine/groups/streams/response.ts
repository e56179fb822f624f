import {
  type Status,
  type StreamsHeartbeatCall,
  type StreamsReplies,
  statusCode,
} from '../../protocol/streams-calls.ts';
import type { GroupContext } from '../types.ts';
import { asksForDescription } from './descriptions.ts';
import { isSameEndpoint, type StreamsMember } from './member.ts';
import { ownedBy } from './request-checks.ts';
import type { ServedStreamsGroup } from './served-streams-group.ts';
import type { StreamsSettings } from './settings.ts';
import { eachTask, isSameMap, listsOf } from './tasks.ts';
import type { TopicView } from './topic-view.ts';

/** The result of handling a heartbeat. */
interface Outcome {
  readonly before: StreamsMember;
  readonly member: StreamsMember;
  readonly settings: StreamsSettings;
  readonly view: TopicView;
  /** Why the next target assignment is delayed. */
  readonly delay: string | null;
  /** The heartbeat created the group. */
  readonly isNew: boolean;
}

/** The version of StreamsGroupHeartbeat whose clients know descriptions, and the status for missing tags. */
const descriptionsAndTagsSince = 1;

/** The max length of a member id in a status message, which goes into the responses to all other members. */
const namedIdLength = 1000;

/** The response to a heartbeat. It has tasks and endpoints only if the member does not know them yet. */
export function responseOf(
  context: GroupContext,
  served: ServedStreamsGroup,
  { request, caller }: StreamsHeartbeatCall,
  outcome: Outcome,
): StreamsReplies['streamsHeartbeat'] {
  const { before, member, settings, view, isNew } = outcome;
  const { group } = served;
  const hasOtherTasks = !isSameMap(before.assigned, member.assigned);
  const hasMoved = !isSameEndpoint(before.endpoint, member.endpoint) || (hasOtherTasks && member.endpoint !== null);
  if (hasMoved && !isNew) served.endpointEpoch += 1;
  const knowsEndpoints = request.endpointInformationEpoch === served.endpointEpoch && !hasMoved;
  const isRecent = caller.version >= descriptionsAndTagsSince;
  const mayDescribe = isRecent && settings.keepsDescriptions && member.topologyEpoch === group.topology!.epoch;
  const response = {
    memberId: member.id,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: settings.heartbeatIntervalMs,
    taskOffsetIntervalMs: settings.taskOffsetIntervalMs,
    acceptableRecoveryLag: settings.acceptableRecoveryLag,
    status: [...statusOf(served, outcome, isRecent)],
    ...(hasOtherTasks || lacksTasks(request, member) ? listsOf(member.assigned) : {}),
    topologyDescriptionRequired: mayDescribe && asksForDescription(context, served),
    endpointInformationEpoch: served.endpointEpoch,
    partitionsByUserEndpoint: knowsEndpoints ? null : view.endpointsOf(group.members.values()),
  };
  return { response, missing: view.layout.kind === 'waiting' ? view.layout.missing : [] };
}

/**
 * Whether the member is joining, or claims other tasks than it has, because the response with its assignment was lost.
 */
function lacksTasks(request: StreamsHeartbeatCall['request'], { assigned }: StreamsMember): boolean {
  const owned = ownedBy(request);
  return request.memberEpoch === 0 || (owned !== null && !isSameMap(new Map(eachTask(owned)), assigned));
}

function* statusOf(served: ServedStreamsGroup, outcome: Outcome, isRecent: boolean): Generator<Status> {
  const { member, settings, view, delay } = outcome;
  const { epoch } = served.group.topology!;
  if (member.topologyEpoch < epoch) {
    const statusDetail = `The member's topology epoch ${member.topologyEpoch} is behind the group's topology epoch ${epoch}.`;
    yield { statusCode: statusCode.staleTopology, statusDetail };
  }
  if (delay !== null) yield { statusCode: statusCode.assignmentDelayed, statusDetail: delay };
  if (view.layout.kind === 'waiting') yield view.layout.status;
  if (served.shutdownBy !== null) {
    const statusDetail = `Streams group member ${served.shutdownBy.slice(0, namedIdLength)} encountered a fatal error and requested a shutdown for the entire application.`;
    yield { statusCode: statusCode.shutdownApplication, statusDetail };
  }
  const missing = settings.tags.filter((tag) => !member.tags.has(tag));
  if (isRecent && missing.length > 0) {
    const statusDetail = `Missing required client tags for rack-aware standby assignment: [${missing.join(', ')}]. Configure them via 'client.tag.<tagKey>' in your Streams config.`;
    yield { statusCode: statusCode.missingClientTags, statusDetail };
  }
}
