import { zeroUuid } from '#engine/base/brands.ts';
import { compressionCodec } from '#engine/base/codec.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { PartitionProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import type { Attempts } from './attempts.ts';
import { partitionName } from './call-leaders.ts';
import type { KnownCluster } from './cluster.ts';
import type { ClientConnections } from './connections.ts';
import { KafkaError, NoResponse, throwIfError } from './errors.ts';
import {
  type Batch,
  type Delivery,
  PartitionAccumulator,
  type PendingRecord,
  type ProducerIdentity,
} from './partition-accumulator.ts';
import { partitionOfKey } from './partitioner.ts';
import { clearTimeout, monotonicMs, setImmediate, setTimeout, wallMs } from './timers.ts';

export interface ProducerSettings {
  /** Acknowledged by all in-sync replicas, by the leader, or not at all. */
  readonly acks?: 'all' | 1 | 0;
  readonly compression?: keyof typeof compressionCodec;
  readonly compressionLevel?: number;
  /** How long a record waits for others to share its batch. */
  readonly lingerMs?: number;
  /** A partition's records are sent without further linger once they reach this size. */
  readonly batchBytes?: number;
  /**
   * The maximum uncompressed batch size, except for a single larger record. Batches grow beyond `batchBytes` when
   * records arrive faster than they are acknowledged. Defaults to `batchBytes`.
   */
  readonly maxBatchBytes?: number;
  /** Whether brokers deduplicate retried batches. Requires acks=all. */
  readonly isIdempotent?: boolean;
  /** The time limit for delivering a record, including retries. */
  readonly deliveryTimeoutMs?: number;
  /** `room` waits while more than this many bytes are pending. */
  readonly bufferBytes?: number;
  /** Called when a record is sent to an uncached topic, which the broker may auto-create. */
  readonly onUnknownTopic?: (topic: string) => void;
}

export interface ProducerRecord {
  readonly topic: string;
  /** Defaults to the key's partition, as in Apache Kafka's clients, or to any partition without a key. */
  readonly partition?: number;
  /** Bytes must not change before the record is settled. */
  readonly key?: Uint8Array | string | null;
  readonly value: Uint8Array | string | null;
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array | string | null }[];
  readonly timestampMs?: number;
}

const defaults = {
  acks: 'all',
  compression: 'none',
  lingerMs: 0,
  batchBytes: 64 * 1024,
  deliveryTimeoutMs: 120_000,
  bufferBytes: 32 * 1024 * 1024,
} as const;
const acksOnWire = { all: -1, 1: 1, 0: 0 } as const;

/** Later versions name topics by their ids. */
const lastVersionWithNames = 12;
/** The maximum size of a record's lengths, timestamp and offset. */
const recordOverheadBytes = 40;
/** Batches for one broker go into one request up to this size. */
const requestBytes = 1024 * 1024;

/** The broker rejected the producer's sequence or identity, and appended nothing. */
const isSequenceRefused: ReadonlySet<number> = new Set([
  errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  errorCode.UNKNOWN_PRODUCER_ID,
  errorCode.INVALID_PRODUCER_EPOCH,
]);
/** After these errors, the batch may still have been appended. */
const isInDoubt: ReadonlySet<number> = new Set([
  errorCode.REQUEST_TIMED_OUT,
  errorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
]);

interface ReadyBatch {
  readonly accumulator: PartitionAccumulator;
  readonly batch: Batch;
}

/** A batching producer that preserves the order within each partition. */
export class Producer implements AsyncDisposable {
  private readonly cluster: KnownCluster;
  private readonly connections: ClientConnections;
  private readonly settings: ProducerSettings & Required<Omit<ProducerSettings, 'compressionLevel' | 'onUnknownTopic'>>;
  private readonly accumulators = new Map<string, PartitionAccumulator>();
  /** Records for topics that are being looked up. */
  private readonly awaitingMetadata = new Map<string, PendingRecord[]>();
  /** Each topic's sticky partition for unkeyed records, kept until a batch is built. */
  private readonly stickyPartitions = new Map<string, number>();
  private identity: Promise<ProducerIdentity> | null = null;
  private timer: NodeJS.Timeout | null = null;
  private isFlushing = false;
  /** Whether a dispatch is scheduled for this event loop iteration. */
  private isDue = false;
  private isClosed = false;
  private count = 0;
  private bytes = 0;
  private readonly waiters = new Set<() => void>();

