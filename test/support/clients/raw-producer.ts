import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { AddPartitionsToTxnTopicResult } from '#engine/protocol/generated/add-partitions-to-txn-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';

export interface Identity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

const value = new TextEncoder().encode('a value');

/**
 * A low-level transactional producer. The test sends each request and sees its response, except that
 * CONCURRENT_TRANSACTIONS is retried automatically.
 */
export class RawProducer {
  private readonly client: Client;
  private readonly topic: string;
  readonly transactionalId: string;

  constructor(client: Client, transactionalId: string, topic: string) {
    this.client = client;
    this.transactionalId = transactionalId;
    this.topic = topic;
  }

  private get options() {
    return { coordinatorOf: { transaction: this.transactionalId } };
  }

  async init(identity: Partial<Identity> = {}, transactionTimeoutMs = 60_000) {
    for (;;) {
      const request = { transactionalId: this.transactionalId, transactionTimeoutMs, ...identity };
      const response = await this.client.call(apiKey.InitProducerId, request, this.options);
      const { producerId, producerEpoch } = response;
      if (response.errorCode !== concurrent) return { errorCode: response.errorCode, producerId, producerEpoch };
    }
  }

  async add({ producerId, producerEpoch }: Identity, partitions: readonly number[]): Promise<number[]> {
    for (;;) {
      const request = {
        v3AndBelowTransactionalId: this.transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: this.topic, partitions: [...partitions] }],
      };
      const response = await this.client.call(apiKey.AddPartitionsToTxn, request, {
        ...this.options,
        newestVersion: 3,
      });
      const codes = codesOf(response.resultsByTopicV3AndBelow);
      if (!codes.includes(concurrent)) return codes;
    }
  }

  /** Adds or verifies partitions, as a broker does on behalf of a producer. */
  async addAsBroker(identity: Identity, partitions: readonly number[], verifyOnly: boolean, newestVersion = 5) {
    for (;;) {
      const topics = [{ name: this.topic, partitions: [...partitions] }];
      const request = { transactions: [{ transactionalId: this.transactionalId, ...identity, verifyOnly, topics }] };
      const response = await this.client.call(apiKey.AddPartitionsToTxn, request, { ...this.options, newestVersion });
      const codes = response.resultsByTransaction.flatMap(({ topicResults }) => codesOf(topicResults));
      if (!codes.includes(concurrent)) return codes;
    }
  }

  /** Writes one record. */
  async write({ producerId, producerEpoch }: Identity, partition: number, baseSequence: number, newestVersion = 12) {
    const records = new BatchBuilder({ producerId, producerEpoch, baseSequence, isTransactional: true })
      .append(Date.now(), null, value)
      .build(checksum);
    const topicData = [{ name: this.topic, partitionData: [{ index: partition, records }] }];
    const request = { transactionalId: this.transactionalId, acks: -1, timeoutMs: 30_000, topicData };
    for (;;) {
      const options = { leaderOf: { topic: this.topic, partition }, newestVersion };
      const { responses } = await this.client.call(apiKey.Produce, request, options);
      const code = responses[0]!.partitionResponses[0]!.errorCode;
      if (code !== concurrent && code !== errorCode.NOT_ENOUGH_REPLICAS) return code;
    }
  }

  async commitOffset(identity: Identity, groupId: string, newestVersion = 5): Promise<number> {
    const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: '' }];
    const topics = [{ name: this.topic, partitions }];
    const request = { transactionalId: this.transactionalId, groupId, ...identity, topics };
    for (;;) {
      const options = { coordinatorOf: { group: groupId }, newestVersion };
      const response = await this.client.call(apiKey.TxnOffsetCommit, request, options);
      const code = response.topics[0]!.partitions[0]!.errorCode;
      if (code !== concurrent && code !== errorCode.COORDINATOR_LOAD_IN_PROGRESS) return code;
    }
  }

  async end({ producerId, producerEpoch }: Identity, committed: boolean, newestVersion = 5) {
    for (;;) {
      const request = { transactionalId: this.transactionalId, producerId, producerEpoch, committed };
      const response = await this.client.call(apiKey.EndTxn, request, { ...this.options, newestVersion });
      if (response.errorCode !== concurrent) {
        return {
          errorCode: response.errorCode,
          producerId: response.producerId,
          producerEpoch: response.producerEpoch,
        };
      }
    }
  }

  async describe() {
    const request = { transactionalIds: [this.transactionalId] };
    const { transactionStates } = await this.client.call(apiKey.DescribeTransactions, request, this.options);
    return transactionStates[0]!;
  }

  async state(): Promise<string> {
    return (await this.describe()).transactionState;
  }
}

const concurrent = errorCode.CONCURRENT_TRANSACTIONS;

/** Apache Kafka responds in the order of a hash table. */
function codesOf(topics: readonly AddPartitionsToTxnTopicResult[]): number[] {
  const codes = topics.flatMap(({ resultsByPartition }) =>
    resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode),
  );
  return codes.sort((a, b) => a - b);
}
