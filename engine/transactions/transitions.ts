/**
 * What the coordinator decides on a request, by the rules of Apache Kafka's (KIP-98, KIP-360, KIP-890). All functions
 * are pure: they return the next value of the transaction, which counts when its record is committed, or an error code.
 * While a transaction is being ended, requests that change it wait, so `decide…` functions never see it in that state.
 */
import { errorCode } from '../protocol/errors.ts';
import {
  contains,
  isEnding,
  isEpochUsedUp,
  joined,
  maxEpoch,
  noEpoch,
  noPartitions,
  noProducerId,
  type Transaction,
  type TransactionPartitions,
  versionWithEpochs,
} from './transaction.ts';

/** An id and epoch that a client has, or says it has. */
export interface ProducerClaim {
  readonly producerId: bigint;
  readonly epoch: number;
}

export type TransactionDecision =
  /** The transaction becomes this one. */
  | { readonly kind: 'next'; readonly next: Transaction }
  /** Nothing changes; code 0: what was asked for is so already. */
  | { readonly kind: 'response'; readonly errorCode: number }
  /** To be decided again with an unused producer id. */
  | { readonly kind: 'needs-producer-id' }
  /** The open transaction is aborted first, under the epoch of `next`, which no client gets. */
  | { readonly kind: 'fence'; readonly next: Transaction };

/** The next value has the present producer id as the previous one, also if that stays. */
function changed(transaction: Transaction, changes: Partial<Transaction>, nowMs: number): Transaction {
  return { ...transaction, previousProducerId: transaction.producerId, ...changes, updatedMs: nowMs };
}

const next = (transaction: Transaction): TransactionDecision => ({ kind: 'next', next: transaction });
const refuse = (code: number): TransactionDecision => ({ kind: 'response', errorCode: code });
const needsProducerId: TransactionDecision = { kind: 'needs-producer-id' };

/** A transactional id that has never been used, or whose record has expired. */
export function newTransaction(producerId: bigint, timeoutMs: number, nowMs: number): Transaction {
  return {
    producerId,
    previousProducerId: noProducerId,
    nextProducerId: noProducerId,
    epoch: noEpoch,
    lastEpoch: noEpoch,
    timeoutMs,
    state: 'Empty',
    partitions: noPartitions,
    startMs: -1,
    updatedMs: nowMs,
    clientVersion: 0,
  };
}

/** @param expected the identity of a client that continues after an error; null for one that begins. */
export function decideInit(
  transaction: Transaction,
  timeoutMs: number,
  expected: ProducerClaim | null,
  freshProducerId: bigint | null,
  nowMs: number,
): TransactionDecision {
  if (expected !== null && !isKnownProducer(transaction, expected)) return refuse(errorCode.PRODUCER_FENCED);
  if (transaction.state === 'Ongoing') return { kind: 'fence', next: transaction };
  const { epoch, lastEpoch } = transaction;
  const begin = (changes: Partial<Transaction>): TransactionDecision => {
    return next(
      changed(transaction, { state: 'Empty', partitions: noPartitions, startMs: -1, timeoutMs, ...changes }, nowMs),
    );
  };
  // The client's last epoch was fenced when its transaction timed out. There is no higher one for it.
  const hasUsedLast = epoch === maxEpoch && expected?.epoch === lastEpoch;
  if (isEpochUsedUp(epoch) && (expected === null || expected.epoch === epoch || hasUsedLast)) {
    if (freshProducerId === null) return needsProducerId;
    return begin({ producerId: freshProducerId, epoch: 0, lastEpoch: expected === null ? noEpoch : expected.epoch });
  }
  if (expected === null) return begin({ epoch: epoch + 1, lastEpoch: noEpoch });
  if (epoch === noEpoch || expected.epoch === epoch) return begin({ epoch: epoch + 1, lastEpoch: epoch });
  // The response to an earlier request was lost. No other client has begun since: that would have cleared the last
  // epoch.
  if (expected.epoch === lastEpoch) return begin({});
  return refuse(errorCode.PRODUCER_FENCED);
}

function isKnownProducer(transaction: Transaction, expected: ProducerClaim): boolean {
  if (transaction.epoch === noEpoch || expected.producerId === transaction.producerId) return true;
  return expected.producerId === transaction.previousProducerId && isEpochUsedUp(expected.epoch);
}

export function decideAddPartitions(
  transaction: Transaction,
  { producerId, epoch }: ProducerClaim,
  partitions: TransactionPartitions,
  clientVersion: number,
  nowMs: number,
): TransactionDecision {
  if (transaction.producerId !== producerId) return refuse(errorCode.INVALID_PRODUCER_ID_MAPPING);
  if (transaction.epoch !== epoch) return refuse(errorCode.PRODUCER_FENCED);
  const isOpen = transaction.state === 'Ongoing';
  if (isOpen && contains(transaction.partitions, partitions)) return refuse(errorCode.NONE);
  const startMs = isOpen ? transaction.startMs : nowMs;
  const all = joined(transaction.partitions, partitions);
  return next(changed(transaction, { state: 'Ongoing', partitions: all, startMs, clientVersion }, nowMs));
}

/** Whether a producer may write to a partition now: asked by the partition's leader, about clients of version 1. */
export function verifyPartition(
  transaction: Transaction,
  { producerId, epoch }: ProducerClaim,
  topic: string,
  partition: number,
): number {
  if (transaction.producerId !== producerId) return errorCode.INVALID_PRODUCER_ID_MAPPING;
  if (transaction.epoch !== epoch) return errorCode.PRODUCER_FENCED;
  if (isEnding(transaction)) return errorCode.CONCURRENT_TRANSACTIONS;
  const isPart = transaction.partitions.get(topic)?.has(partition) === true;
  return isPart ? errorCode.NONE : errorCode.TRANSACTION_ABORTABLE;
}

