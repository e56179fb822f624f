import { type TopicRow, zeroUuid } from '../../base/brands.ts';
import { limits } from '../../base/limits.ts';
import { mirrorStateTopic } from '../../base/mirror.ts';
import { internalTopics, isSystemTopic } from '../../metadata/image/states.ts';
import { topicNameProblem } from '../../metadata/topic-names.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { MetadataRequest } from '../../protocol/generated/metadata-request.js';
import type { MetadataResponse, MetadataResponseTopic } from '../../protocol/generated/metadata-response.js';
import type { ListsInParts } from '../../protocol/message-in-parts.ts';
import type { Init } from '../../protocol/types.ts';
import type { Access } from '../../security/access.ts';
import { clusterName } from '../../security/acl-codes.ts';
import { splitByAccess } from '../../security/checks/check.ts';
import { clusterBits, operationBits } from '../authorized-operations.ts';
import { DescriptionCache } from '../description-cache.ts';
import { endpointOf } from '../endpoint-of.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';
import { anyBroker, describePartitions, type PartitionDescription, Reachability } from '../topic-descriptions.ts';

type Topic = Init<MetadataResponseTopic>;

/**
 * Metadata, versions 0 to 13. Responses have topic IDs from version 10, and requests from 12 (before that, an ID or a
 * null name fails the request). If a request contains any ID, only its IDs are described. Duplicate topics are
 * described once. Missing topics other than internal ones are created if both the client and
 * `auto.create.topics.enable` allow it, and the response waits for that. Version 0 has no field for offline replicas,
 * so it omits them and sets the partition's error code.
 */
const emptyMeansAllVersion = 0;
const offlineLeftOut = 0;
const listenerErrorsSince = 6;
const idsSince = 12;
const idsInResponsesSince = 10;

export const handleMetadata: HandlerOf<'Metadata'> = (request, context, services, respond) => {
  if (!isWellFormed(request, context.version)) {
    respond({ topics: (request.topics ?? []).map((topic) => refused(topic.name, topic.topicId, context.version)) });
    return;
  }
  services.lostClients?.onTopicsRequested(namedRows(request, services), context, services);
  const missing = missingNames(request, context, services);
  const mayCreate = request.allowAutoTopicCreation && services.config().values.boolean('auto.create.topics.enable');
  if (missing.length === 0 || !mayCreate) {
    respond((lists) => describe(request, context, services, new Map(), lists));
    return;
  }
  const creatable = splitByCreatePermission(missing, context);
  const reply = (errors: ReadonlyMap<string, number>): void =>
    respond((lists) => describe(request, context, services, new Map([...errors, ...creatable.refused]), lists));
  if (creatable.allowed.length === 0) reply(new Map());
  else services.createTopics(creatable.allowed, context, reply);
};

/** Divides topics into those that the client may create, and the others. */
function splitByCreatePermission(
  names: readonly string[],
  { access }: Request,
): { readonly allowed: readonly string[]; readonly refused: ReadonlyMap<string, number> } {
  if (access.allows('Create', 'Cluster', clusterName, 'ifAllowed')) return { allowed: names, refused: new Map() };
  const { allowed, refused } = splitByAccess(names, (name) => access.allows('Create', 'Topic', name));
  return { allowed, refused: new Map(refused.map((name) => [name, errorCode.TOPIC_AUTHORIZATION_FAILED])) };
}

function isWellFormed(request: MetadataRequest, version: number): boolean {
  for (const { name, topicId } of request.topics ?? []) {
    if (topicId === zeroUuid ? name === null : version < idsSince) return false;
  }
  return true;
}

function refused(name: string | null, topicId: string, version: number): Init<MetadataResponseTopic> {
  const topic = { errorCode: errorCode.INVALID_REQUEST, name: name ?? '' };
  return version >= idsInResponsesSince ? { ...topic, topicId } : topic;
}

function isAllTopics(request: MetadataRequest, version: number): boolean {
  return request.topics === null || (version === emptyMeansAllVersion && request.topics.length === 0);
}

/** The requested names, each once; none if the request has ids. */
function namesIn(request: MetadataRequest): ReadonlySet<string> {
  const names = new Set<string>();
  for (const { name, topicId } of request.topics ?? []) {
    if (topicId !== zeroUuid) return new Set();
    names.add(name!);
  }
  return names;
}

