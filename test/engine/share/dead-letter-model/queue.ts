/** A real topic and its consumer, which can be made to fail on records. */
import assert from 'node:assert/strict';
import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import type { Producer } from '#client/producer.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import { readStored } from '#client/read-stored.ts';
import { retryOf } from '#client/retries.ts';
import { eventually, until, waitTimeoutMs } from '../../../support/nodes/until.ts';
import type { Failure, Kind } from './model.ts';

export const partitions = [0, 1];
export const textOf = (bytes: Uint8Array | null): string => String(Buffer.from(bytes ?? []));

export interface Application {
  fails(): boolean;
  /** Resolves when the dead letter is written. */
  failed(failure: Failure, partition: number): Promise<void>;
}

const nameKey = 'errors.deadletterqueue.topic.name';

export class TrialQueue {
  readonly kind: Kind;
  /** The name of both the topic and its group. */
  readonly name: string;
  exists = false;
  private readonly client: Client;
  private readonly producer: Producer;
  private readonly deadLetterTopic: string;
  /** The values not yet consumed, and the consumed values that are still in the topic. */
  private unread: string[] = [];
  private read: string[] = [];
  private failures: Failure[] = [];
  private positions = [0, 0];
  private sentCount = 0;

  constructor(client: Client, producer: Producer, kind: Kind, deadLetterTopic: string) {
    this.client = client;
    this.producer = producer;
    this.kind = kind;
    this.name = `${kind}-${deadLetterTopic}`;
    this.deadLetterTopic = deadLetterTopic;
  }

  async create(): Promise<void> {
    const { client, name, kind, deadLetterTopic } = this;
    const configs = kind === 'retry' ? { 'millrace.retry.pauses.ms': '1', [nameKey]: deadLetterTopic } : {};
    await client.admin.createTopic({ name, partitions: partitions.length, configs });
    await eventually(() => client.admin.findTopic(name));
    this.exists = true;
    if (kind === 'retry') return;
    const set = new Map([
      ['share.auto.offset.reset', 'earliest'],
      ['share.isolation.level', 'read_committed'],
      ['share.record.lock.duration.ms', '600000'],
      [nameKey, deadLetterTopic],
      ['errors.deadletterqueue.copy.record.enable', String(kind === 'copies')],
    ]);
    await alterConfigs(client, { type: resourceType.group, name }, { set });
  }

  async delete(): Promise<void> {
    await this.client.admin.deleteTopic(this.name);
    await until(async () => (await this.client.admin.findTopic(this.name)) === null);
    this.exists = false;
    this.unread = [];
    this.positions = [0, 0];
    this.forget();
  }

  /** Deletes all records, as retention does. The consumer has read them. */
  async expire(): Promise<void> {
    await this.client.admin.deleteRecords(partitions.map((partition) => ({ topic: this.name, partition, offset: -1 })));
    this.forget();
  }

  /** For a retry topic, the record has just failed for the first time. */
  async send(partition: number): Promise<void> {
    const offset = this.sentCount++;
    const value = Buffer.from(`${this.kind} ${offset}`);
    const record = { topic: this.name, key: null, value, headers: [{ key: 'trace', value }] };
    const first = {
      ...record,
      topic: 'orders',
      partition,
      offset,
      timestampMs: 0,
      timestampType: 'CreateTime',
    } as const;
    await (this.kind === 'retry' ? this.retry(first) : this.producer.send({ ...record, partition }));
    this.expect(textOf(value));
  }

  expect(value: string): void {
    this.unread.push(value);
  }

  /** Checks that the topic contains exactly the expected records. */
  async check(): Promise<void> {
    if (!this.exists) return;
    const expected = [...this.read, ...this.unread].sort();
    const found = await eventually(async () => {
      const records = await this.stored([0, 0]);
      return (this.kind !== 'retry' || records.length >= expected.length) && records;
    });
    assert.deepEqual(found.map(({ value }) => textOf(value)).sort(), expected, `the records of ${this.name}`);
  }

  /** Consumes all unread records. */
  async work(application: Application): Promise<void> {
    if (this.kind === 'retry') return this.workOnRetries(application);
    await using consumer = this.client.shareConsumer({ group: this.name, topics: [this.name], fetchWaitMs: 10 });
    while (this.unread.length > 0) {
      const records = await consumer.read({ maxWaitMs: waitTimeoutMs });
      assert.ok(records.length > 0, `${this.name} delivers ${this.unread}`);
      for (const record of records) {
        this.take(record);
        const fails = application.fails();
        record[fails ? 'reject' : 'accept']();
        await consumer.commit();
        if (fails) await application.failed(this.failureOf(record, record.offset), record.partition);
      }
    }
  }

  private async workOnRetries(application: Application): Promise<void> {
    while (this.unread.length > 0) {
      for (const record of await this.stored(this.positions)) {
        this.positions[record.partition] = record.offset + 1;
        this.take(record);
        if (!application.fails()) continue;
        const { offset } = await this.retry(record);
        // A replay resets the delivery count, so the record goes through its backoff again.
        const hasFailed = record.headers.some(({ key }) => key === '__dlq.errors.delivery.count');
        if (hasFailed) await application.failed(this.failureOf(record, offset), record.partition);
        else this.expect(textOf(record.value));
      }
      await this.check();
    }
  }

  private retry(record: ConsumerRecord) {
    const retry = retryOf(record, { topic: this.name, group: this.name, error: 'failed' });
    return this.producer.send({ ...retry, partition: record.partition });
  }

  private take({ value, headers }: Pick<ConsumerRecord, 'value' | 'headers'>): void {
    const text = textOf(value);
    assert.ok(this.unread.includes(text), `${this.name} is not due to deliver "${text}"`);
    const traces = headers.filter(({ key }) => key === 'trace').map((header) => textOf(header.value));
    assert.deepEqual(traces, [text], 'a record keeps its headers');
    this.read.push(...this.unread.splice(this.unread.indexOf(text), 1));
  }

  private failureOf({ value, partition }: Pick<ConsumerRecord, 'value' | 'partition'>, offset: number): Failure {
    const place = `${partition}:${offset}`;
    const failure = { kind: this.kind, value: textOf(value), place, isStored: true, isForged: false };
    this.failures.push(failure);
    return failure;
  }

  private async stored(from: readonly number[]): Promise<ConsumerRecord[]> {
    const read = (partition: number) => readStored(this.client, { topic: this.name, partition }, from[partition]);
    return (await Promise.all(partitions.map((partition) => Array.fromAsync(read(partition))))).flat();
  }

  private forget(): void {
    for (const failure of this.failures.splice(0)) failure.isStored = false;
    this.read = [];
  }
}
