import type { ReadEntry } from '#engine/base/disk.ts';
import { loadPrebuilt } from './load-native.ts';

/** The functions of read-directory.c. Each one that returns a promise is one task of libuv's pool. */
interface DirectoryReader {
  /**
   * The entries of a directory, with the contents of files of up to `longestBytes`, until about `maxBytes` are
   * collected. Returns a number for an error.
   */
  readDirectory(path: string, longestBytes: number, maxBytes: number): Promise<ArrayBuffer | number>;
  /**
   * `paths` has a zero byte after each path. The result has two doubles for each: the size, and the modification time in
   * whole milliseconds. Both are -1 for a missing file, and NaN after any other error.
   */
  statFiles(paths: Uint8Array): Promise<ArrayBuffer | number>;
  /** An ID that no other mount gets until the next boot; -1 if the kernel has none. */
  uniqueMountId(path: string): number;
}

/** Null if there is no binary for this platform: see build.ts. */
export const directoryReader = loadPrebuilt<DirectoryReader>('read-directory');

const headBytes = 24;
const notRead = 0xffffffff;
const decoder = new TextDecoder();

/** Unpacks what `readDirectory` returns. All contents are views of its memory. */
export function readEntries(packed: ArrayBuffer): ReadEntry[] {
  const entries: ReadEntry[] = [];
  const view = new DataView(packed);
  for (let at = 0; at < packed.byteLength; ) {
    const nameLength = view.getUint32(at + 8, true);
    const readLength = view.getUint32(at + 12, true);
    const nameEnd = at + headBytes + nameLength;
    const sizeBytes = view.getFloat64(at, true);
    entries.push({
      name: decoder.decode(new Uint8Array(packed, at + headBytes, nameLength)),
      isDirectory: view.getUint32(at + 16, true) === 1,
      sizeBytes,
      bytes: readLength === notRead ? null : new Uint8Array(packed, nameEnd, readLength),
    });
    at += view.getUint32(at + 20, true);
  }
  return entries;
}
