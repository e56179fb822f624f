import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FetchResponse, PartitionData } from '#engine/protocol/generated/fetch-response.js';
import type { Attempts } from './attempts.ts';
import { allOrError, byTopic, partitionName } from './call-leaders.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';
import type { ClientConnections } from './connections.ts';
import { KafkaError, throwIfError } from './errors.ts';
import { type IsolationLevel, isolationLevels, listOffsets, type OffsetSpec } from './list-offsets.ts';
import { type ConsumerRecord, readRecords } from './read-records.ts';
import { clearTimeout, setTimeout } from './timers.ts';

export interface FetchSettings {
  readonly isolation: IsolationLevel;
  /** Where to reset an out-of-range offset. With null, the read fails instead. */
  readonly outOfRange: OffsetSpec | null;
  /** Whether a partition that does not exist is retried for ever, as by Java's consumer, instead of failing reads. */
  readonly awaitsMissingPartitions: boolean;
  /** The broker responds once it has `minBytes`, or after `fetchWaitMs`. */
  readonly minBytes: number;
  readonly fetchWaitMs: number;
  /** The limits per response and per partition. A single batch may exceed them. */
  readonly maxBytes: number;
  readonly partitionMaxBytes: number;
}

interface FetchState extends TopicPartition {
  /** The next fetch position, which is an offset once resolved. */
  from: number | OffsetSpec;
  /** The buffered records, and how many of them have been consumed. */
  records: readonly ConsumerRecord[];
  taken: number;
  /** Null before the lookup and after an error. */
  leader: number | null;
  /** Makes a stale leader reject the fetch (KIP-320). */
  leaderEpoch: number;
  topicId: string | null;
  /** Whether the partition has a request in flight or is backing off. */
  isBusy: boolean;
  /** The retry state since the last success. */
  attempts: Attempts | null;
}

/** Errors by partition. */
type PartitionErrors = ReadonlyMap<FetchState, unknown>;
const noErrors: PartitionErrors = new Map();

const missingPartitionErrors: ReadonlySet<number> = new Set([
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.UNKNOWN_TOPIC_ID,
]);

/** The first Fetch version that uses topic IDs. */
const firstVersionWithIds = 13;
const noRecords: readonly ConsumerRecord[] = Object.freeze([]);

/**
 * Fetches partitions from their leaders. Each leader has one request in flight for all its partitions, sent once the
 * previous response has been consumed.
 */
export class RecordFetcher implements AsyncDisposable {
  private readonly cluster: KnownCluster;
  private readonly connections: ClientConnections;
  private readonly settings: FetchSettings;
  private readonly fetchStates = new Map<string, FetchState>();
  private readonly waiters = new Set<() => void>();
  private failure: { readonly source: FetchState; readonly error: unknown } | null = null;

  constructor(cluster: KnownCluster, settings: FetchSettings) {
    this.cluster = cluster;
    this.connections = cluster.openConnections();
    this.settings = settings;
  }

  get assigned(): TopicPartition[] {
    return [...this.fetchStates.values()].map(({ topic, partition }) => ({ topic, partition }));
  }

  has(partition: TopicPartition): boolean {
    return this.fetchStates.has(partitionName(partition));
  }

  remove(partition: TopicPartition): void {
    this.fetchStates.delete(partitionName(partition));
  }

  /** Moves a partition's fetch position. */
  seek({ topic, partition }: TopicPartition, from: number | OffsetSpec): void {
    const place = { from, records: noRecords, taken: 0 };
    const source = {
      topic,
      partition,
      ...place,
      leader: null,
      leaderEpoch: -1,
      topicId: null,
      isBusy: false,
      attempts: null,
    };
    this.fetchStates.set(partitionName(source), source);
    this.wake();
  }

  /** The next offset to consume, for each partition whose position is known. */
  positions(): (TopicPartition & { readonly offset: number })[] {
    return [...this.fetchStates.values()].flatMap(({ topic, partition, from, records, taken }) => {
      const offset = records[taken]?.offset ?? from;
      return typeof offset === 'number' ? [{ topic, partition, offset }] : [];
    });
  }

