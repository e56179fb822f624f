/**
 * Finds every corrupt range of a segment. The CRC does not cover the first four fields of a batch: a wrong length or
 * magic makes it fail anyway, and base offsets and leader epochs are compared with the neighbouring batches, the offset
 * index and the epoch history.
 */

import type { Checksum } from '../../base/codec.ts';
import type { Disk } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { promised } from '../../base/promised.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import * as view from '../../protocol/records/batch-view.ts';
import {
  hasBatchHeader,
  isIntactStoredBatch,
  minBatchBytes,
  StoredHeader,
  storedLastOffset,
} from '../../protocol/records/old-batches.ts';
import { isBadSector } from '../common/log-error.ts';
import { nullIfMissing, withFile } from '../files/disk-promises.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import { readEndTransactionMarker } from '../producers/control-record.ts';
import type { CorruptRange } from '../segments/corrupt-ranges.ts';
import { blockBytes, type ReadSegment, readFromDisk, SegmentWindow } from '../segments/segment-window.ts';
import { IndexCheck } from './index-check.ts';
import { TransactionCheck } from './transaction-check.ts';
import type { DisputedHeader, ScrubbedSegment, SegmentFindings, VerificationRequest } from './verification.ts';

/** Beyond this many ranges, the last one is extended. */
const maxRanges = 1000;
/** Each gap costs a request to every other replica, and a lost file leaves a large one. */
const maxGaps = 4;

export interface SegmentFiles {
  readonly read: ReadSegment;
  /** The numbers of the blocks that `read` has found unreadable so far. */
  readonly badBlocks: ReadonlySet<number>;
  /** A missing file reads as empty. */
  readIndex(suffix: string): Promise<Uint8Array>;
}

export function segmentPath({ directory, baseOffset }: ScrubbedSegment, suffix: string): string {
  return `${directory}/${offsetFileName(baseOffset, suffix)}`;
}

export async function verifySegment(
  request: VerificationRequest,
  files: SegmentFiles,
  checksum: Checksum,
): Promise<SegmentFindings> {
  const { segment, transactions: history } = request;
  let hasUnreadableIndex = false;
  const readIndex = (suffix: string) =>
    files.readIndex(suffix).catch((error: unknown) => {
      if (!isBadSector(error)) throw error;
      hasUnreadableIndex = true;
      // One byte is not a valid index, whereas an empty file may be.
      return new Uint8Array(1);
    });
  const offsets = await readIndex(fileSuffix.offsetIndex);
  const indexes = new IndexCheck(segment, offsets, await readIndex(fileSuffix.timeIndex));
  const aborts = await readIndex(fileSuffix.transactionIndex);
  const transactions = history && new TransactionCheck(history, aborts, segment.baseOffset, segment.isFlushed);
  const found = await new SegmentScan(segment, files, checksum, indexes, transactions).run();
  return hasUnreadableIndex && found.corrupt.length === 0 ? { ...found, hasCorruptIndex: true } : found;
}

/** Verifies a segment on the calling thread, without a rate limit. */
export function verifyOnDisk(disk: Disk, checksum: Checksum, request: VerificationRequest): Promise<SegmentFindings> {
  const readIndex = (suffix: string) => readIndexFile(disk, request.segment, suffix);
  const badBlocks = new Set<number>();
  return withFile(disk, segmentPath(request.segment, fileSuffix.log), (file) =>
    verifySegment(request, { read: readFromDisk(disk, file, badBlocks), badBlocks, readIndex }, checksum),
  );
}

export async function readIndexFile(disk: Disk, segment: ScrubbedSegment, suffix: string): Promise<Uint8Array> {
  const maxBytes = Math.max(logLimits.indexFileBytes, segment.sizeBytes);
  const reading = promised<Uint8Array>((done) => disk.readFile(segmentPath(segment, suffix), maxBytes, done));
  return (await nullIfMissing(reading)) ?? new Uint8Array(0);
}

