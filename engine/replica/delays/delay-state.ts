import type { Checksum } from '../../base/codec.ts';
import { readEndTransactionMarker } from '../../log/producers/control-record.ts';
import { batchAttributes } from '../../protocol/batch-layout.ts';
import * as view from '../../protocol/records/batch-view.ts';
import { hasDelayBits, hasDelayMark, lastHeaderNumber, recordMark } from '../../protocol/records/delay-marks.ts';
import { isLegacyBatch, storedLastOffset } from '../../protocol/records/old-batches.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { WaitingIndex } from './waiting-index.ts';

/** The first and the last offset of a batch. */
export type OffsetRange = readonly [number, number];

const cursor = new RecordCursor();

/**
 * Which records of a log are still delayed. This is derived from the committed batches alone, so the leader and its
 * followers agree on it. `nextOffset` never decreases; after a truncation below it, a new object replays the log.
 */
export class DelayState {
  /** Delayed records whose delivered copy is not in the log yet. */
  readonly waiting = new WaitingIndex();
  /** Records that are not in their dead-letter topic yet. */
  readonly dead = new WaitingIndex();
  /** The batches with delayed records in each producer's open transaction, in order. */
  readonly transactions = new Map<bigint, OffsetRange[]>();
  /** The next offset to replay. */
  nextOffset: number;
  /** The last offset of the latest batch with a delay mark; -1 if none was seen. */
  lastMarkedOffset = -1;

  constructor(nextOffset: number) {
    this.nextOffset = nextOffset;
  }

  get count(): number {
    return this.waiting.count + this.dead.count;
  }

  /** The offset from which the log must be retained. */
  get neededOffset(): number {
    return Math.min(this.waiting.firstOffset, this.dead.firstOffset, this.nextOffset);
  }

  /** Drops the delayed records below `offset`. */
  forgetBelow(offset: number): void {
    this.settle(0, offset - 1);
    this.nextOffset = Math.max(this.nextOffset, offset);
    for (const [producerId, batches] of this.transactions) {
      if (batches.at(-1)![1] < offset) this.transactions.delete(producerId);
    }
  }

  /**
   * Replays the next whole batch of the log. Returns the number of delayed records in it, or -1 if it is corrupt and
   * was ignored.
   *
   * No replica compacts its log beyond a record that is still delayed. So wherever compaction has removed something,
   * all earlier records have been delivered. A follower relies on this when it replicates a log from which compaction
   * has removed the delivered copies.
   */
  replay(bytes: Uint8Array, at: number, checksum: Checksum): number {
    const lastOffset = storedLastOffset(bytes, at);
    const baseOffset = view.batchBaseOffset(bytes, at);
    let added = 0;
    if (!isLegacyBatch(bytes, at)) {
      const isMarked = hasDelayMark(bytes, at);
      if (isMarked) this.lastMarkedOffset = lastOffset;
      if (baseOffset > this.nextOffset) this.forgetBelow(baseOffset);
      const isThinned = view.batchRecordCount(bytes, at) !== lastOffset - baseOffset + 1;
      if (isThinned || view.batchHasDeleteHorizon(bytes, at)) this.forgetBelow(lastOffset + 1);
      else if (view.batchIsControl(bytes, at)) this.endTransaction(bytes, at);
      else if (hasDelayBits(bytes, at) && !view.isIntactBatch(bytes, at, bytes.length, checksum)) added = -1;
      else if (isMarked) added = this.replayMarked(bytes, at, checksum);
    }
    this.nextOffset = Math.max(this.nextOffset, lastOffset + 1);
    return added;
  }

  /** Makes the records in this range deliverable, once they are known not to be part of an open transaction. */
  release(fromOffset: number, lastOffset: number): void {
    this.waiting.release(fromOffset, lastOffset);
    this.dead.release(fromOffset, lastOffset);
  }

  private settle(fromOffset: number, lastOffset: number): void {
    this.waiting.settle(fromOffset, lastOffset);
    this.dead.settle(fromOffset, lastOffset);
  }

  private replayMarked(bytes: Uint8Array, at: number, checksum: Checksum): number {
    cursor.openBatch(bytes, at);
    if ((view.batchAttributesOf(bytes, at) & batchAttributes.settles) !== 0) {
      while (cursor.next()) {
        const offset = lastHeaderNumber(cursor);
        if (offset >= 0) this.settle(offset, offset);
      }
      return 0;
    }
    const batchOffset = view.batchBaseOffset(bytes, at);
    const before = this.count;
    while (cursor.next()) {
      // The log may begin within a batch.
      if (cursor.attributes === recordMark.plain || cursor.offset < this.nextOffset) continue;
      const { offset, recordAt, recordEnd } = cursor;
      const isDead = cursor.attributes === recordMark.dead;
      const dueMs = isDead ? 0 : lastHeaderNumber(cursor) || 0;
      const crc = checksum.crc32c(bytes, 0, recordAt, recordEnd);
      const record = { offset, dueMs, batchOffset, positionBytes: recordAt - at, sizeBytes: recordEnd - recordAt, crc };
      (isDead ? this.dead : this.waiting).add(record);
    }
    const range = [batchOffset, view.batchLastOffset(bytes, at)] as const;
    if (view.batchIsTransactional(bytes, at)) {
      const producerId = view.batchProducerId(bytes, at);
      const batches = this.transactions.get(producerId) ?? [];
      batches.push(range);
      this.transactions.set(producerId, batches);
    } else this.release(...range);
    return this.count - before;
  }

  private endTransaction(bytes: Uint8Array, at: number): void {
    const producerId = view.batchProducerId(bytes, at);
    const batches = this.transactions.get(producerId);
    const marker = batches === undefined ? null : readEndTransactionMarker(bytes, at);
    if (batches === undefined || marker === null) return;
    this.transactions.delete(producerId);
    for (const range of batches) {
      if (marker.isAbort) this.settle(...range);
      else this.release(...range);
    }
  }
}
