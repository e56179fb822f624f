import type { TopicPartition } from '#client/cluster.ts';
import { errorName } from '#engine/protocol/errors.ts';
import type { FetchedReplica } from '../../kit/fetch-replicas.ts';
import type { ConsumerResults, Disagreement } from './consumer-results.ts';
import {
  hasUnsharedBatch,
  haveSameContent,
  intactBatches,
  type ReplicaBatches,
  type ReplicaRecord,
  recordsByOffset,
} from './replica-records.ts';

interface ComparedPartition extends TopicPartition {
  readonly topicId: string;
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

/** The offsets that a replica has on its own disk. */
interface LocalLog {
  readonly startOffset: number;
  readonly endOffset: number;
}

interface Fork {
  readonly firstOffset: number;
  lastOffset: number;
  offsetCount: number;
  /** The records at `firstOffset`. */
  readonly records: readonly ReturnType<typeof excerptOf>[];
}

const excerptBytes = 40;
const noRecords = 'It returns no records.';

/**
 * Compares the committed records of one partition's replicas, without doing I/O. Only two different records at one offset
 * are a fork, because compaction, retention, tiering and accepted losses remove records from each replica separately.
 * In a compacted partition, the records that remain must also give a consumer the same result.
 */
export class ReplicaComparison {
  readonly place: ComparedPartition;
  readonly logs = new Map<number, LocalLog>();
  /** The replicas that were given up, by broker. */
  readonly unread = new Map<number, { readonly fromOffset: number; readonly reason: string }>();
  fork: Fork | null = null;
  /** The offsets at which some replicas have a record and others have none. */
  unmatchedCount = 0;
  /** Known once the comparison is done. */
  disagreements: readonly Disagreement[] = [];
  /** The replicas have been compared up to this offset. */
  offset = 0;
  /** The greatest high watermark in the first responses, so that producers cannot prolong the comparison. */
  private endOffset: number | undefined;
  /** The start offsets as they were last looked up, in ascending order. */
  private startedAt: readonly number[] = [];
  /** Why replicas keep the comparison from advancing, by broker. */
  private readonly obstacles = new Map<number, string>();

  private readonly results: ConsumerResults | undefined;

  /** `results` is given for a compacted partition. */
  constructor(place: ComparedPartition, results?: ConsumerResults) {
    this.place = place;
    this.results = results;
  }

  /** See `ConsumerResults.untrackedCount`. */
  get untrackedCount(): number {
    return this.results?.untrackedCount ?? 0;
  }

  /** The brokers whose replicas have not been given up. */
  get brokers(): number[] {
    return this.place.replicas.filter((broker) => !this.unread.has(broker));
  }

  get isDone(): boolean {
    const ends = this.brokers.map((broker) => this.logs.get(broker)?.endOffset ?? Number.POSITIVE_INFINITY);
    return ends.length < 2 || this.offset >= (this.endOffset ?? Math.max(...ends));
  }

  /** The brokers to fetch `offset` from; none until the offsets of every log are known. */
  get sources(): number[] {
    if (this.isDone || this.obstacles.size > 0) return [];
    return this.brokers.filter((broker) => this.logs.get(broker)!.startOffset <= this.offset);
  }

  /** Begins or resumes with each replica's offsets, or the reason why they are unknown. */
  onOffsets(logOf: (broker: number) => LocalLog | string): void {
    this.obstacles.clear();
    for (const broker of this.brokers) {
      const log = logOf(broker);
      if (typeof log === 'string') this.obstacles.set(broker, log);
      else this.logs.set(broker, log);
    }
    // Below the second start offset, there is nothing to compare a record with.
    if (this.obstacles.size > 0) return;
    const starts = this.startOffsets();
    if (this.startedAt.some((start, at) => start <= this.offset && starts[at] > this.offset)) this.results?.clear();
    this.startedAt = starts;
    this.offset = Math.max(this.offset, starts[1] ?? 0);
  }