class SegmentScan {
  private readonly segment: ScrubbedSegment;
  private readonly window: SegmentWindow;
  private readonly badBlocks: ReadonlySet<number>;
  private readonly checksum: Checksum;
  private readonly indexes: IndexCheck;
  private readonly transactions: TransactionCheck | null;
  private readonly header = new StoredHeader();
  private readonly corrupt: CorruptRange[] = [];
  private readonly gaps: CorruptRange[] = [];
  private readonly disputed: DisputedHeader[] = [];
  /** The ends of the corrupt batches below the log start offset whose headers are still right, by their positions. */
  private readonly deleted = new Map<number, number>();
  /** Where the last accepted batch ends. */
  private endBytes = 0;
  private nextOffset: number;
  /** Where that batch begins, and the offset that was expected there. */
  private lastBytes = 0;
  private lastExpectedOffset = 0;
  private lastGap = 0;
  /** Set if the offset index places the end of the last accepted batch at a different `nextOffset`. */
  private shifted: { readonly header: DisputedHeader; readonly nextOffset: number } | null = null;
  private extendedBytes = -1;
  /** How many offsets the intact batches after the last accepted one have, and where they end. */
  private readonly surplus = { offsetCount: 0, endOffset: 0 };
  private epochAt = -1;
  private wrongEpochCount = 0;
  private hasLegacyBatches = false;
  private hasTransactions = false;
  private hasAbortMarkers = false;

  constructor(
    segment: ScrubbedSegment,
    { read, badBlocks }: SegmentFiles,
    checksum: Checksum,
    indexes: IndexCheck,
    transactions: TransactionCheck | null,
  ) {
    this.segment = segment;
    this.window = new SegmentWindow(read, segment.sizeBytes);
    this.badBlocks = badBlocks;
    this.checksum = checksum;
    this.indexes = indexes;
    this.transactions = transactions;
    this.nextOffset = segment.baseOffset;
  }

  async run(): Promise<SegmentFindings> {
    const { window, segment, checksum } = this;
    for (let position = 0; position < segment.sizeBytes; ) {
      if (!window.has(position, batchHeaderBytes)) await window.moveTo(position);
      const sizeBytes = this.sizeAt(position);
      const isDeleted = sizeBytes > 0 && this.isBelowLogStart(position);
      const isIntact =
        sizeBytes > 0 &&
        (window.has(position, sizeBytes)
          ? isIntactStoredBatch(window.bytes, position - window.startBytes, checksum)
          : await window.isIntact(position, checksum)) &&
        this.isReadable(position, sizeBytes);
      if (isIntact) this.checkBatch(position, sizeBytes);
      else if (isDeleted && this.isReadable(position, sizeBytes)) this.deleted.set(position, position + sizeBytes);
      position = isIntact ? position + sizeBytes : await this.nextBatchAfter(position);
    }
    if (this.endBytes === segment.sizeBytes) this.confirmPrevious(segment.nextOffset);
    this.resolveShift(segment.nextOffset);
    const isShort = this.nextOffset < segment.requiredEndOffset;
    if (this.endBytes < segment.sizeBytes || isShort) this.addRange(segment.sizeBytes, segment.nextOffset);
    else this.addGap(segment.nextOffset);
    return this.result();
  }

  private result(): SegmentFindings {
    const { logStartOffset } = this.segment;
    const isWhole = this.corrupt.length === 0;
    const aborted = (isWhole && this.transactions?.corrections) || null;
    return {
      corrupt: this.corrupt.every((range) => this.isHarmless(range)) ? [] : this.corrupt,
      gaps: isWhole && this.disputed.length === 0 ? this.gaps.toSorted((a, b) => a.firstOffset - b.firstOffset) : [],
      overlap: this.overlap(),
      lastIndexed: this.indexes.lastEntry,
      disputed: this.disputed.filter(({ baseOffset }) => isWhole && baseOffset >= logStartOffset),
      hasCorruptIndex: isWhole && !this.hasLegacyBatches && (this.indexes.isCorrupt || aborted !== null),
      aborted,
      hasTransactions: this.hasTransactions,
      hasAbortMarkers: this.hasAbortMarkers,
      transactions: (isWhole && this.transactions?.history) || null,
    };
  }

