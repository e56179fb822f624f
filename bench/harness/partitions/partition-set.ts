/**
 * A large set of partitions, numbered consecutively across topics. The number determines the replicas, so no metadata
 * is needed.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { byTopic } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import { isRetriable } from '#client/with-retries.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MetadataResponsePartition } from '#engine/protocol/generated/metadata-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { CommandError } from '#features/common/command-error.ts';
import { checksum } from '#native/checksum.ts';
import type { BenchTarget } from '../cluster/target.ts';
import { chunksOf } from '../cluster/topics.ts';
import { textValue } from '../load/payloads.ts';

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

  constructor(target: BenchTarget, replicas: number, perTopic: number, signal: AbortSignal) {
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
    await inParallel(chunksOf(specs, topicsPerCreation).entries(), creationsAtOnce, async ([index, chunk]) => {
      this.signal.throwIfAborted();
      await topics.create(chunk, this.signal, brokers[index % brokers.length]);
    });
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

  /** Waits until `holds` is true for every partition in the metadata of `node`. Only pending topics are polled. */
  async until(node: number, state: string, holds: (partition: MetadataResponsePartition) => boolean): Promise<void> {
    const startMs = performance.now();
    let giveUpMs = startMs + stallTimeoutMs;
    for (let [done, size] = [0, 1]; done < this.names.length; ) {
      const names = this.names.slice(done, done + size);
      const request = { topics: names.map((name) => ({ name, topicId: zeroUuid })), allowAutoTopicCreation: false };
      const { topics } = await this.target.client.call(apiKey.Metadata, request, { node });
      const ready = topics.filter((topic) => topic.errorCode === errorCode.NONE && topic.partitions.every(holds));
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
    const records = new BatchBuilder().append(Date.now(), null, textValue(100, 0)).build(checksum);
    const places = byTopic(numbers.map((number) => ({ ...this.placeOf(number), number })));
    const topicData = [...places].map(([name, own]) => {
      return { name, partitionData: own.map(({ partition: index }) => ({ index, records })) };
    });
    const request = { acks: -1, timeoutMs: 25_000, topicData };
    const options = { node, newestVersion: lastProduceWithNames };
    const { responses } = await this.target.client.call(apiKey.Produce, request, options);
    return responses.flatMap(({ name, partitionResponses }) =>
      partitionResponses.flatMap(({ index, errorCode: code }) => {
        if (code === errorCode.NONE) return [];
        const error = new KafkaError(code, `producing to ${name}-${index}`);
        if (!error.isRetriable) throw error;
        return places.get(name)!.find(({ partition }) => partition === index)!.number;
      }),
    );
  }
}
