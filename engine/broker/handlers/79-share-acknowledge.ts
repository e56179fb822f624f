import { errorCode } from '../../protocol/errors.ts';
import type { PartitionData } from '../../protocol/generated/share-acknowledge-response.js';
import type { Init } from '../../protocol/types.ts';
import type { HandlerOf } from '../handler.ts';
import { endSession } from '../share/share-owners.ts';
import {
  acknowledge,
  continueSession,
  groupError,
  memberError,
  namedPartitions,
  ShareResponse,
  shareError,
} from '../share/share-request.ts';
import { MemberSession, shareEpoch } from '../share/share-sessions.ts';

/**
 * ShareAcknowledge, versions 1 and 2 (KIP-932). Version 2 renews locks (KIP-1222). The response waits until the
 * acknowledgements are stored.
 */
export const handleShareAcknowledge: HandlerOf<'ShareAcknowledge'> = (request, context, services, respond) => {
  const isOpening = request.shareSessionEpoch === shareEpoch.open;
  const session =
    groupError(request, context, services) ??
    memberError(request) ??
    (isOpening ? shareError(errorCode.INVALID_SHARE_SESSION_EPOCH) : continueSession(request, services));
  if (!(session instanceof MemberSession)) {
    respond(session);
    return;
  }
  const named = [...namedPartitions(request).values()];
  const reply = (): void => {
    const made = new ShareResponse<Init<PartitionData>>(context, services);
    for (const about of named) {
      const currentLeader = made.leaderOf(about, about.outcome.errorCode);
      made.add(about.topicId, { partitionIndex: about.partition, ...about.outcome, currentLeader });
    }
    respond(made.response(services.shares.lockMsOf(session.groupId)));
  };
  const isClosing = request.shareSessionEpoch === shareEpoch.close;
  acknowledge(request, context, services, named, isClosing ? () => endSession(services, session, reply) : reply);
};
