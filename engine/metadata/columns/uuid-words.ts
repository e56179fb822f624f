import { type Uuid, zeroUuid } from '../../base/brands.ts';
import { uuidFromBytes, uuidToBytes } from '../../protocol/uuid.ts';

/** A shared row stores a UUID as four int32s, with its first byte as the first word's most significant. */
const scratch = new Uint8Array(16);

export function wordOf(bytes: Uint8Array, at: number): number {
  return (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
}

export function uuidOfWords(words: Int32Array, at: number): Uuid {
  for (let i = 0; i < 16; i++) scratch[i] = words[at + (i >> 2)] >>> (24 - 8 * (i & 3));
  return uuidFromBytes(scratch, 0);
}

const last = { uuid: zeroUuid as Uuid, bytes: new Uint8Array(16) };

/** Returns the UUID's bytes, valid until the next call. Throws for an invalid UUID. */
export function bytesOfUuid(uuid: Uuid): Uint8Array {
  if (uuid !== last.uuid) uuidToBytes(uuid, last.bytes, 0);
  last.uuid = uuid;
  return last.bytes;
}

/** IDs are random, except for the version and variant bits in the second and third words, which this hash skips. */
export function idHash(first: number, last: number): number {
  return first ^ last;
}
