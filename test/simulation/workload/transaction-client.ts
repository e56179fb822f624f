import { errorCode } from '#engine/protocol/errors.ts';
import type { AddOffsetsToTxnResponse } from '#engine/protocol/generated/add-offsets-to-txn-response.js';
import type { AddPartitionsToTxnResponse } from '#engine/protocol/generated/add-partitions-to-txn-response.js';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { EndTxnResponse } from '#engine/protocol/generated/end-txn-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import type { TxnOffsetCommitResponse } from '#engine/protocol/generated/txn-offset-commit-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { keyTypes } from './process-connections.ts';
import { dataTopic } from './records.ts';
import type { ClientAccess, TransactionWorld } from './transaction-world.ts';

/** The outcome of a request. `code` is null if the client gave up without a response. */
export interface Outcome {
  readonly code: number | null;
  /** Whether an earlier attempt may have succeeded. */
  readonly isInDoubt: boolean;
}

export interface TransactionClientOptions {
  readonly env: TransactionWorld;
  readonly life: ProcessLife;
  readonly random: SeededRandom;
  readonly transactionalId: string;
  readonly clientId: string;
  /** Uses KIP-890, where the first batch adds the partition and each transaction bumps the epoch. */
  readonly isNew: boolean;
  /** The timeout for the producer's next transactions. */
  readonly timeoutMs: () => number;
}

const versions = {
  initProducerId: 4,
  addPartitions: 3,
  addOffsets: 3,
  produce: { old: 11, new: 12 },
  commitOffsets: { old: 4, new: 5 },
  endTransaction: { old: 4, new: 5 },
} as const;

