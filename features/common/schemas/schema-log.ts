import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { KafkaError, NoResponse, throwIfError } from '#client/errors.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { RecordReader } from '#client/reader.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { HttpError } from '../http-error.ts';
import type { Decision, SchemaLog } from './decision.ts';
import { FailbackWatch } from './failback-watch.ts';
import { LegacyKeys } from './legacy-keys.ts';
import type { RegistryState } from './state.ts';
import { decodeRecord, type StoredRecord, textIn } from './stored-records.ts';
import { schemaTopicProblem, type TopicProblem, truncatedTopic } from './topic-check.ts';

export interface SchemaTopic {
  readonly name: string;
  readonly replicationFactor: number;
}

export interface SchemaLogOptions {
  readonly client: () => Promise<Client>;
  /** The client that creates the topic, if it is authorized to. Throws HttpError if the caller may not write. */
  readonly writer: () => Promise<Client>;
  readonly state: RegistryState;
  readonly topic: SchemaTopic;
  /** Called for each skipped record that is not a valid registry record. */
  readonly passedOver: (offset: number, reason: string) => void;
  /** Gets the result of each check of the topic: its problem, or null. */
  readonly checked?: (problem: TopicProblem | null) => void;
}

/** The only producer that can write to the topic at present. */
interface Writer {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  sequence: number;
  readonly sinceMs: number;
  usedMs: number;
}

/** Brokers expire idle producers, after which they would no longer fence an older epoch. */
const longestPauseMs = 5 * 60_000;
const longestTermMs = 60 * 60_000;
const writeTimeoutMs = 30_000;
const coordinatorMs = 10_000;
/** Later versions use topic ids instead of names. */
const lastProduceWithNames = 12;
const fencedErrors: ReadonlySet<number> = new Set([
  errorCode.INVALID_PRODUCER_EPOCH,
  errorCode.PRODUCER_FENCED,
  errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  errorCode.UNKNOWN_PRODUCER_ID,
  errorCode.INVALID_PRODUCER_ID_MAPPING,
]);

const isDenied: ReadonlySet<number> = new Set([
  errorCode.TOPIC_AUTHORIZATION_FAILED,
  errorCode.CLUSTER_AUTHORIZATION_FAILED,
]);

/**
 * The schema topic, which several gateways write to one at a time. To become the writer, a gateway bumps the epoch of
 * their shared producer ID and writes a no-op record, which fences the previous writer. The state up to that record is
 * therefore complete, and IDs assigned from it are unique.
 */
export class KafkaSchemaLog implements SchemaLog, AsyncDisposable {
  readonly #options: SchemaLogOptions;
  #reader: RecordReader | null = null;
  #reading: Promise<void> = Promise.resolve();
  /** Resolves when the state is complete; null if there is no working reader. */
  #caughtUp: Promise<void> | null = null;
  #topicId: string | null = null;
  /** The offset after the last record in the state. */
  #applied = 0;
  /** Set if the topic has lost records that were applied. Only a new topic or a failback clears it. */
  #isTruncated = false;
  readonly #legacyKeys = new LegacyKeys();
  readonly #failback: FailbackWatch;
  readonly #waiters = new Set<PromiseWithResolvers<void>>();
  #writer: Writer | null = null;
  #writeQueue: Promise<unknown> = Promise.resolve();

  constructor(options: SchemaLogOptions) {
    this.#options = options;
    this.#failback = new FailbackWatch(options.topic.name);
  }

  /**
   * Resolves when the state has caught up with all earlier writes. Without a topic, the state is empty. Throws
   * HttpError if the topic has lost records.
   */
  ready(): Promise<void> {
    if (this.#caughtUp !== null) return this.#caughtUp;
    const whole = this.#catchUp().finally(() => {
      if (this.#reader === null && this.#caughtUp === whole) this.#caughtUp = null;
    });
    this.#caughtUp = whole;
    return whole;
  }

