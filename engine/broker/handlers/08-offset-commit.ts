import { type TopicId, type TopicRow, zeroUuid } from '../../base/brands.ts';
import { errorCode } from '../../protocol/errors.ts';
import type {
  OffsetCommitRequest,
  OffsetCommitRequestPartition,
  OffsetCommitRequestTopic,
} from '../../protocol/generated/offset-commit-request.js';
import type {
  OffsetCommitResponse,
  OffsetCommitResponsePartition,
  OffsetCommitResponseTopic,
} from '../../protocol/generated/offset-commit-response.js';
import type { GroupReplies } from '../../protocol/group-calls.ts';
import type { MachineProducer } from '../../protocol/topic-machine.ts';
import type { Init } from '../../protocol/types.ts';
import { callGroup } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * OffsetCommit, versions 2 to 10. Topics by id from version 10 (KIP-848). A partition that does not exist is refused,
 * and the others are committed. A member, generation or group error is repeated for each partition.
 */
const topicIdsSince = 10;

/** A topic of the request, with the offsets to commit and the results to return. */
interface ResolvedTopic {
  readonly asked: OffsetCommitRequestTopic;
  readonly name: string;
  readonly topicId: TopicId;
  readonly known: OffsetCommitRequestPartition[];
  readonly responded: Init<OffsetCommitResponsePartition>[];
}

export const handleOffsetCommit: HandlerOf<'OffsetCommit'> = (request, context, services, respond) => {
  commitOffsets(request, { version: context.version }, context, services, respond);
};

/** `version` is OffsetCommit's, whichever API was called. With `producer` the offsets belong to its open transaction. */
export function commitOffsets(
  request: OffsetCommitRequest,
  { version, producer }: { readonly version: number; readonly producer?: MachineProducer },
  context: Request,
  services: BrokerServices,
  respond: (response: Init<OffsetCommitResponse>) => void,
): void {
  const wanted = request.topics.map((topic) => lookUp(topic, version, services));
  const committed = wanted.filter(({ known }) => known.length > 0);
  const sendResponse = (): void => respond({ topics: wanted.map((one) => responseOf(one, version)) });
  if (committed.length === 0) {
    sendResponse();
    return;
  }
  const topics = committed.map(({ asked, name, topicId, known }) => ({ ...asked, name, topicId, partitions: known }));
  const ofProducer = producer === undefined ? {} : { producer };
  const call = { api: 'offsetCommit', request: { ...request, topics }, version, ...ofProducer } as const;
  callGroup(services, context, request.groupId, call, (code, reply) => {
    committed.forEach((one, index) => {
      for (const response of codesOf(one, code, reply, index)) one.responded.push(response);
    });
    sendResponse();
  });
}

function lookUp(asked: OffsetCommitRequestTopic, version: number, services: BrokerServices): ResolvedTopic {
  const { topics } = services;
  const byId = version >= topicIdsSince;
  const row: TopicRow = byId ? topics.findByIdUuid(asked.topicId) : topics.findByNameString(asked.name);
  const name = row < 0 ? asked.name : topics.nameOf(row);
  const wanted: ResolvedTopic = {
    asked,
    name,
    topicId: row < 0 ? zeroUuid : topics.idOf(row),
    known: [],
    responded: [],
  };
  const missing = byId && row < 0 ? errorCode.UNKNOWN_TOPIC_ID : errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  for (const partition of asked.partitions) {
    const { partitionIndex } = partition;
    if (row >= 0 && topics.partitionRow(row, partitionIndex) >= 0) wanted.known.push(partition);
    else wanted.responded.push({ partitionIndex, errorCode: missing });
  }
  return wanted;
}

function codesOf(
  { known }: ResolvedTopic,
  code: number,
  reply: GroupReplies['offsetCommit'] | null,
  index: number,
): readonly Init<OffsetCommitResponsePartition>[] {
  if (reply !== null) return reply.topics?.[index]?.partitions ?? [];
  return known.map(({ partitionIndex }) => ({ partitionIndex, errorCode: code }));
}

function responseOf({ asked, responded }: ResolvedTopic, version: number): Init<OffsetCommitResponseTopic> {
  const { name, topicId } = asked;
  return version >= topicIdsSince ? { topicId, partitions: responded } : { name, partitions: responded };
}
