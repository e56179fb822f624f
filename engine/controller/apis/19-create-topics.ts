import { type DirectoryId, type NodeId, type TopicId, zeroUuid } from '../../base/brands.ts';
import { defaultReplicaCount } from '../../base/replication-factor.ts';
import { configOperation, configResourceType } from '../../metadata/config/codes.ts';
import { collisionKey } from '../../metadata/image/image-state.ts';
import { partitionRecordVersion } from '../../metadata/record-versions.ts';
import { topicNameProblem } from '../../metadata/topic-names.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import { metadataVersionFeature } from '../../protocol/features.ts';
import type { CreatableTopic, CreateTopicsRequest } from '../../protocol/generated/create-topics-request.js';
import type { CreatableTopicResult, CreateTopicsResponse } from '../../protocol/generated/create-topics-response.js';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import type { Init } from '../../protocol/types.ts';
import { randomUuid } from '../../protocol/uuid.ts';
import { type ApiError, apiError, isError } from '../api-error.ts';
import { changeConfigs } from '../config-changes.ts';
import { brokerLayers, type Decision, type DecisionContext, decide, respond } from '../decision.ts';
import { awaitedVoters, growsWithCluster, hasDefaultReplicas } from '../default-replicas.ts';
import { placeTopicReplicas, preferredLeaderProblem } from '../delayed-topics.ts';
import { controllerLimits } from '../limits.ts';
import { defaultDirectory, isActive, manualAssignmentProblem } from '../placement.ts';
import { partitionRecord, topicRecord } from '../records.ts';
import { keptTopicId, restoredTopic } from '../restored-topics.ts';
import { producerIdRecords } from '../skipped-producer-ids.ts';

type Response = Init<CreateTopicsResponse>;
type Result = Init<CreatableTopicResult>;

const metadataTopic = '__cluster_metadata';

/** CreateTopics. Results are in request order, except that duplicate names are rejected and listed last. */
export function createTopics(context: DecisionContext, request: CreateTopicsRequest): Decision<Response> {
  const counts = new Map<string, number>();
  for (const { name } of request.topics) counts.set(name, (counts.get(name) ?? 0) + 1);
  const topics = request.topics.filter(({ name }) => counts.get(name) === 1 && name !== metadataTopic);
  const refused: Result[] = [];
  for (const [name, count] of counts) {
    if (count > 1) refused.push(failure(name, apiError(errorCode.INVALID_REQUEST, 'Duplicate topic name.')));
    else if (name === metadataTopic) refused.push(failure(name, prohibited));
  }
  const excess = requestedPartitions(context, topics) > controllerLimits.recordsPerRequest ? tooManyPartitions : null;
  if (excess !== null) return respond(response([...topics.map(({ name }) => failure(name, excess)), ...refused]));

  const records: MetadataRecord[] = [];
  const results: Result[] = [];
  for (const topic of topics) {
    const made = createTopic(context, topic, request.topics.length);
    if (isError(made)) {
      results.push(failure(topic.name, made));
      continue;
    }
    for (const record of made.records) records.push(record);
    results.push(made.result);
  }
  if (records.length > controllerLimits.recordsPerRequest) {
    return respond(response([...topics.map(({ name }) => failure(name, tooManyRecords)), ...refused]));
  }
  return decide(request.validateOnly ? [] : records, response([...results, ...refused]));
}

const prohibited = apiError(errorCode.INVALID_REQUEST, `Creation of internal topic ${metadataTopic} is prohibited.`);
const tooManyPartitions = apiError(errorCode.POLICY_VIOLATION, 'Excessively large number of partitions per request.');
export const tooManyRecords = apiError(
  errorCode.POLICY_VIOLATION,
  'Unable to perform excessively large batch operation.',
);

export const tooManyMutations = apiError(
  errorCode.THROTTLING_QUOTA_EXCEEDED,
  errorMessage(errorCode.THROTTLING_QUOTA_EXCEEDED),
);

function response(topics: readonly Result[]): Response {
  return { throttleTimeMs: 0, topics };
}

function failure(name: string, { errorCode, errorMessage }: ApiError): Result {
  return {
    name,
    topicId: zeroUuid,
    errorCode,
    errorMessage,
    topicConfigErrorCode: 0,
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
  };
}

