import { errorCode } from '../../protocol/errors.ts';
import type { ShareAcknowledgeRequest } from '../../protocol/generated/share-acknowledge-request.js';
import type { PartitionData, ShareAcknowledgeResponse } from '../../protocol/generated/share-acknowledge-response.js';
import type { ShareQuestion } from '../../protocol/share-calls.ts';
import { progressField, type ShareProgress } from '../../protocol/share-progress.ts';
import type { Init } from '../../protocol/types.ts';
import type { Respond } from '../answer.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { askShareOwners, endSession, itemOf, type Placed, sharePlace } from '../share/share-owners.ts';
import {
  acknowledge,
  continueSession,
  groupRefusal,
  memberRefusal,
  namedPartitions,
  refusal,
  ShareAnswer,
} from '../share/share-request.ts';
import { MemberSession, type PartitionById, shareEpoch } from '../share/share-sessions.ts';

/**
 * ShareAcknowledge, versions 1 and 2 (KIP-932). Version 2 renews locks (KIP-1222). The answer waits until the
 * acknowledgements are stored. With the tagged field of engine/protocol/share-progress.ts it only describes partitions.
 */
export const handleShareAcknowledge: HandlerOf<'ShareAcknowledge'> = (request, context, services, respond) => {
  if (progressField.isAsked(request.unknownTaggedFields)) {
    describe(request, context, services, respond);
    return;
  }
  const isOpening = request.shareSessionEpoch === shareEpoch.open;
  const session =
    groupRefusal(request, context, services) ??
    memberRefusal(request) ??
    (isOpening ? refusal(errorCode.INVALID_SHARE_SESSION_EPOCH) : continueSession(request, services));
  if (!(session instanceof MemberSession)) {
    respond(session);
    return;
  }
  const named = [...namedPartitions(request).values()];
  const answer = (): void => {
    const made = new ShareAnswer<Init<PartitionData>>(context, services);
    for (const about of named) {
      const currentLeader = made.leaderOf(about, about.outcome.errorCode);
      made.add(about.topicId, { partitionIndex: about.partition, ...about.outcome, currentLeader });
    }
    respond(made.response(services.shares.lockMsOf(session.groupId)));
  };
  const isClosing = request.shareSessionEpoch === shareEpoch.close;
  acknowledge(request, context, services, named, isClosing ? () => endSession(services, session, answer) : answer);
};

function describe(
  request: ShareAcknowledgeRequest,
  context: Request,
  services: BrokerServices,
  respond: Respond<ShareAcknowledgeResponse>,
): void {
  const refused = groupRefusal(request, context, services, 'Describe');
  if (refused !== null) {
    respond(refused);
    return;
  }
  const groupId = request.groupId!;
  const made = new ShareAnswer<Init<PartitionData>>(context, services);
  const add = (about: PartitionById, code: number, progress: ShareProgress | null = null): void => {
    const told = { partitionIndex: about.partition, errorCode: code, currentLeader: made.leaderOf(about, code) };
    made.add(about.topicId, { ...told, unknownTaggedFields: progress === null ? [] : progressField.write(progress) });
  };
  const placed: Placed<PartitionById>[] = [];
  for (const about of namedPartitions(request).values()) {
    const place = sharePlace(services, about, context.access, 'Describe');
    if (typeof place === 'number') add(about, place);
    else placed.push({ place, about });
  }
  askShareOwners<PartitionById, ShareProgress | null>(
    services,
    placed,
    (some): ShareQuestion => ({ kind: 'share', step: 'progress', groupId, memberId: '', items: some.map(itemOf) }),
    (about, progress) => add(about, progress === undefined ? errorCode.REQUEST_TIMED_OUT : 0, progress),
    () => respond(made.response(services.shares.lockMsOf(groupId))),
  );
}
