/**
 * Encrypts every object of another store with AES-256-GCM, in chunks, so that ranges can be read.
 *
 *     header   "MRENC", the format version 1, 8 bytes that identify the key, and a random salt of 32 bytes
 *     chunks   64 KiB of ciphertext and a tag each; the last is shorter, if need be empty
 *
 * An object's key is derived from the salt and the object's name, and a chunk's nonce is its index. So an object that
 * was renamed, or whose chunks were changed, reordered or truncated, fails authentication.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from 'node:crypto';
import {
  type Body,
  type ByteRange,
  type ByteStream,
  type ObjectInfo,
  type ObjectPage,
  type ObjectStore,
  readAll,
  type StopSignal,
  StoreError,
  type UnfinishedUpload,
} from '../base/object-store.ts';
import { boundsOf, joined, sizeOf, split } from './pieces.ts';

const magic = Buffer.from('MRENC');
const formatVersion = 1;
const keyIdAt = magic.length + 1;
const saltAt = keyIdAt + 8;
export const encryptionHeaderBytes = saltAt + 32;
const chunkBytes = 65_536;
const tagBytes = 16;
const storedChunkBytes = chunkBytes + tagBytes;

/** The id of the key that encrypted an object with these first bytes; null if it is not encrypted. */
export function keyIdIn(start: Uint8Array): string | null {
  const isEncrypted = start.length >= saltAt && magic.equals(start.subarray(0, magic.length));
  return isEncrypted ? Buffer.from(start.subarray(keyIdAt, saltAt)).toString('hex') : null;
}

/** Sizes are those of the plaintext. Names are not encrypted. */
export class EncryptedStore implements ObjectStore {
  readonly address: string;
  readonly keyId: string;
  private readonly inner: ObjectStore;
  private readonly secret: Uint8Array;

  /** `secret` has 32 random bytes. */
  constructor(inner: ObjectStore, secret: Uint8Array) {
    this.address = inner.address;
    this.keyId = createHmac('sha256', secret).update('millrace key id').digest('hex').slice(0, 16);
    this.inner = inner;
    this.secret = secret;
  }

  async put(key: string, body: Body, signal?: StopSignal): Promise<number> {
    return plainSize(await this.inner.put(key, this.encrypted(key, body), signal));
  }

  copyFrom(source: ObjectStore, sourceKey: string, key: string, signal?: StopSignal): Promise<number> {
    return this.put(key, source.get(sourceKey, null, signal), signal);
  }

  async *get(key: string, range: ByteRange | null, signal?: StopSignal): ByteStream {
    const [start, end] = boundsOf(range);
    const first = Math.floor(start / chunkBytes);
    const endIndex = Math.max(Math.ceil(end / chunkBytes), first + 1);
    let objectKey: Uint8Array | null = null;
    if (first > 0) {
      const header = this.inner.get(key, { startBytes: 0, endBytes: encryptionHeaderBytes }, signal);
      objectKey = this.open(key, await readAll(header, encryptionHeaderBytes, this.address + key));
    }
    const bounds = { startBytes: first > 0 ? storedAt(first) : 0, endBytes: storedAt(endIndex) };
    const stored = this.inner.get(key, range === null ? null : bounds, signal);
    const sizeAt = (group: number) => (group === 0 && first === 0 ? encryptionHeaderBytes : storedChunkBytes);
    let index = first;
    let isComplete = false;
    for await (const pieces of split(stored, sizeAt)) {
      if (objectKey === null) {
        objectKey = this.open(key, joined(pieces));
        continue;
      }
      const plain = this.decrypted(key, objectKey, index, joined(pieces));
      const at = index++ * chunkBytes;
      isComplete = plain.length < chunkBytes || index === endIndex;
      const wanted = plain.subarray(Math.max(start - at, 0), end - at);
      if (wanted.length > 0) yield wanted;
    }
    if (!isComplete) throw this.damaged(key, `it is truncated before byte ${index * chunkBytes}`);
  }

