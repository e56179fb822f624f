import type { PartitionRow, TopicRow } from '../../base/brands.ts';
import { limits } from '../../base/limits.ts';
import { unknownSize } from '../../metadata/columns/partition-runtime.ts';
import { isCordoned } from '../../metadata/config/cordoned.ts';
import { hasCordonedDirectories } from '../../metadata/record-versions.ts';
import { errorCode } from '../../protocol/errors.ts';
import { metadataVersionFeature } from '../../protocol/features.ts';
import type { DescribeLogDirsRequest } from '../../protocol/generated/describe-log-dirs-request.js';
import type {
  DescribeLogDirsPartition,
  DescribeLogDirsResponse,
  DescribeLogDirsResult,
  DescribeLogDirsTopic,
} from '../../protocol/generated/describe-log-dirs-response.js';
import type { ListsInParts } from '../../protocol/message-in-parts.ts';
import type { Init } from '../../protocol/types.ts';
import type { Respond } from '../api-response.ts';
import { askOwners, locatePartition, type OwnerItem } from '../ask-owners.ts';
import type { MonitoringServices } from '../monitoring-services.ts';
import type { LogSizeResponse, PartitionItem } from '../partition-requests.ts';
import type { Request } from '../request.ts';
import type { BrokerServices, LogDirectoryView } from '../services.ts';
import { UncreatedLogs } from '../uncreated-logs.ts';

/**
 * DescribeLogDirs, versions 1 to 5: the node's log directories and the logs in each of them. The size of the volume
 * from version 4 (KIP-827); from 5 whether the directory is cordoned. An offline directory has KAFKA_STORAGE_ERROR and
 * lists no logs. A partition without a log is listed as empty. A log that is being moved is listed in both directories,
 * in the new one with `isFutureKey` and its offset lag.
 */
type Topic = Init<DescribeLogDirsTopic>;

export function handleDescribeLogDirs(
  request: DescribeLogDirsRequest,
  directories: readonly LogDirectoryView[],
  context: Request,
  services: BrokerServices,
  respond: Respond<DescribeLogDirsResponse>,
): void {
  const asked = partitionsByTopic(request);
  const build = request.includeBuild ? services.monitoring?.build : undefined;
  const conditions = request.includeCondition
    ? { ...conditionFields(services.monitoring), flushes: flushesOf(directories) }
    : {};
  services.longResponses.prepare(
    context,
    () => unmeasured(asked, services),
    (items) =>
      askOwners<PartitionItem, LogSizeResponse>(services, context, {
        items,
        ask: (some) => ({ kind: 'logSizes', items: some }),
        done: () =>
          respond((lists) => ({ results: describe(asked, services, directories, lists), build, ...conditions })),
      }),
    (error) => services.fail(context, error),
  );
}

/** The requested partitions by topic, or null for all partitions. */
type RequestedPartitions = ReadonlyMap<string, ReadonlySet<number>> | null;

/**
 * How many partitions are handled in one turn. An explicit partition list is handled all at once, because it would hold
 * memory while queued behind another long response.
 */
function batchSizeFor(asked: RequestedPartitions): number {
  return asked === null ? limits.describedAtOnce : Number.POSITIVE_INFINITY;
}

function partitionsByTopic({ topics }: DescribeLogDirsRequest): RequestedPartitions {
  if (topics === null) return null;
  const asked = new Map<string, Set<number>>();
  for (const { topic, partitions } of topics) {
    const known = asked.get(topic) ?? new Set<number>();
    asked.set(topic, known);
    for (const partition of partitions) known.add(partition);
  }
  return asked;
}

/**
 * Lists the logs that have not been opened since startup. Their owners open them and publish their sizes in the runtime
 * columns.
 */
function* unmeasured(
  asked: RequestedPartitions,
  services: BrokerServices,
): Generator<undefined, OwnerItem<PartitionItem, LogSizeResponse>[], undefined> {
  const { runtime } = services;
  const items: OwnerItem<PartitionItem, LogSizeResponse>[] = [];
  let looks = 0;
  for (const topicRow of requestedTopics(asked, services)) {
    looks +=
      1 +
      forEachReplica(topicRow, asked, services, (partition, row) => {
        if (runtime.logDirectory(row) < 0 || runtime.sizeBytes(row) !== unknownSize) return;
        const place = locatePartition(services, topicRow, partition);
        if (typeof place === 'number') return;
        const { owner, topicGeneration } = place;
        items.push({ owner, item: { row, topicGeneration }, onResponse: () => {} });
      });
    // Checking a row costs much less than describing it.
    if (looks < 8 * batchSizeFor(asked)) continue;
    yield;
    looks = 0;
  }
  return items;
}

function describe(
  asked: RequestedPartitions,
  services: BrokerServices,
  directories: readonly LogDirectoryView[],
  lists: ListsInParts,
): Init<DescribeLogDirsResult>[] {
  const config = services.config();
  const metadataVersion = services.cluster().features.find(({ name }) => name === metadataVersionFeature)?.level ?? 0;
  const mayCordon = hasCordonedDirectories(metadataVersion);
  return directories.map((directory, index) => {
    const { path, isOnline, totalBytes, usableBytes, health } = directory;
    if (!isOnline) return { errorCode: errorCode.KAFKA_STORAGE_ERROR, logDir: path, topics: [] };
    return {
      errorCode: errorCode.NONE,
      logDir: path,
      topics: lists.of(topicsIn(index, asked, services, directories)),
      totalBytes: BigInt(totalBytes),
      usableBytes: BigInt(usableBytes),
      isCordoned: mayCordon && isCordoned(config, path),
      ...(health && { health }),
    };
  });
}