function requestedPartitions(context: DecisionContext, topics: readonly CreatableTopic[]): number {
  let sum = 0;
  for (const topic of topics) {
    if (topic.assignments.length > 0) sum += topic.assignments.length;
    else sum += topic.numPartitions === -1 ? context.settings.defaultPartitions : Math.max(0, topic.numPartitions);
  }
  return sum;
}

interface TopicCreation {
  readonly records: readonly MetadataRecord[];
  readonly result: Result;
}

/** The checks are in Kafka's order, so that a request with several errors gets the same one as from Kafka. */
function createTopic(context: DecisionContext, topic: CreatableTopic, topicCount: number): TopicCreation | ApiError {
  const named = nameError(context, topic.name);
  if (named !== null) return named;
  const configs = topicConfigRecords(context, topic);
  if (isError(configs)) return configs;
  const assignments =
    topic.assignments.length > 0 ? manualAssignment(context, topic) : automaticAssignment(context, topic);
  if (isError(assignments)) return assignments;
  const restored = restoredTopic(topic, topicCount);
  if (restored !== null && isError(restored)) return restored;
  if (context.mutations?.take(assignments.length) === false) return tooManyMutations;

  const topicId = (restored && keptTopicId(context, restored)) ?? randomUuid(context.random);
  const records: MetadataRecord[] = [topicRecord(topic.name, topicId), ...configs];
  if (restored !== null) records.push(...producerIdRecords(context, restored.nextProducerId));
  const version = partitionRecordVersion(context.image.featureLevel(metadataVersionFeature));
  // Partitions may share one list of replicas.
  const states = new Map<readonly NodeId[], ReplicaStates>();
  assignments.forEach((replicas, index) => {
    let state = states.get(replicas);
    if (state === undefined) states.set(replicas, (state = stateOf(context, replicas)));
    records.push(
      partitionRecord(topicId, index, replicas, state.isr, state.directories, version, restored?.leaderEpoch),
    );
  });
  return { records, result: success(context, topic, topicId, assignments) };
}

interface ReplicaStates {
  readonly isr: readonly NodeId[];
  readonly directories: readonly DirectoryId[];
}

function stateOf({ image }: DecisionContext, replicas: readonly NodeId[]): ReplicaStates {
  return {
    isr: replicas.filter((id) => isActive(image.broker(id))),
    directories: replicas.map((id) => defaultDirectory(image.broker(id))),
  };
}

function nameError(context: DecisionContext, name: string): ApiError | null {
  const problem = topicNameProblem(name);
  if (problem !== null) return apiError(errorCode.INVALID_TOPIC_EXCEPTION, `Topic name is invalid: ${problem}`);
  if (context.image.topicByName(name) !== undefined) {
    return apiError(errorCode.TOPIC_ALREADY_EXISTS, `Topic '${name}' already exists.`);
  }
  const key = collisionKey(name);
  const collides = key === null ? [] : context.image.collidingNames(key);
  if (collides.length === 0) return null;
  return apiError(errorCode.INVALID_TOPIC_EXCEPTION, `Topic '${name}' collides with existing topic: ${collides[0]}`);
}

function topicConfigRecords(context: DecisionContext, topic: CreatableTopic): readonly MetadataRecord[] | ApiError {
  const withoutValue = topic.configs.filter(({ value }) => value === null).map(({ name }) => name);
  if (withoutValue.length > 0) {
    const message = `Null value not supported for topic configs: ${withoutValue.join(',')}`;
    return apiError(errorCode.INVALID_CONFIG, message);
  }
  const last = new Map(topic.configs.map(({ name, value }) => [name, value]));
  const changes = [...last].map(([name, value]) => ({ name, value, operation: configOperation.set }));
  return changeConfigs(context, { type: configResourceType.topic, name: topic.name }, changes, true);
}

