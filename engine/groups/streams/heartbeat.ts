import { errorCode } from '../../protocol/errors.ts';
import type { StreamsHeartbeatCall, StreamsReplies } from '../../protocol/streams-calls.ts';
import type { Waiter } from '../../protocol/topic-machine.ts';
import { nameOf, restartingEpoch } from '../consumer/member.ts';
import { claimedMember } from '../consumer/membership.ts';
import { groupError, isRejection, type Rejection } from '../consumer/rejection.ts';
import { decide } from '../decisions.ts';
import { groupOfType, missingGroup, serveGroup } from '../lookup.ts';
import type { Cause } from '../rebalances.ts';
import { replaceEmptyClassic } from '../replace-classic.ts';
import type { GroupContext } from '../types.ts';
import { writeEpoch } from './epochs.ts';
import { isSameMetadata, isSameToAssignors, type StreamsMember } from './member.ts';
import { findMember, storeOffsetReport, withRequest } from './membership.ts';
import { heartbeatError, invalidRequest, ownedBy, ownedTasksError } from './request-checks.ts';
import { responseOf } from './response.ts';
import { ServedStreamsGroup } from './served-streams-group.ts';
import { removeMember, renewSession } from './sessions.ts';
import { assignmentConfigs, type StreamsSettings, settingsOf } from './settings.ts';
import { advanceMember } from './steps.ts';
import { beginInitialDelay, updateTargets } from './targets.ts';
import { isSameMap, noTasks } from './tasks.ts';
import { TopicView } from './topic-view.ts';
import { isSameTopology, withoutUnknownFields } from './topology.ts';

type Reply = StreamsReplies['streamsHeartbeat'];

/** StreamsGroupHeartbeat: a member joins, renews its session, reconciles its tasks or leaves. */
export function streamsHeartbeat(context: GroupContext, call: StreamsHeartbeatCall, waiter: Waiter) {
  const { groupId, memberEpoch } = call.request;
  const respond = (reply: Reply): void => context.respond(waiter, 'streamsHeartbeat', reply);
  const refuse = (refused: Partial<Rejection>): null => {
    respond({ response: { ...refused, status: [] } });
    return null;
  };
  const served =
    heartbeatError(call.request, call.caller.clientId) ??
    (memberEpoch < 0
      ? (groupOfType<ServedStreamsGroup>(context, 'streams', groupId) ?? missingGroup(context, 'streams', groupId))
      : serveGroup(
          context,
          'streams',
          groupId,
          memberEpoch === 0,
          () => new ServedStreamsGroup(groupId, context.usage),
        ));
  if (isRejection(served)) return void refuse(served);
  decide(context, served, {
    run: () => {
      if (memberEpoch < 0) return leave(context, served, call, respond, refuse);
      const reply = replaceEmptyClassic(context, served) ?? processHeartbeat(context, served, call);
      return isRejection(reply) ? refuse(reply) : () => respond(reply);
    },
    refuse: (code) => refuse({ errorCode: code }),
  });
}

function processHeartbeat(
  context: GroupContext,
  served: ServedStreamsGroup,
  call: StreamsHeartbeatCall,
): Reply | Rejection {
  const { group } = served;
  const { request } = call;
  const settings = settingsOf(context, group.id);
  const [isNew, wasEmpty] = [group.topology === null, group.members.size === 0];
  const isRestart = request.memberEpoch === 0 && group.memberOfInstance(request.instanceId ?? '') !== undefined;
  const before = findMember(context, served, request, settings.maxSize);
  if (isRejection(before)) return before;
  const memberCause = updateMember(served, before, call);
  const view = updateView(context, served, call);
  if (isRejection(view)) return view;
  storeOffsetReport(context, group, call);
  updateEpoch(context, served, settings, view, memberCause);
  if (wasEmpty) {
    served.shutdownBy = null;
    beginInitialDelay(context, served, settings.initialRebalanceDelayMs);
  }
  const delay = updateTargets(context, served, settings);
  const member = advanceMember(context, served, settings, group.members.get(before.id)!, ownedBy(request));
  if (isRejection(member)) return member;
  renewSession(context, served, member.id, settings);
  if (request.shutdownApplication) served.shutdownBy ??= member.id;
  const reply = responseOf(context, served, call, { before, member, settings, view, delay, isNew });
  // The group of a single static member never becomes empty, so the shutdown request is cleared here. Otherwise it
  // would stop every restart.
  if (isRestart && group.members.size === 1) served.shutdownBy = null;
  return reply;
}

