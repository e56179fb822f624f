/**
 * A slower LZ4 block compressor with a better ratio, like LZ4 HC. It picks the longest match among earlier positions
 * with the same four bytes, and drops a match if a longer one begins at the next byte.
 */
import { lastLiterals, matchLimit, maxOffset, minMatch, writeSequence } from './lz4-block.ts';

const hashBits = 15;
const hashShift = 32 - hashBits;
/** More attempts take more time, but hardly make the block smaller: the chains of a 64 KB block are rarely longer. */
const maxAttempts = 1024;

/** The number of earlier positions searched for a match at a compression level from 1 to 17. */
export function lz4AttemptsOf(level: number): number {
  return Math.min(maxAttempts, 2 ** (level - 1));
}

/** The positions in a block by their first four bytes, newest first. */
class HashChains {
  length = 0;
  from = 0;
  private readonly bytes: Uint8Array;
  private readonly start: number;
  private readonly matchEnd: number;
  private readonly attempts: number;
  private readonly newest = new Int32Array(1 << hashBits).fill(-1);
  /** The previous position with the same hash, by position. */
  private readonly older: Int32Array;
  private next: number;

  constructor(bytes: Uint8Array, start: number, end: number, attempts: number) {
    this.bytes = bytes;
    this.start = start;
    this.next = start;
    this.matchEnd = end - lastLiterals;
    this.attempts = attempts;
    this.older = new Int32Array(end - start);
  }

  /** Whether there is a match at `at` that is longer than `atLeast`; sets `length` and `from`. */
  find(at: number, atLeast: number): boolean {
    this.addBefore(at);
    const { bytes, matchEnd, older, start } = this;
    const oldest = Math.max(start, at - maxOffset);
    let best = atLeast;
    let candidate = this.newest[hashAt(bytes, at)];
    for (let left = this.attempts; left > 0 && candidate >= oldest; left--, candidate = older[candidate - start]) {
      // If this byte differs, the match cannot be longer than the best so far.
      if (bytes[candidate + best] !== bytes[at + best]) continue;
      let length = 0;
      while (at + length < matchEnd && bytes[candidate + length] === bytes[at + length]) length++;
      if (length <= best) continue;
      best = length;
      this.from = candidate;
      if (at + length >= matchEnd) break;
    }
    this.length = best;
    return best > atLeast;
  }

  private addBefore(at: number): void {
    const { bytes, newest, older, start } = this;
    for (; this.next < at; this.next++) {
      const slot = hashAt(bytes, this.next);
      older[this.next - start] = newest[slot];
      newest[slot] = this.next;
    }
  }
}

function hashAt(bytes: Uint8Array, at: number): number {
  const word = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
  return Math.imul(word, 0x9e37_79b1) >>> hashShift;
}

/**
 * Compresses `bytes` from `start` to `end`, at most 64 KB, into `into` at `outAt`. Returns the position after the
 * result.
 */
export function lz4CompressBlockThoroughly(
  bytes: Uint8Array,
  start: number,
  end: number,
  into: Uint8Array,
  outAt: number,
  attempts: number,
): number {
  const chains = new HashChains(bytes, start, end, attempts);
  const lastStart = end - matchLimit;
  let to = outAt;
  let literalFrom = start;
  let at = start;
  while (at <= lastStart) {
    if (!chains.find(at, minMatch - 1)) {
      at++;
      continue;
    }
    let { length, from } = chains;
    while (at < lastStart && chains.find(at + 1, length)) {
      at++;
      ({ length, from } = chains);
    }
    to = writeSequence(bytes, literalFrom, at, at - from, length, into, to);
    at += length;
    literalFrom = at;
  }
  return writeSequence(bytes, literalFrom, end, 0, 0, into, to);
}