  /** A batch with a corrupt base offset also lies beyond the segment, but it would fit into the offsets that are left. */
  private overlap(): SegmentFindings['overlap'] {
    const { offsetCount, endOffset } = this.surplus;
    const { nextOffset } = this.segment;
    const overlaps = endOffset > nextOffset && this.nextOffset + offsetCount > nextOffset;
    return overlaps ? { firstOffset: nextOffset, nextOffset: endOffset } : null;
  }

  /** A read from the log start offset passes the headers before it, so deleted records can still make it fail. */
  private isHarmless({ fromBytes, toBytes, nextOffset }: CorruptRange): boolean {
    const { logStartOffset } = this.segment;
    if (nextOffset > logStartOffset) return false;
    const canBePassed = fromBytes === toBytes || this.deleted.get(fromBytes) === toBytes;
    return canBePassed || toBytes <= this.indexes.searchStart(logStartOffset);
  }

  private isBelowLogStart(position: number): boolean {
    const { header, segment } = this;
    if (this.nextOffset >= segment.logStartOffset || !this.hasOffsetsOfSegment(position)) return false;
    return view.batchLastOffset(header.bytes, header.at) < segment.logStartOffset;
  }

  /** An unreadable block reads as zeros. If it held only zeros, such as a batch's last byte, the CRC is still right. */
  private isReadable(position: number, sizeBytes: number): boolean {
    for (let block = Math.floor(position / blockBytes); block * blockBytes < position + sizeBytes; block++)
      if (this.badBlocks.has(block)) return false;
    return true;
  }

  /** The size of the batch whose header is in the window, or 0 if no batch can have that header. */
  private sizeAt(position: number): number {
    const { bytes, startBytes } = this.window;
    const at = position - startBytes;
    if (!hasBatchHeader(bytes, at, bytes.length) || bytes[at + batchLayout.magic] > view.magicV2) return 0;
    const sizeBytes = view.batchSizeBytes(bytes, at);
    return sizeBytes >= minBatchBytes(bytes, at) && position + sizeBytes <= this.segment.sizeBytes ? sizeBytes : 0;
  }

  private hasOffsetsOfSegment(position: number): boolean {
    const { bytes, at } = this.header.open(this.window.bytes, position - this.window.startBytes, this.nextOffset);
    if (!view.batchOffsetsAreSafe(bytes, at) || view.batchLastOffsetDelta(bytes, at) < 0) return false;
    const { baseOffset, nextOffset } = this.segment;
    return view.batchBaseOffset(bytes, at) >= baseOffset && view.batchLastOffset(bytes, at) < nextOffset;
  }

  /** Accepts a batch with a correct CRC, unless its offsets are wrong. */
  private checkBatch(position: number, sizeBytes: number): void {
    const isOfSegment = this.hasOffsetsOfSegment(position);
    const { bytes, at, isOld } = this.header;
    if (!isOfSegment) {
      if (!view.batchOffsetsAreSafe(bytes, at)) return;
      this.surplus.offsetCount += view.batchLastOffsetDelta(bytes, at) + 1;
      this.surplus.endOffset = Math.max(this.surplus.endOffset, view.batchNextOffset(bytes, at));
      return;
    }
    const baseOffset = view.batchBaseOffset(bytes, at);
    if (baseOffset < this.nextOffset && !this.attributeOverlapToPrevious(baseOffset)) return;
    // A corrupt range must have held at least one offset.
    if (position > this.endBytes && baseOffset === this.nextOffset && !isOld) return;
    if (position === this.endBytes) this.confirmPrevious(baseOffset);
    this.resolveShift(baseOffset);
    if (position > this.endBytes) this.addRange(position, baseOffset);
    else if (baseOffset > this.segment.cleanedOffset && !isOld) this.addGap(baseOffset);
    this.surplus.offsetCount = 0;
    this.surplus.endOffset = 0;
    this.lastBytes = position;
    this.lastExpectedOffset = this.nextOffset;
    this.lastGap = baseOffset - this.nextOffset;
    this.endBytes = position + sizeBytes;
    this.nextOffset = view.batchNextOffset(bytes, at);
    if (isOld) this.hasLegacyBatches = true;
    else this.crossCheck(position, bytes, at);
  }

