const seed = 0x9747_b28c;
const factor = 0x5bd1_e995;
const shift = 24;

/** The 32-bit MurmurHash2, as a signed number. */
export function murmur2(bytes: Uint8Array): number {
  const { length } = bytes;
  const words = length >> 2;
  let hash = seed ^ length;
  for (let at = 0; at < words * 4; at += 4) {
    let word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    word = Math.imul(word, factor);
    word = Math.imul(word ^ (word >>> shift), factor);
    hash = Math.imul(hash, factor) ^ word;
  }
  const rest = words * 4;
  if (length - rest === 3) hash ^= bytes[rest + 2]! << 16;
  if (length - rest >= 2) hash ^= bytes[rest + 1]! << 8;
  if (length - rest >= 1) hash = Math.imul(hash ^ bytes[rest]!, factor);
  hash = Math.imul(hash ^ (hash >>> 13), factor);
  return hash ^ (hash >>> 15);
}
