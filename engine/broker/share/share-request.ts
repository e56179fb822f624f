import type { TopicId } from '../../base/brands.ts';
import { partitionKey } from '../../base/partition-key.ts';
import { truncateErrorMessage } from '../../protocol/dead-letter-headers.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import type { AcknowledgementBatch } from '../../protocol/generated/share-acknowledge-request.js';
import {
  type Acknowledgement,
  acknowledgeType,
  type ShareOutcome,
  type SharePartitionRequest,
  succeeded,
} from '../../protocol/share-calls.ts';
import type { AclOperation } from '../../security/acl-codes.ts';
import { servesShareGroups, shareGroupIdError } from '../group-protocols.ts';
import { LeaderHints } from '../leader-hints.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { askShareOwners, itemOf, type Located, locateSharePartition } from './share-owners.ts';
import { type MemberSession, type PartitionById, shareEpoch } from './share-sessions.ts';

/** The length of a UUID as text. */
const maxMemberIdLength = 36;
const renewalsSince = 2;

/** What ShareFetch and ShareAcknowledge have in common. */
export interface ShareRequest {
  readonly groupId: string | null;
  readonly memberId: string | null;
  readonly shareSessionEpoch: number;
  readonly isRenewAck: boolean;
  readonly topics: readonly {
    readonly topicId: TopicId;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      readonly acknowledgementBatches: readonly AcknowledgementBatch[];
    }[];
  }[];
}

export function shareError(code: number, message = errorMessage(code)): ShareOutcome {
  return { errorCode: code, errorMessage: message };
}

/** Returns the error if the client may not access the group, or null. */
export function groupError(
  { groupId }: ShareRequest,
  context: Request,
  services: BrokerServices,
  operation: AclOperation = 'Read',
): ShareOutcome | null {
  if (!servesShareGroups(services)) return { errorCode: errorCode.UNSUPPORTED_VERSION, errorMessage: null };
  if (groupId === null) return shareError(errorCode.INVALID_REQUEST, 'Invalid group id in the request.');
  if (!context.access.allows(operation, 'Group', groupId)) return shareError(errorCode.GROUP_AUTHORIZATION_FAILED);
  const fault = shareGroupIdError(groupId);
  return fault === null ? null : shareError(errorCode.INVALID_REQUEST, fault);
}

export function memberError({ memberId }: ShareRequest): ShareOutcome | null {
  const isValid = memberId !== null && memberId.length > 0 && memberId.length <= maxMemberIdLength;
  return isValid ? null : shareError(errorCode.INVALID_REQUEST, 'Invalid member id in the request.');
}

/** The session that a request continues or closes. */
export function continueSession(request: ShareRequest, { shares }: BrokerServices): MemberSession | ShareOutcome {
  const session = shares.sessions.get(request.groupId!, request.memberId!);
  if (session === undefined) return shareError(errorCode.SHARE_SESSION_NOT_FOUND);
  if (request.shareSessionEpoch === shareEpoch.close) return session;
  if (request.shareSessionEpoch !== session.nextEpoch) return shareError(errorCode.INVALID_SHARE_SESSION_EPOCH);
  session.advance();
  return session;
}

/** The result of a partition's acknowledgements. */
export interface Acknowledged extends PartitionById {
  readonly batches: readonly Acknowledgement[];
  outcome: ShareOutcome;
}

/** The partitions of a request, each once. If one is named twice, the last entry counts. */
export function namedPartitions({ topics }: ShareRequest): Map<string, Acknowledged> {
  const named = new Map<string, Acknowledged>();
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex: partition, acknowledgementBatches } of partitions) {
      const batches = acknowledgementBatches.map(
        ({ firstOffset, lastOffset, acknowledgeTypes, errorMessage: text, isUncounted }) => ({
          firstOffset: Number(firstOffset),
          lastOffset: Number(lastOffset),
          types: acknowledgeTypes,
          ...(text ? { errorMessage: truncateErrorMessage(text) } : {}),
          ...(isUncounted ? { isUncounted } : {}),
        }),
      );
      named.set(partitionKey(topicId, partition), { topicId, partition, batches, outcome: succeeded });
    }
  }
  return named;
}

/** Sends the acknowledgements to the owning shards, and sets each outcome. Calls `done` when they are stored. */
export function acknowledge(
  request: ShareRequest,
  context: Request,
  services: BrokerServices,
  named: Iterable<Acknowledged>,
  done: () => void,
): void {
  const { access, version } = context;
  const highestType = version >= renewalsSince && request.isRenewAck ? acknowledgeType.renew : acknowledgeType.reject;
  const placed: Located<Acknowledged>[] = [];
  for (const about of named) {
    const place = locateSharePartition(services, about, access);
    const isInvalid = place !== errorCode.UNKNOWN_TOPIC_ID && !areWellFormed(about.batches, highestType);
    if (isInvalid) about.outcome = { errorCode: errorCode.INVALID_REQUEST, errorMessage: null };
    else if (typeof place === 'number') about.outcome = { errorCode: place, errorMessage: null };
    else if (about.batches.length > 0) placed.push({ place, about });
  }
  const query = (some: readonly Located<Acknowledged>[]): SharePartitionRequest & { step: 'acknowledge' } => {
    const items = some.map((one) => ({ ...itemOf(one), batches: one.about.batches }));
    return { kind: 'share', step: 'acknowledge', groupId: request.groupId!, memberId: request.memberId!, items };
  };
  const onResponse = (about: Acknowledged, outcome: ShareOutcome | undefined): void => {
    about.outcome = outcome ?? shareError(errorCode.REQUEST_TIMED_OUT);
  };
  askShareOwners(services, placed, query, onResponse, done);
}

function areWellFormed(batches: readonly Acknowledgement[], highestType: number): boolean {
  let lastBefore = -1;
  for (const { firstOffset, lastOffset, types } of batches) {
    if (firstOffset > lastOffset || firstOffset < lastBefore) return false;
    if (types.length !== 1 && types.length !== lastOffset - firstOffset + 1) return false;
    if (types.some((type) => type < 0 || type > highestType)) return false;
    lastBefore = lastOffset;
  }
  return true;
}

/** The topics and partitions of a response, and the addresses of the leaders that it names (KIP-951). */
export class ShareResponse<Partition> {
  private readonly topics = new Map<TopicId, Partition[]>();
  private readonly hints: LeaderHints;

  constructor(context: Request, services: BrokerServices) {
    this.hints = new LeaderHints(services, context.identity.listenerName);
  }

  add(topicId: TopicId, partition: Partition): void {
    const known = this.topics.get(topicId);
    if (known === undefined) this.topics.set(topicId, [partition]);
    else known.push(partition);
  }

  /** The field `currentLeader`, which is all zeros unless the client asked the wrong broker. */
  leaderOf({ topicId, partition }: PartitionById, code: number): { leaderId: number; leaderEpoch: number } {
    if (code !== errorCode.NOT_LEADER_OR_FOLLOWER) return { leaderId: 0, leaderEpoch: 0 };
    const { id, epoch } = this.hints.leaderOfId(topicId, partition);
    return { leaderId: id, leaderEpoch: epoch };
  }

  response(acquisitionLockTimeoutMs: number, throttleTimeMs = 0) {
    const responses = Array.from(this.topics, ([topicId, partitions]) => ({ topicId, partitions }));
    return { throttleTimeMs, acquisitionLockTimeoutMs, responses, nodeEndpoints: this.hints.endpoints };
  }
}