  /** Returns buffered records, partition by partition. */
  take(max: number): ConsumerRecord[] {
    const taken: ConsumerRecord[] = [];
    for (const source of this.fetchStates.values()) {
      if (taken.length >= max) break;
      const end = Math.min(source.records.length, source.taken + max - taken.length);
      for (; source.taken < end; source.taken++) taken.push(source.records[source.taken]!);
      if (source.taken === source.records.length) {
        source.records = noRecords;
        source.taken = 0;
      }
    }
    return taken;
  }

  /** Starts fetches, and waits for progress or the timeout. Throws KafkaError or NoResponse after a fatal error. */
  async more(waitMs: number): Promise<void> {
    // A seek or a new assignment may have corrected the cause.
    if (this.failure !== null && !this.isCurrent(this.failure.source)) this.failure = null;
    if (this.failure === null) this.sendFetches();
    if (this.failure === null && waitMs > 0) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          clearTimeout(timer);
          this.waiters.delete(wake);
          resolve();
        };
        const timer = setTimeout(wake, waitMs);
        this.waiters.add(wake);
      });
    }
    if (this.failure === null) return;
    const { error } = this.failure;
    this.failure = null;
    throw error;
  }

  async close(): Promise<void> {
    this.fetchStates.clear();
    this.wake();
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Wakes the callers waiting in `more`. */
  wake(): void {
    for (const wake of [...this.waiters]) wake();
  }

  private sendFetches(): void {
    const idle = [...this.fetchStates.values()].filter(({ isBusy }) => !isBusy);
    const unplaced = idle.filter(({ from }) => typeof from !== 'number');
    if (unplaced.length > 0) this.runWhileBusy(unplaced, () => this.resolveOffsets(unplaced));
    for (const source of idle) {
      if (typeof source.from === 'number' && source.leader === null)
        this.runWhileBusy([source], () => this.findLeader(source));
    }
    const byLeader = Map.groupBy(this.fetchStates.values(), ({ leader }) => leader);
    for (const [leader, own] of byLeader) {
      const isReady = own.every(({ isBusy, records }) => !isBusy && records.length === 0);
      if (leader !== null && isReady) this.runWhileBusy(own, () => this.fetch(leader, own));
    }
  }

  /** Runs `work` with the partitions marked busy. Partitions that fail then back off. */
  private async runWhileBusy(sources: readonly FetchState[], work: () => Promise<PartitionErrors>): Promise<void> {
    for (const source of sources) source.isBusy = true;
    const refused = await work().catch((error): PartitionErrors => new Map(sources.map((source) => [source, error])));
    for (const source of sources) source.isBusy = refused.has(source);
    this.wake();
    for (const [source, error] of refused) {
      this.recover(source, error).then(() => {
        source.isBusy = false;
        this.wake();
      });
    }
  }

  /** Backs off before retrying a partition. */
  private async recover(source: FetchState, error: unknown): Promise<void> {
    source.leader = null;
    this.cluster.forgetTopic(source.topic);
    source.attempts ??= this.cluster.attempts(Number.POSITIVE_INFINITY);
    try {
      const isMissing = error instanceof KafkaError && missingPartitionErrors.has(error.code);
      if (isMissing && this.settings.awaitsMissingPartitions) await source.attempts.another();
      else await source.attempts.backOffOrThrow(error, true);
    } catch (failure) {
      if (this.isCurrent(source)) this.failure ??= { source, error: failure };
    }
  }

  /** False if the partition has since been unassigned or repositioned. */
  private isCurrent(source: FetchState): boolean {
    return this.fetchStates.get(partitionName(source)) === source;
  }

  private async resolveOffsets(all: readonly FetchState[]): Promise<PartitionErrors> {
    // A partition without a leader backs off alone, so that it does not keep the others from being read.
    const errors = new Map<FetchState, unknown>();
    await Promise.all(all.map((source) => this.cluster.leaderOf(source).catch((error) => errors.set(source, error))));
    const sources = all.filter((source) => !errors.has(source));
    const requests = sources.map(({ topic, partition, from }) => ({ topic, partition, at: from as OffsetSpec }));
    const found = await allOrError(listOffsets(this.cluster, requests, this.settings.isolation, true));
    // Fall back to the end offset if no record is that recent.
    for (const [index, { offset }] of found.entries()) sources[index]!.from = offset < 0 ? 'latest' : offset;
    return errors;
  }

  private async findLeader(source: FetchState): Promise<PartitionErrors> {
    const leader = await this.cluster.leaderOf(source);
    const { id, partitions } = await this.cluster.topic(source.topic);
    // The topic was recreated, so all its records are new.
    if (source.topicId !== null && source.topicId !== id) source.from = 'earliest';
    source.topicId = id;
    source.leader = leader;
    source.leaderEpoch = partitions[source.partition]?.leaderEpoch ?? -1;
    return noErrors;
  }

  private async fetch(leader: number, sources: readonly FetchState[]): Promise<PartitionErrors> {
    const { fetchWaitMs } = this.settings;
    const broker = await this.connections.to(await this.cluster.addressOf(leader));
    const newestVersion = sources.some(({ topicId }) => topicId === zeroUuid) ? firstVersionWithIds - 1 : undefined;
    const timeoutMs = fetchWaitMs + this.cluster.settings.requestTimeoutMs;
    const response = await broker.call(apiKey.Fetch, this.request(sources), { newestVersion, timeoutMs });
    throwIfError(response.errorCode, `Fetch from node ${leader}`);
    const errors = new Map<FetchState, unknown>();
    for (const [source, data] of responsesTo(sources, response)) {
      try {
        this.onPartitionData(source, data);
      } catch (error) {
        errors.set(source, error);
      }
    }
    return errors;
  }

  private request(sources: readonly FetchState[]) {
    const { isolation, minBytes, maxBytes, fetchWaitMs: maxWaitMs, partitionMaxBytes } = this.settings;
    const topics = [...byTopic(sources)].map(([topic, own]) => ({
      topic,
      topicId: own[0]!.topicId ?? zeroUuid,
      partitions: own.map(({ partition, leaderEpoch, from }) => ({
        partition,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset: BigInt(from as number),
        partitionMaxBytes,
      })),
    }));
    return { maxWaitMs, minBytes, maxBytes, isolationLevel: isolationLevels[isolation], topics };
  }

  private onPartitionData(source: FetchState, data: PartitionData): void {
    const { outOfRange } = this.settings;
    if (data.errorCode === errorCode.OFFSET_OUT_OF_RANGE && outOfRange !== null) {
      source.from = outOfRange;
      return;
    }
    throwIfError(data.errorCode, `partition ${partitionName(source)} at offset ${source.from}`);
    source.attempts = null;
    if (data.records === null || data.records.length === 0) return;
    const { records, nextOffset } = readRecords(source, data.records, source.from as number, data.abortedTransactions);
    source.records = records;
    source.from = nextOffset;
  }
}

/** Matches topics by ID or by name, depending on the version. */
function* responsesTo(
  sources: readonly FetchState[],
  { responses }: FetchResponse,
): Generator<[FetchState, PartitionData]> {
  const byName = new Map(sources.map((source) => [partitionName(source), source]));
  const names = new Map(sources.map(({ topic, topicId }) => [topicId, topic]));
  for (const { topic, topicId, partitions } of responses) {
    for (const data of partitions) {
      const name = topic === '' ? (names.get(topicId) ?? '') : topic;
      const source = byName.get(partitionName({ topic: name, partition: data.partitionIndex }));
      if (source === undefined)
        throw new KafkaError(errorCode.UNKNOWN_SERVER_ERROR, 'Fetch', 'a response to another request');
      yield [source, data];
    }
  }
}
