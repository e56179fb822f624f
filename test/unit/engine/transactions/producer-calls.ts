/** The calls of a transactional producer to a `TransactionHost`. */
import assert from 'node:assert/strict';
import type { ProducerReply } from '#engine/protocol/transaction-calls.ts';
import { encodeTransactionRecord } from '#engine/transactions/transaction-records.ts';
import type { TransactionHost } from './transaction-host.ts';

export interface Producer {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly epoch: number;
}

const beginning = { producerId: -1n, epoch: -1 };
/** The highest producer epoch that is assigned to clients. */
export const lastOfClients = 32_766;
export const topics = [{ topic: 'orders', partitions: [0, 2] }];

export function init(
  host: TransactionHost,
  transactionalId: string,
  as: Omit<Producer, 'transactionalId'> = beginning,
) {
  return host.call({
    api: 'initProducerId',
    transactionalId,
    timeoutMs: 60_000,
    producerId: as.producerId,
    epoch: as.epoch,
    freshProducerId: null,
  });
}

export function newProducer(host: TransactionHost, transactionalId: string): Producer {
  const reply = init(host, transactionalId);
  assert.equal(reply?.errorCode, 0);
  return { transactionalId, producerId: reply!.producerId, epoch: reply!.epoch };
}

export function add(host: TransactionHost, producer: Producer, clientVersion = 2): number | undefined {
  return host.call({ api: 'addPartitions', ...producer, topics, clientVersion })?.errorCode;
}

export function end(
  host: TransactionHost,
  producer: Producer,
  isCommit: boolean,
  clientVersion = 2,
): ProducerReply | undefined {
  return host.call({ api: 'endTransaction', ...producer, isCommit, clientVersion, freshProducerId: null });
}

/** The producer ID and epoch from an InitProducerId or EndTxn response. */
export function following({ transactionalId }: Producer, reply: ProducerReply | undefined): Producer {
  assert.equal(reply?.errorCode, 0);
  return { transactionalId, producerId: reply!.producerId, epoch: reply!.epoch };
}

/** Starts a producer whose epoch has already reached `epoch`. */
export function producerAtEpoch(host: TransactionHost, transactionalId: string, epoch: number): Producer {
  const producer = newProducer(host, transactionalId);
  storeWithEpoch(host, transactionalId, epoch);
  return { ...producer, epoch };
}

/** Fails over to a coordinator that loads the same transaction state with this epoch. */
export function storeWithEpoch(host: TransactionHost, transactionalId: string, epoch: number): void {
  const { transaction } = host.machine.entries.get(transactionalId)!;
  host.log.push(encodeTransactionRecord({ transactionalId, value: { ...transaction, epoch } }, true));
  host.start();
}

export function stateOf(host: TransactionHost, id: string): string | undefined {
  return host.call({ api: 'describeTransactions', transactionalIds: [id] })?.[0]?.transactionState;
}
