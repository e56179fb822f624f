import { errorCode } from '../protocol/errors.ts';
import { partitionOfGroup } from '../protocol/group-partition.ts';
import type { ProducerReply, TransactionCall, TransactionReplies } from '../protocol/transaction-calls.ts';
import { askMachine } from './ask-owners.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';
import { transactionTopic } from './transaction-requests.ts';

/** The reply is present only if the error code is 0. */
export type TransactionCallback<A extends TransactionCall['api']> = (
  errorCode: number,
  reply: TransactionReplies[A] | null,
) => void;

/** The partition of the transaction topic that stores an id, by the same rule as for groups; -1 without the topic. */
export function partitionOfTransaction(services: BrokerServices, transactionalId: string): number {
  const { topics } = services;
  const topicRow = topics.findByNameString(transactionTopic);
  const count = topicRow < 0 ? 0 : topics.partitionCountOf(topicRow);
  return count === 0 ? -1 : partitionOfGroup(transactionalId, count);
}

/** Calls the transaction coordinator of one partition. If `onResponse` throws, only this request fails. */
export function callTransactionPartition<C extends TransactionCall>(
  services: BrokerServices,
  request: Request,
  partition: number,
  call: C,
  onResponse: TransactionCallback<C['api']>,
): void {
  askMachine(services, request, transactionTopic, partition, onResponse, ({ owner, row, topicGeneration }, told) =>
    services.askTransactions(owner, { kind: 'transactions', row, topicGeneration, call }, told),
  );
}

/** Calls the state machine that coordinates a transactional id. An empty id is rejected. */
export function callTransaction<C extends TransactionCall & { readonly transactionalId: string }>(
  services: BrokerServices,
  request: Request,
  call: C,
  onResponse: TransactionCallback<C['api']>,
): void {
  if (call.transactionalId === '') onResponse(errorCode.INVALID_REQUEST, null);
  else {
    const partition = partitionOfTransaction(services, call.transactionalId);
    callTransactionPartition(services, request, partition, call, onResponse);
  }
}

type CallWithFreshId = Extract<TransactionCall, { readonly freshProducerId: bigint | null }>;

/** Like `callTransaction`, but repeats the call with a new producer ID if it needs one. */
export function callWithProducerIds(
  services: BrokerServices,
  request: Request,
  call: CallWithFreshId,
  onResponse: (errorCode: number, reply: ProducerReply | null) => void,
): void {
  callTransaction(services, request, call, (code, reply) => {
    if (reply?.needsProducerId !== true) {
      onResponse(code === 0 ? (reply?.errorCode ?? 0) : code, reply);
      return;
    }
    services.producerIds.take((failure, freshProducerId) => {
      if (failure !== 0) onResponse(failure, null);
      else callWithProducerIds(services, request, { ...call, freshProducerId }, onResponse);
    });
  });
}

/** Older clients do not know PRODUCER_FENCED. */
export function fencedErrorFor(version: number, knownSince: number, code: number): number {
  return code === errorCode.PRODUCER_FENCED && version < knownSince ? errorCode.INVALID_PRODUCER_EPOCH : code;
}
