import type { TopicPartition } from '#client/cluster.ts';
import { errorName } from '#engine/protocol/errors.ts';
import type { FetchedReplica } from '../../kit/fetch-replicas.ts';
import {
  haveSameContent,
  intactBatches,
  type ReplicaBatches,
  type ReplicaRecord,
  unsharedRecords,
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
 */
export class ReplicaComparison {
  readonly place: ComparedPartition;
  readonly logs = new Map<number, LocalLog>();
  /** The replicas that were given up, by broker. */
  readonly unread = new Map<number, { readonly fromOffset: number; readonly reason: string }>();
  fork: Fork | null = null;
  /** The offsets at which some replicas have a record and others have none. */
  unmatchedCount = 0;
  /** The replicas have been compared up to this offset. */
  offset = 0;
  /** The greatest high watermark in the first responses, so that producers cannot prolong the comparison. */
  private endOffset: number | undefined;
  /** Why replicas keep the comparison from advancing, by broker. */
  private readonly obstacles = new Map<number, string>();

  constructor(place: ComparedPartition) {
    this.place = place;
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
    if (this.obstacles.size === 0) this.offset = Math.max(this.offset, this.startOffsets()[1] ?? 0);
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
    const replicas = responses.map((response) => this.batchesOf(response));
    if (this.obstacles.size > 0) return;
    const laterStarts = this.startOffsets().filter((start) => start > this.offset);
    this.compare(
      replicas,
      Math.min(...highWatermarks, ...laterStarts, ...replicas.map(({ nextOffset }) => nextOffset)),
    );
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
    for (const records of unsharedRecords(this.place, replicas, endOffset)) {
      const [first, ...others] = records;
      if (first.offset < this.offset) continue;
      if (records.length < replicas.length) this.unmatchedCount++;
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