  /** Throws RangeError for settings that contradict each other. */
  constructor(cluster: KnownCluster, settings: ProducerSettings) {
    const acks = settings.acks ?? defaults.acks;
    if (settings.isIdempotent === true && acks !== 'all') throw new RangeError('an idempotent producer needs acks=all');
    this.cluster = cluster;
    this.connections = cluster.openConnections();
    const batchBytes = settings.batchBytes ?? defaults.batchBytes;
    this.settings = { ...defaults, isIdempotent: acks === 'all', maxBatchBytes: batchBytes, ...settings };
  }

  /** Resolves when the record is acknowledged according to `acks`. Throws KafkaError or NoResponse. */
  send(record: ProducerRecord): Promise<Delivery> {
    return new Promise((resolve, reject) => this.post(record, resolve, reject));
  }

  /** Like `send`, but with callbacks that can be shared, which is cheaper than a promise per record. */
  post(record: ProducerRecord, resolve: PendingRecord['resolve'], reject: PendingRecord['reject']): void {
    if (this.isClosed) {
      reject(new NoResponse('closed', 'the producer was closed'));
      return;
    }
    const entry = entryOf(record, resolve, reject);
    this.count++;
    this.bytes += entry.sizeBytes;
    const unplaced = this.awaitingMetadata.get(record.topic);
    if (unplaced !== undefined) unplaced.push(entry);
    else if (this.cluster.lastKnown(record.topic) !== null) this.enqueue(record.topic, entry);
    else this.lookUp(record.topic, entry);
  }

  /** Resolves when the buffer has room. Provides backpressure for callers that do not await each record. */
  async room(): Promise<void> {
    await this.until(() => this.bytes < this.settings.bufferBytes);
  }

  /** Resolves when no records are pending, including those sent during the flush. */
  async flush(): Promise<void> {
    this.isFlushing = true;
    this.schedule(0);
    await this.until(() => this.count === 0);
    this.isFlushing = false;
  }