/** Yields a directory's topics in parts. Each part scans the same number of partitions, across all directories. */
function* topicsIn(
  directory: number,
  asked: RequestedPartitions,
  services: BrokerServices,
  directories: readonly LogDirectoryView[],
): Generator<Topic[], Topic[], undefined> {
  const { topics, runtime } = services;
  const uncreated = new UncreatedLogs(services, directories);
  let part: Topic[] = [];
  let looks = 0;
  for (const topicRow of requestedTopics(asked, services)) {
    const partitions: Init<DescribeLogDirsPartition>[] = [];
    const add = (partitionIndex: number, size: number, lag: number, isFutureKey: boolean): void => {
      const partitionSize = BigInt(Math.max(size, 0));
      partitions.push({ partitionIndex, partitionSize, offsetLag: BigInt(lag), isFutureKey });
    };
    looks +=
      1 +
      forEachReplica(topicRow, asked, services, (partition, row) => {
        const found = runtime.logDirectory(row);
        if (found === directory) add(partition, runtime.sizeBytes(row), 0, false);
        else if (found === -1 && uncreated.directoryOf(topicRow, partition, row) === directory) {
          add(partition, 0, 0, false);
        }
        if (runtime.futureDirectory(row) !== directory) return;
        add(partition, runtime.futureSizeBytes(row), lagOf(services, row, directories), true);
      });
    if (partitions.length > 0) part.push({ name: topics.nameOf(topicRow), partitions });
    if (looks < batchSizeFor(asked)) continue;
    yield part;
    part = [];
    looks = 0;
  }
  return part;
}

/** The offset lag of a future log; -1 if the log is unusable. */
function lagOf({ runtime }: BrokerServices, row: PartitionRow, directories: readonly LogDirectoryView[]): number {
  const end = runtime.logEndOffset(row);
  const futureEnd = runtime.futureEndOffset(row);
  const isKnown = directories[runtime.logDirectory(row)]?.isOnline === true && end >= 0 && futureEnd >= 0;
  return isKnown ? end - futureEnd : -1;
}

/** Topics may be created and deleted during the iteration. */
function* requestedTopics(asked: RequestedPartitions, { topics }: BrokerServices): Generator<TopicRow> {
  if (asked === null) {
    for (let row = 0; row < topics.rowCount; row++) if (topics.isLive(row)) yield row;
    return;
  }
  for (const name of asked.keys()) {
    const row = topics.findByNameString(name);
    if (row >= 0) yield row;
  }
}

/**
 * Visits each requested partition of a topic that has a replica on this node. Returns how many partitions were checked.
 */
function forEachReplica(
  topicRow: TopicRow,
  asked: RequestedPartitions,
  services: BrokerServices,
  visit: (partition: number, row: PartitionRow) => void,
): number {
  const { topics, partitions, nodeId } = services;
  const visitPartition = (partition: number): void => {
    const row = topics.partitionRow(topicRow, partition);
    if (row >= 0 && partitions.hasReplica(row, nodeId)) visit(partition, row);
  };
  if (asked === null) {
    const count = topics.partitionCountOf(topicRow);
    for (let partition = 0; partition < count; partition++) visitPartition(partition);
    return count;
  }
  const wanted = asked.get(topics.nameOf(topicRow)) ?? none;
  for (const partition of wanted) visitPartition(partition);
  return wanted.size;
}

const none: ReadonlySet<number> = new Set();

function flushesOf(directories: readonly LogDirectoryView[]) {
  return {
    directories: directories.flatMap(({ path, isOnline, flushes }) => (isOnline ? { logDir: path, ...flushes } : [])),
  };
}

/** The certificates of controllers have their own field, because every broker reports the same ones. */
function conditionFields(monitoring: MonitoringServices | undefined) {
  if (monitoring === undefined) return {};
  const [condition, pinnedLoad] = [monitoring.condition(), monitoring.pinnedLoad()];
  const certificates = condition.certificates.filter(({ controller }) => controller === undefined);
  const others = condition.certificates.filter(({ controller }) => controller !== undefined);
  const all = monitoring.storeWarnings();
  const own = all.filter(({ controller }) => controller === undefined);
  const warnings = own.filter(({ isRejection }) => isRejection).map(({ text }) => text);
  const problems = own.filter(({ isRejection }) => !isRejection).map(({ text }) => text);
  const ofControllers = all.filter(({ controller }) => controller !== undefined);
  return {
    condition: { ...condition, certificates },
    ...(warnings.length > 0 && { rejectedStores: { warnings } }),
    ...(problems.length > 0 && { storeProblems: { warnings: problems } }),
    ...(ofControllers.length > 0 && { controllerStoreWarnings: { warnings: ofControllers } }),
    ...(pinnedLoad !== null && { pinnedLoad }),
    ...(others.length > 0 && { controllerExpiries: { certificates: others } }),
  };
}
