import { readInt32, readInt64 } from '#engine/protocol/records/big-endian.ts';
import { FileWindow } from '../../kit/file-window.ts';

/**
 * The raw entries of a segment's `.index` or `.timeindex`. A running or crashed node leaves zeros after the last entry,
 * so reading stops there.
 */
export class IndexFile implements Disposable {
  readonly path: string;
  readonly count: number;
  readonly sizeBytes: number;
  private readonly file: FileWindow;
  private readonly entryBytes: number;
  private readonly baseOffset: number;

  /** Throws CommandError. */
  constructor(path: string, baseOffset: number, entryBytes: 8 | 12) {
    this.path = path;
    this.file = new FileWindow(path);
    this.entryBytes = entryBytes;
    this.baseOffset = baseOffset;
    this.sizeBytes = this.file.sizeBytes;
    this.count = Math.floor(this.file.sizeBytes / entryBytes);
  }

  private entry(index: number): Uint8Array {
    return this.file.view(index * this.entryBytes, this.entryBytes);
  }

  /** Only for a `.timeindex`. */
  timestampAt(index: number): number {
    return readInt64(this.entry(index), 0);
  }

  offsetAt(index: number): number {
    return this.baseOffset + readInt32(this.entry(index), this.entryBytes === 12 ? 8 : 0);
  }

  /** Only for an `.index`. */
  positionAt(index: number): number {
    return readInt32(this.entry(index), 4);
  }

  /** The log position at which a search for `offset` starts. Only for an `.index`. */
  positionFor(offset: number): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.isPastLastEntry(middle) || this.offsetAt(middle) > offset) high = middle;
      else low = middle + 1;
    }
    return low === 0 ? 0 : this.positionAt(low - 1);
  }

  /** Whether this entry is part of the zero padding after the last one. */
  isPastLastEntry(index: number): boolean {
    return index > 0 && this.offsetAt(index) === this.baseOffset;
  }

  [Symbol.dispose](): void {
    this.file[Symbol.dispose]();
  }
}
