import type { Checksum } from '../../base/codec.ts';
import type { Disk, DiskError, DiskFile } from '../../base/disk.ts';
import { repeat } from '../../base/repeat.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchIsControl,
  batchLastOffset,
  batchLastOffsetDelta,
  batchMagic,
  batchOffsetsAreSafe,
  batchSizeBytes,
  magicV2,
} from '../../protocol/records/batch-view.ts';
import {
  hasBatchHeader,
  isIntactStoredBatch,
  minBatchBytes,
  StoredHeader,
  storedCrc,
  storedSum,
  uncheckedBytes,
} from '../../protocol/records/old-batches.ts';
import { type Finished, LogError } from '../common/log-error.ts';

/**
 * Called for each batch in order, whatever its format. Its header, converted to magic 2, is at `at` in `bytes`. The
 * records follow it if `isWhole`, which is always so for control batches. `length` is the size of the batch in the
 * file. Returns whether to continue.
 */
export type BatchVisitor = (
  bytes: Uint8Array,
  at: number,
  length: number,
  positionBytes: number,
  isWhole: boolean,
) => boolean;

/**
 * - end: every byte belongs to a batch.
 * - stopped: the visitor ended the scan; the end is before the batch that it rejected.
 * - torn: the last batch is incomplete.
 * - corrupt: the bytes at the end are not a batch, or do not match its checksum.
 */
export type ScanOutcome = 'end' | 'stopped' | 'torn' | 'corrupt';

export interface ScanRequest {
  readonly file: DiskFile;
  readonly fromBytes: number;
  /** The file's size: no batch extends beyond it. */
  readonly toBytes: number;
  /** Offsets must not be below this one. */
  readonly fromOffset: number;
  /** The segment's base offset: offsets are at most 2^31 - 1 above it. */
  readonly baseOffset: number;
  /** If given, each batch is verified. */
  readonly checksum: Checksum | null;
  readonly chunkBytes: number;
  /** Every batch that fits into a chunk is visited with its records. */
  readonly wantsRecords?: boolean;
  /** The memory for the chunks, if the scan is not to allocate it. */
  readonly buffer?: Uint8Array;
}

/** The segment fields that a scan needs. */
interface ScannedSegment {
  readonly file: DiskFile;
  readonly sizeBytes: number;
  readonly baseOffset: number;
}

/** A scan of a segment from `fromBytes` to its end. */
export function scanRequest(
  { file, sizeBytes, baseOffset }: ScannedSegment,
  fromBytes: number,
  chunkBytes: number,
  checksum: Checksum | null = null,
): ScanRequest {
  return { file, fromBytes, toBytes: sizeBytes, fromOffset: baseOffset, baseOffset, checksum, chunkBytes };
}

/** `endBytes` is the position after the last good batch. */
export type ScanDone = (error: DiskError | null, endBytes: number, outcome: ScanOutcome) => void;

/** Reads a segment batch by batch in chunks of `chunkBytes`, regardless of the batches' declared sizes. */
export function scanBatches(disk: Pick<Disk, 'read'>, request: ScanRequest, visit: BatchVisitor, done: ScanDone): void {
  new Scan(disk, request, visit, done).run();
}

/** A scan for callers that would give a wrong result if it ended early: a corrupt batch is an error. */
export function scanOrFail(disk: Disk, request: ScanRequest, visit: BatchVisitor, done: Finished): void {
  scanBatches(disk, request, visit, (error, endBytes, outcome) => {
    if (error !== null || outcome === 'end' || outcome === 'stopped') return done(error);
    return done(new LogError('corrupt', `${request.file.path} at ${endBytes}`));
  });
}

class Scan {
  readonly #disk: Pick<Disk, 'read'>;
  readonly #request: ScanRequest;
  readonly #visit: BatchVisitor;
  readonly #done: ScanDone;
  readonly #chunk: Uint8Array;
  readonly #header = new StoredHeader();
  #position: number;
  #nextOffset: number;

