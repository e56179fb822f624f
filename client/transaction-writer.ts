import { compressionCodec } from '#engine/base/codec.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { byTopic, partitionName } from './call-leaders.ts';
import type { CallOptions, Client } from './client.ts';
import type { TopicPartition } from './cluster.ts';
import { KafkaError, throwIfError } from './errors.ts';
import type { NamedHeader } from './read-records.ts';
import { monotonicMs, sleep, wallMs } from './timers.ts';

export interface PartitionedRecord extends TopicPartition {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly NamedHeader[];
}

/** A topic rejected its records, so nothing in the transaction was committed. */
export interface TopicRejection {
  readonly topic: string;
  readonly error: KafkaError;
}

/** After these errors it is certain that the batch was not appended, so its sequence numbers are still free. */
const errors: ReadonlySet<number> = new Set([
  errorCode.MESSAGE_TOO_LARGE,
  errorCode.RECORD_LIST_TOO_LARGE,
  errorCode.INVALID_RECORD,
  errorCode.POLICY_VIOLATION,
  errorCode.TOPIC_AUTHORIZATION_FAILED,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);
const transactionTimeoutMs = 60_000;
const requestWaitMs = 30_000;
/** The retry backoff while the coordinator completes the previous transaction. */
const pauseMs = 20;
/** The last versions in which the client adds partitions itself, and keeps its epoch (before KIP-890). */
const versions = { addPartitions: 3, produce: 11, end: 4 } as const;
/** Compression would make a smaller batch larger. */
const minCompressedBytes = 256;
const encoder = new TextEncoder();

/**
 * Writes small sets of records atomically. Intended for commands rather than throughput: it sends one request at a
 * time, and one batch per partition. Throws KafkaError or NoResponse.
 */
export class TransactionWriter {
  private readonly client: Client;
  private readonly transactionalId: string;
  private readonly toCoordinator: CallOptions;
  private readonly codec: keyof typeof compressionCodec;
  private producerId = -1n;
  private producerEpoch = -1;
  private readonly sequences = new Map<string, number>();

  constructor(client: Client, transactionalId: string, codec: keyof typeof compressionCodec = 'none') {
    this.client = client;
    this.codec = codec;
    this.transactionalId = transactionalId;
    this.toCoordinator = { coordinatorOf: { transaction: transactionalId }, isRepeatable: true };
  }

  /** Fences any earlier writer with this transactional ID, and ends its open transaction. */
  begin(): Promise<void> {
    const request = { transactionalId: this.transactionalId, transactionTimeoutMs };
    return this.retryWhileBusy(async () => {
      const response = await this.client.call(apiKey.InitProducerId, request, this.toCoordinator);
      this.producerId = response.producerId;
      this.producerEpoch = response.producerEpoch;
      this.sequences.clear();
      return response.errorCode;
    });
  }

  /** After an error the writer must `begin` again. */
  async commit(records: readonly PartitionedRecord[]): Promise<void> {
    const error = await this.tryCommit(records);
    if (error !== null) throw error.error;
  }

  /** Like `commit`, but after a rejection the writer can continue without `begin`, which would fence a newer writer. */
  async tryCommit(records: readonly PartitionedRecord[]): Promise<TopicRejection | null> {
    if (records.length === 0) return null;
    const batches = [...Map.groupBy(records, partitionName).values()];
    const notAdded = await this.addPartitions(batches.map(([first]) => first!));
    if (notAdded !== null) return notAdded;
    for (const batch of batches) {
      try {
        await this.produce(batch);
      } catch (error) {
        // Abort, so that consumers need not wait for the timeout. If that fails too, report the original error.
        const [aborted] = await Promise.allSettled([this.end(false)]);
        if (aborted.status === 'rejected' || !(error instanceof KafkaError && errors.has(error.code))) throw error;
        return { topic: batch[0]!.topic, error };
      }
    }
    await this.end(true);
    return null;
  }

  private async addPartitions(partitions: readonly TopicPartition[]): Promise<TopicRejection | null> {
    const request = {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: [...byTopic(partitions)].map(([name, own]) => {
        return { name, partitions: own.map(({ partition }) => partition) };
      }),
    };
    const options = { ...this.toCoordinator, newestVersion: versions.addPartitions };
    let failed: { readonly topic: string; readonly code: number } | undefined;
    try {
      await this.retryWhileBusy(async () => {
        const response = await this.client.call(apiKey.AddPartitionsToTxn, request, options);
        const results = response.resultsByTopicV3AndBelow.flatMap(({ name: topic, resultsByPartition }) =>
          resultsByPartition.map(({ partitionErrorCode: code }) => ({ topic, code })),
        );
        failed = results.find(({ code }) => code !== 0 && code !== errorCode.OPERATION_NOT_ATTEMPTED);
        return failed?.code ?? 0;
      });
      return null;
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== failed?.code || !errors.has(error.code)) throw error;
      return { topic: failed.topic, error: new KafkaError(error.code, `topic ${failed.topic}`) };
    }
  }

  private async produce(records: readonly PartitionedRecord[]): Promise<void> {
    const { topic, partition } = records[0]!;
    const name = partitionName({ topic, partition });
    const { transactionalId, producerId, producerEpoch } = this;
    const baseSequence = this.sequences.get(name) ?? 0;
    const builder = new BatchBuilder({ producerId, producerEpoch, baseSequence, isTransactional: true });
    for (const { key, value, headers } of records) {
      const encoded = headers.map((header) => ({ key: encoder.encode(header.key), value: header.value }));
      builder.append(wallMs(), key, value, encoded);
    }
    const isLarge = builder.sizeBytes > minCompressedBytes;
    const batch = await builder.buildCompressed(checksum, compression, compressionCodec[isLarge ? this.codec : 'none']);
    const topicData = [{ name: topic, partitionData: [{ index: partition, records: batch }] }];
    const request = { transactionalId, acks: -1, timeoutMs: requestWaitMs, topicData };
    const options = { leaderOf: { topic, partition }, newestVersion: versions.produce, isRepeatable: true };
    const response = await this.client.call(apiKey.Produce, request, options);
    const result = response.responses[0]?.partitionResponses[0];
    throwIfError(result?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR, `partition ${name}`, result?.errorMessage);
    this.sequences.set(name, baseSequence + records.length);
  }

  private end(committed: boolean): Promise<void> {
    const { transactionalId, producerId, producerEpoch } = this;
    const request = { transactionalId, producerId, producerEpoch, committed };
    const options = { ...this.toCoordinator, newestVersion: versions.end };
    return this.retryWhileBusy(async () => (await this.client.call(apiKey.EndTxn, request, options)).errorCode);
  }

  private async retryWhileBusy(ask: () => Promise<number>): Promise<void> {
    const giveUpAtMs = monotonicMs() + requestWaitMs;
    for (let code = await ask(); code !== 0; code = await ask()) {
      const isFenced = code === errorCode.PRODUCER_FENCED || code === errorCode.INVALID_PRODUCER_EPOCH;
      const error = new KafkaError(code, this.transactionalId, isFenced ? 'another writer has taken over' : null);
      if (!(error.isRetriable || code === errorCode.CONCURRENT_TRANSACTIONS) || monotonicMs() > giveUpAtMs) {
        throw error;
      }
      await sleep(pauseMs);
    }
  }
}
