import { errorCode } from '../protocol/errors.ts';
import type { DescribedGroup } from '../protocol/generated/consumer-group-describe-response.js';
import type { Init } from '../protocol/types.ts';
import { callByPartition } from './ask-groups.ts';
import { operationBits } from './authorized-operations.ts';
import { inOrderOf } from './repeated-groups.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

/** The typical size of a member's ids and addresses. */
const memberBytes = 200;

/**
 * Describes groups of the consumer protocol, or share groups, which have some of the same fields. `api` null: their
 * protocol is switched off.
 */
export function describeByPartition(
  services: BrokerServices,
  context: Request,
  request: { readonly groupIds: readonly string[]; readonly includeAuthorizedOperations: boolean },
  api: 'consumerDescribe' | 'shareDescribe' | null,
  respond: (response: { readonly groups: readonly Init<DescribedGroup>[] }) => void,
): void {
  const { groupIds, includeAuthorizedOperations } = request;
  if (api === null) {
    respond({ groups: groupIds.map((groupId) => ({ groupId, errorCode: errorCode.UNSUPPORTED_VERSION })) });
    return;
  }
  const described = new Map<string, Init<DescribedGroup>>([
    ['', { groupId: '', errorCode: errorCode.INVALID_GROUP_ID }],
  ]);
  callByPartition(
    services,
    context,
    new Set(groupIds).difference(described),
    (ids) => ({ api, groupIds: ids }),
    (ids, code, reply) => {
      for (const [index, groupId] of ids.entries()) {
        const group = reply?.[index] ?? { groupId, errorCode: code };
        const isTold = includeAuthorizedOperations && (group.errorCode ?? 0) === 0;
        described.set(
          groupId,
          isTold ? { ...group, authorizedOperations: operationBits(context.access, 'Group', groupId) } : group,
        );
      }
    },
    () => respond({ groups: inOrderOf(groupIds, described, bytesOf) }),
  );
}

function bytesOf({ members = [] }: Init<DescribedGroup>): number {
  let bytes = 0;
  for (const { subscribedTopicNames = [], assignment, targetAssignment } of members) {
    bytes += memberBytes;
    for (const name of subscribedTopicNames) bytes += name.length;
    for (const { topicPartitions = [] } of [assignment ?? {}, targetAssignment ?? {}]) {
      for (const { topicName = '', partitions = [] } of topicPartitions)
        bytes += topicName.length + 4 * partitions.length;
    }
  }
  return bytes;
}
