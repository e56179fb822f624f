import { errorCode } from '../../protocol/errors.ts';
import type { DescribedGroup } from '../../protocol/generated/describe-groups-response.js';
import type { Init } from '../../protocol/types.ts';
import { callByPartition, callGroup } from '../ask-groups.ts';
import { operationBits } from '../authorized-operations.ts';
import type { HandlerOf } from '../handler.ts';
import { inOrderOf } from '../repeated-groups.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * DescribeGroups, versions 0 to 6. A missing group is described as dead, from version 6 with GROUP_ID_NOT_FOUND
 * (KIP-1043).
 */
const missingSince = 6;

export const handleDescribeGroups: HandlerOf<'DescribeGroups'> = (request, context, services, respond) => {
  const described = new Map<string, Init<DescribedGroup>>();
  const { groups, includeAuthorizedOperations } = request;
  callByPartition(
    services,
    context,
    new Set(groups),
    (groupIds) => ({ api: 'describeGroups', groupIds }) as const,
    (groupIds, code, reply) => {
      groupIds.forEach((groupId, index) => {
        const group = reply?.[index] ?? { groupId, errorCode: code };
        described.set(groupId, forVersion(group, context, includeAuthorizedOperations));
      });
    },
    () => {
      const responses = inOrderOf(groups, described, bytesOf);
      const [only] = responses;
      if (only === undefined || responses.length > 1 || request.includeRebalances !== true) {
        respond({ groups: responses });
      } else addHistory(only, context, services, (group) => respond({ groups: [group] }));
    },
  );
};

/** Groups of the consumer protocol are not described here, but the response has their past rebalances. */
function addHistory(
  group: Init<DescribedGroup>,
  context: Request,
  services: BrokerServices,
  added: (group: Init<DescribedGroup>) => void,
): void {
  const { groupId = '', errorCode: code = 0 } = group;
  if (code !== 0 && code !== errorCode.GROUP_ID_NOT_FOUND) {
    added(group);
    return;
  }
  callGroup(services, context, groupId, { api: 'describeRebalances', groupId }, (_, rebalances) => {
    added(rebalances === null ? group : { ...group, rebalances });
  });
}

function bytesOf({ members = [] }: Init<DescribedGroup>): number {
  let bytes = 0;
  for (const { memberId = '', clientId = '', memberMetadata, memberAssignment } of members) {
    bytes += memberId.length + clientId.length + (memberMetadata?.length ?? 0) + (memberAssignment?.length ?? 0);
  }
  return bytes;
}

function forVersion(
  group: Init<DescribedGroup>,
  { version, access }: Request,
  withOperations: boolean,
): Init<DescribedGroup> {
  const { groupId = '', errorCode: code = 0 } = group;
  const isMissing = code === errorCode.GROUP_ID_NOT_FOUND;
  if (isMissing && version >= missingSince) {
    return { ...group, errorMessage: group.errorMessage ?? `Group ${groupId} not found.` };
  }
  const told = isMissing ? { ...group, errorCode: 0, errorMessage: null } : group;
  const isTold = told.errorCode === undefined || told.errorCode === 0;
  return withOperations && isTold ? { ...told, authorizedOperations: operationBits(access, 'Group', groupId) } : told;
}
