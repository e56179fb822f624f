/** Producers that send only explicit requests, so that the model knows every offset. */
import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { type Identity, RawProducer } from '../../../../support/clients/raw-producer.ts';
import { eventually, until } from '../../../../support/nodes/until.ts';
import type { Log, ModelRecord } from './model.ts';

export interface Target extends TopicPartition {
  readonly log: Log;
}

export type NewRecords = readonly Omit<ModelRecord, 'offset'>[];

/** Pads records so that a segment holds only a few batches. */
const padding = [{ key: Buffer.from('padding'), value: Buffer.alloc(150) }];

/** An idempotent producer. It may outlive its cluster. */
export class Writer {
  identity: Identity;
  /** A topic that is created again or restored has new logs in the model. */
  protected sequences = new WeakMap<Log, number>();

  constructor(identity: Identity) {
    this.identity = { producerId: identity.producerId, producerEpoch: identity.producerEpoch };
  }

  static async start(client: Client): Promise<Writer> {
    const request = { transactionalId: null, transactionTimeoutMs: 1 };
    const ask = () => client.call(apiKey.InitProducerId, request).then((given) => given.errorCode === 0 && given);
    return new Writer(await eventually(ask));
  }

  async write(client: Client, to: Target, records: NewRecords, timeMs: number): Promise<void> {
    to.log.records.push(...(await this.send(client, to, records, timeMs, null, 12)));
  }

  protected send(client: Client, to: Target, records: NewRecords, timeMs: number, id: string | null, version: number) {
    const baseSequence = this.sequences.get(to.log) ?? 0;
    this.sequences.set(to.log, baseSequence + records.length);
    const builder = new BatchBuilder({ ...this.identity, baseSequence, isTransactional: id !== null });
    for (const { key, value } of records)
      builder.append(timeMs, Buffer.from(key), value === null ? null : Buffer.from(value), padding);
    const topicData = [{ name: to.topic, partitionData: [{ index: to.partition, records: builder.build(checksum) }] }];
    const request = { transactionalId: id, acks: -1, timeoutMs: 30_000, topicData };
    return withRetries(async () => {
      const { responses } = await client.call(apiKey.Produce, request, { leaderOf: to, newestVersion: version });
      const { errorCode: code, baseOffset } = responses[0]!.partitionResponses[0]!;
      throwIfError(code, to.topic);
      return records.map((each, index) => ({ ...each, offset: Number(baseOffset) + index }));
    });
  }
}

/** A transactional producer that writes records, and commits offsets for the group of the same name. */
export class Copier extends Writer {
  readonly name: string;
  /** The topics of the open transaction. */
  readonly topics = new Set<string>();
  /**
   * A time just before the last transaction ended. A busy producer has already timestamped its next records by then.
   */
  earlyMs: number | null = null;
  private readonly client: Client;
  /** Whether each transaction bumps the producer epoch (KIP-890). */
  private readonly hasOwnEpochs: boolean;
  private onCommit: (() => void)[] = [];

  private constructor(client: Client, name: string, hasOwnEpochs: boolean, identity: Identity) {
    super(identity);
    this.client = client;
    this.name = name;
    this.hasOwnEpochs = hasOwnEpochs;
  }

  static async begin(client: Client, name: string, hasOwnEpochs: boolean): Promise<Copier> {
    const ask = () =>
      new RawProducer(client, name, '').init({}, 900_000).then((given) => given.errorCode === 0 && given);
    return new Copier(client, name, hasOwnEpochs, await eventually(ask));
  }

  async add(to: Target, records: NewRecords, timeMs: number): Promise<void> {
    const raw = new RawProducer(this.client, this.name, to.topic);
    if (!this.hasOwnEpochs) assert.deepEqual(await raw.add(this.identity, [to.partition]), [errorCode.NONE]);
    const written = await this.send(this.client, to, records, timeMs, this.name, this.hasOwnEpochs ? 12 : 11);
    this.topics.add(to.topic);
    this.onCommit.push(() => {
      to.log.records = [...to.log.records, ...written].sort((a, b) => a.offset - b.offset);
    });
  }

  async addOffset({ topic, partition, log }: Target, offset: number): Promise<void> {
    const { client, name, hasOwnEpochs } = this;
    const own = { transactionalId: name, groupId: name, ...this.identity };
    const toCoordinator = { coordinatorOf: { transaction: name }, newestVersion: 3 };
    if (!hasOwnEpochs)
      await until(async () => (await client.call(apiKey.AddOffsetsToTxn, own, toCoordinator)).errorCode === 0);
    const partitions = [{ partitionIndex: partition, committedOffset: BigInt(offset), committedMetadata: '' }];
    const toGroup = { coordinatorOf: { group: name }, newestVersion: hasOwnEpochs ? 5 : 3 };
    await until(async () => {
      const { topics } = await client.call(
        apiKey.TxnOffsetCommit,
        { ...own, topics: [{ name: topic, partitions }] },
        toGroup,
      );
      return topics[0]!.partitions[0]!.errorCode === 0;
    });
    this.topics.add(topic);
    this.onCommit.push(() => {
      log.offsets[name] = offset;
    });
  }

  async end(isCommit: boolean): Promise<void> {
    const raw = new RawProducer(this.client, this.name, '');
    this.earlyMs = Date.now();
    const { errorCode: code, ...identity } = await raw.end(this.identity, isCommit, this.hasOwnEpochs ? 5 : 3);
    assert.equal(code, errorCode.NONE);
    await until(async () => (await raw.state()).startsWith('Complete'));
    if (this.hasOwnEpochs) [this.identity, this.sequences] = [identity, new WeakMap()];
    if (isCommit) for (const apply of this.onCommit) apply();
    this.onCommit = [];
    this.topics.clear();
  }
}