  /** Takes the responses of `sources`, and either advances or waits for `onOffsets`. Throws KafkaError. */
  onFetched(responseOf: (broker: number) => FetchedReplica | string): void {
    const { sources } = this;
    const responses: FetchedReplica[] = [];
    for (const broker of sources) {
      const response = responseOf(broker);
      if (typeof response === 'string') this.obstacles.set(broker, response);
      else if (response.errorCode !== 0) this.obstacles.set(broker, errorText(response.errorCode));
      else responses.push(response);
    }
    if (this.obstacles.size > 0) return;
    const highWatermarks = responses.map(({ highWatermark }) => highWatermark);
    // A replica that starts later may have committed more than these.
    if (sources.length === this.brokers.length) this.endOffset ??= Math.max(...highWatermarks);
    if (this.isDone) return;
    const { unmatchedCount } = this;
    const replicas = responses.map((response) => this.batchesOf(response));
    if (this.obstacles.size > 0) return;
    const laterStarts = this.startOffsets().filter((start) => start > this.offset);
    this.compare(
      replicas,
      Math.min(...highWatermarks, ...laterStarts, ...replicas.map(({ nextOffset }) => nextOffset)),
    );
    // A replica may have removed a record because of one that was written after the comparison began.
    if (this.results !== undefined && this.unmatchedCount > unmatchedCount && this.endOffset !== undefined)
      this.endOffset = Math.max(this.endOffset, ...highWatermarks);
  }

  /** Finds the disagreements, and frees the memory for other comparisons. */
  finishIfDone(): void {
    const { brokers, results } = this;
    if (!this.isDone || results?.isTracking !== true) return;
    if (this.fork === null && brokers.length > 1) this.disagreements = results.disagreements(brokers);
    results.clear();
  }

  giveUp(broker: number, reason: string): void {
    this.unread.set(broker, { fromOffset: this.offset, reason });
  }

  /** Goes on without the replicas that keep the comparison from advancing. */
  giveUpObstacles(): void {
    for (const [broker, reason] of this.obstacles) this.giveUp(broker, reason);
  }

  /** A broker omits a batch above the fetch size unless it is the first of the response. */
  get mayNeedOwnFetch(): boolean {
    return this.obstacles.size > 0 && this.obstacles.values().every((reason) => reason === noRecords);
  }

  private startOffsets(): number[] {
    return this.brokers.map((broker) => this.logs.get(broker)!.startOffset).sort((a, b) => a - b);
  }

  private batchesOf({ replica, highWatermark, records }: FetchedReplica): ReplicaBatches {
    const found = intactBatches(this.place, replica, records);
    if (highWatermark <= this.offset) this.obstacles.set(replica, `Its high watermark is ${highWatermark}.`);
    else if (found.nextOffset <= this.offset) {
      this.obstacles.set(replica, found.isCorrupt ? 'A batch is corrupt; run `millrace scrub`.' : noRecords);
    }
    return found;
  }

  private compare(replicas: readonly ReplicaBatches[], endOffset: number): void {
    const { results } = this;
    const brokers = replicas.map(({ broker }) => broker);
    const includesShared = results !== undefined && (results.isTracking || hasUnsharedBatch(replicas, endOffset));
    for (const records of recordsByOffset(this.place, replicas, endOffset, includesShared)) {
      const [first, ...others] = records;
      if (first.offset < this.offset) continue;
      if (records.length < replicas.length) this.unmatchedCount++;
      results?.add(records, brokers);
      if (others.every((other) => haveSameContent(first, other))) continue;
      this.fork ??= { firstOffset: first.offset, lastOffset: -1, offsetCount: 0, records: records.map(excerptOf) };
      this.fork.lastOffset = first.offset;
      this.fork.offsetCount++;
    }
    this.offset = endOffset;
  }
}

export function errorText(code: number): string {
  return `It responds with ${errorName(code) ?? `error ${code}`}.`;
}

function excerptOf({ broker, leaderEpoch, content: { type, timestampMs, key, value } }: ReplicaRecord) {
  const text = (bytes: Uint8Array | null) =>
    bytes && Buffer.from(bytes.subarray(0, excerptBytes)).toString() + (bytes.length > excerptBytes ? '…' : '');
  return { broker, leaderEpoch, type, timestampMs, key: text(key), value: text(value) };
}
