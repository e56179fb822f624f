/**
 * SipHash-2-4 with a 128-bit result (Aumasson and Bernstein). Collisions cannot be constructed without its key. If two
 * record keys had the same hash, they would be treated as one, and the older record would be lost. So the hash is long,
 * and each cleaning uses a new random key.
 */
export class KeyHash {
  readonly #key: Uint32Array;
  /** The last result: the words of two little-endian 64-bit numbers, low words first. */
  readonly words = new Uint32Array(4);

  /** `key` has 4 words. */
  constructor(key: Uint32Array) {
    this.#key = key;
  }

  /** Hashes `length` bytes from `at` on into `words`. */
  hash(bytes: Uint8Array, at: number, length: number): void {
    const key = this.#key;
    // Halves of the four 64-bit words of the state: l low, h high.
    let l0 = key[0] ^ 0x70736575;
    let h0 = key[1] ^ 0x736f6d65;
    let l1 = key[2] ^ 0x6e646f6d ^ 0xee;
    let h1 = key[3] ^ 0x646f7261;
    let l2 = key[0] ^ 0x6e657261;
    let h2 = key[1] ^ 0x6c796765;
    let l3 = key[2] ^ 0x79746573;
    let h3 = key[3] ^ 0x74656462;
    let low = 0;
    let high = 0;
    // Two compression rounds per eight-byte word (the last is padded and holds the length), then four finalization
    // rounds for each half of the result.
    const wordRounds = 2 * ((length >>> 3) + 1);
    for (let round = 0; round < wordRounds + 8; round++) {
      if (round < wordRounds && (round & 1) === 0) {
        const from = round << 2;
        low = halfWord(bytes, at, from, length);
        high = halfWord(bytes, at, from + 4, length);
        if (round === wordRounds - 2) high |= length << 24;
        l3 ^= low;
        h3 ^= high;
      }
      let sum = (l0 + l1) | 0;
      h0 = (h0 + h1 + carryOf(l0, l1, sum)) | 0;
      l0 = sum;
      let rotated = (h1 << 13) | (l1 >>> 19);
      l1 = ((l1 << 13) | (h1 >>> 19)) ^ l0;
      h1 = rotated ^ h0;
      sum = (l2 + l3) | 0;
      h2 = (h2 + h3 + carryOf(l2, l3, sum)) | 0;
      l2 = sum;
      rotated = (h3 << 16) | (l3 >>> 16);
      l3 = ((l3 << 16) | (h3 >>> 16)) ^ l2;
      h3 = rotated ^ h2;
      // The first word has to be rotated by 32 bits, which swaps its halves.
      sum = (h0 + l3) | 0;
      const turned = (l0 + h3 + carryOf(h0, l3, sum)) | 0;
      l0 = sum;
      h0 = turned;
      rotated = (h3 << 21) | (l3 >>> 11);
      l3 = ((l3 << 21) | (h3 >>> 11)) ^ l0;
      h3 = rotated ^ h0;
      sum = (l2 + l1) | 0;
      const upper = (h2 + h1 + carryOf(l2, l1, sum)) | 0;
      rotated = (h1 << 17) | (l1 >>> 15);
      l1 = ((l1 << 17) | (h1 >>> 15)) ^ sum;
      h1 = rotated ^ upper;
      l2 = upper;
      h2 = sum;
      if (round < wordRounds && (round & 1) === 1) {
        l0 ^= low;
        h0 ^= high;
      }
      if (round === wordRounds - 1) l2 ^= 0xee;
      if (round === wordRounds + 3) {
        this.words[0] = l0 ^ l1 ^ l2 ^ l3;
        this.words[1] = h0 ^ h1 ^ h2 ^ h3;
        l1 ^= 0xdd;
      }
    }
    this.words[2] = l0 ^ l1 ^ l2 ^ l3;
    this.words[3] = h0 ^ h1 ^ h2 ^ h3;
  }
}

/** The carry of a 32-bit addition. A comparison would be a branch that the CPU cannot predict. */
function carryOf(a: number, b: number, sum: number): number {
  return ((a & b) | ((a | b) & ~sum)) >>> 31;
}

/** Four bytes as a little-endian number; bytes beyond `length` count as zeros. */
function halfWord(bytes: Uint8Array, at: number, from: number, length: number): number {
  const start = at + from;
  if (from + 4 <= length) {
    return bytes[start] | (bytes[start + 1] << 8) | (bytes[start + 2] << 16) | (bytes[start + 3] << 24);
  }
  let word = 0;
  for (let i = 0; from + i < length; i++) word |= bytes[start + i] << (8 * i);
  return word;
}
