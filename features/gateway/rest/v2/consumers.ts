import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { CommittedOffset } from '#client/group-member.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { ReaderSettings, RecordReader, TopicSubscription } from '#client/reader.ts';
import { HttpError } from '../../../common/http-error.ts';
import type { Caller } from '../../http/caller.ts';
import { EventLoopYielder } from '../../http/event-loop-yielder.ts';
import { isWithinShare } from '../../http/fair-share.ts';
import type { EmbeddedFormat } from '../embedded.ts';

export interface ConsumerSettings {
  readonly group: string;
  readonly name: string;
  readonly format: EmbeddedFormat;
  /** The policy `auto.offset.reset`; null for `none`. */
  readonly from: OffsetSpec | null;
  readonly isAutoCommitted: boolean;
  /** A read waits for this many bytes, and by default for this long. Neither applies to Fetch requests. */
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

/** A consumer that a caller controls over HTTP. Its methods behave like those of Java's KafkaConsumer. */
export class Consumer {
  readonly settings: ConsumerSettings;
  readonly connection: LastingClient;
  /** The caller that created the consumer. Other users cannot use it. */
  readonly creator: Pick<Caller, 'user' | 'owner'>;
  #reader: RecordReader | null = null;
  #isSubscribed = false;
  /** Unlike in Java, this holds after an empty list of topics or partitions, because programs keep polling then. */
  #mayRead = false;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  usedAtMs = performance.now();

  constructor(connection: LastingClient, { user, owner }: Consumer['creator'], settings: ConsumerSettings) {
    this.connection = connection;
    this.creator = { user, owner };
    this.settings = settings;
  }

  get subscription(): readonly string[] {
    return this.#reader?.subscribed ?? [];
  }

  get assignments(): readonly TopicPartition[] {
    return this.#reader?.assigned ?? [];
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

  /** An empty list unsubscribes. */
  async subscribe(subscription: TopicSubscription): Promise<void> {
    const topics = 'test' in subscription ? subscription : [...new Set(subscription)];
    if (!('test' in topics) && topics.length === 0) return this.#readNothing();
    if (this.#isSubscribed) return this.#openReader().subscribe(topics);
    if (this.assignments.length > 0) throw mutuallyExclusive();
    await this.unsubscribe();
    this.#openReader({ topics });
    this.#isSubscribed = true;
    this.#mayRead = true;
  }

  /** An empty list unsubscribes. */
  async assign(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length === 0) return this.#readNothing();
    if (this.#isSubscribed) throw mutuallyExclusive();
    this.#mayRead = true;
    await this.#openReader().assign(partitions);
  }

  async #readNothing(): Promise<void> {
    await this.unsubscribe();
    this.#mayRead = true;
  }

  /** Ends a subscription or a manual assignment, and forgets all positions. */
  async unsubscribe(): Promise<void> {
    this.#requireOpen();
    const reader = this.#reader;
    this.#reader = null;
    this.#isSubscribed = false;
    this.#mayRead = false;
    await reader?.close();
  }

  /**
   * Waits up to `maxWaitMs` for a record. The wait for `minBytes` also ends with the consumer's `waitMs`. Stops after the
   * record that reaches a limit.
   */
  async read(maxWaitMs: number, { maxBytes, maxRecords }: ReadLimits): Promise<ConsumerRecord[]> {
    const reader = this.#openReader();
    if (!this.#mayRead)
      throw new HttpError(40903, 'Consumer is not subscribed to any topics or assigned any partitions');
    const { minBytes } = this.settings;
    const endMs = performance.now() + Math.min(maxWaitMs, this.settings.waitMs);
    const taken: ConsumerRecord[] = [];
    let bytes = 0;
    const breaks = new EventLoopYielder();
    try {
      do {
        const isContinued = taken.length > 0;
        // Each record counts, even one without a key and a value.
        const moreMs = Math.max(bytes, taken.length) >= minBytes ? 0 : Math.max(0, endMs - performance.now());
        const [record] = await reader.read({ maxWaitMs: isContinued ? moreMs : maxWaitMs, maxRecords: 1, isContinued });
        if (record === undefined) break;
        taken.push(record);
        bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
        await breaks.take();
      } while (bytes < maxBytes && taken.length < maxRecords);
    } catch (error) {
      // The caller gets only the error, so the records would otherwise be skipped.
      this.putBack(taken);
      throw error;
    }
    return taken;
  }

  /** Seeks back, so that the next read returns these records again. */
  putBack(records: readonly ConsumerRecord[]): void {
    const reader = this.#openReader();
    const firsts = new Map(records.toReversed().map((record) => [partitionName(record), record]));
    for (const first of firsts.values()) if (reader.isAssigned(first)) reader.seek(first, first.offset);
  }

  /** Commits offsets, by default the positions. This needs neither a subscription nor an assignment. */
  commit(offsets: readonly CommittedOffset[] | undefined): Promise<void> {
    return this.#openReader().commit(offsets);
  }

  /** As in Java, the beginning and the end are looked up by the next read. */
  seek(partition: TopicPartition, to: number | OffsetSpec): void {
    this.#readerOf(partition).seek(partition, to);
  }

  /** Looks the offsets up now, so that a commit before the next read includes them. */
  async seekToTimes(times: readonly (TopicPartition & { readonly timestamp: number })[]): Promise<void> {
    for (const each of times) this.#readerOf(each);
    const distinct = new Map(times.map((each) => [partitionName(each), each]));
    const requests = [...distinct.values()].map((each) => ({ ...each, at: { timestampMs: each.timestamp } }));
    const found = await this.connection.client.admin.offsets(requests);
    for (const [index, { offset }] of found.entries()) {
      const request = requests[index]!;
      // If no record is that recent yet, the next read looks again.
      this.seek(request, offset < 0 ? request.at : offset);
    }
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

  #readerOf(partition: TopicPartition): RecordReader {
    const reader = this.#openReader();
    if (reader.isAssigned(partition)) return reader;
    throw new HttpError(40903, `Illegal state: No current assignment for partition ${partitionName(partition)}`);
  }

  /** The current reader. If there is none, `what` is the subscription or assignment of a new one. */
  #openReader(what: Pick<ReaderSettings, 'topics' | 'partitions'> = { partitions: [] }): RecordReader {
    this.#requireOpen();
    const { group, from, isAutoCommitted } = this.settings;
    this.#reader ??= this.connection.client.reader({
      ...what,
      group,
      from,
      outOfRange: from,
      awaitsMissingPartitions: true,
      ...(!isAutoCommitted && { autoCommitMs: null }),
    });
    return this.#reader;
  }

  /** A request may have been queued behind the one that deleted the consumer. */
  #requireOpen(): void {
    if (this.#isClosed) throw new HttpError(40403, 'Consumer instance not found.');
  }
}

function mutuallyExclusive(): HttpError {
  return new HttpError(40903, 'Subscription to topics, partitions and pattern are mutually exclusive.');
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
    consumer.usedAtMs = performance.now();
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
