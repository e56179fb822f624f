import { zeroUuid } from '../engine/base/brands.ts';
import { apiKey } from '../engine/protocol/api-table.ts';
import { errorCode } from '../engine/protocol/errors.ts';
import type { FetchResponse, PartitionData } from '../engine/protocol/generated/fetch-response.js';
import { allOrError, byTopic, partitionName } from './ask-leaders.ts';
import type { Attempts } from './attempts.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';
import type { ClientConnections } from './connections.ts';
import { KafkaError, throwIfError } from './errors.ts';
import { type IsolationLevel, isolationLevels, listOffsets, type Place } from './list-offsets.ts';
import { type ReadRecord, readRecords } from './read-records.ts';
import { clearTimeout, setTimeout } from './timers.ts';

export interface FetchSettings {
  readonly isolation: IsolationLevel;
  /** Where to go on when the log does not reach back, or not so far, any more; null: reading fails. */
  readonly outOfRange: Place | null;
  /** A broker responds when it has so many bytes, or after this time. */
  readonly minBytes: number;
  readonly fetchWaitMs: number;
  /** Of one response, and of one partition in it. A single batch may be larger. */
  readonly maxBytes: number;
  readonly partitionMaxBytes: number;
}

interface Source extends TopicPartition {
  /** Where the next fetch begins; a number once that is known. */
  from: number | Place;
  /** Records that came and were not taken yet, and how many of them were. */
  records: readonly ReadRecord[];
  taken: number;
  /** Null until it is looked up, and after it refused. */
  leader: number | null;
  /** With it, a former leader that has not learned of its successor refuses the fetch (KIP-320). */
  leaderEpoch: number;
  topicId: string | null;
  /** Something is under way for it, or is waited for after a failure. */
  isBusy: boolean;
  /** Since the last success. */
  attempts: Attempts | null;
}

/** What went wrong, by partition. */
type Rejections = ReadonlyMap<Source, unknown>;
const noErrors: Rejections = new Map();

/** From here on topics are named by their ids. */
const firstVersionWithIds = 13;
const noRecords: readonly ReadRecord[] = Object.freeze([]);

/**
 * Reads partitions from their leaders. Each leader has one request at a time, which is for all of its partitions: it is
 * sent when everything was taken that came with the one before.
 */
export class RecordFetcher implements AsyncDisposable {
  private readonly cluster: KnownCluster;
  private readonly connections: ClientConnections;
  private readonly settings: FetchSettings;
  private readonly sources = new Map<string, Source>();
  private readonly waiting = new Set<() => void>();
  private failure: unknown = null;

  constructor(cluster: KnownCluster, settings: FetchSettings) {
    this.cluster = cluster;
    this.connections = cluster.openConnections();
    this.settings = settings;
  }

  get assigned(): TopicPartition[] {
    return [...this.sources.values()].map(({ topic, partition }) => ({ topic, partition }));
  }

  /** Reads these partitions from now on, and no others. */
  assign(partitions: readonly (TopicPartition & { readonly from: number | Place })[]): void {
    this.sources.clear();
    for (const { topic, partition, from } of partitions) this.seek({ topic, partition }, from);
  }

  /** Goes on elsewhere in a partition. */
  seek({ topic, partition }: TopicPartition, from: number | Place): void {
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
    this.sources.set(partitionName(source), source);
    this.wake();
  }

  /** Offsets of the records that would be taken next, of partitions for which these are known. */
  positions(): (TopicPartition & { readonly offset: number })[] {
    return [...this.sources.values()].flatMap(({ topic, partition, from, records, taken }) => {
      const offset = records[taken]?.offset ?? from;
      return typeof offset === 'number' ? [{ topic, partition, offset }] : [];
    });
  }

