/**
 * A large set of partitions, numbered consecutively across topics. The number determines the replicas, so no metadata
 * is needed.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import pMap from 'p-map';
import { byTopic, partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import { isRetriable } from '#client/with-retries.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MetadataResponsePartition } from '#engine/protocol/generated/metadata-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { CommandError } from '#features/common/command-error.ts';
import { checksum } from '#native/checksum.ts';
import type { BenchTarget } from '../cluster/target.ts';
import { chunksOf } from '../cluster/topics.ts';
import { textValue } from '../load/payloads.ts';
import type { WrittenPartition } from './read-back.ts';

export const maxPartitionsPerTopic = 1000;
/** Apache Kafka's controller writes at most 10,000 records for one request. */
const topicsPerCreation = 4;
const creationsAtOnce = 2;
const partitionsPerProduce = 100;
const maxTopicsPerLookup = 16;
/** Later versions name topics by their IDs. */
const lastProduceWithNames = 12;
/** How long a wait may go without progress. */
export const stallTimeoutMs = 300_000;

/** Polling takes CPU time from the brokers, so a long wait polls only often enough to be accurate to 1%. */
const pollDelayMs = (startMs: number): number => Math.max(20, (performance.now() - startMs) / 100);
const retryMs = 20;

/** All methods throw CommandError, KafkaError or NoResponse. */
export class PartitionSet {
  count = 0;
  /** The first `count` partitions have another preferred leader. */
  reassigned = { count: 0, to: -1 };
  private readonly target: BenchTarget;
  private readonly replicas: number;
  private readonly perTopic: number;
  private readonly signal: AbortSignal;
  private readonly names: string[] = [];
  /** The keys of each partition's acknowledged records, by offset. Null if records have no keys and are not read back. */
  private readonly acknowledged: Map<number, Map<number, string>> | null;
  private requestCount = 0;

  constructor(target: BenchTarget, replicas: number, perTopic: number, signal: AbortSignal, isReadBack = false) {
    this.acknowledged = isReadBack ? new Map() : null;
    this.target = target;
    this.replicas = replicas;
    this.perTopic = perTopic;
    this.signal = signal;
  }

  /** The preferred leader comes first. */
  replicasOf(number: number): number[] {
    const { brokers } = this.target;
    const replicas = Array.from({ length: this.replicas }, (_, place) => brokers[(number + place) % brokers.length]);
    return number < this.reassigned.count ? replicas.with(0, this.reassigned.to) : replicas;
  }

  placeOf(number: number): TopicPartition {
    return { topic: this.names[Math.floor(number / this.perTopic)], partition: number % this.perTopic };
  }

  /** Distinct partitions that are spread over all topics: multiples of a larger prime visit each number once. */
  sample(count: number): number[] {
    return Array.from({ length: Math.min(count, this.count) }, (_, turn) => (turn * 15_485_863) % this.count);
  }

  get written(): WrittenPartition[] {
    return Array.from(this.acknowledged ?? [], ([number, keys]) => ({ ...this.placeOf(number), keys }));
  }

  /** Creates topics, and waits until the newest partition of each broker accepts a record. */
  async growTo(count: number): Promise<void> {
    const { topics, brokers } = this.target;
    const firsts: number[] = [];
    for (let first = this.count; first < count; first += this.perTopic) firsts.push(first);
    const specs = firsts.map((first) => ({
      name: topics.newName(),
      partitions: Math.min(this.perTopic, count - first),
      replicas: (partition: number) => this.replicasOf(first + partition),
      configs: {},
    }));
    for (const { name } of specs) this.names.push(name);
    await pMap(
      chunksOf(specs, topicsPerCreation).entries(),
      async ([index, chunk]) => {
        this.signal.throwIfAborted();
        await topics.create(chunk, this.signal, brokers[index % brokers.length]);
      },
      { concurrency: creationsAtOnce },
    );
    await this.write(brokers.map((_, back) => count - 1 - back).filter((number) => number >= 0));
    this.count = count;
  }

  /** Writes a record to each partition. It tries the replicas in turn, except for a node that is down. */
  async write(numbers: readonly number[], down?: number): Promise<void> {
    let left = numbers;
    let giveUpMs = performance.now() + stallTimeoutMs;
    for (let attempt = 0; left.length > 0; attempt++) {
      if (attempt > 0) await sleep(retryMs, undefined, { signal: this.signal });
      const byNode = Map.groupBy(left, (number) => {
        const candidates = this.replicasOf(number).filter((node) => node !== down);
        // The first candidate is by far the most likely leader.
        return candidates[attempt % 4 === 3 ? ((attempt + 1) / 4) % candidates.length : 0];
      });
      const failed = await Promise.all([...byNode].map(([node, own]) => this.writeOn(node, own)));
      if (failed.flat().length < left.length) giveUpMs = performance.now() + stallTimeoutMs;
      left = failed.flat();
      if (performance.now() > giveUpMs) throw new CommandError(`${left.length} partitions accept no records`);
    }
  }

