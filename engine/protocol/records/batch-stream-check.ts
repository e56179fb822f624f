import type { Checksum } from '../../base/codec.ts';
import { batchHeaderBytes, batchLayout } from '../batch-layout.ts';
import { isEpochOutlier } from './batch-neighbours.ts';
import { batchBaseOffset, batchPartitionLeaderEpoch, batchSizeBytes, magicV2 } from './batch-view.ts';
import { isLegacyBatch, minBatchBytes, storedCrc, storedLastOffset, storedSum, uncheckedBytes } from './old-batches.ts';

/** Verifies the batches of a streamed segment. It buffers only one header, regardless of the declared batch length. */
export class BatchStreamCheck {
  /** The offset after the last verified batch. */
  nextOffset: number;
  private readonly endOffset: number;
  private readonly checksum: Checksum;
  private readonly header = new Uint8Array(batchHeaderBytes);
  private headerBytes = 0;
  /** The missing bytes of the current batch; -1 until its header is complete. */
  private remainingBytes = -1;
  private sum = 0;
  private lastEpoch = -1;
  private earlierEpoch = -1;

  constructor(baseOffset: number, endOffset: number, checksum: Checksum) {
    this.nextOffset = baseOffset;
    this.endOffset = endOffset;
    this.checksum = checksum;
  }

  /** False if the pieces so far end inside a batch. */
  get isAtBoundary(): boolean {
    return this.headerBytes === 0;
  }

  /** Returns false at the first corrupt batch. */
  take(piece: Uint8Array): boolean {
    const { header } = this;
    for (let at = 0; at < piece.length; ) {
      if (this.remainingBytes < 0) {
        header[this.headerBytes++] = piece[at++];
        if (this.headerBytes <= batchLayout.magic || this.headerBytes < minBatchBytes(header, 0)) continue;
        if (!this.beginBatch()) return false;
      }
      const end = Math.min(piece.length, at + this.remainingBytes);
      this.sum = storedSum(this.checksum, isLegacyBatch(header, 0), piece, this.sum, at, end);
      this.remainingBytes -= end - at;
      at = end;
      if (this.remainingBytes > 0) break;
      if (this.sum !== storedCrc(header, 0)) return false;
      this.nextOffset = storedLastOffset(header, 0) + 1;
      this.headerBytes = 0;
      this.remainingBytes = -1;
    }
    return true;
  }

  private beginBatch(): boolean {
    const { header } = this;
    const isOld = isLegacyBatch(header, 0);
    const epoch = isOld ? -1 : batchPartitionLeaderEpoch(header, 0);
    if (isEpochOutlier(this.earlierEpoch, this.lastEpoch, epoch)) return false;
    this.earlierEpoch = this.lastEpoch;
    this.lastEpoch = epoch;
    this.remainingBytes = batchSizeBytes(header, 0) - this.headerBytes;
    this.sum = storedSum(this.checksum, isOld, header, 0, uncheckedBytes(isOld), this.headerBytes);
    const isInOrder = batchBaseOffset(header, 0) >= this.nextOffset && storedLastOffset(header, 0) < this.endOffset;
    return isInOrder && this.remainingBytes >= 0 && header[batchLayout.magic] <= magicV2;
  }
}
