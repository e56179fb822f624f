/** The producer of tests that disturb nodes under load. ./loads.ts has its usual setups. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { until } from '../nodes/until.ts';
import { batchOf, produceMessage, versions } from './messages.ts';
import { isLostConnection, type TestConnection } from './test-connection.ts';

const backoffMs = 10;

type Connection = Pick<TestConnection, 'call' | 'close'>;

export interface LoadProducerOptions {
  /** Each value is this name and a number. */
  readonly name: string;
  readonly topic: string;
  /** Each request has the same batch for all of these, so several of them must have no other producer. */
  readonly partitions: readonly number[];
  /** Resolves with undefined if there is no broker to connect to yet. */
  readonly connect: () => Promise<Connection | undefined>;
  /** Batches with an unknown outcome are resent with their sequence numbers, resent without any, or abandoned. */
  readonly delivery: 'exactly once' | 'at least once' | 'at most once';
  /** Such an error interrupts the producer like a lost connection. Any other is thrown. */
  readonly isRetriable: (code: number) => boolean;
  /** At most 5 for an idempotent producer. The default is 1. */
  readonly inFlight?: number;
  /** Returns the sizes to which the next batch's values are padded. By default, it has one value without padding. */
  readonly recordBytes?: () => readonly number[];
  readonly timeoutMs?: number;
  /** The pause after each response. */
  readonly pauseMs?: number;
}

interface Batch {
  readonly values: readonly string[];
  readonly records: Uint8Array;
}

class Interruption extends Error {}

/** Produces numbered values with acks=all, and tracks which of them were acknowledged. */
export class LoadProducer {
  readonly options: LoadProducerOptions;
  /** The values without their padding. */
  readonly acknowledged: string[] = [];
  /** The offset of each acknowledged value. */
  readonly offsets: number[] = [];
  /** The values that were abandoned, and may or may not have been written. */
  readonly unknown: string[] = [];
  interruptionCount = 0;
  /** The error code of the latest response. */
  lastErrorCode: number = errorCode.NONE;
  readonly #pending = new Set<Batch>();
  #connection: Connection | undefined;
  #identity: { readonly producerId: bigint; readonly producerEpoch: number } | undefined;
  #nextNumber = 0;
  #state: 'producing' | 'stopping' | 'abandoned' = 'producing';
  #running: Promise<void> = Promise.resolve();

  constructor(options: LoadProducerOptions) {
    this.options = options;
  }

  /** Produces over one connection until `stop`. Resolves with the error that interrupted it earlier, or with null. */
  async run(onAcknowledged?: () => void): Promise<Error | null> {
    this.#connection ??= await this.options.connect();
    return this.#produce(() => this.#state === 'producing', onAcknowledged).finally(() => this.close());
  }