  /**
   * Handles a batch that overlaps the previous one. The previous batch is withdrawn if a gap before it can explain the
   * overlap. Returns whether the gap explains it exactly; otherwise both batches count as corrupt.
   */
  private attributeOverlapToPrevious(baseOffset: number): boolean {
    const overlap = this.nextOffset - baseOffset;
    if (overlap > this.lastGap) return false;
    const isExact = overlap === this.lastGap;
    this.withdrawPrevious();
    return isExact;
  }

  /** The base offset of the first batch after a corrupt range is trusted only if the next batch confirms it. */
  private confirmPrevious(followingOffset: number): void {
    if (followingOffset === this.nextOffset || this.segment.isCompacted) return;
    const range = this.corrupt.at(-1);
    // A formerly compacted log has legitimate gaps, so a range is extended only once.
    if (range?.toBytes !== this.lastBytes || range.fromBytes === this.extendedBytes) return;
    this.extendedBytes = range.fromBytes;
    this.withdrawPrevious();
  }

  private withdrawPrevious(): void {
    const before = this.corrupt.at(-1)?.toBytes === this.lastBytes ? this.corrupt.pop() : undefined;
    this.endBytes = before?.fromBytes ?? this.lastBytes;
    this.nextOffset = before?.firstOffset ?? this.lastExpectedOffset;
    this.lastGap = 0;
  }

  private crossCheck(position: number, bytes: Uint8Array, at: number): void {
    const { epochs, logStartOffset } = this.segment;
    const baseOffset = view.batchBaseOffset(bytes, at);
    const lastOffset = this.nextOffset - 1;
    const epoch = view.batchPartitionLeaderEpoch(bytes, at);
    const indexed = this.indexes.add(position, baseOffset, lastOffset, view.batchMaxTimestamp(bytes, at));
    if (indexed >= 0 && indexed !== lastOffset && lastOffset - indexed <= this.lastGap) {
      const header = this.dispute('baseOffset', baseOffset + indexed - lastOffset, epoch);
      this.shifted = { header, nextOffset: indexed + 1 };
    }
    while (this.epochAt + 1 < epochs.length && epochs[this.epochAt + 1].startOffset <= baseOffset) this.epochAt++;
    const expected = this.epochAt < 0 || epoch === -1 ? epoch : epochs[this.epochAt].epoch;
    this.wrongEpochCount = epoch === expected ? 0 : this.wrongEpochCount + 1;
    // Consecutive mismatches mean that the epoch history is wrong, as in a log adopted from another cluster.
    if (this.wrongEpochCount === 2 && this.disputed.at(-1)?.field === 'leaderEpoch') this.disputed.pop();
    if (this.wrongEpochCount === 1) this.addDispute(this.dispute('leaderEpoch', baseOffset, expected));
    if (!view.batchIsTransactional(bytes, at) || lastOffset < logStartOffset) return;
    this.hasTransactions = true;
    this.hasAbortMarkers ||= view.batchIsControl(bytes, at) && readEndTransactionMarker(bytes, at)?.isAbort !== false;
    this.transactions?.add(bytes, at);
  }

  private dispute(field: DisputedHeader['field'], baseOffset: number, leaderEpoch: number): DisputedHeader {
    const crc = view.batchCrc(this.header.bytes, this.header.at);
    return { field, positionBytes: this.lastBytes, crc, baseOffset, leaderEpoch };
  }

