import type { Checksum } from '../../base/codec.ts';
import type { Disk, DiskFile, Done } from '../../base/disk.ts';
import { promised } from '../../base/promised.ts';
import { batchSizeBytes } from '../../protocol/records/batch-view.ts';
import { isLegacyBatch, storedCrc, storedSum, uncheckedBytes } from '../../protocol/records/old-batches.ts';
import { isBadSector } from '../common/log-error.ts';
import { nullIfMissing } from '../files/disk-promises.ts';

export const windowBytes = 1024 * 1024;
/** The unit in which a disk fails, and to which direct I/O is aligned. */
export const blockBytes = 4096;

/** Returns exactly `lengthBytes`, valid until the next call. Bytes that are missing or unreadable are zeros. */
export type ReadSegment = (positionBytes: number, lengthBytes: number) => Promise<Uint8Array>;

/** Reads twice, or a brief failure of the disk would pass for a bad sector, and an only copy of records for lost. */
export function readBlock(disk: Disk, file: DiskFile, positionBytes: number, into: Uint8Array, done: Done<number>) {
  disk.read(file, positionBytes, into, false, (error, read) =>
    error !== null && isBadSector(error) ? disk.read(file, positionBytes, into, false, done) : done(error, read),
  );
}

/** Adds the numbers of unreadable blocks to `badBlocks`. */
export function readFromDisk(disk: Disk, file: DiskFile, badBlocks?: Set<number>): ReadSegment {
  const fill = async (bytes: Uint8Array, positionBytes: number): Promise<void> => {
    const firstBytes = blockBytes - (positionBytes % blockBytes);
    const read = (done: Done<number>) =>
      bytes.length <= firstBytes
        ? readBlock(disk, file, positionBytes, bytes, done)
        : disk.read(file, positionBytes, bytes, false, done);
    try {
      await nullIfMissing(promised(read));
    } catch (error) {
      if (!isBadSector(error)) throw error;
      if (bytes.length <= firstBytes) badBlocks?.add(Math.floor(positionBytes / blockBytes));
      if (bytes.length <= firstBytes) return void bytes.fill(0);
      for (let at = 0, end = firstBytes; at < bytes.length; at = end, end += blockBytes)
        await fill(bytes.subarray(at, end), positionBytes + at);
    }
  };
  return async (positionBytes, lengthBytes) => {
    const bytes = new Uint8Array(lengthBytes);
    await fill(bytes, positionBytes);
    return bytes;
  };
}

/** The part of a segment that is in memory. Its size is fixed, regardless of the batches' declared lengths. */
export class SegmentWindow {
  bytes: Uint8Array = new Uint8Array(0);
  startBytes = 0;
  private readonly read: ReadSegment;
  private readonly sizeBytes: number;

  constructor(read: ReadSegment, sizeBytes: number) {
    this.read = read;
    this.sizeBytes = sizeBytes;
  }

  /** Whether the range is in memory, as far as the segment has it. */
  has(positionBytes: number, lengthBytes: number): boolean {
    const endBytes = Math.min(positionBytes + lengthBytes, this.sizeBytes);
    return positionBytes >= this.startBytes && endBytes <= this.startBytes + this.bytes.length;
  }

  async moveTo(positionBytes: number): Promise<void> {
    this.bytes = await this.read(positionBytes, Math.min(windowBytes, this.sizeBytes - positionBytes));
    this.startBytes = positionBytes;
  }

  /** Verifies the CRC of a batch of any size. Its header is in memory before and afterwards. */
  async isIntact(positionBytes: number, checksum: Checksum): Promise<boolean> {
    const at = positionBytes - this.startBytes;
    const isOld = isLegacyBatch(this.bytes, at);
    const crc = storedCrc(this.bytes, at);
    const sizeBytes = batchSizeBytes(this.bytes, at);
    if (at > 0 && !this.has(positionBytes, sizeBytes)) await this.moveTo(positionBytes);
    let sum = 0;
    for (let from = positionBytes + uncheckedBytes(isOld); from < positionBytes + sizeBytes; ) {
      if (!this.has(from, 1)) await this.moveTo(from);
      const end = Math.min(this.bytes.length, positionBytes + sizeBytes - this.startBytes);
      sum = storedSum(checksum, isOld, this.bytes, sum, from - this.startBytes, end);
      from = this.startBytes + end;
    }
    if (this.startBytes > positionBytes) await this.moveTo(positionBytes);
    return sum === crc;
  }
}
