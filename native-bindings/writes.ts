import { loadPrebuilt } from './load-native.ts';

/** The functions of writes.c. */
interface NativeWrites {
  writeNow(fd: number, positionBytes: number, buffers: readonly Uint8Array[], pieceBytes: number): number;
  open(): object | undefined;
  write(
    writer: object,
    table: Float64Array,
    count: number,
    buffers: readonly Uint8Array[],
    pieceBytes: number,
    longestMs: number,
  ): boolean;
  finish(writer: object, done: () => void): void;
  blockedMs(writer: object): number;
}

/** The columns of a write table: the arguments, and in `result` the bytes written or a negative errno. */
export const writeColumn = { descriptor: 0, positionBytes: 1, buffersEnd: 2, result: 3 } as const;
export const writeColumns = 4;

/** A writer thread for which the caller waits only briefly. It handles one batch of writes at a time. */
export interface WriterThread {
  /**
   * Performs `count` writes from `table`. Returns false if they take longer than `longestMs`. The caller must then call
   * `finish`, and leave the table and buffers unchanged until it calls back.
   */
  write(table: Float64Array, count: number, buffers: readonly Uint8Array[], longestMs: number): boolean;
  finish(done: () => void): void;
  /** How long the last batch waited for the disk. It is 0 if the batch only waited for a CPU. */
  blockedMs(): number;
}

const native = loadPrebuilt<NativeWrites>('writes');

/**
 * A synchronous vectored write, `pieceBytes` at a time. Returns the bytes written, which may be short, or a negative
 * errno. Node's own function takes 1.5 times as long as the system call. Null if there is no binary for this platform
 * (see build.ts).
 */
export const nativeWriteNow = native?.writeNow ?? null;

/** Null if there is no binary for this platform, or the thread cannot be started. */
export function openWriterThread(pieceBytes: number): WriterThread | null {
  const writer = native?.open();
  if (native === null || writer === undefined) return null;
  return {
    write: (table, count, buffers, longestMs) => native.write(writer, table, count, buffers, pieceBytes, longestMs),
    finish: (done) => native.finish(writer, done),
    blockedMs: () => native.blockedMs(writer),
  };
}
