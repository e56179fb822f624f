import {
  CodecBuffer,
  type Compression,
  type CompressionCodec,
  CompressionError,
  compressionCodec,
} from '../../base/codec.ts';
import { batchLimits } from '../../base/limits.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchBaseOffset, batchCodec, batchRecordCount, batchSizeBytes } from '../../protocol/records/batch-view.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import { CleaningError } from './cleaning-error.ts';

/** A record has at least its length, attributes, four varints and a count of headers. */
const minRecordBytes = 7;

/** The records of a batch, decompressed if needed. They can be iterated repeatedly. */
export class BatchRecords {
  readonly #compression: Compression;
  readonly #buffer = new CodecBuffer();
  readonly cursor = new RecordCursor();
  #header = new Uint8Array(0);
  #headerAt = 0;
  #records = new Uint8Array(0);
  #start = 0;
  #end = 0;
  /** The record count from the header, checked for plausibility. */
  count = 0;

  constructor(compression: Compression) {
    this.#compression = compression;
  }

  /** The uncompressed size of all records. */
  get sizeBytes(): number {
    return this.#end - this.#start;
  }

  /**
   * Opens the batch at `at`. Returns false if its records exceed the cleaner's memory limit. Throws CleaningError for
   * corrupt records.
   */
  open(bytes: Uint8Array, at: number): boolean {
    this.#header = bytes as Uint8Array<ArrayBuffer>;
    this.#headerAt = at;
    if (!this.#inflate(bytes, at)) return false;
    this.count = batchRecordCount(bytes, at);
    const isPossible = this.count >= 0 && this.count * minRecordBytes <= this.sizeBytes;
    if (!isPossible) throw this.#corrupt('its number of records');
    this.rewind();
    return true;
  }

  /** Puts `cursor` before the first record again. */
  rewind(): RecordCursor {
    this.cursor.openRecords(this.#header, this.#headerAt, this.#records, this.#start, this.#end);
    return this.cursor;
  }

  /** To be called when the cursor has reached the end. */
  checkEnd(): void {
    if (this.cursor.fault !== null) throw this.#corrupt(this.cursor.fault);
  }

  #inflate(bytes: Uint8Array, at: number): boolean {
    const codec = batchCodec(bytes, at);
    this.#records = bytes as Uint8Array<ArrayBuffer>;
    this.#start = at + batchHeaderBytes;
    this.#end = at + batchSizeBytes(bytes, at);
    if (codec === compressionCodec.none) return true;
    if (codec > compressionCodec.zstd) throw this.#corrupt('its codec');
    try {
      const deflated = bytes.subarray(this.#start, this.#end);
      const inflated = this.#compression.decompress(
        codec as CompressionCodec,
        deflated,
        batchLimits.inflatedBytes,
        this.#buffer,
      );
      this.#records = inflated as Uint8Array<ArrayBuffer>;
      this.#start = 0;
      this.#end = inflated.length;
      return true;
    } catch (error) {
      if (!(error instanceof CompressionError)) throw error;
      if (error.reason === 'too-large') return false;
      throw this.#corrupt(error.message);
    }
  }

  #corrupt(what: string): CleaningError {
    return new CleaningError(
      'corrupt',
      `the batch at offset ${batchBaseOffset(this.#header, this.#headerAt)}: ${what}`,
    );
  }
}
