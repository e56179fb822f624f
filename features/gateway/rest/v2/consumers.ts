import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { CommittedOffset } from '#client/group-member.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { NamePattern, ReaderSettings, RecordReader } from '#client/reader.ts';
import { HttpError } from '../../../common/http-error.ts';
import type { Caller } from '../../http/caller.ts';
import { EventLoopYielder } from '../../http/event-loop-yielder.ts';
import { isWithinShare } from '../../http/fair-share.ts';
import type { EmbeddedFormat } from '../embedded.ts';

export interface ConsumerSettings {
  readonly group: string;
  readonly name: string;
  readonly format: EmbeddedFormat;
  readonly from: 'earliest' | 'latest';
  readonly isAutoCommitted: boolean;
  readonly minBytes: number;
  readonly waitMs: number;
}

/** A consumer that is not used for this long is closed, because its caller has probably gone away. */
const idleMs = 300_000;
const sweepMs = 10_000;
/** A single user or address may use up to half of this limit. */
const maxConsumers = 2000;

/** The client of one consumer. It is closed with the consumer. */
export interface LastingClient {
  readonly client: Client;
  /** The address forwarded to brokers; null if they see only the gateway's. */
  readonly address: string | null;
  /** Switches to the current request's credentials. */
  renew(): void;
}

/** Limits of one read. Records may be empty, so bytes alone do not limit it. */
export interface ReadLimits {
  /** Counts keys and values. At least one record is always read. */
  readonly maxBytes: number;
  readonly maxRecords: number;
}

export const usualReadLimits: ReadLimits = { maxBytes: 16 * 1024 * 1024, maxRecords: 100_000 };

/** A group member that a caller controls over HTTP. */
export class Consumer {
  readonly settings: ConsumerSettings;
  readonly connection: LastingClient;
  /** The caller that created the consumer. Other users cannot use it. */
  readonly creator: Pick<Caller, 'user' | 'owner'>;
  #reader: RecordReader | null = null;
  #subscription: readonly string[] | NamePattern | null = null;
  #assigned: readonly TopicPartition[] | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  usedAtMs = performance.now();

  constructor(connection: LastingClient, { user, owner }: Consumer['creator'], settings: ConsumerSettings) {
    this.connection = connection;
    this.creator = { user, owner };
    this.settings = settings;
  }

