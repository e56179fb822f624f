import { countdown } from '../../base/countdown.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { AddPartitionsToTxnTopic } from '../../protocol/generated/add-partitions-to-txn-request.js';
import type { AddPartitionsToTxnTopicResult } from '../../protocol/generated/add-partitions-to-txn-response.js';
import type { Init } from '../../protocol/types.ts';
import { callTransaction, fencedErrorFor } from '../ask-transactions.ts';
import type { HandlerOf } from '../handler.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * AddPartitionsToTxn, versions 0 to 5. Producers send one transaction (up to version 3). Brokers send several (from
 * version 4, KIP-890), and may only verify the partitions. If any partition does not exist, none is added.
 */
const severalSince = 4;
const fencedSince = 2;

interface RequestedTransaction {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly epoch: number;
  readonly verifyOnly: boolean;
  readonly topics: readonly AddPartitionsToTxnTopic[];
}

export const handleAddPartitionsToTxn: HandlerOf<'AddPartitionsToTxn'> = (request, context, services, respond) => {
  if (context.version < severalSince) {
    const asked: RequestedTransaction = {
      transactionalId: request.v3AndBelowTransactionalId,
      producerId: request.v3AndBelowProducerId,
      epoch: request.v3AndBelowProducerEpoch,
      verifyOnly: false,
      topics: request.v3AndBelowTopics,
    };
    add(asked, context, services, (resultsByTopicV3AndBelow) => respond({ resultsByTopicV3AndBelow }));
    return;
  }
  const results: Init<AddPartitionsToTxnTopicResult>[][] = [];
  const one = countdown(request.transactions.length, () => {
    const transactions = request.transactions.map(({ transactionalId }, index) => {
      return { transactionalId, topicResults: results[index] ?? [] };
    });
    respond({ resultsByTransaction: transactions });
  });
  request.transactions.forEach((transaction, index) => {
    add({ ...transaction, epoch: transaction.producerEpoch }, context, services, (topics) => {
      results[index] = topics;
      one();
    });
  });
};

function add(
  { transactionalId, producerId, epoch, verifyOnly, topics }: RequestedTransaction,
  context: Request,
  services: BrokerServices,
  onResponse: (results: Init<AddPartitionsToTxnTopicResult>[]) => void,
): void {
  const respond = (codeOf: (topic: string, partition: number, index: number) => number): void => {
    let index = 0;
    onResponse(
      topics.map(({ name, partitions }) => ({
        name,
        resultsByPartition: partitions.map((partitionIndex) => {
          const code = codeOf(name, partitionIndex, index++);
          return { partitionIndex, partitionErrorCode: fencedErrorFor(context.version, fencedSince, code) };
        }),
      })),
    );
  };
  const isMissing = (topic: string, partition: number): boolean => {
    const row = services.topics.findByNameString(topic);
    return row < 0 || services.topics.partitionRow(row, partition) < 0;
  };
  if (topics.some(({ name, partitions }) => partitions.some((each) => isMissing(name, each)))) {
    respond((topic, partition) => {
      return isMissing(topic, partition) ? errorCode.UNKNOWN_TOPIC_OR_PARTITION : errorCode.OPERATION_NOT_ATTEMPTED;
    });
    return;
  }
  const wanted = topics.map(({ name: topic, partitions }) => ({ topic, partitions }));
  const of = { transactionalId, producerId, epoch, topics: wanted };
  if (verifyOnly) {
    callTransaction(services, context, { api: 'verifyPartitions', ...of }, (code, reply) => {
      const refused = code === 0 ? reply!.errorCode : code;
      respond((_topic, _partition, index) => (refused === 0 ? reply!.codes[index]! : refused));
    });
    return;
  }
  const clientVersion = context.version < severalSince ? 0 : 2;
  callTransaction(services, context, { api: 'addPartitions', ...of, clientVersion }, (code, reply) => {
    respond(() => (code === 0 ? reply!.errorCode : code));
  });
}