export interface EndRequest extends ProducerClaim {
  readonly isCommit: boolean;
  readonly clientVersion: number;
}

/** @param clusterVersion `transaction.version`. Below 2, records do not tell for sure which version ended a transaction. */
export function decideEnd(
  transaction: Transaction,
  request: EndRequest,
  clusterVersion: number,
  freshProducerId: bigint | null,
  nowMs: number,
): TransactionDecision {
  return request.clientVersion >= versionWithEpochs
    ? decideEndWithEpochs(transaction, request, clusterVersion, freshProducerId, nowMs)
    : decideEndWithoutEpochs(transaction, request, nowMs);
}

/** Clients of versions 0 and 1 keep their epoch. */
function decideEndWithoutEpochs(transaction: Transaction, request: EndRequest, nowMs: number): TransactionDecision {
  const { producerId, epoch, isCommit, clientVersion } = request;
  const { state } = transaction;
  if (transaction.producerId !== producerId) return refuse(errorCode.INVALID_PRODUCER_ID_MAPPING);
  if (transaction.epoch !== epoch) return refuse(errorCode.PRODUCER_FENCED);
  if (state === 'Ongoing') return next(prepared(transaction, isCommit, clientVersion, noProducerId, nowMs));
  return refuse(codeOfRepeated(transaction, isCommit));
}

/** What an end that was asked for before gets. */
function codeOfRepeated({ state }: Transaction, isCommit: boolean): number {
  return state === (isCommit ? 'CompleteCommit' : 'CompleteAbort') ? errorCode.NONE : errorCode.INVALID_TXN_STATE;
}

/** The same epoch means the next transaction here, and one less a request that is repeated. */
function decideEndWithEpochs(
  transaction: Transaction,
  request: EndRequest,
  clusterVersion: number,
  freshProducerId: bigint | null,
  nowMs: number,
): TransactionDecision {
  const { producerId, epoch, isCommit, clientVersion } = request;
  const { state } = transaction;
  const isRepeatedOverflow =
    transaction.previousProducerId === producerId && isEpochUsedUp(epoch) && transaction.epoch === 0;
  const isRepeated = isRepeatedOverflow || transaction.epoch === epoch + 1;
  if (transaction.producerId !== producerId && !isRepeatedOverflow)
    return refuse(errorCode.INVALID_PRODUCER_ID_MAPPING);
  const isCurrent = transaction.epoch === epoch;
  const isComplete = state === 'CompleteCommit' || state === 'CompleteAbort';
  // An end by a client of an older version raised no epoch. So that client has the epoch, and has fenced this one.
  const isOfOther = transaction.clientVersion < versionWithEpochs && clusterVersion >= versionWithEpochs;
  if (!isCurrent && !(isComplete && isRepeated && !isOfOther)) return refuse(errorCode.PRODUCER_FENCED);
  if (isRepeated) {
    const code = codeOfRepeated(transaction, isCommit);
    if (code !== errorCode.NONE || transaction.epoch < maxEpoch) return refuse(code);
    // The transaction timed out in the last epoch of its producer id. No client may have the epoch that fenced it.
    if (freshProducerId === null) return needsProducerId;
    return next(changed(transaction, { producerId: freshProducerId, epoch: 0, lastEpoch: epoch }, nowMs));
  }
  // An abort without any partition is recorded too, so that the epoch rises. There is nothing to commit in this case.
  if (state !== 'Ongoing' && isCommit) return refuse(errorCode.INVALID_TXN_STATE);
  if (isEpochUsedUp(transaction.epoch) && freshProducerId === null) return needsProducerId;
  const nextProducerId = isEpochUsedUp(transaction.epoch) ? freshProducerId! : noProducerId;
  const started = state === 'Ongoing' ? transaction : { ...transaction, startMs: nowMs };
  return next(prepared(started, isCommit, clientVersion, nextProducerId, nowMs));
}

function prepared(
  transaction: Transaction,
  isCommit: boolean,
  clientVersion: number,
  nextProducerId: bigint,
  nowMs: number,
): Transaction {
  const { epoch } = transaction;
  const raised = clientVersion >= versionWithEpochs ? { epoch: raisedEpoch(epoch), lastEpoch: epoch } : {};
  const state = isCommit ? 'PrepareCommit' : 'PrepareAbort';
  return changed(transaction, { ...raised, state, clientVersion, nextProducerId }, nowMs);
}

/**
 * An open transaction is aborted by the coordinator, because it timed out or another client has begun with its id. That
 * raises the epoch, so the client that had the transaction is fenced. If epochs rise with each transaction, it can
 * continue with InitProducerId and the epoch that it had, unless another client has begun by then.
 */
export function fenced(transaction: Transaction, clientVersion: number, nowMs: number): Transaction {
  const epoch = raisedEpoch(transaction.epoch);
  const lastEpoch = clientVersion >= versionWithEpochs ? transaction.epoch : noEpoch;
  return changed(transaction, { state: 'PrepareAbort', epoch, lastEpoch, clientVersion }, nowMs);
}

/** A partition takes the marker of the last epoch, although that is not higher. */
function raisedEpoch(epoch: number): number {
  return Math.min(epoch + 1, maxEpoch);
}

/** All partitions have the marker. */
export function completed(transaction: Transaction, nowMs: number): Transaction {
  const { nextProducerId, clientVersion } = transaction;
  const isNew = clientVersion >= versionWithEpochs && nextProducerId !== noProducerId;
  const own = isNew ? { producerId: nextProducerId, epoch: 0 } : {};
  const state = transaction.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort';
  return changed(transaction, { ...own, nextProducerId: noProducerId, state, partitions: noPartitions }, nowMs);
}
