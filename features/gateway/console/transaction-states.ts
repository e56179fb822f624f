import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { scan } from './scan.ts';

interface ShownRecord extends TopicPartition {
  readonly offset: number;
  readonly isTransactional?: boolean | undefined;
}

/** `pending`: at or after the last stable offset, so `read_committed` consumers do not get it yet. */
type TransactionState = 'committed' | 'aborted' | 'pending' | 'unknown';

const nameOf = (record: ShownRecord): string => `${partitionName(record)} ${record.offset}`;

/** Adds `transaction` to transactional records. Aborted ones are those that a `read_committed` consumer skips. */
export async function withTransactionStates<Shown extends ShownRecord>(
  client: Client,
  records: readonly Shown[],
): Promise<(Omit<Shown, 'isTransactional'> & { transaction?: TransactionState })[]> {
  const transactional = records.filter(({ isTransactional }) => isTransactional);
  const stateOf = transactional.length === 0 ? null : await readStates(client, transactional);
  return records.map((record) => {
    const { isTransactional, ...rest } = record;
    return isTransactional ? { ...rest, transaction: stateOf!(record) } : rest;
  });
}

async function readStates(client: Client, records: readonly ShownRecord[]) {
  const groups = [...Map.groupBy(records, partitionName).values()];
  const places = groups.map(([{ topic, partition }]) => ({ topic, partition, at: 'latest' }) as const);
  const stable = await client.admin.offsets(places, 'read_committed');
  const stretches = groups.map((own, at) => {
    const { topic, partition } = own[0];
    const offsets = own.map(({ offset }) => offset);
    return { topic, partition, from: Math.min(...offsets), end: Math.min(Math.max(...offsets) + 1, stable[at].offset) };
  });
  const skipped = new Set(records.map(nameOf));
  const take = async (record: ShownRecord): Promise<boolean> => {
    skipped.delete(nameOf(record));
    return true;
  };
  const { next } = await scan(client, stretches, take, 'read_committed');
  const ends = new Map(next.map((each, at) => [partitionName(each), { read: each.offset, stable: stable[at].offset }]));
  return (record: ShownRecord): TransactionState => {
    const { read, stable: stableOffset } = ends.get(partitionName(record))!;
    if (record.offset >= stableOffset) return 'pending';
    if (record.offset >= read) return 'unknown';
    return skipped.has(nameOf(record)) ? 'aborted' : 'committed';
  };
}