  /** Flushes pending records, then closes. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.flush();
    await this.abort();
  }

  /** Closes the connections at once, so that unsettled records fail. */
  async abort(): Promise<void> {
    this.isClosed = true;
    clearTimeout(this.timer ?? undefined);
    await this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) {
      await new Promise<void>((resolve) => this.waiters.add(resolve));
    }
  }

  private settle({ entries }: Batch, tell: (entry: PendingRecord, index: number) => void): void {
    for (const [index, entry] of entries.entries()) {
      this.count--;
      this.bytes -= entry.sizeBytes;
      tell(entry, index);
    }
    const waiters = [...this.waiters];
    this.waiters.clear();
    for (const waiter of waiters) waiter();
  }

  private async lookUp(topic: string, first: PendingRecord): Promise<void> {
    this.settings.onUnknownTopic?.(topic);
    const entries = [first];
    this.awaitingMetadata.set(topic, entries);
    const attempts = this.cluster.attempts();
    try {
      while (this.cluster.lastKnown(topic) === null) {
        await this.cluster.topic(topic, true).catch((error) => attempts.backOffOrThrow(error, true));
      }
      this.awaitingMetadata.delete(topic);
      for (const entry of entries) this.enqueue(topic, entry);
    } catch (error) {
      this.awaitingMetadata.delete(topic);
      this.settle({ entries, attempts, bytes: null, isUncertain: false }, (entry) => entry.reject(error));
    }
  }

  private enqueue(topic: string, entry: PendingRecord): void {
    const partition = entry.partition ?? this.choosePartition(topic, entry.key);
    const name = partitionName({ topic, partition });
    let accumulator = this.accumulators.get(name);
    if (accumulator === undefined) {
      accumulator = new PartitionAccumulator(topic, partition);
      this.accumulators.set(name, accumulator);
    }
    accumulator.push(entry);
    this.schedule(accumulator.queuedBytes >= this.settings.batchBytes ? 0 : this.settings.lingerMs);
  }

  private choosePartition(topic: string, key: Uint8Array | null): number {
    const { partitions } = this.cluster.lastKnown(topic)!;
    if (key !== null) return partitionOfKey(key, partitions.length);
    let chosen = this.stickyPartitions.get(topic);
    if (chosen === undefined) {
      const led = partitions.filter(({ leader }) => leader >= 0);
      const among = led.length > 0 ? led : partitions;
      chosen = among[Math.floor(Math.random() * among.length)]!.partition;
      this.stickyPartitions.set(topic, chosen);
    }
    return chosen;
  }

  private schedule(waitMs: number): void {
    if (waitMs > 0 && !this.isFlushing) {
      this.timer ??= setTimeout(() => this.dispatch(), waitMs);
      return;
    }
    // Defer the dispatch, so that records sent in the same tick share batches.
    if (this.isDue) return;
    this.isDue = true;
    setImmediate(() => this.dispatch());
  }

  private dispatch(): void {
    clearTimeout(this.timer ?? undefined);
    this.timer = null;
    this.isDue = false;
    const { maxBatchBytes, deliveryTimeoutMs } = this.settings;
    const attemptsFor = ({ sentAtMs }: PendingRecord): Attempts =>
      this.cluster.attempts(Math.max(0, deliveryTimeoutMs - (monotonicMs() - sentAtMs)));
    const readyBatches: ReadyBatch[] = [];
    for (const accumulator of this.accumulators.values()) {
      if (accumulator.isBusy || accumulator.isEmpty) continue;
      accumulator.isBusy = true;
      if (this.stickyPartitions.get(accumulator.topic) === accumulator.partition)
        this.stickyPartitions.delete(accumulator.topic);
      readyBatches.push({ accumulator, batch: accumulator.next(maxBatchBytes, attemptsFor) });
    }
    void this.sendBatches(readyBatches);
  }

  /** Groups batches by leader into requests of bounded size. */
  private async sendBatches(readyBatches: readonly ReadyBatch[]): Promise<void> {
    const byLeader = new Map<number, ReadyBatch[]>();
    await Promise.all(
      readyBatches.map(async (ready) => {
        try {
          await this.encode(ready);
          const leader = await this.cluster.leaderOf(ready.accumulator);
          byLeader.set(leader, [...(byLeader.get(leader) ?? []), ready]);
        } catch (error) {
          await this.onBatchError(ready, error);
        }
      }),
    );
    for (const [leader, own] of byLeader) {
      for (const some of splitIntoRequests(own)) void this.produce(leader, some);
    }
  }

  private async encode({ accumulator, batch }: ReadyBatch): Promise<void> {
    if (batch.bytes !== null) return;
    const { isIdempotent, compression: codec, compressionLevel } = this.settings;
    if (isIdempotent) accumulator.identity ??= await this.ensureProducerId();
    const sequence =
      accumulator.identity === null ? {} : { ...accumulator.identity, baseSequence: accumulator.sequence };
    const builder = new BatchBuilder(sequence);
    for (const { timestampMs, key, value, headers } of batch.entries) builder.append(timestampMs, key, value, headers);
    batch.bytes = await builder.buildCompressed(checksum, compression, compressionCodec[codec], compressionLevel);
  }

  /** One identity serves all partitions until one of them needs a new one. */
  private ensureProducerId(): Promise<ProducerIdentity> {
    this.identity ??= this.initProducerId().catch((error) => {
      this.identity = null;
      throw error;
    });
    return this.identity;
  }

  private async initProducerId(): Promise<ProducerIdentity> {
    const broker = await this.cluster.anyNode();
    const request = { transactionalId: null, transactionTimeoutMs: 60_000, producerId: -1n, producerEpoch: -1 };
    const response = await broker.call(apiKey.InitProducerId, request);
    throwIfError(response.errorCode, 'a producer id');
    return { producerId: response.producerId, producerEpoch: response.producerEpoch };
  }

  private async produce(leader: number, readyBatches: readonly ReadyBatch[]): Promise<void> {
    const { acks } = this.settings;
    const timeoutMs = this.cluster.settings.requestTimeoutMs;
    try {
      const topicIds = new Map(
        readyBatches.map(({ accumulator }) => [accumulator.topic, this.cluster.lastKnown(accumulator.topic)!.id]),
      );
      const isNamed = [...topicIds.values()].includes(zeroUuid);
      const topicData = [...Map.groupBy(readyBatches, ({ accumulator }) => accumulator.topic)].map(([name, own]) => {
        const partitionData = own.map(({ accumulator, batch }) => ({
          index: accumulator.partition,
          records: batch.bytes,
        }));
        return { name, topicId: topicIds.get(name)!, partitionData };
      });
      const broker = await this.connections.to(await this.cluster.addressOf(leader));
      const newestVersion = isNamed ? lastVersionWithNames : undefined;
      const request = { acks: acksOnWire[acks], timeoutMs, topicData };
      if (acks === 0) {
        await broker.connection.post(apiKey.Produce, broker.versionOf(apiKey.Produce, newestVersion), request);
        for (const ready of readyBatches) this.completeBatch(ready, -1);
        return;
      }
      const { responses } = await broker.call(apiKey.Produce, request, { newestVersion, timeoutMs: 2 * timeoutMs });
      const results = new Map<string, PartitionProduceResponse>();
      for (const { name, topicId, partitionResponses } of responses) {
        for (const each of partitionResponses) results.set(`${name || topicId} ${each.index}`, each);
      }
      for (const ready of readyBatches) {
        const { topic, partition } = ready.accumulator;
        const response = results.get(`${topic} ${partition}`) ?? results.get(`${topicIds.get(topic)} ${partition}`);
        this.onResponse(ready, response);
      }
    } catch (error) {
      await Promise.all(readyBatches.map((ready) => this.onBatchError(ready, error)));
    }
  }

  private onResponse(ready: ReadyBatch, response: PartitionProduceResponse | undefined): void {
    const { accumulator, batch } = ready;
    const code = response?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR;
    if (code === errorCode.NONE) this.completeBatch(ready, Number(response!.baseOffset));
    else if (code === errorCode.DUPLICATE_SEQUENCE_NUMBER) this.completeBatch(ready, -1);
    else if (code === errorCode.MESSAGE_TOO_LARGE && batch.entries.length > 1) {
      const half = batch.entries.length >> 1;
      const parts = [batch.entries.slice(0, half), batch.entries.slice(half)];
      accumulator.putBack(...parts.map((entries) => ({ ...batch, entries, bytes: null })));
      this.free(accumulator);
    } else {
      void this.onBatchError(
        ready,
        new KafkaError(code, `partition ${partitionName(accumulator)}`, response?.errorMessage),
      );
    }
  }

  private completeBatch({ accumulator, batch }: ReadyBatch, baseOffset: number): void {
    const { topic, partition } = accumulator;
    // Sequence numbers wrap around to 0 after 2^31 - 1.
    accumulator.sequence = (accumulator.sequence + batch.entries.length) % 2 ** 31;
    this.settle(batch, (entry, index) => {
      entry.resolve({ topic, partition, offset: baseOffset < 0 ? -1 : baseOffset + index }, entry);
    });
    this.free(accumulator);
  }

  /** Retries the batch later, or fails it. */
  private async onBatchError({ accumulator, batch }: ReadyBatch, error: unknown): Promise<void> {
    const code = error instanceof KafkaError ? error.code : errorCode.NONE;
    const isPending = error instanceof NoResponse && error.reason !== 'unreachable';
    const isUncertain = batch.isUncertain || isPending || isInDoubt.has(code);
    this.cluster.forgetTopic(accumulator.topic);
    const startsOver = isSequenceRefused.has(code) && !isUncertain;
    if (startsOver) this.resetIdentity(accumulator);
    try {
      if (startsOver && (await batch.attempts.another())) accumulator.putBack({ ...batch, bytes: null });
      else {
        await batch.attempts.backOffOrThrow(error, true);
        accumulator.putBack({ ...batch, isUncertain });
      }
    } catch (failure) {
      // With the same producer ID, the broker would see a sequence gap or treat the next batch as a duplicate.
      if (isUncertain) this.resetIdentity(accumulator);
      this.settle(batch, (entry) => entry.reject(failure));
    }
    this.free(accumulator);
  }

  private resetIdentity(accumulator: PartitionAccumulator): void {
    accumulator.forgetIdentity();
    this.identity = null;
  }

  private free(accumulator: PartitionAccumulator): void {
    accumulator.isBusy = false;
    if (!accumulator.isEmpty) this.schedule(0);
  }
}

