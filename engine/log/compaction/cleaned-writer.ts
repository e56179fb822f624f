import type { Disk, DiskFile } from '../../base/disk.ts';
import { cleanerLimits } from '../../base/partition-limits.ts';
import { batchLastOffset, batchMaxTimestamp } from '../../protocol/records/batch-view.ts';
import { fileSuffix, offsetFileName, segmentSuffixes } from '../files/file-names.ts';
import type { EntryTable } from '../indexes/entry-table.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import { createSegment, type Segment } from '../segments/segment.ts';
import { emptyIndexes, type SegmentIndexes } from '../segments/segment-indexes.ts';
import { asPromise } from './batch-reader.ts';
import { CleaningError } from './cleaning-error.ts';

/** A position in an index is an int32. */
const maxSegmentBytes = 0x7fff_ffff;

/** The result of writing a cleaned segment. */
export interface WrittenSegment {
  readonly sizeBytes: number;
  readonly maxTimestampMs: number;
  readonly offsetOfMaxTimestamp: number;
  readonly endOffset: number;
  readonly hasAborts: boolean;
}

/** Writes one segment and its indexes as `.cleaned` files. */
export class CleanedWriter {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #baseOffset: number;
  readonly #indexIntervalBytes: number;
  readonly #segment: Segment;
  readonly #indexes: SegmentIndexes;
  readonly #file: DiskFile;
  /** Copies of the batches that are not written yet. */
  #gathered = new Uint8Array(cleanerLimits.writeBytes);
  #gatheredBytes = 0;
  #writtenBytes = 0;

  constructor(disk: Disk, directory: string, baseOffset: number, indexIntervalBytes: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#baseOffset = baseOffset;
    this.#indexIntervalBytes = indexIntervalBytes;
    this.#file = disk.file(this.#path(fileSuffix.log));
    this.#segment = createSegment(directory, this.#file, baseOffset, 0);
    this.#indexes = emptyIndexes(baseOffset);
  }

  /** Creates the file, which must not exist. */
  async begin(): Promise<void> {
    await asPromise<number>((done) => this.#disk.write(this.#file, 0, [new Uint8Array(0)], done));
  }

  recordAbort(transaction: AbortedTransaction): void {
    this.#indexes.transactions.append(transaction);
  }

  /** Returns a promise only if it writes to the file. The batch must stay unchanged until then. */
  append(batch: Uint8Array): Promise<void> | undefined {
    const position = this.#writtenBytes + this.#gatheredBytes;
    if (position + batch.length > maxSegmentBytes) throw new CleaningError('too-large', `${this.#file.path}: its size`);
    const lastOffset = batchLastOffset(batch, 0);
    const timestampMs = batchMaxTimestamp(batch, 0);
    const interval = this.#indexIntervalBytes;
    this.#segment.indexBatch(this.#indexes, position, batch.length, lastOffset, timestampMs, interval);
    if (this.#gatheredBytes + batch.length > this.#gathered.length) return this.#flush(batch);
    this.#gathered.set(batch, this.#gatheredBytes);
    this.#gatheredBytes += batch.length;
    return undefined;
  }

  /** Syncs the files' contents, but not their directory entries. */
  async finish(): Promise<WrittenSegment> {
    const { offsets, times, transactions } = this.#indexes;
    const { maxTimestampMs, offsetOfMaxTimestamp } = this.#segment.times;
    this.#segment.times.seal(times);
    await this.#flush();
    await asPromise<void>((done) => this.#disk.sync(this.#file, done));
    await this.#closeFile();
    await this.#writeTable(fileSuffix.offsetIndex, offsets.table);
    await this.#writeTable(fileSuffix.timeIndex, times.table);
    const hasAborts = transactions.table.count > 0;
    if (hasAborts) await this.#writeTable(fileSuffix.transactionIndex, transactions.table);
    return {
      sizeBytes: this.#writtenBytes,
      endOffset: this.#segment.endOffset,
      maxTimestampMs,
      offsetOfMaxTimestamp,
      hasAborts,
    };
  }

  /** Removes the files. `isClosed` means that `finish` has been called. */
  async discard(isClosed: boolean): Promise<void> {
    if (!isClosed) await this.#closeFile();
    await this.#removeFiles();
  }

  async #flush(...following: Uint8Array[]): Promise<void> {
    const pieces = [this.#gathered.subarray(0, this.#gatheredBytes), ...following].filter(({ length }) => length > 0);
    if (pieces.length === 0) return;
    this.#gatheredBytes = 0;
    const written = await asPromise<number>((done) => this.#disk.write(this.#file, this.#writtenBytes, pieces, done));
    this.#writtenBytes += written;
  }

  #closeFile(): Promise<void> {
    return asPromise<void>((done) => this.#disk.close(this.#file, done));
  }

  async #writeTable(suffix: string, table: EntryTable): Promise<void> {
    const file = this.#disk.file(this.#path(suffix));
    try {
      await asPromise<number>((done) => this.#disk.write(file, 0, [table.unpersisted()], done));
      await asPromise<void>((done) => this.#disk.sync(file, done));
    } finally {
      await asPromise<void>((done) => this.#disk.close(file, done));
    }
  }

  async #removeFiles(): Promise<void> {
    for (const suffix of segmentSuffixes) {
      await asPromise<void>((done) => this.#disk.remove(this.#path(suffix), done));
    }
  }

  #path(suffix: string): string {
    return `${this.#directory}/${offsetFileName(this.#baseOffset, suffix)}${fileSuffix.cleaned}`;
  }
}
