import { zeroUuid } from '../../base/brands.ts';
import { limits } from '../../base/limits.ts';
import { mirrorStateTopic } from '../../base/mirror.ts';
import { partitionColumn } from '../../metadata/columns/layout.ts';
import type { TopicDirectory } from '../../metadata/columns/topic-directory.ts';
import { internalTopics } from '../../metadata/image/states.ts';
import { topicNameProblem } from '../../metadata/topic-names.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { DescribeTopicPartitionsRequest } from '../../protocol/generated/describe-topic-partitions-request.js';
import type {
  Cursor,
  DescribeTopicPartitionsResponse,
  DescribeTopicPartitionsResponseTopic,
} from '../../protocol/generated/describe-topic-partitions-response.js';
import type { Init } from '../../protocol/types.ts';
import type { Access } from '../../security/access.ts';
import { operationBits } from '../authorized-operations.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { SmallestNames } from '../smallest-names.ts';
import { describePartition, Reachability } from '../topic-descriptions.ts';

/**
 * DescribeTopicPartitions, version 0 (KIP-966): topics in the order of their names, with eligible leader replicas. The
 * response has as many partitions as the limit allows (the request's, at most `max.request.partition.size.limit`), then
 * a cursor for the next request. A request without names gets all topics, without an error for those deleted meanwhile.
 */
type Response = Init<DescribeTopicPartitionsResponse>;
type Topic = Init<DescribeTopicPartitionsResponseTopic>;

export const handleDescribeTopicPartitions: HandlerOf<'DescribeTopicPartitions'> = (
  request,
  context,
  services,
  respond,
) => {
  const { cursor } = request;
  const max = services.config().values.number('max.request.partition.size.limit');
  const limit = Math.max(Math.min(max, request.responsePartitionLimit), 1);
  const first = cursor?.topicName ?? '';
  if (cursor !== null && cursor.partitionIndex < 0) respond(errorResponse(request, errorCode.INVALID_REQUEST));
  else if (request.topics.length > 0) respond(describeNamed(request, first, limit, context, services));
  else {
    services.longResponses.prepare(
      context,
      // Each topic has at least one partition (except the cursor's topic, which may have none left).
      () => smallestNames(first, limit + 2, services.topics, context.access),
      (names) => respond(describe(names, cursor, limit, false, context, services)),
      (error) => services.fail(context, error),
    );
  }
};

/** The first `max` topic names, starting at `first`, that the client may see. */
function* smallestNames(
  first: string,
  max: number,
  topics: TopicDirectory,
  access: Access,
): Generator<undefined, readonly string[], undefined> {
  const names = new SmallestNames(max);
  // Listing names is faster than describing topics.
  const atOnce = 2 * limits.describedAtOnce;
  for (let row = 0; row < topics.rowCount; row++) {
    if (topics.isLive(row)) {
      const name = topics.nameOf(row);
      if (name >= first && access.allows('Describe', 'Topic', name)) names.add(name);
    }
    if ((row + 1) % atOnce === 0) yield;
  }
  return names.sorted();
}

function describeNamed(
  request: DescribeTopicPartitionsRequest,
  first: string,
  limit: number,
  context: Request,
  services: BrokerServices,
): Response {
  const { cursor } = request;
  const all = new Set(request.topics.map(({ name }) => name));
  const hidden = [...all].filter((name) => !context.access.allows('Describe', 'Topic', name));
  const asked = all.difference(new Set(hidden));
  if (asked.has('')) return errorResponse(request, errorCode.UNKNOWN_SERVER_ERROR);
  const names = [...asked].filter((name) => name >= first).sort();
  // A cursor whose topic is not in the list of names belongs to another request.
  if (cursor !== null && names[0] !== cursor.topicName) return errorResponse(request, errorCode.INVALID_REQUEST);
  const described = describe(names, cursor, limit, true, context, services);
  // The client must not learn whether these exist.
  const refused = hidden.map((name) => ({ errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED, name, topicId: zeroUuid }));
  return { ...described, topics: [...(described.topics ?? []), ...refused] };
}

function errorResponse(request: DescribeTopicPartitionsRequest, code: number): Response {
  return { topics: request.topics.map(({ name }) => ({ errorCode: code, name })) };
}

function describe(
  names: readonly string[],
  cursor: Init<Cursor> | null,
  limit: number,
  nameMissing: boolean,
  context: Request,
  services: BrokerServices,
): Response {
  const reachability = new Reachability(services.cluster(), context.identity.listenerName);
  const topics: Topic[] = [];
  let left = limit;
  for (const name of names) {
    if (left === 0) return { topics, nextCursor: { topicName: name, partitionIndex: 0 } };
    const row = services.topics.findByNameString(name);
    if (row < 0) {
      if (nameMissing) topics.push(missing(name, context));
      continue;
    }
    const count = services.topics.partitionCountOf(row);
    const from = name === cursor?.topicName ? Math.min(cursor.partitionIndex ?? 0, count) : 0;
    const to = Math.min(count, from + left);
    const partitions = [];
    for (let partition = from; partition < to; partition++) {
      const words = services.partitions.wordsOf(services.topics.partitionRow(row, partition));
      partitions.push({
        ...describePartition(words, partition, reachability, services.partitions),
        // Unlike in Metadata, a partition without a leader is described without an error.
        errorCode: errorCode.NONE,
        eligibleLeaderReplicas: services.partitions.listAt(words[partitionColumn.elr]!),
        lastKnownElr: services.partitions.listAt(words[partitionColumn.lastKnownElr]!),
      });
    }
    topics.push({
      errorCode: errorCode.NONE,
      name,
      topicId: services.topics.idOf(row),
      isInternal: services.topics.isInternal(row) || name === mirrorStateTopic,
      partitions,
      topicAuthorizedOperations: operationBits(context.access, 'Topic', name),
    });
    if (to < count) return { topics, nextCursor: { topicName: name, partitionIndex: to } };
    left -= to - from;
  }
  return { topics, nextCursor: null };
}

function missing(name: string, context: Request): Topic {
  const legal = topicNameProblem(name) === null;
  return {
    errorCode: legal ? errorCode.UNKNOWN_TOPIC_OR_PARTITION : errorCode.INVALID_TOPIC_EXCEPTION,
    name,
    topicId: zeroUuid,
    isInternal: internalTopics.has(name),
    topicAuthorizedOperations: operationBits(context.access, 'Topic', name),
  };
}