  async head(key: string, signal?: StopSignal): Promise<ObjectInfo | null> {
    const found = await this.inner.head(key, signal);
    return found && withPlainSize(found);
  }

  async list(prefix: string, after: string | null, signal?: StopSignal): Promise<ObjectPage> {
    const { objects, next } = await this.inner.list(prefix, after, signal);
    return { objects: objects.map(withPlainSize), next };
  }

  delete(key: string, signal?: StopSignal): Promise<void> {
    return this.inner.delete(key, signal);
  }

  unfinishedUploads(prefix: string, signal?: StopSignal): AsyncIterable<UnfinishedUpload> {
    return this.inner.unfinishedUploads(prefix, signal);
  }

  abortUpload(upload: UnfinishedUpload, signal?: StopSignal): Promise<void> {
    return this.inner.abortUpload(upload, signal);
  }

  close(): void {
    this.inner.close();
  }

  private async *encrypted(key: string, body: Body): ByteStream {
    const header = Buffer.concat([magic, Buffer.of(formatVersion), Buffer.from(this.keyId, 'hex'), randomBytes(32)]);
    const objectKey = this.open(key, header);
    let index = 0;
    const seal = (pieces: readonly Uint8Array[]): Uint8Array => {
      const cipher = createCipheriv('aes-256-gcm', objectKey, nonceOf(index++));
      return Buffer.concat([...pieces.map((piece) => cipher.update(piece)), cipher.final(), cipher.getAuthTag()]);
    };
    yield header;
    let last: readonly Uint8Array[] = [];
    for await (const pieces of split(body, () => chunkBytes)) {
      if (sizeOf(pieces) === chunkBytes) yield seal(pieces);
      else last = pieces;
    }
    yield seal(last);
  }

  /** Derives the encryption key of the object with this header. */
  private open(key: string, header: Uint8Array): Uint8Array {
    if (header.length < encryptionHeaderBytes) throw this.damaged(key, 'it is truncated within its header');
    const keyId = keyIdIn(header);
    if (keyId === null) throw this.damaged(key, 'it is not encrypted');
    const version = header[magic.length];
    if (version !== formatVersion)
      throw this.damaged(key, `this version of Millrace does not support its encryption format ${version}`);
    if (keyId !== this.keyId) throw this.damaged(key, `it was encrypted with the key ${keyId}, not ${this.keyId}`);
    // HKDF takes at most 1,024 bytes of context, and a name may be longer.
    const context = createHmac('sha256', header).update(key).digest();
    return new Uint8Array(hkdfSync('sha256', this.secret, header.subarray(saltAt), context, 32));
  }

  private decrypted(key: string, objectKey: Uint8Array, index: number, chunk: Uint8Array): Uint8Array {
    const cipher = createDecipheriv('aes-256-gcm', objectKey, nonceOf(index), { authTagLength: tagBytes });
    try {
      const plain = cipher.setAuthTag(chunk.subarray(-tagBytes)).update(chunk.subarray(0, -tagBytes));
      cipher.final();
      return plain;
    } catch {
      const where = `the chunk at byte ${index * chunkBytes}`;
      throw this.damaged(key, `${where} fails authentication, so the object was modified, truncated or renamed`);
    }
  }

  private damaged(key: string, cause: string): StoreError {
    return new StoreError('damaged', `${this.address}${key} is damaged: ${cause}`);
  }
}

const storedAt = (index: number): number => encryptionHeaderBytes + index * storedChunkBytes;

function nonceOf(index: number): Uint8Array {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(index, 6, 6);
  return nonce;
}

function plainSize(storedBytes: number): number {
  const bodyBytes = storedBytes - encryptionHeaderBytes;
  return Math.max(0, bodyBytes - (Math.floor(bodyBytes / storedChunkBytes) + 1) * tagBytes);
}

const withPlainSize = (info: ObjectInfo): ObjectInfo => ({ ...info, sizeBytes: plainSize(info.sizeBytes) });