  /** Resends the unacknowledged batches, but sends no new ones. Throws if it is interrupted. */
  async settle(): Promise<void> {
    assert.ifError(await this.#produce(() => false).finally(() => this.close()));
  }

  /** Produces one batch, and waits until it is acknowledged. The connection stays open. */
  async send(): Promise<void> {
    const first = this.#nextNumber;
    const isSent = async () => (await this.#produce(() => this.#nextNumber === first)) === null;
    await until(isSent, `${this.valueAt(first)} is acknowledged`);
  }

  /** Produces in the background, and reconnects after each interruption. */
  start(): void {
    const isProducing = () => this.#state === 'producing';
    const loop = async (): Promise<void> => {
      while ((await this.#produce(isProducing)) !== null && this.#state !== 'abandoned') await sleep(backoffMs);
    };
    this.#running = loop().finally(() => this.close());
  }

  /** Sends no new batches. After `start`, it resolves once all batches are acknowledged. */
  stop(): Promise<void> {
    if (this.#state === 'producing') this.#state = 'stopping';
    return this.#running;
  }

  /** Stops without retrying any unacknowledged batch. */
  abandon(): Promise<void> {
    this.#state = 'abandoned';
    return this.#running;
  }

  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  valueAt(number: number): string {
    return `${this.options.name} ${number}.`;
  }

  /** Sends the pending batches, and then new ones while `hasMore`. Returns the interruption, if there is one. */
  async #produce(hasMore: () => boolean, onAcknowledged = () => {}): Promise<Error | null> {
    const { connect, delivery, inFlight: maxInFlight = 1 } = this.options;
    const inFlight = new Set<Promise<void>>();
    try {
      const connection = (this.#connection ??= await connect());
      if (connection === undefined) throw new Interruption('there is no broker to connect to');
      if (delivery === 'exactly once') this.#identity ??= await this.#initialize(connection);
      for (const again = [...this.#pending]; again.length > 0 || hasMore(); ) {
        const request = this.#send(connection, again.shift() ?? this.#nextBatch()).then(onAcknowledged);
        inFlight.add(request);
        // A failed request stays in the set, and is awaited below.
        request.then(
          () => inFlight.delete(request),
          () => {},
        );
        if (inFlight.size >= maxInFlight) await Promise.race(inFlight);
      }
      await Promise.all(inFlight);
      return null;
    } catch (error) {
      this.close();
      if (!(error instanceof Interruption || isLostConnection(error))) throw error;
      await Promise.allSettled(inFlight);
      this.interruptionCount++;
      if (delivery === 'at most once') {
        for (const { values } of this.#pending) this.unknown.push(...values);
        this.#pending.clear();
      }
      return error;
    }
  }

  async #initialize(connection: Connection): Promise<{ producerId: bigint; producerEpoch: number }> {
    const request = { transactionalId: null, transactionTimeoutMs: 0, producerId: -1n, producerEpoch: -1 };
    for (; ; await sleep(backoffMs)) {
      const response = await connection.call<InitProducerIdResponse>(
        apiKey.InitProducerId,
        versions.initProducerId,
        request,
      );
      const { errorCode: code, producerId, producerEpoch } = response;
      if (code === errorCode.NONE) return { producerId, producerEpoch };
      // The broker has no producer IDs yet, or is shutting down before it got any.
      assert.equal(errorName(code), 'COORDINATOR_LOAD_IN_PROGRESS');
    }
  }

  #nextBatch(): Batch {
    const sizes = this.options.recordBytes?.() ?? [0];
    const options = this.#identity && { ...this.#identity, baseSequence: this.#nextNumber };
    const values = sizes.map(() => this.valueAt(this.#nextNumber++));
    const padded = values.map((value, index) => Buffer.from(value.padEnd(sizes[index])));
    const batch = { values, records: batchOf(padded, options) };
    this.#pending.add(batch);
    return batch;
  }

  async #send(connection: Connection, batch: Batch): Promise<void> {
    const { topic, partitions, isRetriable, timeoutMs = 30_000, pauseMs } = this.options;
    const message = produceMessage(partitions.map((partition) => ({ topic, partition, records: batch.records })));
    const { responses } = await connection.call<ProduceResponse>(apiKey.Produce, versions.produce, {
      ...message,
      timeoutMs,
    });
    const results = responses[0].partitionResponses;
    const code = results.find((each) => each.errorCode !== errorCode.NONE)?.errorCode ?? errorCode.NONE;
    this.lastErrorCode = code;
    if (code !== errorCode.NONE) {
      throw new (isRetriable(code) ? Interruption : Error)(`the batch of ${batch.values[0]} got ${errorName(code)}`);
    }
    const [{ baseOffset }] = results;
    assert.deepEqual(
      results.map((each) => each.baseOffset),
      partitions.map(() => baseOffset),
    );
    this.#pending.delete(batch);
    this.acknowledged.push(...batch.values);
    this.offsets.push(...batch.values.map((_, index) => Number(baseOffset) + index));
    if (pauseMs !== undefined) await sleep(pauseMs);
  }
}