function manualAssignment(context: DecisionContext, topic: CreatableTopic): readonly (readonly NodeId[])[] | ApiError {
  if (topic.replicationFactor !== -1) {
    const message = 'A manual partition assignment was specified, but replication factor was not set to -1.';
    return apiError(errorCode.INVALID_REQUEST, message);
  }
  if (topic.numPartitions !== -1) {
    const message = 'A manual partition assignment was specified, but numPartitions was not set to -1.';
    return apiError(errorCode.INVALID_REQUEST, message);
  }
  const refuse = (message: string) => apiError(errorCode.INVALID_REPLICA_ASSIGNMENT, message);
  const byIndex = new Map<number, readonly NodeId[]>();
  const configs = configsOf(topic);
  let size = -1;
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (byIndex.has(partitionIndex)) {
      return refuse(`Found multiple manual partition assignments for partition ${partitionIndex}`);
    }
    const problem =
      manualAssignmentProblem(context.image, brokerIds, size) ?? preferredLeaderProblem(context, configs, brokerIds);
    if (problem !== null) return refuse(problem);
    size = brokerIds.length;
    if (!brokerIds.some((id) => isActive(context.image.broker(id)))) {
      return refuse(
        'All brokers specified in the manual partition assignment for partition ' +
          `${partitionIndex} are fenced or in controlled shutdown.`,
      );
    }
    byIndex.set(partitionIndex, brokerIds);
  }
  const assignments: (readonly NodeId[])[] = [];
  for (let i = 0; i < byIndex.size; i++) {
    const replicas = byIndex.get(i);
    if (replicas === undefined) return refuse('partitions should be a consecutive 0-based integer sequence');
    assignments.push(replicas);
  }
  return assignments;
}

function automaticAssignment(
  context: DecisionContext,
  topic: CreatableTopic,
): readonly (readonly NodeId[])[] | ApiError {
  const { replicationFactor, numPartitions } = topic;
  if (replicationFactor < -1 || replicationFactor === 0) {
    const message = 'Replication factor must be larger than 0, or -1 to use the default value.';
    return apiError(errorCode.INVALID_REPLICATION_FACTOR, message);
  }
  if (numPartitions < -1 || numPartitions === 0) {
    const message = 'Number of partitions was set to an invalid non-positive value.';
    return apiError(errorCode.INVALID_PARTITIONS, message);
  }
  const given = replicationFactor === -1 ? context.settings.defaultReplicationFactor : replicationFactor;
  const factor = hasDefaultReplicas(context, topic) ? null : given;
  // An internal topic gains the missing replicas later, but any other would keep too few.
  const awaited = factor === null && !growsWithCluster(context.image, topic.name) ? awaitedVoters(context) : [];
  if (awaited.length > 0) {
    const message =
      `The topic would get too few replicas, because node ${awaited.join(', ')} of the quorum has not registered ` +
      'as a broker yet. Start it, or specify a replication factor.';
    return apiError(errorCode.INVALID_REPLICATION_FACTOR, message);
  }
  const count = numPartitions === -1 ? context.settings.defaultPartitions : numPartitions;
  const placed = placeTopicReplicas(context, configsOf(topic), count, factor);
  const times = factor ?? defaultReplicaCount([...context.image.brokers()].length);
  const refuse = (problem: string) =>
    apiError(errorCode.INVALID_REPLICATION_FACTOR, `Unable to replicate the partition ${times} time(s): ${problem}`);
  if ('problem' in placed) return refuse(placed.problem);
  const leaderless = [...new Set(placed.assignments)].some(
    (ids) => !ids.some((id) => isActive(context.image.broker(id))),
  );
  if (leaderless) return refuse('All brokers are currently fenced or in controlled shutdown.');
  return placed.assignments;
}

function configsOf(topic: CreatableTopic): Map<string, string> {
  const values = new Map<string, string>();
  for (const { name, value } of topic.configs) if (value !== null) values.set(name, value);
  return values;
}

function success(
  context: DecisionContext,
  topic: CreatableTopic,
  topicId: TopicId,
  assignments: readonly (readonly NodeId[])[],
): Result {
  return {
    name: topic.name,
    topicId,
    errorCode: 0,
    errorMessage: null,
    topicConfigErrorCode: 0,
    numPartitions: assignments.length,
    replicationFactor: assignments[0].length,
    configs:
      context.version < 5
        ? null
        : context.configs.describeTopic(configsOf(topic), brokerLayers(context), assignments[0]),
  };
}

export function refuseCreateTopics(request: CreateTopicsRequest, code: number, message: string | null): Response {
  return response(request.topics.map(({ name }) => failure(name, apiError(code, message))));
}