/** The rows of the requested topics, -1 for each that does not exist. They are looked up lazily. */
function* namedRows({ topics }: MetadataRequest, services: BrokerServices): Generator<TopicRow, void, undefined> {
  for (const { name, topicId } of topics ?? []) {
    yield topicId === zeroUuid ? services.topics.findByNameString(name!) : services.topics.findByIdUuid(topicId);
  }
}

function missingNames(request: MetadataRequest, context: Request, services: BrokerServices): string[] {
  if (isAllTopics(request, context.version)) return [];
  return [...namesIn(request)].filter(
    (name) =>
      // The check is repeated, and audited, when the response is built.
      context.access.allows('Describe', 'Topic', name, 'never') &&
      services.topics.findByNameString(name) < 0 &&
      topicNameProblem(name) === null &&
      // Internal topics need their own settings. With the default retention, tiered segments would be forgotten after a
      // week.
      !isSystemTopic(name),
  );
}

function describe(
  request: MetadataRequest,
  context: Request,
  services: BrokerServices,
  errors: ReadonlyMap<string, number>,
  lists: ListsInParts,
): Init<MetadataResponse> {
  const cluster = services.cluster();
  const brokers = [];
  for (const broker of cluster.brokers) {
    const endpoint = broker.fenced ? undefined : endpointOf(broker, context.identity.listenerName);
    if (endpoint !== undefined) {
      brokers.push({ nodeId: broker.id, host: endpoint.host, port: endpoint.port, rack: broker.rack });
    }
  }
  const describer = new TopicDescriber(request, context, services, lists);
  const response: Init<MetadataResponse> = {
    brokers,
    clusterId: cluster.clusterId,
    controllerId: anyBroker(
      brokers.map(({ nodeId }) => nodeId),
      services.random,
    ),
    topics: lists.of(describeTopics(request, context, services, errors, describer)),
  };
  if (!request.includeClusterAuthorizedOperations) return response;
  return { ...response, clusterAuthorizedOperations: clusterBits(context.access) };
}

/**
 * All topics that the client may see, or the requested ones. Topics may be created and deleted between two parts; each
 * is described as it is when its part is built.
 */
function* describeTopics(
  request: MetadataRequest,
  { version, access }: Request,
  { topics }: BrokerServices,
  errors: ReadonlyMap<string, number>,
  describer: TopicDescriber,
): Generator<Topic[], Topic[], undefined> {
  if (isAllTopics(request, version)) {
    for (let row = 0; row < topics.rowCount; row++) {
      if (describer.isFull) yield describer.take();
      if (!topics.isLive(row)) continue;
      if (access.isFree || access.allows('Describe', 'Topic', topics.nameOf(row), 'ifAllowed')) {
        describer.add(row);
      }
    }
    return describer.take();
  }
  for (const id of new Set(request.topics?.map(({ topicId }) => topicId))) {
    if (id === zeroUuid) continue;
    if (describer.isFull) yield describer.take();
    const row = topics.findByIdUuid(id);
    if (row < 0) describer.addMissing({ errorCode: errorCode.UNKNOWN_TOPIC_ID, name: null, topicId: id });
    else if (access.isFree || access.allows('Describe', 'Topic', topics.nameOf(row))) describer.add(row);
    else describer.addMissing({ errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED, name: null, topicId: id });
  }
  for (const name of namesIn(request)) {
    if (describer.isFull) yield describer.take();
    // A client that may not see the topic must not learn whether it exists.
    if (!access.allows('Describe', 'Topic', name)) {
      describer.addMissing({ errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED, name });
      continue;
    }
    const row = topics.findByNameString(name);
    if (row >= 0) describer.add(row);
    else {
      const code = errors.get(name) ?? missingTopicError(name);
      describer.addMissingNamed(name, code);
    }
  }
  return describer.take();
}

function missingTopicError(name: string): number {
  return topicNameProblem(name) === null ? errorCode.UNKNOWN_TOPIC_OR_PARTITION : errorCode.INVALID_TOPIC_EXCEPTION;
}