  async #catchUp(): Promise<void> {
    const client = await this.#options.client();
    const { name } = this.#options.topic;
    const topic = await client.admin.findTopic(name);
    const topicId = topic?.id ?? null;
    if (topicId !== this.#topicId || (await this.#failback.isReplaced(client))) this.#resetState();
    this.#topicId = topicId;
    if (topic === null) return;
    if (this.#applied === 0) await this.#failback.begin(client, topic);
    throwIfProblem(await this.#problemOf(client, topic));
    const [end] = await client.admin.offsets([{ topic: name, partition: 0, at: 'latest' }]);
    this.#read(client);
    await this.#waitForOffset(end!.offset);
  }

  /** Checks the topic without reading it, and reports the result to `checked`. Throws KafkaError and NoResponse. */
  async check(): Promise<void> {
    const client = await this.#options.client();
    await this.#problemOf(client, await client.admin.findTopic(this.#options.topic.name));
  }

  async #problemOf(client: Client, topic: KnownTopic | null): Promise<TopicProblem | null> {
    let problem = topic && (await schemaTopicProblem(client, topic));
    if (this.#isTruncated && topic?.id === this.#topicId && !(await this.#failback.isReplaced(client))) {
      // A warning about expiry must not hide the truncation.
      if (problem === null || problem.isIntact) problem = truncatedTopic(topic.name);
    }
    this.#options.checked?.(problem);
    return problem;
  }

  /** Resets the state after the topic was recreated, or a failback replaced its newest records. */
  #resetState(): void {
    this.#options.state.clear();
    this.#legacyKeys.clear();
    this.#applied = 0;
    this.#isTruncated = false;
  }

  write<Response>(decide: () => Decision<Response>): Promise<Response> {
    const turn = this.#writeQueue.then(() => this.#write(decide));
    // The next write must not fail because of this one.
    this.#writeQueue = turn.catch(() => undefined);
    return turn;
  }

  /** Whether the topic existed when it was last checked. */
  get hasTopic(): boolean {
    return this.#reader !== null;
  }

  async #write<Response>(decide: () => Decision<Response>): Promise<Response> {
    const endMs = performance.now() + writeTimeoutMs;
    await this.ready();
    const caller = await this.#options.writer();
    if (!this.hasTopic) await this.#createTopic(caller, endMs);
    const client = await this.#options.client();
    // The topic may have changed since it was read.
    throwIfProblem(await this.#problemOf(client, await client.admin.topic(this.#options.topic.name)));
    for (;;) {
      try {
        const writer = this.#currentWriter() ?? (await this.#takeOver(client, endMs));
        const { records, response } = decide();
        if (records.length > 0) await this.#append(client, writer, records);
        return response;
      } catch (error) {
        if (!(error instanceof KafkaError && fencedErrors.has(error.code))) throw error;
        checkDeadline(endMs);
      }
    }
  }

