// Encodes each chunk with zstd and then AES-256-GCM.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';

export interface DataKey {
  readonly key: Uint8Array;
  /** Additional authenticated data. */
  readonly aad: Uint8Array;
}

const ivBytes = 12;
const tagBytes = 16;
export const encryptionOverheadBytes = ivBytes + tagBytes;
/** Node's default would cost a call into zstd for every 16 KiB. */
const maxStepBytes = 1 << 20;

const stepFor = (sizeBytes: number) => Math.min(sizeBytes + 64, maxStepBytes);

export function newDataKey(): DataKey {
  return { key: randomBytes(32), aad: randomBytes(32) };
}

/** The frame states its content's size, which Aiven's reader needs. */
export function compress(bytes: Uint8Array): Uint8Array {
  const options = { pledgedSrcSize: bytes.length, chunkSize: stepFor(bytes.length) };
  return zstdCompressSync(bytes, options);
}

/** Throws Node's errors. */
export function decompress(bytes: Uint8Array, maxBytes: number): Uint8Array {
  return zstdDecompressSync(bytes, { maxOutputLength: maxBytes, chunkSize: stepFor(maxBytes) });
}

/** Returns the initialization vector, the ciphertext and the tag as separate buffers. */
export function encrypt(pieces: readonly Uint8Array[], { key, aad }: DataKey): Uint8Array[] {
  const iv = randomBytes(ivBytes);
  const cipher = createCipheriv('aes-256-gcm', key, iv).setAAD(aad);
  const text = pieces.map((piece) => cipher.update(piece));
  cipher.final();
  return [iv, ...text, cipher.getAuthTag()];
}

/** Throws Node's errors. */
export function decrypt(bytes: Uint8Array, { key, aad }: DataKey): Uint8Array {
  const cipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, ivBytes), { authTagLength: tagBytes });
  cipher.setAAD(aad).setAuthTag(bytes.subarray(-tagBytes));
  const plain = cipher.update(bytes.subarray(ivBytes, -tagBytes));
  cipher.final();
  return plain;
}
