import type { Checksum, Compression } from '../../base/codec.ts';
import { batchLayout } from '../../protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchBaseTimestamp,
  batchHasDeleteHorizon,
  batchIsControl,
  batchLastOffset,
  batchProducerEpoch,
  batchRecordCount,
  batchSizeBytes,
} from '../../protocol/records/batch-view.ts';
import type { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { readProducerKey } from '../producers/producer-key.ts';
import { BatchRecords } from './batch-records.ts';
import { BatchRewriter, emptyBatch } from './batch-rewriter.ts';
import type { CleaningRequest } from './cleaning-request.ts';
import type { OffsetMap } from './offset-map.ts';
import type { TransactionTracker } from './transaction-tracker.ts';

export interface FilterOptions
  extends Pick<
    CleaningRequest,
    'lastRecords' | 'nowMs' | 'deleteRetentionMs' | 'purgeLimitOffset' | 'epochStartOffsets'
  > {
  readonly map: OffsetMap;
  readonly transactions: TransactionTracker;
  readonly checksum: Checksum;
  readonly compression: Compression;
}

/**
 * Decides, batch by batch, what a compacted log keeps: the newest record of each key, and nothing of aborted
 * transactions. Tombstones, and markers of transactions without remaining records, stay until their delete horizon,
 * which is written into the batch when the cleaner first meets them (KIP-534). Batches keep their offsets, however few
 * records are left in them.
 */
export class BatchFilter {
  readonly #options: FilterOptions;
  readonly #records: BatchRecords;
  readonly #rewriter: BatchRewriter;
  /**
   * A batch was too large to decompress and was kept as is. Later tombstones may cover its keys, so they are kept too.
   */
  #hasUnreadBatch = false;
  #purges = { purgedTombstoneOffset: 0, purgedMarkerOffset: 0 };

  constructor(options: FilterOptions) {
    this.#options = options;
    this.#records = new BatchRecords(options.compression);
    this.#rewriter = new BatchRewriter(options.checksum, options.compression);
  }

  /** The offsets after the last tombstone and the last marker that were purged since the previous call, or 0. */
  takePurges() {
    const purges = this.#purges;
    this.#purges = { purgedTombstoneOffset: 0, purgedMarkerOffset: 0 };
    return purges;
  }

  /**
   * Returns the filtered batch, valid until the next call, or null to drop it. With `isLast`, the batch marks the end
   * of the segment and is kept even if empty.
   */
  filter(bytes: Uint8Array, at: number, isLast: boolean): Uint8Array | null {
    const { map, transactions, nowMs, deleteRetentionMs, purgeLimitOffset, epochStartOffsets } = this.#options;
    const baseOffset = batchBaseOffset(bytes, at);
    const lastOffset = batchLastOffset(bytes, at);
    const isControl = batchIsControl(bytes, at);
    const isOver = isControl ? transactions.endsEmptyTransaction(bytes, at) : transactions.isAborted(bytes, at);
    const horizonMs = batchHasDeleteHorizon(bytes, at) ? batchBaseTimestamp(bytes, at) : null;
    const isPastHorizon = horizonMs !== null && horizonMs <= nowMs && lastOffset < purgeLimitOffset;
    const isDiscarded = isOver && (!isControl || isPastHorizon);
    if (isDiscarded && isControl && batchRecordCount(bytes, at) > 0) this.#purges.purgedMarkerOffset = lastOffset + 1;
    // A new replica learns the leader epochs from the batches. If an epoch seemed to begin later, that replica would not
    // make a former leader truncate its uncommitted records.
    const isKeptEmpty = isLast || epochStartOffsets.has(baseOffset) || this.#isLastOfProducer(bytes, at, isControl);
    if (isDiscarded || map.superseded.hasAll(baseOffset, lastOffset))
      return isKeptEmpty ? this.#empty(bytes, at) : null;
    if (!this.#records.open(bytes, at)) {
      this.#hasUnreadBatch = true;
      return bytes.subarray(at, at + batchSizeBytes(bytes, at));
    }
    const kept = this.#rewriter.kept;
    kept.begin(this.#records.count);
    const { cursor } = this.#records;
    while (cursor.next()) {
      if (isControl || this.#keeps(cursor, isPastHorizon))
        kept.add(cursor.index, cursor.timestampMs, cursor.valueLength < 0);
    }
    this.#records.checkEnd();
    if (kept.count === 0) return isKeptEmpty ? this.#empty(bytes, at) : null;
    const needsHorizon = horizonMs === null && (kept.hasTombstone || (isControl && isOver));
    const isWhole = kept.count === this.#records.count;
    if (isWhole && !(needsHorizon && kept.isExact)) return bytes.subarray(at, at + batchSizeBytes(bytes, at));
    return this.#rewriter.rewrite(bytes, at, this.#records, needsHorizon ? nowMs + deleteRetentionMs : null);
  }

  #empty(bytes: Uint8Array, at: number): Uint8Array {
    return emptyBatch(bytes, at, this.#options.checksum);
  }

  #keeps(cursor: RecordCursor, isPastHorizon: boolean): boolean {
    const { map } = this.#options;
    const { offset } = cursor;
    if (offset > map.latestOffset) return true;
    if (cursor.keyLength < 0 || map.isSuperseded(cursor.bytes, cursor.keyAt, cursor.keyLength, offset)) return false;
    if (cursor.valueLength >= 0 || !isPastHorizon || this.#hasUnreadBatch) return true;
    this.#purges.purgedTombstoneOffset = offset + 1;
    return false;
  }

  /**
   * Whether the batch must be retained because it holds its producer's last sequence number or, for a producer without
   * one, the marker with its current epoch.
   */
  #isLastOfProducer(bytes: Uint8Array, at: number, isControl: boolean): boolean {
    const producerId = readProducerKey(bytes, at + batchLayout.producerId);
    const last = producerId < 0 ? undefined : this.#options.lastRecords.get(producerId);
    if (last === undefined) return false;
    if (last.lastOffset >= 0) return batchLastOffset(bytes, at) === last.lastOffset;
    return isControl && batchProducerEpoch(bytes, at) === last.epoch;
  }
}
