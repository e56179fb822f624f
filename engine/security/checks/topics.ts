import { type TopicId, zeroUuid } from '../../base/brands.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import { readerId } from '../../protocol/fetch-reader.ts';
import type { CreatePartitionsRequest } from '../../protocol/generated/create-partitions-request.js';
import type { CreatePartitionsResponse } from '../../protocol/generated/create-partitions-response.js';
import type { CreateTopicsRequest } from '../../protocol/generated/create-topics-request.js';
import type { CreatableTopicResult, CreateTopicsResponse } from '../../protocol/generated/create-topics-response.js';
import type { DeleteRecordsRequest } from '../../protocol/generated/delete-records-request.js';
import type { DeleteRecordsResponse } from '../../protocol/generated/delete-records-response.js';
import type { DeleteTopicsRequest } from '../../protocol/generated/delete-topics-request.js';
import type { DeletableTopicResult, DeleteTopicsResponse } from '../../protocol/generated/delete-topics-response.js';
import type { DescribeProducersRequest } from '../../protocol/generated/describe-producers-request.js';
import type { DescribeProducersResponse } from '../../protocol/generated/describe-producers-response.js';
import type { ListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import type { ListOffsetsResponse } from '../../protocol/generated/list-offsets-response.js';
import type { OffsetForLeaderEpochRequest } from '../../protocol/generated/offset-for-leader-epoch-request.js';
import type { OffsetForLeaderEpochResponse } from '../../protocol/generated/offset-for-leader-epoch-response.js';
import type { Init } from '../../protocol/types.ts';
import { clusterName } from '../acl-codes.ts';
import { type Check, type CheckContext, eachTopic, splitByAccess } from './check.ts';
import { deadLetterError, mayNameDeadLetterTopic } from './retry-topics.ts';

const refused = errorCode.TOPIC_AUTHORIZATION_FAILED;
const authorizationFailedMessage = 'Authorization failed.';

const describeOffsets: Check<ListOffsetsRequest, ListOffsetsResponse> = eachTopic(
  'Describe',
  ({ name }) => name,
  ({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: refused })),
  }),
);

/** Brokers compare their replicas, and their principal may have nothing but ClusterAction. */
export const checkListOffsets: typeof describeOffsets = (request, context) =>
  (request.replicaId >= 0 || request.replicaId === readerId.comparer) &&
  context.access.allows('ClusterAction', 'Cluster', clusterName, 'ifAllowed')
    ? { request }
    : describeOffsets(request, context);

export const checkDeleteRecords: Check<DeleteRecordsRequest, DeleteRecordsResponse> = eachTopic(
  'Delete',
  ({ name }) => name,
  ({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: refused, lowWatermark: -1n })),
  }),
);

export const checkDescribeProducers: Check<DescribeProducersRequest, DescribeProducersResponse> = eachTopic(
  'Read',
  ({ name }) => name,
  ({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      errorCode: refused,
      errorMessage: errorMessage(refused),
    })),
  }),
);

const describeEpochs: Check<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse> = eachTopic(
  'Describe',
  ({ topic }) => topic,
  ({ topic, partitions }) => ({
    topic,
    partitions: partitions.map(({ partition }) => ({ partition, errorCode: refused })),
  }),
);

/** Followers send this request, too. */
export const checkOffsetForLeaderEpoch: typeof describeEpochs = (request, context) =>
  context.access.allows('ClusterAction', 'Cluster', clusterName, 'ifAllowed')
    ? { request }
    : describeEpochs(request, context);

export const checkCreatePartitions: Check<CreatePartitionsRequest, CreatePartitionsResponse> = (
  request,
  { access },
) => {
  const { allowed, refused: others } = splitByAccess(request.topics, ({ name }) =>
    access.allows('Alter', 'Topic', name),
  );
  if (others.length === 0) return { request };
  const responses = Array.from(new Set(others.map(({ name }) => name)), (name) => ({
    name,
    errorCode: refused,
    errorMessage: null,
  }));
  const complete = ({ results = [], ...rest }: Init<CreatePartitionsResponse>) => ({
    ...rest,
    results: [...results, ...responses],
  });
  return { request: { ...request, topics: allowed }, complete };
};

/** Only the metadata quorum has this topic. The controller itself rejects requests to create it. */
const metadataTopic = '__cluster_metadata';

export const checkCreateTopics: Check<CreateTopicsRequest, CreateTopicsResponse> = (request, { access, version }) => {
  const mayCreateAll = access.allows('Create', 'Cluster', clusterName, 'ifAllowed');
  const reasons = new Map<string, string>();
  for (const { name, configs, restoredTopic } of request.topics) {
    if (!(mayCreateAll || name === metadataTopic || access.allows('Create', 'Topic', name)))
      reasons.set(name, authorizationFailedMessage);
    else if (!mayNameDeadLetterTopic(access, name, configs)) reasons.set(name, deadLetterError);
    else if (restoredTopic !== undefined && !access.allows('Alter', 'Cluster', clusterName)) {
      reasons.set(name, 'A restore needs Alter on the cluster.');
    }
  }
  const allowed = request.topics.filter(({ name }) => !reasons.has(name));
  const responses = Array.from(reasons, ([name, errorMessage]) => ({
    name,
    topicId: zeroUuid,
    errorCode: refused,
    errorMessage,
  }));
  const seen = (topic: Init<CreatableTopicResult>): Init<CreatableTopicResult> => {
    const { name = '', errorCode: code = 0 } = topic;
    if (code !== 0 || version < configsSince || access.allows('DescribeConfigs', 'Topic', name, 'ifAllowed'))
      return topic;
    return { ...topic, topicConfigErrorCode: refused, numPartitions: -1, replicationFactor: -1, configs: [] };
  };
  const complete = ({ topics = [], ...rest }: Init<CreateTopicsResponse>) => ({
    ...rest,
    topics: [...topics.map(seen), ...responses],
  });
  return { request: { ...request, topics: allowed }, complete };
};

/** The first version whose response has the configuration of the new topic. */
const configsSince = 5;

interface TopicRef {
  readonly name: string | null;
  readonly topicId: TopicId;
}

/** A request names topics by name or by id. Only clients that may see a topic learn the name for its id. */
export const checkDeleteTopics: Check<DeleteTopicsRequest, DeleteTopicsResponse> = (request, context) => {
  const { access } = context;
  if (access.allows('Delete', 'Cluster', clusterName, 'ifAllowed')) return { request };
  const mayDelete = (wanted: TopicRef): boolean => {
    const name = wanted.name ?? context.topicName(wanted.topicId);
    return name === undefined || access.allows('Delete', 'Topic', name);
  };
  const byState = splitByAccess(request.topics, mayDelete);
  const byName = splitByAccess(request.topicNames, (name) => mayDelete({ name, topicId: zeroUuid }));
  const names = byName.refused.map((name) => ({ name, topicId: zeroUuid }));
  const results = [...byState.refused, ...names].map((wanted) => deletionDenial(wanted, context));
  const complete = ({ responses = [], ...rest }: Init<DeleteTopicsResponse>) => ({
    ...rest,
    responses: [...responses, ...results],
  });
  return { request: { ...request, topics: byState.allowed, topicNames: byName.allowed }, complete };
};

function deletionDenial({ name, topicId }: TopicRef, context: CheckContext): Init<DeletableTopicResult> {
  const found = name ?? context.topicName(topicId);
  const isTold = name !== null || (found !== undefined && context.access.allows('Describe', 'Topic', found));
  return { name: isTold ? (found ?? null) : null, topicId, errorCode: refused, errorMessage: errorMessage(refused) };
}