/** These errors mean that the request had no effect, and it is retried on the same coordinator. */
const soon: ReadonlySet<number | null> = new Set([
  errorCode.COORDINATOR_LOAD_IN_PROGRESS,
  errorCode.CONCURRENT_TRANSACTIONS,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);
/** After these errors, the coordinator may have moved and the request may have succeeded. */
const elsewhere: ReadonlySet<number | null> = new Set([
  null,
  errorCode.NOT_COORDINATOR,
  errorCode.COORDINATOR_NOT_AVAILABLE,
]);
/** Errors after which a batch is retried. */
const retriable: ReadonlySet<number | null> = new Set([
  null,
  errorCode.REQUEST_TIMED_OUT,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.NOT_ENOUGH_REPLICAS,
  errorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  errorCode.CONCURRENT_TRANSACTIONS,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.KAFKA_STORAGE_ERROR,
]);
const produceTimeoutMs = 2_000;

/** A transactional producer, with its identity, its sequence numbers and its requests. */
export class TransactionClient {
  producerId = -1n;
  epoch = -1;
  /** Whether the last coordinator request went to a stale coordinator. */
  hasAskedDeposed = false;
  /** The coordinator term when that request was sent, or -1 if it is unknown or belonged to another node. */
  askedTerm = -1;
  readonly connections: ClientAccess['connections'];
  readonly #leaders: ClientAccess['leaders'];
  readonly #options: TransactionClientOptions;
  readonly #group: ClientAccess['group'];
  readonly #groupId: string;
  readonly #sequences = new Map<number, number>();
  #coordinator = -1;

  constructor(options: TransactionClientOptions) {
    const { env, life, random, transactionalId, clientId } = options;
    this.#options = options;
    this.#groupId = groupOf(transactionalId);
    const { connections, leaders, group } = env.ways(life, random, clientId, this.#groupId);
    this.connections = connections;
    this.#leaders = leaders;
    this.#group = group;
  }

  get #identity() {
    const { transactionalId } = this.#options;
    return { transactionalId, producerId: this.producerId, producerEpoch: this.epoch };
  }

  /** @param isContinuing true to keep the producer ID after an error (KIP-360). */
  async begin(isContinuing: boolean): Promise<Outcome> {
    const { transactionalId, timeoutMs } = this.#options;
    const identity = isContinuing ? this.#identity : { transactionalId };
    const message = { ...identity, transactionTimeoutMs: timeoutMs() };
    // Find the coordinator first, so that a request that was never sent does not count as in doubt.
    if (this.#coordinator < 0) await this.#find();
    const { code, isInDoubt, response } = await this.#withRetries(
      () => this.#ask<InitProducerIdResponse>(apiKey.InitProducerId, versions.initProducerId, message),
      ({ errorCode: found }) => found,
    );
    if (code === 0 && response !== null) this.#setIdentity(response);
    return { code, isInDoubt };
  }

  #setIdentity({ producerId, producerEpoch }: { readonly producerId: bigint; readonly producerEpoch: number }): void {
    if (producerId !== this.producerId || producerEpoch !== this.epoch) this.#sequences.clear();
    if (this.producerId >= 0n && producerId !== this.producerId) {
      this.#options.env.world.coverage.count('the epochs of a producer id are used up');
    }
    this.producerId = producerId;
    this.epoch = producerEpoch;
  }

  /** Only clients of the older protocol add partitions explicitly. */
  async addPartitions(partitions: readonly number[]): Promise<number | null> {
    const { transactionalId, producerId, producerEpoch } = this.#identity;
    const message = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: dataTopic, partitions }],
    };
    const { code } = await this.#withRetries(
      () => this.#ask<AddPartitionsToTxnResponse>(apiKey.AddPartitionsToTxn, versions.addPartitions, message),
      ({ resultsByTopicV3AndBelow: [topic] }) => {
        const codes = topic!.resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode);
        return codes.find((each) => each !== 0) ?? 0;
      },
    );
    return code;
  }

  /** @returns the final error code (null if there was none), and the batch's offset on success. */
  async produce(partition: number, values: readonly string[]): Promise<{ code: number | null; baseOffset: number }> {
    const { transactionalId, random, isNew } = this.#options;
    const sequence = this.#sequences.get(partition) ?? 0;
    const records = this.#batchOf(values, sequence);
    const message = {
      transactionalId,
      acks: -1,
      timeoutMs: produceTimeoutMs,
      topicData: [{ name: dataTopic, partitionData: [{ index: partition, records }] }],
    };
    const version = isNew ? versions.produce.new : versions.produce.old;
    for (let triesLeft = this.#maxTries(); ; triesLeft--) {
      const to = this.#leaders.of(partition);
      const term = this.#leaders.termOf(partition, to);
      const response = await this.connections.send<ProduceResponse>(to, apiKey.Produce, version, message);
      const result = response?.responses[0]?.partitionResponses[0];
      const code = result?.errorCode ?? null;
      if (code === 0) this.#sequences.set(partition, sequence + values.length);
      else this.#leaders.forget(partition);
      const isOfLeader = term >= 0 && this.#leaders.termOf(partition, to) === term;
      const mayComeAgain = retriable.has(code) || (code === errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && !isOfLeader);
      if (!mayComeAgain) return { code, baseOffset: Number(result?.baseOffset ?? -1) };
      if (triesLeft === 0) return { code: null, baseOffset: -1 };
      await this.connections.sleep(20 + random.below(150));
    }
  }

  #batchOf(values: readonly string[], baseSequence: number): Uint8Array {
    const { producerId, epoch: producerEpoch } = this;
    const builder = new BatchBuilder({ producerId, producerEpoch, baseSequence, isTransactional: true });
    for (const value of values) builder.append(1_700_000_000_000, null, new TextEncoder().encode(value));
    return builder.build(checksum);
  }

  /** Adds the input's consumed offset to the transaction. */
  async commitInput(offset: number): Promise<number | null> {
    const { isNew } = this.#options;
    const groupId = this.#groupId;
    if (!isNew) {
      const message = { ...this.#identity, groupId };
      const added = await this.#withRetries(
        () => this.#ask<AddOffsetsToTxnResponse>(apiKey.AddOffsetsToTxn, versions.addOffsets, message),
        ({ errorCode: found }) => found,
      );
      if (added.code !== 0) return added.code;
    }
    const partitions = [{ partitionIndex: 0, committedOffset: BigInt(offset), committedMetadata: '' }];
    const message = { ...this.#identity, groupId, topics: [{ name: dataTopic, partitions }] };
    const version = isNew ? versions.commitOffsets.new : versions.commitOffsets.old;
    const { code } = await this.#withRetries(
      async () => (await this.#group.ask<TxnOffsetCommitResponse>(apiKey.TxnOffsetCommit, version, message)).response,
      ({ topics }) => topics[0]!.partitions[0]!.errorCode,
      () => this.#group.find(),
    );
    return code;
  }

  async end(isCommit: boolean): Promise<Outcome> {
    const { isNew } = this.#options;
    const message = { ...this.#identity, committed: isCommit };
    const version = isNew ? versions.endTransaction.new : versions.endTransaction.old;
    const { code, isInDoubt, response } = await this.#withRetries(
      () => this.#ask<EndTxnResponse>(apiKey.EndTxn, version, message),
      ({ errorCode: found }) => found,
    );
    if (code === 0 && isNew && response !== null) this.#setIdentity(response);
    return { code, isInDoubt };
  }

  /** Fetches the input's committed offset, retrying until it is stable. */
  async input(): Promise<number> {
    for (;;) {
      const { response, isFresh } = this.#group.coordinator < 0 ? nothing : await this.#group.fetchOffsets([0]);
      const group = response?.groups[0];
      const found = group?.topics[0]?.partitions[0];
      if (isFresh && group?.errorCode === 0 && found?.errorCode === 0)
        return Math.max(0, Number(found.committedOffset));
      if (isFresh && group !== undefined) await this.connections.sleep(20 + this.#options.random.below(100));
      else await this.#group.find();
    }
  }

  #maxTries(): number {
    return this.#options.random.below(16);
  }

  async #ask<Response>(key: number, version: number, message: object): Promise<Response | null> {
    if (this.#coordinator < 0) return null;
    const { env, transactionalId } = this.#options;
    this.hasAskedDeposed = env.isDeposed(transactionalId, this.#coordinator);
    this.askedTerm = this.hasAskedDeposed ? -1 : env.coordinatorTerm(transactionalId);
    return this.connections.send<Response>(this.#coordinator, key, version, message);
  }

  async #find(): Promise<void> {
    const { transactionalId } = this.#options;
    this.#coordinator = await this.connections.findCoordinator(keyTypes.transaction, transactionalId);
  }

  /** Retries on the errors in `soon` and `elsewhere` until the timeout expires. */
  async #withRetries<Response>(
    ask: () => Promise<Response | null>,
    codeOf: (response: Response) => number,
    find = (): Promise<void> => this.#find(),
  ): Promise<Outcome & { readonly response: Response | null }> {
    let isInDoubt = false;
    for (let triesLeft = this.#maxTries(); ; triesLeft--) {
      const response = await ask();
      const code = response === null ? null : codeOf(response);
      const isElsewhere = elsewhere.has(code);
      if (!isElsewhere && !soon.has(code)) return { code, isInDoubt, response };
      isInDoubt ||= isElsewhere;
      if (triesLeft === 0) return { code: null, isInDoubt, response };
      if (isElsewhere) await find();
      else await this.connections.sleep(20 + this.#options.random.below(100));
    }
  }
}

const nothing = { response: null, isFresh: false } as const;

function groupOf(transactionalId: string): string {
  return `group of ${transactionalId}`;
}
