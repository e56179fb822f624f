import { ReusableList } from './reusable-list.ts';

/** The pieces of a vectored write. Unlike an array of views, the list allocates nothing for a piece. */
export class ByteRanges {
  totalBytes = 0;
  private readonly arrays = new ReusableList<Uint8Array>();
  /** The start and the length of each range. */
  private readonly bounds = new ReusableList<number>();

  static of(buffers: readonly Uint8Array[]): ByteRanges {
    const ranges = new ByteRanges();
    for (const buffer of buffers) ranges.add(buffer, 0, buffer.length);
    return ranges;
  }

  get count(): number {
    return this.arrays.length;
  }

  add(bytes: Uint8Array, start: number, length: number): void {
    this.arrays.push(bytes);
    this.bounds.push(start);
    this.bounds.push(length);
    this.totalBytes += length;
  }

  bytesAt(index: number): Uint8Array {
    return this.arrays.at(index);
  }

  startAt(index: number): number {
    return this.bounds.at(2 * index);
  }

  lengthAt(index: number): number {
    return this.bounds.at(2 * index + 1);
  }

  views(): Uint8Array[] {
    return Array.from(this.arrays, (bytes, index) => {
      const start = this.startAt(index);
      return bytes.subarray(start, start + this.lengthAt(index));
    });
  }

  clear(): void {
    this.arrays.clear();
    this.bounds.clear();
    this.totalBytes = 0;
  }
}