  private addDispute(header: DisputedHeader): void {
    if (this.disputed.length < maxRanges) this.disputed.push(header);
  }

  /** In a compacted log, a wrong base offset may move a batch within the gaps around it. */
  private resolveShift(followingOffset: number): void {
    if (this.shifted !== null && this.shifted.nextOffset <= followingOffset) this.addDispute(this.shifted.header);
    this.shifted = null;
  }

  private addGap(nextOffset: number): void {
    const { gaps, endBytes, nextOffset: firstOffset } = this;
    if (nextOffset <= Math.max(firstOffset, this.segment.logStartOffset)) return;
    gaps.push({ fromBytes: endBytes, toBytes: endBytes, firstOffset, nextOffset });
    gaps.sort((a, b) => b.nextOffset - b.firstOffset - (a.nextOffset - a.firstOffset)).splice(maxGaps);
  }

  private addRange(toBytes: number, nextOffset: number): void {
    const own = { fromBytes: this.endBytes, firstOffset: this.nextOffset };
    this.corrupt.push({ ...(this.corrupt.length < maxRanges ? own : this.corrupt.pop()!), toBytes, nextOffset });
  }

  /**
   * Finds the next batch after a corrupt one, whose length cannot be trusted. A record may contain batches too, so a
   * candidate counts only if that length points at it, or if its successors lead to an index entry or the end.
   */
  private async nextBatchAfter(corruptBytes: number): Promise<number> {
    const { window, segment } = this;
    const claimedEnd = corruptBytes + this.sizeAt(corruptBytes);
    for (let candidate = corruptBytes + 1; candidate < segment.sizeBytes; candidate++) {
      if (!window.has(candidate, batchHeaderBytes)) await window.moveTo(candidate);
      if (candidate > claimedEnd && !this.hasLegacyBatches) {
        candidate = this.nextMagic(candidate);
        if (!window.has(candidate, batchHeaderBytes)) await window.moveTo(candidate);
      }
      if (this.sizeAt(candidate) === 0 || !this.hasOffsetsOfSegment(candidate)) continue;
      if (candidate === claimedEnd) return candidate;
      // Zeros followed by a small number look like the header of an old batch.
      if ((this.header.isOld && !this.hasLegacyBatches) || !(await window.isIntact(candidate, this.checksum))) continue;
      const brokenAt = await this.followLengths(candidate);
      if (brokenAt < 0) return candidate;
      candidate = brokenAt;
    }
    return segment.sizeBytes;
  }

  /** Skips the positions in the window that lack the magic byte, such as the zeros of a missing file. */
  private nextMagic(position: number): number {
    const { bytes, startBytes } = this.window;
    const at = bytes.indexOf(view.magicV2, position - startBytes + batchLayout.magic);
    return Math.max(position, startBytes + (at < 0 ? bytes.length : at) - batchLayout.magic);
  }

  /** Returns -1 if the batches from `start` on reach a known boundary, and otherwise the position of the last one. */
  private async followLengths(start: number): Promise<number> {
    let last = start;
    let nextOffset = -1;
    for (let position = start; position < this.segment.sizeBytes && !this.indexes.pointsAt(position); ) {
      if (!this.window.has(position, batchHeaderBytes)) await this.window.moveTo(position);
      const sizeBytes = this.sizeAt(position);
      // If this batch's length is corrupt too, its base offset still follows on from the previous batch.
      if (sizeBytes === 0) return this.continuesAt(position, nextOffset) ? -1 : last;
      nextOffset = storedLastOffset(this.window.bytes, position - this.window.startBytes) + 1;
      last = position;
      position += sizeBytes;
    }
    return -1;
  }

  private continuesAt(position: number, offset: number): boolean {
    const { bytes, startBytes } = this.window;
    const at = position - startBytes;
    return at + batchHeaderBytes <= bytes.length && view.batchBaseOffset(bytes, at) === offset;
  }
}
