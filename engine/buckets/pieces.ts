// Helpers that split byte streams and check their length.
import { type Body, type ByteRange, type ByteStream, StoreError } from '../base/object-store.ts';

function piecesOf(body: Body): ByteStream | Iterable<Uint8Array> {
  return body instanceof Uint8Array ? [body] : body;
}

export function sizeOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0);
}

export function joined(pieces: readonly Uint8Array[]): Uint8Array {
  return pieces.length === 1 ? pieces[0] : Buffer.concat(pieces);
}

/**
 * Splits a body into groups of pieces without copying. Group `i` has `sizeAt(i)` bytes (above 0), the last may have
 * fewer.
 */
export async function* split(body: Body, sizeAt: (index: number) => number): AsyncGenerator<Uint8Array[], void> {
  let group: Uint8Array[] = [];
  let index = 0;
  let wantedBytes = 0;
  for await (let piece of piecesOf(body)) {
    while (piece.length > 0) {
      if (group.length === 0) wantedBytes = sizeAt(index++);
      const taken = piece.subarray(0, wantedBytes);
      group.push(taken);
      wantedBytes -= taken.length;
      piece = piece.subarray(taken.length);
      if (wantedBytes > 0) continue;
      yield group;
      group = [];
    }
  }
  if (group.length > 0) yield group;
}

/** Passes the body through, and fails with `damaged` unless it has exactly `sizeBytes`. */
export async function* withExactSize(body: Body, sizeBytes: number, what: string): ByteStream {
  let seenBytes = 0;
  for await (const piece of piecesOf(body)) {
    seenBytes += piece.length;
    if (seenBytes > sizeBytes)
      throw new StoreError('damaged', `${what} is longer than the expected ${sizeBytes} bytes`);
    yield piece;
  }
  if (seenBytes < sizeBytes) throw new StoreError('damaged', `${what} ends after ${seenBytes} of ${sizeBytes} bytes`);
}

/** Start and exclusive end of a range; the end may be Infinity. */
export function boundsOf(range: ByteRange | null): [number, number] {
  const start = range?.startBytes ?? 0;
  const end = range?.endBytes ?? Number.POSITIVE_INFINITY;
  const isWhole = Number.isSafeInteger(start) && (Number.isInteger(end) || end === Number.POSITIVE_INFINITY);
  if (!isWhole || start < 0 || end < start)
    throw new StoreError('refused', `${start} to ${end} is not a valid byte range`);
  return [start, end];
}
