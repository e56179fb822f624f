import type { ProducerReply, TransactionMarkers } from '../protocol/transaction-calls.ts';
import { noEpoch, noProducerId, type Transaction } from './transaction.ts';
import { decideAddPartitions, decideEnd, decideInit, type TransactionDecision } from './transitions.ts';
import type { TransactionEntry, WaitableCall } from './types.ts';

/** Decides a request for a transaction that has no pending transition. */
export function decisionOn(
  transaction: Transaction,
  call: WaitableCall,
  clusterVersion: number,
  wallMs: number,
): TransactionDecision {
  switch (call.api) {
    case 'initProducerId': {
      if (transaction.producerId === noProducerId) return { kind: 'needs-producer-id' };
      const expected = call.producerId === noProducerId ? null : call;
      return decideInit(transaction, call.timeoutMs, expected, call.freshProducerId, wallMs);
    }
    case 'addPartitions':
      return decideAddPartitions(transaction, call, partitionsOf(call.topics), call.clientVersion, wallMs);
    case 'endTransaction':
      return decideEnd(transaction, call, clusterVersion, call.freshProducerId, wallMs);
  }
}

export function producerReply(code: number, transaction: Transaction | null, needsProducerId: boolean): ProducerReply {
  return {
    errorCode: code,
    producerId: code === 0 && transaction !== null ? clientProducerId(transaction) : noProducerId,
    epoch: code === 0 && transaction !== null ? clientProducerEpoch(transaction) : noEpoch,
    needsProducerId,
  };
}

/** The markers that end a transaction in its partitions. */
export function markersOf({ id, transaction }: TransactionEntry): TransactionMarkers {
  const { producerId, epoch, partitions, state, clientVersion } = transaction;
  return {
    transactionalId: id,
    producerId,
    epoch,
    isCommit: state === 'PrepareCommit',
    topics: Array.from(partitions, ([topic, indexes]) => ({ topic, partitions: [...indexes] })),
    transactionVersion: clientVersion,
  };
}

/** A producer whose epochs are exhausted gets its next producer ID in the response to its last EndTxn. */
function clientProducerId({ producerId, nextProducerId }: Transaction): bigint {
  return nextProducerId === noProducerId ? producerId : nextProducerId;
}

function clientProducerEpoch({ epoch, nextProducerId }: Transaction): number {
  return nextProducerId === noProducerId ? epoch : 0;
}

function partitionsOf(topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[]) {
  const partitions = new Map<string, Set<number>>();
  for (const { topic, partitions: indexes } of topics) {
    partitions.set(topic, (partitions.get(topic) ?? new Set<number>()).union(new Set(indexes)));
  }
  return partitions;
}
