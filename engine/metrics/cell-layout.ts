import { bucketCount } from './latency-buckets.ts';

/**
 * The layout of a thread's cells (see ../metrics.ts). All cells are 64-bit floats, 8 bytes apart: storing one is a
 * single machine instruction, so a reader on another thread sees either the old number or the new one.
 */

/** Counters only grow, even when a shard dies. */
export const counterNames = [
  'producedBytes',
  'producedRecords',
  'producedBatches',
  'fetchedBytes',
  'copiedProduceBytes',
  'copiedFetchBytes',
  'requests',
  'acceptedConnections',
  'closedConnections',
  'openConnections',
  'refusedConnections',
  'authentications',
  'failedAuthentications',
  'produceRequests',
  'failedProduceRequests',
  'fetchRequests',
  'failedFetchRequests',
  'busyMs',
  'idleMs',
  'copiedBytes',
  'replicatedBytes',
  'isrShrinks',
  'isrExpands',
  'failedIsrUpdates',
  'failedNodeRequests',
  'failedProviderRequests',
  'damagedLogs',
  'refusedTruncations',
  'corruptReplicaFetches',
  'corruptRanges',
  'repairedRanges',
  'abandonedRanges',
  'scrubbedBytes',
  'journalWrittenBytes',
  'journalCheckpoints',
  'journalOverflows',
  'shareEvictions',
  'evictedProducers',
  'refusedProducers',
  'shareAccepts',
  'shareReleases',
  'shareRejects',
  'shareRenewals',
  'shareLockTimeouts',
  'shareDeadLetters',
  'shareDroppedDeadLetters',
  'shareFailedDeadLetterWrites',
  'completedRebalances',
  'consumerRebalances',
  'streamsRebalances',
  'committedOffsets',
  'shareRebalances',
  'shareStateWrites',
  'expiredOffsets',
  'deletedOffsets',
  'metadataErrors',
] as const;

/** Gauges for group counts and the log cleaner. */
const groupGauges = [
  'emptyGroups',
  'preparingGroups',
  'completingGroups',
  'stableGroups',
  'deadGroups',
  'emptyShareGroups',
  'stableShareGroups',
  'emptyConsumerGroups',
  'assigningConsumerGroups',
  'reconcilingConsumerGroups',
  'stableConsumerGroups',
  'emptyStreamsGroups',
  'notReadyStreamsGroups',
  'assigningStreamsGroups',
  'reconcilingStreamsGroups',
  'stableStreamsGroups',
  'groupOffsets',
] as const;
const cleanerGauges = ['dirtiestPercent', 'uncleanableLogs', 'cleanerLookAgeMs'] as const;
export type GroupGauge = (typeof groupGauges)[number];
export type CleanerGauge = (typeof cleanerGauges)[number];

/** A thread's current resource usage, as last reported. The gauges of a dead thread are 0. */
export const gaugeNames = [
  'ingressBytes',
  'fetchBytes',
  'replicationBytes',
  'controlBytes',
  'chunks',
  'slabs',
  'freeSlabs',
  'creditsOutstanding',
  'fullestRing',
  'waiting',
  'requestsInFlight',
  'fetchCalls',
  'heapBytes',
  'openPartitions',
  'fetchSessions',
  'evictedFetchSessions',
  'shareSessions',
  'shareSessionPartitions',
  'shareFetches',
  'replicaMaxLag',
  'stalledReplicas',
  'delayedRecords',
  'retryDeadLetters',
  'indexBytes',
  'journalBytes',
  'journalUsedBytes',
  /** The node's, not the shard's. */
  'journalLosses',
  'producerEntries',
  'producerBytes',
  'schemaTopicRefused',
  'unrepairedRanges',
  'waitingPartitions',
  /** One of the brokers for which they wait. */
  'awaitedBroker',
  ...groupGauges,
  ...cleanerGauges,
] as const;

export type CounterName = (typeof counterNames)[number];
export type GaugeName = (typeof gaugeNames)[number];

const scalars: readonly string[] = [...counterNames, ...gaugeNames];
export const scalarCell = Object.fromEntries(scalars.map((name, index) => [name, index])) as Record<
  CounterName | GaugeName,
  number
>;

/** How many APIs (by key), versions and error codes are counted individually; higher numbers are not counted. */
export const countedApis = 117;
/**
 * Fetch is also counted separately for consumers and followers, as in Apache Kafka. These counters use unassigned API
 * keys.
 */
export const fetchConsumerKey = countedApis - 2;
export const fetchFollowerKey = countedApis - 1;
export const countedVersions = 32;
export const lowestErrorCode = -1;
export const countedErrorCodes = 160;
/** Listeners in the order of `listeners`. */
export const countedListeners = 16;
export const listenerCells = { accepted: 0, closed: 1, blockedMs: 2, each: 3 } as const;

/**
 * The cells of a histogram: its buckets, then the sum of all times in milliseconds, rounded up to whole cache lines.
 */
export const histogramCell = { sumMs: bucketCount, each: Math.ceil((bucketCount + 1) / 8) * 8 } as const;

/** A topic's cells: one cache line. The key is 0 while no topic has them. */
export const topicCell = {
  key: 0,
  records: 1,
  bytesIn: 2,
  bytesOut: 3,
  produceRequests: 4,
  failedProduceRequests: 5,
  fetchRequests: 6,
  failedFetchRequests: 7,
  each: 8,
} as const;

/** The APIs whose requests are timed in phases, and those phases. */
export const phasedApis = ['Produce', 'Fetch', 'FetchConsumer', 'FetchFollower', 'Metadata'] as const;
export const requestPhases = ['local', 'remote', 'responsequeue', 'responsesend'] as const;

/** The histograms that are written too rarely to need a fixed position. */
export const timerNames = [
  'election',
  'controllerQueue',
  'controllerProcessing',
  'transactionLoad',
  ...phasedApis.flatMap((api) => requestPhases.map((phase) => `${api} ${phase}` as const)),
] as const;
export type MetricTimer = (typeof timerNames)[number];

const requestsAt = Math.ceil(scalars.length / 8) * 8;
const errorsAt = requestsAt + countedApis * countedVersions;
const listenersAt = errorsAt + countedApis * countedErrorCodes;
const totalTimesAt = listenersAt + countedListeners * listenerCells.each;
const queueTimesAt = totalTimesAt + countedApis * histogramCell.each;
const flushTimesAt = queueTimesAt + countedApis * histogramCell.each;
const commitTimesAt = flushTimesAt + histogramCell.each;
const turnTimesAt = commitTimesAt + histogramCell.each;
const journalTimesAt = turnTimesAt + histogramCell.each;
const timersAt = journalTimesAt + histogramCell.each;
const topicsAt = timersAt + timerNames.length * histogramCell.each;

/** The first cell of each part. */
export const cellStart = {
  requests: requestsAt,
  errors: errorsAt,
  listeners: listenersAt,
  totalTimes: totalTimesAt,
  queueTimes: queueTimesAt,
  flushTimes: flushTimesAt,
  commitTimes: commitTimesAt,
  turnTimes: turnTimesAt,
  journalTimes: journalTimesAt,
  timers: timersAt,
  topics: topicsAt,
} as const;

/**
 * The key of a topic's cells: a row and its generation, which grows with each topic that gets the row. It is exact, and
 * never 0.
 */
export function topicKey(topicRow: number, generation: number): number {
  return topicRow * 0x200000 + (generation & 0x1fffff) + 1;
}

export function topicRowOfKey(key: number): number {
  return Math.floor((key - 1) / 0x200000);
}
