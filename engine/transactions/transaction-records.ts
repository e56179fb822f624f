import { decodeTransactionLogKey, encodeTransactionLogKey } from '../protocol/generated/transaction-log-key.js';
import { decodeTransactionLogValue, encodeTransactionLogValue } from '../protocol/generated/transaction-log-value.js';
import { ProtocolError } from '../protocol/protocol-error.ts';
import type { Reader } from '../protocol/reader.ts';
import {
  type CoordinatorField,
  fieldReader,
  readCoordinatorPrefix,
  writeCoordinatorPrefix,
} from '../protocol/record-frame.ts';
import { transactionStates } from '../protocol/transaction-calls.ts';
import { isWritable } from '../protocol/utf8.ts';
import { Writer } from '../protocol/writer.ts';
import { maxEpoch, noEpoch, noPartitions, type Transaction, type TransactionPartitions } from './transaction.ts';

/** A record of `__transaction_state`; a null value is a tombstone. */
export interface TransactionRecord {
  readonly transactionalId: string;
  readonly value: Transaction | null;
}

const keyVersion = 0;
/** Version 1 has tagged fields. It is written from `transaction.version` 1 on, which every 4.x cluster can have. */
const plainVersion = 0;
const flexibleVersion = 1;

/** The record's bytes. @param isFlexible whether the cluster's `transaction.version` is 1 or higher. */
export function encodeTransactionRecord(
  { transactionalId, value }: TransactionRecord,
  isFlexible: boolean,
): { readonly key: Uint8Array; readonly value: Uint8Array | null } {
  const key = new Writer();
  writeCoordinatorPrefix(key, keyVersion);
  encodeTransactionLogKey(key, { transactionalId }, keyVersion);
  if (value === null) return { key: key.toBytes(), value: null };
  const version = isFlexible ? flexibleVersion : plainVersion;
  const writer = new Writer();
  writeCoordinatorPrefix(writer, version);
  const message = {
    producerId: value.producerId,
    producerEpoch: value.epoch,
    transactionTimeoutMs: value.timeoutMs,
    transactionStatus: transactionStates.indexOf(value.state),
    // Apache Kafka writes null for a transaction that has not begun.
    transactionPartitions: value.state === 'Empty' ? null : toTopicList(value.partitions),
    transactionLastUpdateTimestampMs: BigInt(value.updatedMs),
    transactionStartTimestampMs: BigInt(value.startMs),
  };
  const tagged = {
    previousProducerId: value.previousProducerId,
    nextProducerId: value.nextProducerId,
    clientTransactionVersion: value.clientVersion,
  };
  encodeTransactionLogValue(writer, isFlexible ? { ...message, ...tagged } : message, version);
  return { key: key.toBytes(), value: writer.toBytes() };
}

function toTopicList(partitions: TransactionPartitions) {
  return [...partitions].map(([topic, indexes]) => ({ topic, partitionIds: [...indexes] }));
}

/** Null: a record of another kind. Throws ProtocolError. */
export function decodeTransactionRecord(
  key: CoordinatorField,
  value: CoordinatorField | null,
): TransactionRecord | null {
  const reader = fieldReader(key);
  if (readCoordinatorPrefix(reader) !== keyVersion) return null;
  const { transactionalId } = decodeTransactionLogKey(reader, keyVersion);
  if (!isWritable(transactionalId))
    throw new ProtocolError('bad-length', 'a transactional id is too long after decoding');
  return { transactionalId, value: value === null ? null : decodeValue(fieldReader(value)) };
}

function decodeValue(reader: Reader): Transaction {
  const value = decodeTransactionLogValue(reader, readCoordinatorPrefix(reader));
  const state = transactionStates[value.transactionStatus];
  if (state === undefined)
    throw new ProtocolError('out-of-range', `there is no transaction state ${value.transactionStatus}`);
  const partitions = (value.transactionPartitions ?? []).map(
    ({ topic, partitionIds }) => [topic, new Set(partitionIds)] as const,
  );
  return {
    producerId: value.producerId,
    previousProducerId: value.previousProducerId,
    nextProducerId: value.nextProducerId,
    // Earlier versions of Millrace bumped even the maximum epoch. It overflowed, and partitions rejected the marker.
    epoch: value.producerEpoch < 0 ? maxEpoch : value.producerEpoch,
    lastEpoch: noEpoch,
    timeoutMs: value.transactionTimeoutMs,
    state,
    partitions: partitions.length === 0 ? noPartitions : new Map(partitions),
    startMs: Number(value.transactionStartTimestampMs),
    updatedMs: Number(value.transactionLastUpdateTimestampMs),
    clientVersion: value.clientTransactionVersion,
  };
}
