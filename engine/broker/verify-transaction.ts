import { errorCode } from '../protocol/errors.ts';
import type { AddPartitionsToTxnRequest } from '../protocol/generated/add-partitions-to-txn-request.js';
import * as requests from '../protocol/generated/add-partitions-to-txn-request.js';
import type { AddPartitionsToTxnResponse } from '../protocol/generated/add-partitions-to-txn-response.js';
import { decode } from '../protocol/generated/add-partitions-to-txn-response.js';
import type { TopicIndexes } from '../protocol/transaction-calls.ts';
import type { Init } from '../protocol/types.ts';
import { callTransaction, partitionOfTransaction } from './ask-transactions.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';
import { transactionTopic } from './transaction-requests.ts';

/** A producer that writes to partitions of this broker in a transaction. */
export interface TransactionParticipant {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly epoch: number;
  /**
   * True if the partitions are added to the transaction (KIP-890, transaction version 2). False if the client has
   * already added them, and they are only verified.
   */
  readonly adds: boolean;
}

/** The first version for inter-broker requests. */
const interBrokerSince = 4;
const codecs = {
  apiKey: requests.apiKey,
  lowestVersion: interBrokerSince,
  highestVersion: requests.highestVersion,
  encode: requests.encode,
  decode,
};

/**
 * Asks the coordinator, which may be another broker, whether the producer may write to these partitions. `onResponse`
 * gets a code for each partition, in their order, and the `Append.verifiedAtMs` of the batches.
 */
export function verifyTransaction(
  services: BrokerServices,
  request: Request,
  participant: TransactionParticipant,
  topics: readonly TopicIndexes[],
  onResponse: (codes: readonly number[], verifiedAtMs: number) => void,
): void {
  const askedAtMs = services.sharedMs();
  if (!participant.adds && !services.config().values.boolean('transaction.partition.verification.enable')) {
    onResponse(codesFor(topics, errorCode.NONE), askedAtMs);
    return;
  }
  callCoordinator(services, request, participant, topics, (codes) => {
    // Adding a partition may have waited for the previous transaction to end. If the new one ends before the batch
    // arrives, the batch has an old epoch, and is fenced.
    onResponse(codes, participant.adds ? services.sharedMs() : askedAtMs);
  });
}

function callCoordinator(
  services: BrokerServices,
  request: Request,
  participant: TransactionParticipant,
  topics: readonly TopicIndexes[],
  onResponse: (codes: readonly number[]) => void,
): void {
  const everywhere = (code: number): number[] => codesFor(topics, code);
  const { transactionalId, producerId, epoch, adds } = participant;
  const partition = partitionOfTransaction(services, transactionalId);
  const topicRow = services.topics.findByNameString(transactionTopic);
  const row = partition < 0 ? -1 : services.topics.partitionRow(topicRow, partition);
  const leader = row < 0 ? -1 : services.partitions.leader(row);
  if (leader < 0) {
    onResponse(everywhere(errorCode.COORDINATOR_NOT_AVAILABLE));
  } else if (leader !== services.nodeId) {
    const transaction = { transactionalId, producerId, producerEpoch: epoch, verifyOnly: !adds };
    const asked = {
      transactions: [
        {
          ...transaction,
          topics: topics.map(({ topic: name, partitions }) => ({ name, partitions: [...partitions] })),
        },
      ],
    };
    services.callBroker<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(leader, codecs, asked, (response) => {
      onResponse(response === null ? everywhere(errorCode.COORDINATOR_NOT_AVAILABLE) : codesOf(response, topics));
    });
  } else if (adds) {
    const call = { api: 'addPartitions', transactionalId, producerId, epoch, topics, clientVersion: 2 } as const;
    callTransaction(services, request, call, (code, reply) =>
      onResponse(everywhere(code === 0 ? reply!.errorCode : code)),
    );
  } else {
    const call = { api: 'verifyPartitions', transactionalId, producerId, epoch, topics } as const;
    callTransaction(services, request, call, (code, reply) => {
      const refused = code === 0 ? reply!.errorCode : code;
      onResponse(refused === 0 ? reply!.codes : everywhere(refused));
    });
  }
}

function codesFor(topics: readonly TopicIndexes[], code: number): number[] {
  return topics.flatMap(({ partitions }) => partitions.map(() => code));
}

function codesOf(response: Init<AddPartitionsToTxnResponse>, topics: readonly TopicIndexes[]): number[] {
  const codes = new Map<string, number>();
  for (const { topicResults = [] } of response.resultsByTransaction ?? []) {
    for (const { name = '', resultsByPartition = [] } of topicResults) {
      for (const { partitionIndex, partitionErrorCode = 0 } of resultsByPartition) {
        codes.set(`${partitionIndex} ${name}`, partitionErrorCode);
      }
    }
  }
  const missing = response.errorCode || errorCode.COORDINATOR_NOT_AVAILABLE;
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((index) => codes.get(`${index} ${topic}`) ?? missing),
  );
}

/**
 * The error code for a client whose batch or offsets failed verification. It is retriable where a retry makes sense.
 *
 * @param knowsAbortable whether its version of the API has TRANSACTION_ABORTABLE (KIP-1050).
 */
export function toClientErrorCode(code: number, { adds }: TransactionParticipant, knowsAbortable: boolean): number {
  switch (code) {
    case errorCode.PRODUCER_FENCED:
      return errorCode.INVALID_PRODUCER_EPOCH;
    case errorCode.TRANSACTION_ABORTABLE:
      return knowsAbortable ? code : errorCode.INVALID_TXN_STATE;
    // This broker lacks the ClusterAction permission on the coordinator.
    case errorCode.CLUSTER_AUTHORIZATION_FAILED:
      return errorCode.INVALID_TXN_STATE;
    case errorCode.CONCURRENT_TRANSACTIONS:
      return adds ? code : errorCode.NOT_ENOUGH_REPLICAS;
    case errorCode.NOT_COORDINATOR:
    case errorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case errorCode.COORDINATOR_NOT_AVAILABLE:
    // The coordinator has not learned of a topic that this broker knows, and then adds none of the request's
    // partitions.
    case errorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case errorCode.OPERATION_NOT_ATTEMPTED:
      return errorCode.NOT_ENOUGH_REPLICAS;
    default:
      return code;
  }
}
