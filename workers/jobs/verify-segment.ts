import { closeSync, constants, openSync, readFileSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { toDiskError } from '#engine/io/disk/errors.ts';
import { fileSuffix } from '#engine/log/files/file-names.ts';
import type { SegmentFindings, VerificationRequest } from '#engine/log/scrub/verification.ts';
import { segmentPath, verifySegment } from '#engine/log/scrub/verify-segment.ts';
import { blockBytes, windowBytes } from '#engine/log/segments/segment-window.ts';
import { checksum } from '#native/checksum.ts';

/** Direct I/O needs positions, lengths and memory that are aligned to the disk's blocks. */
const bufferBytes = windowBytes + 2 * blockBytes;
const maxSleepMs = 500;
const spareBuffers: Uint8Array[] = [];

const codeOf = (error: unknown) => (error as NodeJS.ErrnoException).code;

/** Reads a file with direct I/O, where the platform and the file system support it. */
class SegmentFile {
  /** V8 maps whole pages for a resizable buffer, so it is aligned. */
  private readonly buffer =
    spareBuffers.pop() ?? new Uint8Array(new ArrayBuffer(bufferBytes, { maxByteLength: bufferBytes }), 0, bufferBytes);
  readonly badBlocks = new Set<number>();
  private readonly path: string;
  private directFlag: number;
  private descriptor = -1;

  constructor(path: string, usesPageCache: boolean) {
    this.path = path;
    this.directFlag = usesPageCache ? 0 : (constants.O_DIRECT ?? 0);
  }

  read(positionBytes: number, lengthBytes: number): Uint8Array {
    const skipBytes = positionBytes % blockBytes;
    const blocks = this.buffer.subarray(0, Math.ceil((skipBytes + lengthBytes) / blockBytes) * blockBytes);
    this.fill(blocks, positionBytes - skipBytes);
    return blocks.subarray(skipBytes, skipBytes + lengthBytes);
  }

  close(): void {
    this.closeDescriptor();
    spareBuffers.push(this.buffer);
  }

  private fill(blocks: Uint8Array, positionBytes: number, isRetry = false): void {
    try {
      if (this.descriptor < 0) this.descriptor = openSync(this.path, constants.O_RDONLY | this.directFlag);
      const count = readSync(this.descriptor, blocks, 0, blocks.length, positionBytes);
      // A short read may also mean that a bad sector follows.
      if (count > 0 && count < blocks.length && count % blockBytes === 0)
        this.fill(blocks.subarray(count), positionBytes + count);
      else blocks.fill(0, count);
    } catch (error) {
      const { code } = toDiskError(error, 'read', this.path);
      if (codeOf(error) === 'EINVAL' && this.directFlag !== 0) {
        this.closeDescriptor();
        this.directFlag = 0;
        this.fill(blocks, positionBytes);
      } else if (code === 'EIO' && blocks.length > blockBytes) {
        for (let at = 0; at < blocks.length; at += blockBytes)
          this.fill(blocks.subarray(at, at + blockBytes), positionBytes + at);
      } else if (code === 'EIO' && !isRetry) {
        // A brief failure of the disk must not pass for a bad sector.
        this.fill(blocks, positionBytes, true);
      } else if (code === 'EIO' || code === 'ENOENT') {
        if (code === 'EIO') this.badBlocks.add(positionBytes / blockBytes);
        blocks.fill(0);
      } else throw error;
    }
  }

  private closeDescriptor(): void {
    if (this.descriptor >= 0) closeSync(this.descriptor);
    this.descriptor = -1;
  }
}

/** Background job: verifies one segment. */
export default async function verifySegmentJob(request: VerificationRequest): Promise<SegmentFindings> {
  const { segment, bytesPerSecond, cancelled } = request;
  const pathOf = (suffix: string): string => join(segment.root, segmentPath(segment, suffix));
  const file = new SegmentFile(pathOf(fileSuffix.log), request.usesPageCache);
  const read = async (positionBytes: number, lengthBytes: number): Promise<Uint8Array> => {
    const bytes = file.read(positionBytes, lengthBytes);
    let waitMs = bytesPerSecond > 0 ? (1000 * lengthBytes) / bytesPerSecond : 0;
    do {
      if (cancelled !== undefined && Atomics.load(cancelled, 0) === 1) throw new Error('the scrub was cancelled');
      await (waitMs > 0 ? setTimeout(Math.min(waitMs, maxSleepMs)) : setImmediate());
      waitMs -= maxSleepMs;
    } while (waitMs > 0);
    return bytes;
  };
  const readIndex = async (suffix: string): Promise<Uint8Array> => {
    try {
      return new Uint8Array(readFileSync(pathOf(suffix)));
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return new Uint8Array(0);
      throw toDiskError(error, 'readFile', pathOf(suffix));
    }
  };
  try {
    return await verifySegment(request, { read, badBlocks: file.badBlocks, readIndex }, checksum);
  } finally {
    file.close();
  }
}

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { verifySegmentJob as 'module.exports' };
