import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '../engine/protocol/api-table.ts';
import { errorCode } from '../engine/protocol/errors.ts';
import { BatchBuilder } from '../engine/protocol/records/batch-builder.ts';
import { checksum } from '../native-bindings/checksum.ts';
import { byTopic, partitionName } from './ask-leaders.ts';
import type { CallOptions, Client } from './client.ts';
import type { TopicPartition } from './cluster.ts';
import { KafkaError, refuseError } from './errors.ts';
import type { NamedHeader } from './read-records.ts';

export interface PlacedRecord extends TopicPartition {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly NamedHeader[];
}

const transactionTimeoutMs = 60_000;
const requestWaitMs = 30_000;
/** While the transaction before is being ended, the coordinator asks to try again. */
const pauseMs = 20;
/** The last versions in which the client adds partitions itself, and keeps its epoch (before KIP-890). */
const versions = { addPartitions: 3, produce: 11, end: 4 } as const;
const encoder = new TextEncoder();

/**
 * Writes small sets of records, each wholly or not at all. It is for commands, not for throughput: one request at a
 * time, and one batch for each partition of a set. Throws KafkaError, NoAnswer.
 */
export class TransactionWriter {
  private readonly client: Client;
  private readonly transactionalId: string;
  private readonly toCoordinator: CallOptions;
  private producerId = -1n;
  private producerEpoch = -1;
  private readonly sequences = new Map<string, number>();

  constructor(client: Client, transactionalId: string) {
    this.client = client;
    this.transactionalId = transactionalId;
    this.toCoordinator = { coordinatorOf: { transaction: transactionalId }, isRepeatable: true };
  }

  /** Ends what an earlier writer with this id has left open; that writer can commit nothing more. */
  begin(): Promise<void> {
    const request = { transactionalId: this.transactionalId, transactionTimeoutMs };
    return this.whenFree(async () => {
      const answer = await this.client.call(apiKey.InitProducerId, request, this.toCoordinator);
      this.producerId = answer.producerId;
      this.producerEpoch = answer.producerEpoch;
      this.sequences.clear();
      return answer.errorCode;
    });
  }

  /** After an error the writer must `begin` again. */
  async commit(records: readonly PlacedRecord[]): Promise<void> {
    if (records.length === 0) return;
    const batches = [...Map.groupBy(records, partitionName).values()];
    await this.addPartitions(batches.map(([first]) => first!));
    try {
      for (const batch of batches) await this.produce(batch);
    } catch (error) {
      // Readers need not wait for the time-out. If this fails as well, the first error is the one to tell.
      await Promise.allSettled([this.end(false)]);
      throw error;
    }
    await this.end(true);
  }

  private addPartitions(partitions: readonly TopicPartition[]): Promise<void> {
    const request = {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: [...byTopic(partitions)].map(([name, own]) => {
        return { name, partitions: own.map(({ partition }) => partition) };
      }),
    };
    const options = { ...this.toCoordinator, newestVersion: versions.addPartitions };
    return this.whenFree(async () => {
      const answer = await this.client.call(apiKey.AddPartitionsToTxn, request, options);
      const codes = answer.resultsByTopicV3AndBelow.flatMap(({ resultsByPartition }) =>
        resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode),
      );
      return codes.find((code) => code !== 0 && code !== errorCode.OPERATION_NOT_ATTEMPTED) ?? 0;
    });
  }

  private async produce(records: readonly PlacedRecord[]): Promise<void> {
    const { topic, partition } = records[0]!;
    const name = partitionName({ topic, partition });
    const { transactionalId, producerId, producerEpoch } = this;
    const baseSequence = this.sequences.get(name) ?? 0;
    const builder = new BatchBuilder({ producerId, producerEpoch, baseSequence, isTransactional: true });
    for (const { key, value, headers } of records) {
      const encoded = headers.map((header) => ({ key: encoder.encode(header.key), value: header.value }));
      builder.append(Date.now(), key, value, encoded);
    }
    const topicData = [{ name: topic, partitionData: [{ index: partition, records: builder.build(checksum) }] }];
    const request = { transactionalId, acks: -1, timeoutMs: requestWaitMs, topicData };
    const options = { leaderOf: { topic, partition }, newestVersion: versions.produce, isRepeatable: true };
    const answer = await this.client.call(apiKey.Produce, request, options);
    const result = answer.responses[0]?.partitionResponses[0];
    refuseError(result?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR, `partition ${name}`, result?.errorMessage);
    this.sequences.set(name, baseSequence + records.length);
  }

  private end(committed: boolean): Promise<void> {
    const { transactionalId, producerId, producerEpoch } = this;
    const request = { transactionalId, producerId, producerEpoch, committed };
    const options = { ...this.toCoordinator, newestVersion: versions.end };
    return this.whenFree(async () => (await this.client.call(apiKey.EndTxn, request, options)).errorCode);
  }

  private async whenFree(ask: () => Promise<number>): Promise<void> {
    const giveUpAtMs = performance.now() + requestWaitMs;
    for (let code = await ask(); code !== 0; code = await ask()) {
      const isFenced = code === errorCode.PRODUCER_FENCED || code === errorCode.INVALID_PRODUCER_EPOCH;
      const error = new KafkaError(code, this.transactionalId, isFenced ? 'another writer has taken over' : null);
      if (!(error.isRetriable || code === errorCode.CONCURRENT_TRANSACTIONS) || performance.now() > giveUpAtMs) {
        throw error;
      }
      await sleep(pauseMs);
    }
  }
}
