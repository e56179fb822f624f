/** Flips each of these bits in turn, and yields its number while it is flipped. Bit 0 is the lowest of the first byte. */
export function* eachFlip(bytes: Uint8Array, bits: Iterable<number> = bitsOf(0, bytes.length)): Generator<number> {
  for (const bit of bits) {
    flipBit(bytes, bit);
    try {
      yield bit;
    } finally {
      flipBit(bytes, bit);
    }
  }
}

export function* bitsOf(fromBytes: number, toBytes: number): Generator<number> {
  for (let bit = 8 * fromBytes; bit < 8 * toBytes; bit++) yield bit;
}

function flipBit(bytes: Uint8Array, bit: number): void {
  bytes[bit >>> 3] ^= 1 << (bit & 7);
}
