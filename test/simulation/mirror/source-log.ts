/** The model of one source partition: its current log, and every batch that it has ever contained. */
import { formatEpochs } from '#engine/log/epochs/epoch-checkpoint.ts';
import { LeaderEpochs } from '#engine/log/epochs/leader-epochs.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { controlRecordType, endTxnMarkerValue } from '#engine/protocol/records/control-records.ts';
import { checksum } from '#native/checksum.ts';

export const maxBatchRecords = 3;

export interface SourceBatch {
  readonly offset: number;
  readonly endOffset: number;
  readonly epoch: number;
  readonly timeMs: number;
  /** The key that all records of the batch share, or null for a marker. */
  readonly key: string | null;
  /** Unique to each batch. Null for a tombstone or a marker. */
  readonly value: string | null;
  /** The batch that the log ended with when this one was appended. */
  readonly previous: SourceBatch | undefined;
  readonly bytes: Uint8Array;
}

export class SourceLog {
  batches: SourceBatch[] = [];
  startOffset = 0;
  leaderEpoch = 0;
  leader = 0;
  readonly epochs = LeaderEpochs.fromFile(formatEpochs([{ epoch: 0, startOffset: 0 }]))!;
  /** By epoch and offset. */
  readonly #all = new Map<string, SourceBatch>();
  #last: SourceBatch | undefined;

  get endOffset(): number {
    return this.#last?.endOffset ?? 0;
  }

  find(epoch: number, offset: number): SourceBatch | undefined {
    return this.#all.get(`${epoch} ${offset}`);
  }

  /** Whether the batch has survived all unclean elections. Retention or compaction may still have removed it. */
  hasInHistory(batch: SourceBatch): boolean {
    return isBefore(batch, this.#last);
  }

  /** With a producer ID, the records belong to a transaction. */
  append(timeMs: number, key: string, value: string | null, count: number, producerId?: bigint): void {
    const producer =
      producerId === undefined ? {} : { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    const builder = new BatchBuilder({ ...this.#place, ...producer });
    for (let index = 0; index < count; index++)
      builder.append(timeMs, Buffer.from(key), value === null ? null : Buffer.from(value));
    this.#add(builder, count, { timeMs, key, value });
  }

  endTransaction(timeMs: number, producerId: bigint, isCommit: boolean): void {
    const builder = new BatchBuilder({
      ...this.#place,
      producerId,
      producerEpoch: 0,
      isTransactional: true,
      isControl: true,
    });
    builder.appendControl(timeMs, isCommit ? controlRecordType.commit : controlRecordType.abort, endTxnMarkerValue(0));
    this.#add(builder, 1, { timeMs, key: null, value: null });
  }

  /** The new leader lacks the last `lostCount` batches. */
  elect(leader: number, lostCount: number): void {
    for (
      let count = 0;
      count < lostCount && this.#last !== undefined && this.#last.offset >= this.startOffset;
      count++
    ) {
      this.#last = this.#last.previous;
    }
    this.batches = this.batches.filter(({ offset }) => offset < this.endOffset);
    this.leader = leader;
    this.epochs.assign(++this.leaderEpoch, this.endOffset);
  }

  deleteBefore(offset: number): void {
    this.startOffset = offset;
    this.batches = this.batches.filter(({ endOffset }) => endOffset > offset);
    this.epochs.truncateFromStart(offset);
  }

  /** The last `keptCount` batches act as the active segment, so they and the records that they supersede are kept. */
  compact(keptCount: number, mayRemove: (tombstone: SourceBatch) => boolean): void {
    const clean = this.batches.slice(0, -keptCount);
    const newest = new Map(clean.map((batch) => [batch.key, batch]));
    const kept = clean.filter(
      (batch) =>
        batch === clean.at(-1) || (newest.get(batch.key) === batch && (batch.value !== null || !mayRemove(batch))),
    );
    this.batches = [...kept, ...this.batches.slice(-keptCount)];
  }

  get #place() {
    return { baseOffset: this.endOffset, partitionLeaderEpoch: this.leaderEpoch };
  }

  #add(builder: BatchBuilder, count: number, content: Pick<SourceBatch, 'timeMs' | 'key' | 'value'>): void {
    const [offset, epoch] = [this.endOffset, this.leaderEpoch];
    this.#last = {
      offset,
      endOffset: offset + count,
      epoch,
      ...content,
      previous: this.#last,
      bytes: builder.build(checksum),
    };
    this.batches.push(this.#last);
    this.#all.set(`${epoch} ${offset}`, this.#last);
  }
}

/** Whether `later` is `batch`, or was appended to a log that had it. */
export function isBefore(batch: SourceBatch, later: SourceBatch | undefined): boolean {
  let each = later;
  while (each !== undefined && each.offset > batch.offset) each = each.previous;
  return each === batch;
}
