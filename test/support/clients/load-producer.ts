/** Producers that track their acknowledged records, for tests that stop or kill the node under load. */
import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode as errorCodes } from '#engine/protocol/errors.ts';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { TestConnection, wasClosed } from './test-connection.ts';

const produceVersion = 9;
const initProducerIdVersion = 4;
const recordsPerBatch = 3;
const defaultRecordBytes = 200;

/** The node has given up leadership, as it does at shutdown, so the batch must be retried later. */
class LeaderGone extends Error {}

interface Batch {
  readonly sequence: number;
  readonly values: readonly string[];
}

export interface Acknowledged {
  readonly offset: number;
  readonly value: string;
}

export interface LoadProducerOptions {
  readonly name: string;
  readonly topic: string;
  readonly partition: number;
  /** Whether batches that were in flight at a disconnect are resent unchanged. Otherwise they are abandoned. */
  readonly idempotent: boolean;
  /** At most 5 for an idempotent producer. */
  readonly inFlight: number;
  readonly recordBytes?: number;
}

/** Produces batches of numbered values to one partition with acks=all, over one connection, until it breaks. */
export class LoadProducer {
  readonly options: LoadProducerOptions;
  readonly acknowledged: Acknowledged[] = [];
  /** Values with an unknown outcome, because their connection broke and they were not retried. */
  readonly unknown: string[] = [];
  #pending: Batch[] = [];
  #nextNumber = 0;
  #nextSequence = 0;
  #producerId = -1n;
  #producerEpoch = -1;
  #isEnding = false;

  constructor(options: LoadProducerOptions) {
    this.options = options;
  }

  /** Runs until the connection breaks, the node gives up leadership, or `end` is called. Rejects on broker errors. */
  async run(port: number, onAcknowledged: () => void): Promise<void> {
    const client = await TestConnection.connect(port);
    try {
      if (this.options.idempotent && this.#producerId === -1n) await this.#initialise(client);
      const again = this.#pending;
      this.#pending = [];
      const inFlight = new Set<Promise<void>>();
      while (again.length > 0 || !this.#isEnding) {
        const request = this.#send(client, again.shift() ?? this.#nextBatch()).then(onAcknowledged);
        inFlight.add(request);
        // The request is awaited below, so avoid an unhandled rejection until then.
        request.then(
          () => inFlight.delete(request),
          () => {},
        );
        if (inFlight.size >= this.options.inFlight) await Promise.race(inFlight);
      }
      await Promise.all(inFlight);
    } catch (error) {
      if (!(wasClosed(error) || error instanceof LeaderGone)) throw error;
      if (!this.options.idempotent) {
        this.unknown.push(...this.#pending.flatMap(({ values }) => values));
        this.#pending = [];
      }
    } finally {
      client.close();
    }
  }

  /** Resends an idempotent producer's unacknowledged batches, but no new ones. `run` can continue afterwards. */
  async settle(port: number): Promise<void> {
    this.#isEnding = true;
    await this.run(port, () => {});
    this.#isEnding = false;
  }

  /** Stops sending new batches. An idempotent producer still resends unacknowledged ones. */
  end(): void {
    this.#isEnding = true;
  }

  async #initialise(client: TestConnection): Promise<void> {
    const request = { transactionalId: null, transactionTimeoutMs: 0, producerId: -1n, producerEpoch: -1 };
    for (;;) {
      const response = await client.call(apiKey.InitProducerId, initProducerIdVersion, request);
      const { errorCode, producerId, producerEpoch } = response as InitProducerIdResponse;
      this.#producerId = producerId;
      this.#producerEpoch = producerEpoch;
      if (errorCode === errorCodes.NONE) return;
      // The broker has no producer IDs yet, or is shutting down before it got any.
      if (errorCode !== errorCodes.COORDINATOR_LOAD_IN_PROGRESS)
        throw new Error(`${this.options.name}: InitProducerId: error ${errorCode}`);
      await sleep(20);
    }
  }

  #nextBatch(): Batch {
    const values = Array.from({ length: recordsPerBatch }, () => `${this.options.name} ${this.#nextNumber++}`);
    const batch = { sequence: this.#nextSequence, values };
    this.#nextSequence += values.length;
    return batch;
  }

  async #send(client: TestConnection, batch: Batch): Promise<void> {
    const { name, topic, partition, idempotent, recordBytes = defaultRecordBytes } = this.options;
    this.#pending.push(batch);
    const identity = { producerId: this.#producerId, producerEpoch: this.#producerEpoch, baseSequence: batch.sequence };
    const builder = new BatchBuilder(idempotent ? identity : {});
    const nowMs = Date.now();
    for (const value of batch.values) builder.append(nowMs, null, Buffer.from(value.padEnd(recordBytes)));
    const records = builder.build(checksum);
    const response = (await client.call(apiKey.Produce, produceVersion, {
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name: topic, partitionData: [{ index: partition, records }] }],
    })) as ProduceResponse;
    const { errorCode, baseOffset } = response.responses[0].partitionResponses[0];
    if (errorCode === errorCodes.NOT_LEADER_OR_FOLLOWER) throw new LeaderGone();
    if (errorCode !== 0) throw new Error(`${name}: batch of sequence ${batch.sequence}: error ${errorCode}`);
    this.#pending.splice(this.#pending.indexOf(batch), 1);
    batch.values.forEach((value, index) => {
      this.acknowledged.push({ offset: Number(baseOffset) + index, value });
    });
  }
}