function* splitIntoRequests(readyBatches: readonly ReadyBatch[]): Generator<ReadyBatch[]> {
  let part: ReadyBatch[] = [];
  let bytes = 0;
  for (const ready of readyBatches) {
    const { length } = ready.batch.bytes!;
    if (part.length > 0 && bytes + length > requestBytes) {
      yield part;
      part = [];
      bytes = 0;
    }
    part.push(ready);
    bytes += length;
  }
  if (part.length > 0) yield part;
}

const encoder = new TextEncoder();
const noHeaders: PendingRecord['headers'] = Object.freeze([]);

function bytesOf(value: Uint8Array | string | null | undefined): Uint8Array | null {
  return typeof value === 'string' ? encoder.encode(value) : (value ?? null);
}

function entryOf(
  record: ProducerRecord,
  resolve: PendingRecord['resolve'],
  reject: PendingRecord['reject'],
): PendingRecord {
  const key = bytesOf(record.key);
  const value = bytesOf(record.value);
  const headers =
    record.headers?.map((each) => ({ key: encoder.encode(each.key), value: bytesOf(each.value) })) ?? noHeaders;
  let sizeBytes = recordOverheadBytes + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) sizeBytes += header.key.length + (header.value?.length ?? 0) + 10;
  const timestampMs = record.timestampMs ?? wallMs();
  const sentAtMs = monotonicMs();
  return {
    partition: record.partition ?? null,
    key,
    value,
    headers,
    timestampMs,
    sizeBytes,
    sentAtMs,
    resolve,
    reject,
  };
}
