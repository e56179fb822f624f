import type { PlainData } from '../common/plain-data.ts';

/** How many bytes a segment has, and which of them this process has written. */
export class SegmentSize {
  /** Bytes that readers may see. */
  writtenBytes = 0;
  /** Bytes including a write in flight. */
  stagedBytes = 0;
  /** Bytes before this position were not appended by this process. */
  warmFromBytes = 0;
  /** The bytes that this process had appended to the log before this segment. */
  appendedBefore = 0;

  /** Whether no staged batch is still to be written. */
  isWritten(): boolean {
    return this.writtenBytes === this.stagedBytes;
  }

  /** How many bytes this process had appended to the log when it wrote this position; -1 if it did not write it. */
  appendedAt(positionBytes: number): number {
    return positionBytes < this.warmFromBytes ? -1 : this.appendedBefore + positionBytes - this.warmFromBytes;
  }

  beginAfter(appendedBytes: number): void {
    this.appendedBefore = appendedBytes;
  }

  /** The file was written by an earlier process, or by the cleaner. */
  found(sizeBytes: number): void {
    this.writtenBytes = this.stagedBytes = this.warmFromBytes = sizeBytes;
  }

  stage(lengthBytes: number): void {
    this.stagedBytes += lengthBytes;
  }

  write(lengthBytes: number): void {
    this.writtenBytes += lengthBytes;
  }

  truncate(sizeBytes: number): void {
    this.writtenBytes = this.stagedBytes = sizeBytes;
    this.warmFromBytes = Math.min(this.warmFromBytes, sizeBytes);
  }

  export(): PlainData<SegmentSize> {
    return { ...this };
  }

  import(data: PlainData<SegmentSize>): void {
    Object.assign(this, data);
  }
}
