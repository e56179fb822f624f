import { diskLimits } from '../../base/io-limits.ts';

const { ringBytes, maxWriteBytes, keptMs } = diskLimits.recentWrites;

/** Locates the cached copy of a file's last write. */
export class LastWrite {
  positionBytes = 0;
  /** 0: there is no copy. */
  lengthBytes = 0;
  /** The total bytes written to the ring before this copy. */
  ringPosition = 0;
  writtenMs = 0;
}

/**
 * Copies of small writes, in a ring. Every follower and consumer reads a new batch within milliseconds, and a copy saves
 * each of them a system call, or a trip through the pool while the disk is slow.
 */
export class RecentWrites {
  private ring: Uint8Array | undefined;
  private takenBytes = 0;

  /** Replaces the copy in `last` with a copy of `buffers`, whose total size is `bytes`. */
  keep(last: LastWrite, positionBytes: number, buffers: readonly Uint8Array[], bytes: number, nowMs: number): void {
    last.lengthBytes = bytes > maxWriteBytes ? 0 : bytes;
    if (last.lengthBytes === 0) return;
    this.ring ??= new Uint8Array(ringBytes);
    const roomBytes = ringBytes - (this.takenBytes % ringBytes);
    if (roomBytes < bytes) this.takenBytes += roomBytes;
    last.positionBytes = positionBytes;
    last.ringPosition = this.takenBytes;
    last.writtenMs = nowMs;
    for (const buffer of buffers) {
      this.ring.set(buffer, this.takenBytes % ringBytes);
      this.takenBytes += buffer.length;
    }
  }

  /** Returns false unless the whole range is cached. */
  read(last: LastWrite, positionBytes: number, into: Uint8Array, nowMs: number): boolean {
    const skipBytes = positionBytes - last.positionBytes;
    if (last.lengthBytes === 0 || skipBytes < 0 || skipBytes + into.length > last.lengthBytes) return false;
    if (this.takenBytes - last.ringPosition > ringBytes || nowMs - last.writtenMs > keptMs) return false;
    const from = (last.ringPosition % ringBytes) + skipBytes;
    into.set(this.ring!.subarray(from, from + into.length));
    return true;
  }
}