/** Describes the topics of one response, one part at a time. The broker list is fixed when the response starts. */
class TopicDescriber {
  private readonly services: BrokerServices;
  private readonly lists: ListsInParts;
  private readonly withOperations: boolean;
  private readonly omitsOffline: boolean;
  private readonly access: Access;
  private readonly listener: string;
  private readonly cache: DescriptionCache;
  private readonly getReachability: () => Reachability;
  /** Cached for the current part only. */
  private reachability: Reachability | undefined;
  private described: Topic[] = [];
  /** The number of topics and partitions in the current part. */
  private size = 0;

  constructor(request: MetadataRequest, context: Request, services: BrokerServices, lists: ListsInParts) {
    const { version, identity } = context;
    const cluster = services.cluster();
    const unreachable = version >= listenerErrorsSince ? errorCode.LISTENER_NOT_FOUND : errorCode.LEADER_NOT_AVAILABLE;
    this.services = services;
    this.lists = lists;
    this.withOperations = request.includeTopicAuthorizedOperations;
    this.access = context.access;
    this.listener = identity.listenerName;
    this.cache = DescriptionCache.of(services);
    this.omitsOffline = version === offlineLeftOut;
    this.getReachability = () => new Reachability(cluster, identity.listenerName, unreachable);
  }

  get isFull(): boolean {
    return this.size >= limits.describedAtOnce;
  }

  take(): Topic[] {
    const part = this.described;
    this.described = [];
    this.size = 0;
    this.reachability = undefined;
    return part;
  }

  addMissing(topic: Topic): void {
    this.size += 1;
    this.described.push(topic);
  }

  addMissingNamed(name: string, code: number): void {
    this.addMissing(
      this.withAuthorizedOperations({ errorCode: code, name, isInternal: internalTopics.has(name) }, name),
    );
  }

  private withAuthorizedOperations(topic: Topic, name: string): Topic {
    if (!this.withOperations) return topic;
    return { ...topic, topicAuthorizedOperations: operationBits(this.access, 'Topic', name) };
  }

  add(row: TopicRow): void {
    this.reachability ??= this.getReachability();
    const { services, reachability } = this;
    const { topics } = services;
    const count = topics.partitionCountOf(row);
    this.size += 1 + count;
    const name = topics.nameOf(row);
    const topic: Topic = {
      errorCode: errorCode.NONE,
      name,
      topicId: topics.idOf(row),
      // Brokers write the mirror state topic as clients, but pattern subscriptions must not match it.
      isInternal: topics.isInternal(row) || name === mirrorStateTopic,
      partitions:
        count <= limits.describedAtOnce
          ? this.allPartitions(row, count, reachability)
          : this.lists.of(this.partitionsInParts(row, count)),
    };
    this.described.push(this.withAuthorizedOperations(topic, name));
  }

  private allPartitions(row: TopicRow, count: number, reachability: Reachability): PartitionDescription[] {
    if (this.omitsOffline) return this.partitions(row, 0, count, reachability);
    return this.cache.partitions(row, count, this.listener, reachability);
  }

  private partitions(row: TopicRow, first: number, end: number, reachability: Reachability): PartitionDescription[] {
    const described = describePartitions(row, first, end, reachability, this.services);
    return this.omitsOffline ? described.map((one) => withoutOffline(one, reachability)) : described;
  }

  /** Stops early if the topic is deleted between parts. */
  private *partitionsInParts(
    row: TopicRow,
    count: number,
  ): Generator<PartitionDescription[], PartitionDescription[], undefined> {
    const { services } = this;
    const { topics } = services;
    const generation = topics.generationOf(row);
    for (let first = 0; topics.generationOf(row) === generation; first += limits.describedAtOnce) {
      const end = Math.min(first + limits.describedAtOnce, count);
      const part = this.partitions(row, first, end, this.getReachability());
      if (end === count) return part;
      yield part;
    }
    return [];
  }
}

function withoutOffline(partition: PartitionDescription, { reachable }: Reachability): PartitionDescription {
  const replicaNodes = partition.replicaNodes.filter((id) => reachable.has(id));
  const isrNodes = partition.isrNodes.filter((id) => reachable.has(id));
  const isWhole = replicaNodes.length + isrNodes.length === partition.replicaNodes.length + partition.isrNodes.length;
  const code =
    partition.errorCode === errorCode.NONE && !isWhole ? errorCode.REPLICA_NOT_AVAILABLE : partition.errorCode;
  return { ...partition, errorCode: code, replicaNodes, isrNodes };
}