/** Records the member's metadata. Returns a cause if the change requires a new group epoch. */
function updateMember(served: ServedStreamsGroup, before: StreamsMember, call: StreamsHeartbeatCall): Cause | null {
  const member = withRequest(before, call);
  if (isSameMetadata(before, member)) return null;
  const [name, isJoining] = [nameOf(member), !served.group.members.has(member.id)];
  served.record('member', member, member.id);
  if (isJoining) return { reason: `${name} joined`, joined: [name] };
  // Restarting a static member must not move any tasks.
  if (call.request.instanceId !== null && isSameToAssignors(before, member)) return null;
  return { reason: `${name} changed its settings` };
}

/** The first member supplies the topology. Later members must have the same topology or an older topology epoch. */
function updateView(
  context: GroupContext,
  served: ServedStreamsGroup,
  call: StreamsHeartbeatCall,
): TopicView | Rejection {
  const { group } = served;
  const { topology } = call.request;
  if (topology !== null) {
    const told = {
      epoch: topology.epoch,
      subtopologies: withoutUnknownFields(topology.subtopologies),
      description: null,
    };
    if (group.topology === null) served.record('topology', told);
    else if (told.epoch >= group.topology.epoch && !isSameTopology(told, group.topology))
      return invalidRequest('Topology updates are not supported yet.');
  }
  if (group.topology === null)
    return groupError(errorCode.FENCED_MEMBER_EPOCH, 'The group has no topology. Join again.');
  served.view = TopicView.of(group.topology, context.topics, served.view);
  const { layout } = served.view;
  if (layout.kind === 'invalid') return groupError(errorCode.STREAMS_INVALID_TOPOLOGY, layout.reason);
  return (layout.kind === 'ready' ? ownedTasksError(ownedBy(call.request), layout) : null) ?? served.view;
}

function updateEpoch(
  context: GroupContext,
  served: ServedStreamsGroup,
  settings: StreamsSettings,
  { hash: metadataHash, layout }: TopicView,
  memberCause: Cause | null,
): void {
  const { head, topology } = served.group;
  const validatedTopologyEpoch = layout.kind === 'ready' ? topology!.epoch : -1;
  const configs = assignmentConfigs(settings);
  let cause = memberCause;
  if (metadataHash !== head.metadataHash || validatedTopologyEpoch !== head.validatedTopologyEpoch)
    cause ??= { reason: 'its topics have changed' };
  if (!isSameMap(configs, head.configs)) cause ??= { reason: 'its configuration has changed' };
  if (cause !== null) writeEpoch(context, served, cause, { metadataHash, validatedTopologyEpoch, configs });
}

/** Handles a member that leaves permanently, or a static member that leaves temporarily to restart. */
function leave(
  context: GroupContext,
  served: ServedStreamsGroup,
  { request }: StreamsHeartbeatCall,
  respond: (reply: Reply) => void,
  refuse: (refused: Rejection) => null,
): (() => void) | null {
  const { memberId, instanceId, memberEpoch } = request;
  // The shutdown request counts even if its member has just been removed.
  if (request.shutdownApplication) served.shutdownBy ??= memberId;
  const member = claimedMember(served, memberId, instanceId);
  if (isRejection(member)) return refuse(member);
  const reply = { response: { memberId, memberEpoch, status: [] } };
  if (memberEpoch === restartingEpoch) {
    // The member keeps its tasks until its session expires. Their assignment epoch becomes 0, so that the restarted
    // process can commit offsets for them in any epoch.
    const since = new Map(
      member.since.keys().flatMap((task) => (member.revoking.has(task) ? [] : [[task, 0] as const])),
    );
    served.record('current', { ...member, epoch: restartingEpoch, revoking: noTasks, since }, memberId);
    return () => respond(reply);
  }
  const name = nameOf(member);
  const ended = removeMember(context, served, memberId, { reason: `${name} left`, left: [name] });
  return () => {
    ended();
    respond(reply);
  };
}
