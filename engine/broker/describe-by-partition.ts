import { errorCode } from '../protocol/errors.ts';
import type { DescribedGroup } from '../protocol/generated/consumer-group-describe-response.js';
import type { GroupCall, GroupReplies } from '../protocol/group-calls.ts';
import type { Init } from '../protocol/types.ts';
import { callByPartition } from './ask-groups.ts';
import { operationBits } from './authorized-operations.ts';
import { inOrderOf } from './repeated-groups.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

interface DescribeRequest {
  readonly groupIds: readonly string[];
  readonly includeAuthorizedOperations: boolean;
}

type DescribeCall = Extract<GroupCall, { readonly api: `${string}Describe` }>;
type Described<Call extends DescribeCall> = GroupReplies[Call['api']][number];

/** The typical size of a member's ids and addresses. */
const memberBytes = 200;

/**
 * Describes consumer groups or share groups, which have fields in common. `api` is null if their protocol is disabled.
 */
export function describeByPartition(
  services: BrokerServices,
  context: Request,
  request: DescribeRequest,
  api: 'consumerDescribe' | 'shareDescribe' | null,
  respond: (response: { readonly groups: readonly Init<DescribedGroup>[] }) => void,
): void {
  const callOf = api === null ? null : (groupIds: readonly string[]) => ({ api, groupIds });
  describeWith(services, context, request, { callOf, bytesOf }, respond);
}

/** Describes groups of any type. `bytesOf` estimates a group's size in the response. */
export function describeWith<Call extends DescribeCall>(
  services: BrokerServices,
  context: Request,
  { groupIds, includeAuthorizedOperations }: DescribeRequest,
  kind: { readonly callOf: ((ids: readonly string[]) => Call) | null; bytesOf(group: Described<Call>): number },
  respond: (response: { readonly groups: readonly Described<Call>[] }) => void,
): void {
  if (kind.callOf === null) {
    respond({ groups: groupIds.map((groupId) => ({ groupId, errorCode: errorCode.UNSUPPORTED_VERSION })) });
    return;
  }
  const described = new Map<string, Described<Call>>([['', { groupId: '', errorCode: errorCode.INVALID_GROUP_ID }]]);
  callByPartition(
    services,
    context,
    new Set(groupIds).difference(described),
    kind.callOf,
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
    () => respond({ groups: inOrderOf(groupIds, described, kind.bytesOf) }),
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