  get subscription(): readonly string[] {
    if (this.#subscription !== null && 'test' in this.#subscription)
      return [...new Set(this.assignments.map(({ topic }) => topic))];
    return this.#subscription ?? [];
  }

  get assignments(): readonly TopicPartition[] {
    return this.#assigned ?? this.#reader?.assigned ?? [];
  }

  /** Requests for one consumer run one after the other. */
  inTurn<Response>(work: () => Promise<Response>): Promise<Response> {
    this.usedAtMs = performance.now();
    const turn = this.#queue.then(work);
    this.#queue = turn
      .catch(() => undefined)
      .finally(() => {
        this.usedAtMs = performance.now();
      });
    return turn;
  }

  /** Null ends the subscription. */
  async subscribe(topics: readonly string[] | NamePattern | null): Promise<void> {
    if (this.#assigned !== null)
      throw new HttpError(40903, 'Subscription to topics, partitions and pattern are mutually exclusive.');
    await this.#open(topics === null ? null : { topics });
    this.#subscription = topics;
  }

  async assign(partitions: readonly TopicPartition[]): Promise<void> {
    if (this.#subscription !== null)
      throw new HttpError(40903, 'Subscription to topics, partitions and pattern are mutually exclusive.');
    await this.#open({ partitions });
    this.#assigned = partitions;
  }

  async #open(what: Pick<ReaderSettings, 'topics' | 'partitions'> | null): Promise<void> {
    // This request may have been queued behind the one that deleted the consumer.
    if (this.#isClosed) throw new HttpError(40403, 'Consumer instance not found.');
    const before = this.#reader;
    this.#reader = null;
    await before?.close();
    const { group, from, isAutoCommitted, minBytes, waitMs } = this.settings;
    const common = { group, from, minBytes, fetchWaitMs: waitMs, ...(!isAutoCommitted && { autoCommitMs: null }) };
    this.#reader = what === null ? null : this.connection.client.reader({ ...what, ...common });
  }

  /** Stops after the record that reaches a limit. */
  async read(maxWaitMs: number, { maxBytes, maxRecords }: ReadLimits): Promise<ConsumerRecord[]> {
    const reader = this.#requireReader();
    const taken: ConsumerRecord[] = [];
    let bytes = 0;
    let waitMs = maxWaitMs;
    const breaks = new EventLoopYielder();
    while (bytes < maxBytes && taken.length < maxRecords) {
      const [record] = await reader.read({ maxWaitMs: waitMs, maxRecords: 1 });
      if (record === undefined) break;
      taken.push(record);
      bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
      // Once some records have been read, do not wait for more.
      waitMs = 0;
      await breaks.take();
    }
    return taken;
  }

  /** Seeks back, so that the next read returns these records again. */
  putBack(records: readonly ConsumerRecord[]): void {
    const reader = this.#requireReader();
    const firsts = new Map(records.toReversed().map((record) => [partitionName(record), record]));
    for (const partition of reader.assigned) {
      const first = firsts.get(partitionName(partition));
      if (first !== undefined) reader.seek(partition, first.offset);
    }
  }

  commit(offsets: readonly CommittedOffset[] | undefined): Promise<void> {
    return this.#requireReader().commit(offsets);
  }

  seek(partition: TopicPartition, to: number | OffsetSpec): void {
    const reader = this.#requireReader();
    const name = partitionName(partition);
    if (!this.assignments.some((each) => partitionName(each) === name))
      throw new HttpError(40903, `Illegal state: No current assignment for partition ${name}`);
    reader.seek(partition, to);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    try {
      await this.#reader?.close();
    } finally {
      this.#reader = null;
      await this.connection.client.close();
    }
  }

  #requireReader(): RecordReader {
    if (this.#reader === null)
      throw new HttpError(40903, 'Consumer is not subscribed to any topics or assigned any partitions');
    return this.#reader;
  }
}

/** The consumers created on this gateway. */
export class Consumers implements AsyncDisposable {
  readonly #all = new Map<string, Consumer>();
  readonly #sweep: NodeJS.Timeout;
  readonly #capacity: number;

  constructor(capacity = maxConsumers) {
    this.#capacity = capacity;
    this.#sweep = setInterval(() => this.#closeIdle(), sweepMs);
    this.#sweep.unref();
  }

  /** Throws HttpError. */
  async create(
    settings: ConsumerSettings,
    caller: Consumer['creator'],
    connect: () => Promise<LastingClient>,
  ): Promise<void> {
    this.#requireCapacity(settings, caller);
    const consumer = new Consumer(await connect(), caller, settings);
    try {
      // Other consumers may have been created meanwhile.
      this.#requireCapacity(settings, caller);
    } catch (error) {
      await consumer.close();
      throw error;
    }
    this.#all.set(keyOf(settings.group, settings.name), consumer);
  }

  #requireCapacity({ group, name }: ConsumerSettings, { owner }: Consumer['creator']): void {
    if (this.#all.has(keyOf(group, name)))
      throw new HttpError(40902, 'Consumer with specified consumer ID already exists in the specified consumer group.');
    const own = [...this.#all.values()].filter(({ creator }) => creator.owner === owner).length;
    if (!isWithinShare(own + 1, this.#all.size + 1, this.#capacity))
      throw new HttpError(
        42901,
        `you have ${own} of this process's ${this.#all.size} consumers, and can create no more`,
      );
  }

  get(group: string, name: string, { user }: Consumer['creator']): Consumer {
    const consumer = this.#all.get(keyOf(group, name));
    if (consumer === undefined || consumer.creator.user !== user)
      throw new HttpError(40403, 'Consumer instance not found.');
    return consumer;
  }

  async remove(consumer: Consumer): Promise<void> {
    this.#all.delete(keyOf(consumer.settings.group, consumer.settings.name));
    await consumer.inTurn(() => consumer.close());
  }

  #closeIdle(): void {
    const nowMs = performance.now();
    for (const consumer of this.#all.values()) {
      // If leaving the group fails, the session timeout removes the member.
      if (nowMs - consumer.usedAtMs > idleMs) this.remove(consumer).catch(() => undefined);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#sweep);
    const all = [...this.#all.values()];
    this.#all.clear();
    await Promise.allSettled(all.map((consumer) => consumer.close()));
  }
}

function keyOf(group: string, name: string): string {
  return JSON.stringify([group, name]);
}