  /** Takes records that have come, of one partition after the other. */
  take(max: number): ReadRecord[] {
    const taken: ReadRecord[] = [];
    for (const source of this.sources.values()) {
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

  /**
   * Asks for more, and waits until something has changed or the time is over. Throws what has made reading impossible:
   * KafkaError or NoResponse.
   */
  async more(waitMs: number): Promise<void> {
    if (this.failure === null) this.begin();
    if (this.failure === null && waitMs > 0) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          clearTimeout(timer);
          this.waiting.delete(wake);
          resolve();
        };
        const timer = setTimeout(wake, waitMs);
        this.waiting.add(wake);
      });
    }
    if (this.failure === null) return;
    const failure = this.failure;
    this.failure = null;
    throw failure;
  }

  async close(): Promise<void> {
    this.sources.clear();
    this.wake();
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Lets those that wait in `more` go on. */
  wake(): void {
    for (const wake of [...this.waiting]) wake();
  }

  private begin(): void {
    const idle = [...this.sources.values()].filter(({ isBusy }) => !isBusy);
    const unplaced = idle.filter(({ from }) => typeof from !== 'number');
    if (unplaced.length > 0) this.work(unplaced, () => this.place(unplaced));
    for (const source of idle) {
      if (typeof source.from === 'number' && source.leader === null) this.work([source], () => this.locate(source));
    }
    const byLeader = Map.groupBy(this.sources.values(), ({ leader }) => leader);
    for (const [leader, own] of byLeader) {
      const isReady = own.every(({ isBusy, records }) => !isBusy && records.length === 0);
      if (leader !== null && isReady) this.work(own, () => this.fetch(leader, own));
    }
  }

  /** Does something for partitions; nothing else is done for them meanwhile. Those that were refused wait a while. */
  private async work(sources: readonly Source[], work: () => Promise<Rejections>): Promise<void> {
    for (const source of sources) source.isBusy = true;
    const refused = await work().catch((error): Rejections => new Map(sources.map((source) => [source, error])));
    for (const source of sources) source.isBusy = refused.has(source);
    this.wake();
    for (const [source, error] of refused) {
      this.recover(source, error).then(() => {
        source.isBusy = false;
        this.wake();
      });
    }
  }

  /** Waits before another attempt at a partition. */
  private async recover(source: Source, error: unknown): Promise<void> {
    source.leader = null;
    this.cluster.forgetTopic(source.topic);
    source.attempts ??= this.cluster.attempts(Number.POSITIVE_INFINITY);
    try {
      await source.attempts.anotherAfter(error, true);
    } catch (failure) {
      if (this.isCurrent(source)) this.failure ??= failure;
    }
  }

  /** Whether it was neither given up nor sought elsewhere. */
  private isCurrent(source: Source): boolean {
    return this.sources.get(partitionName(source)) === source;
  }

  private async place(sources: readonly Source[]): Promise<Rejections> {
    const requests = sources.map(({ topic, partition, from }) => ({ topic, partition, at: from as Place }));
    const found = await allOrError(listOffsets(this.cluster, requests, this.settings.isolation, true));
    // Where no record is so young, the next one is.
    for (const [index, { offset }] of found.entries()) sources[index]!.from = offset < 0 ? 'latest' : offset;
    return noErrors;
  }

  private async locate(source: Source): Promise<Rejections> {
    const leader = await this.cluster.leaderOf(source);
    const { id, partitions } = await this.cluster.topic(source.topic);
    // Another topic of the same name: all that it holds is new.
    if (source.topicId !== null && source.topicId !== id) source.from = 'earliest';
    source.topicId = id;
    source.leader = leader;
    source.leaderEpoch = partitions[source.partition]?.leaderEpoch ?? -1;
    return noErrors;
  }

  private async fetch(leader: number, sources: readonly Source[]): Promise<Rejections> {
    const { fetchWaitMs } = this.settings;
    const broker = await this.connections.to(await this.cluster.addressOf(leader));
    const newestVersion = sources.some(({ topicId }) => topicId === zeroUuid) ? firstVersionWithIds - 1 : undefined;
    const timeoutMs = fetchWaitMs + this.cluster.settings.requestTimeoutMs;
    const response = await broker.call(apiKey.Fetch, this.request(sources), { newestVersion, timeoutMs });
    throwIfError(response.errorCode, `Fetch from node ${leader}`);
    const errors = new Map<Source, unknown>();
    for (const [source, data] of responsesTo(sources, response)) {
      try {
        this.received(source, data);
      } catch (error) {
        errors.set(source, error);
      }
    }
    return errors;
  }

  private request(sources: readonly Source[]) {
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

  private received(source: Source, data: PartitionData): void {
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

/** Topics are named by id or by name, as the version has it. */
function* responsesTo(sources: readonly Source[], { responses }: FetchResponse): Generator<[Source, PartitionData]> {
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