  /**
   * Waits until `holds` is true in the metadata of `node` for the partitions in `only`, by default for all. Only pending
   * topics are polled.
   */
  async until(
    node: number,
    state: string,
    holds: (partition: MetadataResponsePartition) => boolean,
    only?: readonly number[],
  ): Promise<void> {
    const wanted = only && new Set(only.map((number) => partitionName(this.placeOf(number))));
    const isReady = (topic: string, each: MetadataResponsePartition): boolean =>
      holds(each) || wanted?.has(partitionName({ topic, partition: each.partitionIndex })) === false;
    const startMs = performance.now();
    let giveUpMs = startMs + stallTimeoutMs;
    for (let [done, size] = [0, 1]; done < this.names.length; ) {
      const names = this.names.slice(done, done + size);
      const request = { topics: names.map((name) => ({ name, topicId: zeroUuid })), allowAutoTopicCreation: false };
      const { topics } = await this.target.client.call(apiKey.Metadata, request, { node });
      const ready = topics.filter(
        (topic) => topic.errorCode === errorCode.NONE && topic.partitions.every((each) => isReady(topic.name!, each)),
      );
      const readyNames = new Set(ready.map(({ name }) => name));
      const waiting = names.findIndex((name) => !readyNames.has(name));
      done += waiting < 0 ? names.length : waiting;
      size = waiting < 0 ? Math.min(maxTopicsPerLookup, 2 * size) : 1;
      if (waiting !== 0) giveUpMs = performance.now() + stallTimeoutMs;
      if (performance.now() > giveUpMs) throw new CommandError(`timed out waiting until ${names[0]} has ${state}`);
      if (waiting >= 0) await sleep(pollDelayMs(startMs), undefined, { signal: this.signal });
    }
  }

  /** Returns the partitions to retry. */
  private async writeOn(node: number, numbers: readonly number[]): Promise<number[]> {
    const chunks = chunksOf(numbers, partitionsPerProduce);
    const failed: number[] = [];
    for (const [index, chunk] of chunks.entries()) {
      this.signal.throwIfAborted();
      const refused = await this.produce(node, chunk).catch((error: unknown) => {
        if (isRetriable(error)) return chunk;
        throw error;
      });
      // A node that leads none of these is unlikely to be ready for the rest, and more requests would only slow it
      // down.
      if (refused.length === chunk.length) return [...chunks.slice(index + 1).flat(), ...failed, ...refused];
      failed.push(...refused);
    }
    return failed;
  }

  private async produce(node: number, numbers: readonly number[]): Promise<readonly number[]> {
    const { acknowledged } = this;
    const requestNumber = this.requestCount++;
    const keyOf = (number: number): string => `${number}/${requestNumber}`;
    const batchOf = (key: Uint8Array | null) =>
      new BatchBuilder().append(Date.now(), key, textValue(100, 0)).build(checksum);
    const keyless = acknowledged === null ? batchOf(null) : undefined;
    const places = byTopic(numbers.map((number) => ({ ...this.placeOf(number), number })));
    const topicData = [...places].map(([name, own]) => {
      const partitionData = own.map(({ partition: index, number }) => ({
        index,
        records: keyless ?? batchOf(Buffer.from(keyOf(number))),
      }));
      return { name, partitionData };
    });
    const request = { acks: -1, timeoutMs: 25_000, topicData };
    const options = { node, newestVersion: lastProduceWithNames };
    const { responses } = await this.target.client.call(apiKey.Produce, request, options);
    return responses.flatMap(({ name, partitionResponses }) =>
      partitionResponses.flatMap(({ index, errorCode: code, baseOffset }) => {
        if (code === errorCode.NONE && acknowledged === null) return [];
        const { number } = places.get(name)!.find(({ partition }) => partition === index)!;
        if (code === errorCode.NONE) {
          const keys = acknowledged!.get(number) ?? new Map<number, string>();
          const offset = Number(baseOffset);
          // A record whose offset is acknowledged again is lost, so it moves to an offset that no read will find.
          if (keys.has(offset)) keys.set(-keys.size, keys.get(offset)!);
          acknowledged!.set(number, keys.set(offset, keyOf(number)));
          return [];
        }
        const error = new KafkaError(code, `producing to ${name}-${index}`);
        if (!error.isRetriable) throw error;
        return number;
      }),
    );
  }
}
