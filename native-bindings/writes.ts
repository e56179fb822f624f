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

/**
 * Columns of a table of writes: the arguments, and in `result` the bytes written, or the negative number of an error.
 */
export const writeColumn = { descriptor: 0, positionBytes: 1, buffersEnd: 2, result: 3 } as const;
export const writeColumns = 4;

/** A thread that writes while its caller waits, but not for long. It takes one batch of writes at a time. */
export interface WriterThread {
  /**
   * Makes `count` writes from `table`. False if they are not done after `longestMs`: then `finish` must be called, and
   * the table and buffers must not change before it calls back.
   */
  write(table: Float64Array, count: number, buffers: readonly Uint8Array[], longestMs: number): boolean;
  finish(done: () => void): void;
  /** How long the last batch waited for the disk. It is 0 if the batch only waited for a CPU. */
  blockedMs(): number;
}

const native = loadPrebuilt<NativeWrites>('writes');

/**
 * Makes gathered writes at once, `pieceBytes` at a time. Returns the bytes written, fewer if a call wrote only a part,
 * or the negative number of an error. Node's own function takes half as long again as the system call. Null if
 * there is none for this system (see build.ts).
 */
export const nativeWriteNow = native?.writeNow ?? null;

/** null if there is none for this system, or no thread can be started. */
export function openWriterThread(pieceBytes: number): WriterThread | null {
  const writer = native?.open();
  if (native === null || writer === undefined) return null;
  return {
    write: (table, count, buffers, longestMs) => native.write(writer, table, count, buffers, pieceBytes, longestMs),
    finish: (done) => native.finish(writer, done),
    blockedMs: () => native.blockedMs(writer),
  };
}
