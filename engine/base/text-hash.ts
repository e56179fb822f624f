const offsetBasis = 0x811c9dc5;
const prime = 0x01000193;

/**
 * FNV-1a over a text's UTF-16 units, from 0 to 2^32 - 1. `previous` is the hash of the text before it. Files store
 * these values, so the function must not change.
 */
export function textHash(text: string, previous = offsetBasis): number {
  let hash = previous | 0;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), prime);
  return hash >>> 0;
}

/** Like `textHash`, for the bytes of an ASCII text. */
export function asciiHash(bytes: Uint8Array, previous: number): number {
  let hash = previous | 0;
  for (let at = 0; at < bytes.length; at++) hash = Math.imul(hash ^ bytes[at], prime);
  return hash >>> 0;
}
