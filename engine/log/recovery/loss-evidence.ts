/** Finds signs that a log was longer than the intact batches that recovery has read. */
import type { Disk, DiskError, DiskFile, Done } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchBaseOffset, batchSizeBytes, magicV2 } from '../../protocol/records/batch-view.ts';
import { isBadSector, type LogDone } from '../common/log-error.ts';
import { fileSuffix } from '../files/file-names.ts';
import { scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import { maxOffsetDelta, type Segment } from '../segments/segment.ts';
import { blockBytes } from '../segments/segment-window.ts';
import type { LogState } from '../state/log-state.ts';
import type { SegmentSuffix } from './stray-log.ts';

const magicPosition = 16;
const indexEntryBytes = 8;
/** Records may contain anything, so the search gives up after this many headers whose checksum fails. */
const maxFalseHeaders = 64;
/** More failures than this suggest a failing device, whose bytes may be readable later. */
const maxUnreadableBlocks = 256;

/** Reads a bad sector as zeros, so that it counts as a corrupt batch and the batches around it are still found. */
export class TolerantReader implements Pick<Disk, 'read'> {
  private readonly disk: Disk;
  private unreadableCount = 0;

  constructor(disk: Disk) {
    this.disk = disk;
  }

  read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    this.disk.read(file, positionBytes, into, recent, (error, read) => {
      if (this.tolerates(error)) this.readBlocks(file, positionBytes, into, done);
      else done(error, read);
    });
  }

  private tolerates(error: DiskError | null): boolean {
    return isBadSector(error) && this.disk.isOnline() && this.unreadableCount < maxUnreadableBlocks;
  }

  private readBlocks(file: DiskFile, positionBytes: number, into: Uint8Array, done: Done<number>): void {
    let at = 0;
    repeat((again) => {
      const block = into.subarray(at, at + blockBytes - ((positionBytes + at) % blockBytes));
      if (block.length === 0) return done(null, at);
      return this.disk.read(file, positionBytes + at, block, false, (error, read) => {
        if (this.tolerates(error)) {
          this.unreadableCount++;
          block.fill(0);
        } else if (error !== null || read < block.length) return done(error, at + read);
        at += block.length;
        return again();
      });
    });
  }
}

/** The first intact batch that begins after `fromBytes`, or null. If the search gives up, it reports its last guess. */
export function findIntactBatch(
  state: LogState,
  reader: Pick<Disk, 'read'>,
  segment: Pick<Segment, 'file' | 'sizeBytes' | 'baseOffset'>,
  fromBytes: number,
  done: LogDone<SegmentSuffix | null>,
): void {
  let positionBytes = fromBytes + 1;
  let falseHeaders = 0;
  const chunk = new Uint8Array(Math.min(logLimits.recoveryChunkBytes, Math.max(0, segment.sizeBytes - positionBytes)));
  repeat((again) => {
    const wanted = chunk.subarray(0, Math.max(0, segment.sizeBytes - positionBytes));
    if (wanted.length < batchHeaderBytes) return done(null, null);
    return reader.read(segment.file, positionBytes, wanted, false, (error, read) => {
      if (error !== null || read < batchHeaderBytes) return done(error, null);
      const at = plausibleHeaderIn(chunk.subarray(0, read), segment, segment.sizeBytes - positionBytes);
      if (at < 0) {
        positionBytes += read - batchHeaderBytes + 1;
        return again();
      }
      const found = { positionBytes: positionBytes + at, baseOffset: batchBaseOffset(chunk, at) };
      const request = scanRequest(segment, found.positionBytes, chunk.length, state.environment.checksum);
      return scanBatches(
        reader,
        request,
        () => false,
        (scanError, _endBytes, outcome) => {
          if (scanError !== null || outcome === 'stopped' || ++falseHeaders > maxFalseHeaders)
            return done(scanError, found);
          positionBytes = found.positionBytes + 1;
          return again();
        },
      );
    });
  });
}

/** Returns the position of the first complete header that could belong to the segment, or -1. */
function plausibleHeaderIn(bytes: Uint8Array, segment: Pick<Segment, 'baseOffset'>, remainingBytes: number): number {
  for (let at = 0; ; at++) {
    at = bytes.indexOf(magicV2, at + magicPosition) - magicPosition;
    if (at < 0 || at + batchHeaderBytes > bytes.length) return -1;
    const delta = batchBaseOffset(bytes, at) - segment.baseOffset;
    const sizeBytes = batchSizeBytes(bytes, at);
    const fits = sizeBytes >= batchHeaderBytes && at + sizeBytes <= remainingBytes;
    if (fits && delta >= 0 && delta <= maxOffsetDelta) return at;
  }
}

/** Whether the last entry of the segment's offset index file lies at or beyond `endBytes`. */
export function isIndexedBeyond(state: LogState, segment: Segment, endBytes: number, done: LogDone<boolean>): void {
  const { disk } = state;
  const path = segment.path(fileSuffix.offsetIndex);
  disk.size(path, (error, sizeBytes) => {
    if (error !== null || sizeBytes < indexEntryBytes) return done(error, false);
    const file = disk.file(path);
    const entry = new Uint8Array(indexEntryBytes);
    const lastAt = sizeBytes - (sizeBytes % indexEntryBytes) - indexEntryBytes;
    return disk.read(file, lastAt, entry, false, (readError) => {
      // Apache Kafka preallocates its active index with zeros, and an unreadable index shows nothing.
      const positionBytes = new DataView(entry.buffer).getInt32(4);
      const isBeyond = readError === null && positionBytes > 0 && positionBytes >= endBytes;
      disk.close(file, (closeError) => done(closeError, isBeyond));
    });
  });
}