  constructor(disk: Pick<Disk, 'read'>, request: ScanRequest, visit: BatchVisitor, done: ScanDone) {
    this.#disk = disk;
    this.#request = request;
    this.#visit = visit;
    this.#done = done;
    const spanBytes = Math.max(0, request.toBytes - request.fromBytes);
    this.#chunk =
      request.buffer ??
      new Uint8Array(Math.min(Math.max(request.chunkBytes, 2 * batchHeaderBytes), Math.max(spanBytes, 1)));
    this.#position = request.fromBytes;
    this.#nextOffset = request.fromOffset;
  }

  run(): void {
    repeat((again) => {
      const length = Math.min(this.#chunk.length, this.#request.toBytes - this.#position);
      if (length <= 0) {
        this.#done(null, this.#position, 'end');
        return;
      }
      this.#disk.read(this.#request.file, this.#position, this.#chunk.subarray(0, length), false, (error, read) => {
        if (error !== null) this.#done(error, this.#position, 'torn');
        else this.#scanChunk(read, again);
      });
    });
  }

  /** Visits the batches in the chunk, then continues or ends. */
  #scanChunk(read: number, again: () => void) {
    const chunk = this.#chunk;
    const header = this.#header;
    let at = 0;
    while (hasBatchHeader(chunk, at, read)) {
      header.open(chunk, at, this.#nextOffset);
      if (!this.#isAcceptable(chunk, at)) return this.#finish(at, 'corrupt');
      const size = batchSizeBytes(chunk, at);
      if (this.#position + at + size > this.#request.toBytes) return this.#finish(at, 'torn');
      const isWhole = at + size <= read;
      const { checksum, wantsRecords = checksum !== null } = this.#request;
      if (!isWhole && at > 0 && (wantsRecords || batchIsControl(header.bytes, header.at))) break;
      if (!isWhole && checksum !== null) return this.#verifyLarge(size, again);
      if (checksum !== null && !isIntactStoredBatch(chunk, at, checksum)) return this.#finish(at, 'corrupt');
      const hasRecords = isWhole && !header.isOld;
      if (!this.#visit(header.bytes, header.at, size, this.#position + at, hasRecords)) {
        return this.#finish(at, 'stopped');
      }
      this.#nextOffset = batchLastOffset(header.bytes, header.at) + 1;
      at += size;
    }
    if (at === 0) return this.#finish(0, 'torn');
    this.#position += at;
    again();
  }

  #finish(at: number, outcome: ScanOutcome): void {
    this.#done(null, this.#position + at, outcome);
  }

  /** Whether the header at `at` in the chunk is plausible there. */
  #isAcceptable(chunk: Uint8Array, at: number): boolean {
    const { bytes, at: headerAt } = this.#header;
    return (
      batchSizeBytes(chunk, at) >= minBatchBytes(chunk, at) &&
      batchMagic(bytes, headerAt) === magicV2 &&
      batchLastOffsetDelta(bytes, headerAt) >= 0 &&
      batchOffsetsAreSafe(bytes, headerAt) &&
      batchBaseOffset(bytes, headerAt) >= Math.max(0, this.#nextOffset) &&
      batchLastOffset(bytes, headerAt) - this.#request.baseOffset <= 0x7fffffff
    );
  }

  /**
   * Verifies a batch that is larger than the chunk and begins at its start: the checksum is computed chunk by chunk.
   */
  #verifyLarge(size: number, again: () => void): void {
    const checksum = this.#request.checksum!;
    const { bytes, at: headerAt, isOld } = this.#header;
    const header = bytes.slice(headerAt, headerAt + batchHeaderBytes);
    const crc = storedCrc(this.#chunk, 0);
    const start = this.#position;
    const end = start + size;
    let at = start + uncheckedBytes(isOld);
    let sum = 0;
    repeat((more) => {
      if (at >= end) {
        if (sum !== crc) return this.#finish(0, 'corrupt');
        if (!this.#visit(header, 0, size, start, false)) return this.#finish(0, 'stopped');
        this.#nextOffset = batchLastOffset(header, 0) + 1;
        this.#position = end;
        return again();
      }
      const piece = this.#chunk.subarray(0, Math.min(this.#chunk.length, end - at));
      this.#disk.read(this.#request.file, at, piece, false, (error, read) => {
        if (error !== null || read === 0) return this.#done(error, start, 'torn');
        sum = storedSum(checksum, isOld, piece, sum, 0, read);
        at += read;
        more();
      });
    });
  }
}
