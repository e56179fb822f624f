/**
 * Descriptions of topologies (KIP-1331). Apache Kafka hands them to a plugin. Here a description is part of the record
 * of its topology, so it moves with the coordinator and ends with the group.
 */
import { backoffDelayMs } from '../../base/backoff.ts';
import { errorCode } from '../../protocol/errors.ts';
import {
  decodeStreamsGroupTopologyDescriptionUpdateRequest,
  encodeStreamsGroupTopologyDescriptionUpdateRequest,
  type TopologyDescription,
} from '../../protocol/generated/streams-group-topology-description-update-request.js';
import { Reader } from '../../protocol/reader.ts';
import { nodeType, type StreamsDescriptionCall } from '../../protocol/streams-calls.ts';
import type { Waiter } from '../../protocol/topic-machine.ts';
import { Writer } from '../../protocol/writer.ts';
import { claimedMember } from '../consumer/membership.ts';
import { groupError, isRejection, type Rejection } from '../consumer/rejection.ts';
import { decide } from '../decisions.ts';
import { groupOfType, missingGroup } from '../lookup.ts';
import type { GroupContext } from '../types.ts';
import { streamsLimits } from './limits.ts';
import { emptyFieldError, invalidRequest, lengthError } from './request-checks.ts';
import type { ServedStreamsGroup } from './served-streams-group.ts';

/** Whether the member whose heartbeat is being handled should send a description. One member at a time is asked. */
export function asksForDescription({ now }: GroupContext, served: ServedStreamsGroup): boolean {
  if (served.group.topology?.description !== null || now.monotonicMs < served.descriptionDueMs) return false;
  const { descriptionPauseMs: firstMs, longestDescriptionPauseMs: maxMs } = streamsLimits;
  served.descriptionDueMs = now.monotonicMs + backoffDelayMs(firstMs, maxMs, served.descriptionRequests);
  served.descriptionRequests += 1;
  return true;
}

export function readDescription(bytes: Uint8Array): TopologyDescription {
  return decodeStreamsGroupTopologyDescriptionUpdateRequest(new Reader(bytes), 0).topologyDescription;
}

/** StreamsGroupTopologyDescriptionUpdate: a member sends the description. */
export function updateDescription(context: GroupContext, { request }: StreamsDescriptionCall, waiter: Waiter) {
  const { groupId, memberId } = request;
  const respond = (reply: Partial<Rejection>): void => context.respond(waiter, 'streamsDescription', reply);
  const fault = emptyFieldError({ MemberId: memberId, GroupId: groupId }) ?? lengthError(request);
  if (fault !== null) return respond(invalidRequest(fault));
  const served = groupOfType<ServedStreamsGroup>(context, 'streams', groupId);
  if (served === undefined) return respond(missingGroup(context, 'streams', groupId));
  decide(context, served, {
    run: () => {
      const refused = storeDescription(served, request);
      if (refused === null) return () => respond({});
      respond(refused);
      return null;
    },
    refuse: (code) => respond({ errorCode: code }),
  });
}

function storeDescription(served: ServedStreamsGroup, request: StreamsDescriptionCall['request']): Rejection | null {
  const { topologyEpoch, topologyDescription } = request;
  const member = claimedMember(served, request.memberId, null);
  if (isRejection(member)) return member;
  const { topology } = served.group;
  if (topology?.epoch !== topologyEpoch) {
    const current = topology?.epoch ?? -1;
    return invalidRequest(
      `Topology epoch ${topologyEpoch} does not match the group's current topology epoch ${current}.`,
    );
  }
  const fault = descriptionError(topologyDescription);
  if (fault !== null) return invalidRequest(fault);
  const writer = new Writer();
  encodeStreamsGroupTopologyDescriptionUpdateRequest(writer, { topologyDescription }, 0);
  if (writer.sizeBytes > streamsLimits.descriptionBytes) {
    const reason = `The description has ${writer.sizeBytes} bytes, but the limit is ${streamsLimits.descriptionBytes}.`;
    return groupError(errorCode.STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED, reason);
  }
  served.record('topology', { ...topology, description: new Uint8Array(writer.toBytes()) });
  return null;
}

function descriptionError({ subtopologies, globalStores }: TopologyDescription): string | null {
  const known: readonly number[] = Object.values(nodeType);
  const unknown = subtopologies.flatMap(({ nodes }) => nodes).find((node) => !known.includes(node.nodeType));
  if (unknown !== undefined) return `Unknown topology node type: ${unknown.nodeType}`;
  const arePairs = globalStores.every(
    ({ source, processor }) => source.nodeType === nodeType.source && processor.nodeType === nodeType.processor,
  );
  return arePairs ? null : 'Global store must be composed of a source and a processor node.';
}
