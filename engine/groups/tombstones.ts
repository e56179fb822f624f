import { groupLimits } from '../base/coordinator-limits.ts';
import { countdown } from '../base/countdown.ts';
import type { GroupRecord } from './group-records.ts';
import type { WrittenOffset } from './offset-store.ts';
import type { AppendOutcome, GroupContext } from './types.ts';

/** A tombstone for each of a group's offsets. */
export function offsetTombstones(groupId: string, offsets: readonly WrittenOffset[]): GroupRecord[] {
  return offsets.map(([topic, partition]) => ({ kind: 'offset', groupId, topic, partition, value: null }));
}

/**
 * Appends records that do not depend on each other. `failed` is called once at the end, for the first batch that
 * failed.
 */
export function appendInBatches(context: GroupContext, records: readonly GroupRecord[], outcome: AppendOutcome): void {
  let failure = 0;
  const batches = [...batchesOf(records)];
  const oneDone = countdown(batches.length, () => (failure === 0 ? outcome.committed() : outcome.failed(failure)));
  const failed = (code: number): void => {
    failure ||= code;
    oneDone();
  };
  for (const batch of batches) context.append(batch, { committed: oneDone, failed });
}

export function* batchesOf(records: readonly GroupRecord[]): IterableIterator<readonly GroupRecord[]> {
  let from = 0;
  let bytes = 0;
  for (const [index, record] of records.entries()) {
    const recordBytes = maxBytesOf(record);
    if (index > from && bytes + recordBytes > groupLimits.tombstoneBytesPerBatch) {
      yield records.slice(from, index);
      from = index;
      bytes = 0;
    }
    bytes += recordBytes;
  }
  if (from < records.length) yield records.slice(from);
}

/** An upper bound on a tombstone's size: three bytes per UTF-16 code unit of its key's strings, plus fixed fields. */
function maxBytesOf(record: GroupRecord): number {
  const topicLength = record.kind === 'offset' ? record.topic.length : 0;
  return 3 * (record.groupId.length + topicLength) + 30;
}
