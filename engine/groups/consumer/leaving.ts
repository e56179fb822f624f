import { errorCode } from '../../protocol/errors.ts';
import type { ConsumerGroupHeartbeatRequest } from '../../protocol/generated/consumer-group-heartbeat-request.js';
import type { Waiter } from '../../protocol/topic-machine.ts';
import { cancelTimers, decide } from '../decisions.ts';
import { groupOfType, missingGroup } from '../lookup.ts';
import type { Cause } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import { writeDowngrade } from './downgrade.ts';
import { writeEpoch } from './epochs.ts';
import { type ConsumerMember, nameOf, restartingEpoch } from './member.ts';
import { claimedMember } from './membership.ts';
import { metadataHash } from './metadata-hash.ts';
import { noPartitions } from './partition-sets.ts';
import { isRejection } from './rejection.ts';
import { writeRemoval } from './removal.ts';
import type { ServedGroup } from './served-group.ts';

/** Handles a member that leaves permanently, or a static member that leaves temporarily to restart. */
export function leave(context: GroupContext, request: ConsumerGroupHeartbeatRequest, waiter: Waiter): void {
  const { groupId, memberId, instanceId, memberEpoch } = request;
  const refuse = (code: number, reason: string | null): void => {
    context.respond(waiter, 'consumerHeartbeat', { errorCode: code, errorMessage: reason });
  };
  const served = groupOfType<ServedGroup>(context, 'consumer', groupId);
  if (served === undefined) {
    refuse(errorCode.GROUP_ID_NOT_FOUND, missingGroup(context, 'consumer', groupId).errorMessage);
    return;
  }
  decide(context, served, {
    run: () => {
      const member = claimedMember(served, memberId, instanceId);
      if (isRejection(member)) {
        refuse(member.errorCode, member.errorMessage);
        return null;
      }
      const respond = (): void => context.respond(waiter, 'consumerHeartbeat', { memberId, memberEpoch });
      if (instanceId !== null && memberEpoch === restartingEpoch) {
        writeStaticLeave(served, member);
        return respond;
      }
      const name = nameOf(member);
      const ended = removeMembers(context, served, [member], { reason: `${name} left`, left: [name] });
      return () => {
        ended();
        respond();
      };
    },
    refuse: (code) => refuse(code, null),
  });
}

/**
 * The member keeps its partitions until it rejoins or its session expires. Their assignment epoch becomes 0, so that
 * the restarted process can commit offsets for them in any epoch.
 */
function writeStaticLeave(served: ServedGroup, member: ConsumerMember): void {
  const assigned = new Map(
    Array.from(member.assigned, ([topicId, partitions]) => [
      topicId,
      new Map(Array.from(partitions.keys(), (partition) => [partition, 0])),
    ]),
  );
  const value = { ...member, epoch: restartingEpoch, assigned, revoking: noPartitions };
  served.write({ kind: 'current', groupId: served.group.id, of: member.id, value });
}

/**
 * Writes the records that remove members. If all others use the classic protocol, the group becomes a classic one.
 * Returns what to do when the records are committed.
 */
export function removeMembers(
  context: GroupContext,
  served: ServedGroup,
  members: readonly ConsumerMember[],
  cause: Cause,
): () => void {
  if (members.length === 0) return () => {};
  const { group } = served;
  if (writeDowngrade(context, served, members, cause)) return () => {};
  const areAll = members.length === group.members.size;
  const patterns = new Set(members.map(({ pattern }) => pattern ?? ''));
  for (const { id } of members) writeRemoval(served, id);
  for (const pattern of patterns) {
    if (pattern === '' || group.patternUses.of(pattern) > 0) continue;
    served.write({ kind: 'pattern', groupId: group.id, of: pattern, value: null });
  }
  const hash = metadataHash(group.topics.keys(), (name) => context.topics.find(name));
  writeEpoch(context, served, hash, cause);
  // An empty group has no pending assignment, so its next members get partitions immediately.
  if (areAll) {
    served.write({ kind: 'targetEpoch', groupId: group.id, of: '', value: { epoch: group.epoch, atMs: 0 } });
  }
  return () => {
    for (const { id } of members) if (!group.members.has(id)) cancelTimers(context, served, id);
  };
}