  #currentWriter(): Writer | null {
    const nowMs = performance.now();
    const writer = this.#writer;
    if (writer === null) return null;
    return nowMs - writer.usedMs < longestPauseMs && nowMs - writer.sinceMs < longestTermMs ? writer : null;
  }

  async #takeOver(client: Client, endMs: number): Promise<Writer> {
    await this.ready();
    const transactionalId = `${this.#options.topic.name}-writer`;
    const request = { transactionalId, transactionTimeoutMs: 60_000, producerId: -1n, producerEpoch: -1 };
    const to = { coordinatorOf: { transaction: transactionalId }, isRepeatable: true, timeoutMs: coordinatorMs };
    for (;;) {
      const { errorCode: code, ...given } = await client
        .call(apiKey.InitProducerId, request, to)
        .catch(explainMissingCoordinator);
      if (code === errorCode.CONCURRENT_TRANSACTIONS) {
        checkDeadline(endMs);
        await sleep(20);
      } else {
        throwIfError(code, 'the producer id of the registries');
        const nowMs = performance.now();
        const writer = { ...given, sequence: 0, sinceMs: nowMs, usedMs: nowMs };
        await this.#append(client, writer, [{ kind: 'noop' }]);
        return writer;
      }
    }
  }

  async #createTopic(client: Client, endMs: number): Promise<void> {
    const { name, replicationFactor } = this.#options.topic;
    try {
      const configs = { 'cleanup.policy': 'compact' };
      await client.admin.createTopicToFit({ name, partitions: 1, replicationFactor, configs });
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (isDenied.has(error.code))
        throw new HttpError(40301, `User is denied operation Create on the topic ${name}, which holds the schemas`);
      if (error.code !== errorCode.TOPIC_ALREADY_EXISTS) throw error;
    }
    // Brokers learn of a new topic at different times.
    for (await this.ready(); !this.hasTopic; await this.ready()) {
      checkDeadline(endMs);
      await sleep(20);
    }
  }

  /** Resolves when the records have been applied to the state. Throws KafkaError. */
  async #append(client: Client, writer: Writer, records: readonly StoredRecord[]): Promise<void> {
    const { name: topic } = this.#options.topic;
    const batch = new BatchBuilder({ ...writer, baseSequence: writer.sequence });
    const encoded = records.flatMap((record) => this.#legacyKeys.encode(record));
    for (const { key, value } of encoded) {
      batch.append(Date.now(), Buffer.from(key), value === null ? null : Buffer.from(value));
    }
    const partitionData = [{ index: 0, records: batch.build(checksum) }];
    const request = { acks: -1, timeoutMs: writeTimeoutMs, topicData: [{ name: topic, partitionData }] };
    // Without a response, this sequence may have been used, and reusing it would make brokers drop other records.
    this.#writer = null;
    // Retrying is safe, because brokers deduplicate the batch.
    const response = await client.call(apiKey.Produce, request, {
      leaderOf: { topic, partition: 0 },
      newestVersion: lastProduceWithNames,
      isRepeatable: true,
    });
    const { errorCode: code, baseOffset, errorMessage } = response.responses[0]!.partitionResponses[0]!;
    throwIfError(code, `topic ${topic}`, errorMessage);
    writer.sequence += encoded.length;
    writer.usedMs = performance.now();
    this.#writer = writer;
    await this.#waitForOffset(Number(baseOffset) + encoded.length);
  }

  /** Resumes where the last reader stopped, because reapplying old records would temporarily roll the state back. */
  #read(client: Client): void {
    const partition = { topic: this.#options.topic.name, partition: 0, from: this.#applied };
    const reader = client.reader({ partitions: [partition], outOfRange: null });
    this.#reader = reader;
    this.#reading = this.#readAll(client, reader).then(
      () => this.#rejectWaiters(new NoResponse('closed', 'the registry was closed')),
      async (error) => {
        this.#isTruncated = error instanceof KafkaError && error.code === errorCode.OFFSET_OUT_OF_RANGE;
        this.#reader = null;
        this.#writer = null;
        this.#caughtUp = null;
        this.#rejectWaiters(error);
        await reader.close().catch(() => undefined);
      },
    );
  }

  async #readAll(client: Client, reader: RecordReader): Promise<void> {
    while (this.#reader === reader) {
      const records = await reader.read();
      const position = reader.positions[0]?.offset ?? this.#applied;
      // The offset moves backward only if the topic was recreated.
      if ((records[0]?.offset ?? position) < this.#applied) this.#resetState();
      else if (records.length > 0 && (await this.#failback.isReplaced(client))) {
        throw new NoResponse('disconnected', 'the schemas must be read again after a failback');
      }
      for (const record of records) this.#apply(record);
      if (records.length > 0) this.#failback.applied(records.at(-1)!);
      // After the last record, the log may end with a marker.
      this.#applied = position;
      this.#wake((waiting) => waiting.resolve());
    }
  }

  #apply({ offset, key, value, timestampMs }: ConsumerRecord): void {
    try {
      const encoded = { key: textIn(key) ?? '', value: textIn(value) };
      const record = decodeRecord(encoded.key, encoded.value, timestampMs);
      if (record === null) return;
      this.#options.state.apply(record);
      this.#legacyKeys.note(encoded, record);
    } catch (error) {
      this.#options.passedOver(offset, (error as Error).message);
    }
  }

  async #waitForOffset(offset: number): Promise<void> {
    while (this.#applied < offset) {
      if (this.#reader === null) throw new NoResponse('disconnected', 'the schemas cannot be read at present');
      const waiting = Promise.withResolvers<void>();
      this.#waiters.add(waiting);
      await waiting.promise;
    }
  }

  #rejectWaiters(reason: unknown): void {
    this.#wake((waiting) => waiting.reject(reason));
  }

  #wake(tell: (waiting: PromiseWithResolvers<void>) => void): void {
    const all = [...this.#waiters];
    this.#waiters.clear();
    for (const each of all) tell(each);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const reader = this.#reader;
    this.#reader = null;
    await reader?.close();
    await this.#reading;
  }
}

function throwIfProblem(problem: TopicProblem | null): void {
  if (problem !== null && !problem.isIntact) throw new HttpError(50001, `${problem.what} ${problem.advice}`);
}

function checkDeadline(endMs: number): void {
  if (performance.now() > endMs) throw new HttpError(50002, 'other registries keep writing: try again');
}

/** A single-broker cluster may be configured in a way that leaves it without a coordinator. */
function explainMissingCoordinator(error: unknown): never {
  if (!(error instanceof KafkaError && error.code === errorCode.COORDINATOR_NOT_AVAILABLE)) throw error;
  throw new HttpError(
    50001,
    'the cluster has no transaction coordinator, which registries need to serialize their writes: transaction.state.log.replication.factor may exceed the number of brokers',
  );
}
