import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import { readProducerKey, writeProducerKey } from '../../log/producers/producer-key.ts';
import { readInt64, writeInt64 } from '../../protocol/records/big-endian.ts';
import type { AbortedTransactionEntry } from '../../protocol/views/fetch-response-writer.ts';

/** The size of an aborted transaction in a Fetch response, as passed between threads: two int64. */
const transactionBytes = 16;

export function abortedBytes(count: number): number {
  return count * transactionBytes;
}

export function writeAborted(into: Uint8Array, transactions: readonly AbortedTransaction[]): void {
  transactions.forEach(({ producerId, firstOffset }, index) => {
    const at = index * transactionBytes;
    writeProducerKey(into, at, producerId);
    writeInt64(into, at + 8, firstOffset);
  });
}

export function readAborted(bytes: Uint8Array, count: number): AbortedTransactionEntry[] {
  return Array.from({ length: count }, (_, index) => {
    const at = index * transactionBytes;
    return { producerId: BigInt(readProducerKey(bytes, at)), firstOffset: readInt64(bytes, at + 8) };
  });
}
