/** Helpers that write and inspect partitions for the tests of `millrace backup restore`. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { readStored } from '#client/read-stored.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import { BatchBuilder, type BatchOptions } from '#engine/protocol/records/batch-builder.ts';
import { batchNextOffset } from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { type Identity, RawProducer } from '../../../support/clients/raw-producer.ts';
import { eventually, until } from '../../../support/nodes/until.ts';
import type { SeededRandom } from '../../../support/samples/seeded-random.ts';

export function batchOf(values: readonly string[], options: BatchOptions & { timeMs?: number; key?: string } = {}) {
  const builder = new BatchBuilder(options);
  const key = options.key === undefined ? null : Buffer.from(options.key);
  for (const value of values) builder.append(options.timeMs ?? Date.now(), key, Buffer.from(value));
  return builder.build(checksum);
}

export async function tryProduce(client: Client, to: TopicPartition, records: Uint8Array) {
  const topicData = [{ name: to.topic, partitionData: [{ index: to.partition, records }] }];
  const request = { acks: -1, timeoutMs: 30_000, topicData };
  const { responses } = await client.call(apiKey.Produce, request, { leaderOf: to, newestVersion: 12 });
  return responses[0]!.partitionResponses[0]!;
}

/** Returns the batch's offset. */
export function produce(client: Client, to: TopicPartition, records: Uint8Array): Promise<number> {
  return withRetries(async () => {
    const { errorCode: code, baseOffset } = await tryProduce(client, to, records);
    throwIfError(code, to.topic);
    return Number(baseOffset);
  });
}

export async function offsetOf(client: Client, of: TopicPartition, at: 'earliest' | 'latest'): Promise<number> {
  return (await withRetries(() => client.admin.offsets([{ ...of, at }])))[0]!.offset;
}

/** Returns the last offset and SHA-256 of each batch on the leader, or on the given replica. */
export async function storedOf(client: Client, of: TopicPartition, node?: number) {
  const [start, end] = [await offsetOf(client, of, 'earliest'), await offsetOf(client, of, 'latest')];
  const batches: string[] = [];
  let offset = start;
  const readAll = async (): Promise<boolean> => {
    while (offset < end) {
      const partitions = [{ partition: of.partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1 << 23 }];
      const request = {
        replicaId: readerId.comparer,
        maxWaitMs: 500,
        minBytes: 1,
        topics: [{ topic: of.topic, partitions }],
      };
      const options = { newestVersion: 12, ...(node === undefined ? { leaderOf: of } : { node }) };
      const { records } = (await client.call(apiKey.Fetch, request, options)).responses[0]!.partitions[0]!;
      const found = splitBatches(records ?? new Uint8Array(0));
      if (found.length === 0) return false;
      for (const batch of found) batches.push(`${batchNextOffset(batch, 0) - 1} ${hash('sha256', batch)}`);
      offset = batchNextOffset(found.at(-1)!, 0);
    }
    return true;
  };
  await until(readAll, `${of.topic}-${of.partition} is read up to ${end}`);
  return { start, end, batches };
}

/** The offsets that a consumer with read_committed gets. */
export function committedOf(client: Client, of: TopicPartition): Promise<number[]> {
  return withRetries(() => Array.fromAsync(readStored(client, of), ({ offset }) => offset));
}

export async function hasOpenTransaction(client: Client, of: TopicPartition): Promise<boolean> {
  const [stable] = await client.admin.offsets([{ ...of, at: 'latest' }], 'read_committed');
  return stable!.offset < (await offsetOf(client, of, 'latest'));
}

/** A timestamp strictly between all earlier and all later events. */
export async function moment(): Promise<string> {
  await sleep(3);
  const text = new Date().toISOString();
  await sleep(3);
  return text;
}

export interface Checkpoint {
  readonly time: string;
  /** By partition: the offsets that were committed by then. */
  readonly committed: readonly (readonly number[])[];
}

interface Writer {
  readonly raw: RawProducer;
  identity: Identity;
  /** By partition: the offsets of the open transaction. */
  written: number[][];
}

/** Plain batches and transactions that overlap, in two partitions. */
export class RandomHistory {
  private readonly committed: number[][] = [[], []];
  private readonly writers: Writer[] = [];
  private readonly client: Client;
  private readonly topic: string;
  private readonly random: SeededRandom;

  constructor(client: Client, topic: string, random: SeededRandom) {
    this.client = client;
    this.topic = topic;
    this.random = random;
  }

  /** One transaction is open at the end. */
  async write(steps: number): Promise<Checkpoint> {
    const { client, topic, random, writers } = this;
    while (writers.length < 2) {
      const raw = new RawProducer(client, `${topic}-${writers.length}`, topic);
      const identity = await eventually(
        () => raw.init({}, 900_000).then((given) => given.errorCode === 0 && given),
        'an id',
      );
      writers.push({ raw, identity, written: [[], []] });
    }
    for (let step = 0; step < steps; step++) {
      const [partition, writer] = [random.below(2), writers[random.below(2)]!];
      if (random.oneIn(3)) {
        const offset = await produce(client, { topic, partition }, batchOf(['a'.repeat(random.below(600)), 'b']));
        this.committed[partition]!.push(offset, offset + 1);
      } else if (writer.written.flat().length > 0 && random.oneIn(2)) await this.end(writer, !random.oneIn(3));
      else await this.add(writer, partition);
    }
    await this.add(writers[0]!, random.below(2));
    return { time: await moment(), committed: this.committed.map((offsets) => offsets.toSorted((a, b) => a - b)) };
  }

  async endAll(): Promise<void> {
    for (const writer of this.writers) if (writer.written.flat().length > 0) await this.end(writer, true);
  }

  private async add({ raw, identity, written }: Writer, partition: number): Promise<void> {
    const offset = await offsetOf(this.client, { topic: this.topic, partition }, 'latest');
    assert.equal(await raw.write(identity, partition, written[partition]!.length), errorCode.NONE);
    written[partition]!.push(offset);
  }

  private async end(writer: Writer, isCommit: boolean): Promise<void> {
    const { errorCode: code, ...identity } = await writer.raw.end(writer.identity, isCommit);
    assert.equal(code, errorCode.NONE);
    await until(async () => (await writer.raw.state()).startsWith('Complete'));
    if (isCommit)
      for (const [partition, offsets] of writer.written.entries()) this.committed[partition]!.push(...offsets);
    Object.assign(writer, { identity, written: [[], []] });
  }
}
