import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { type ByteRange, readAll } from '#engine/base/object-store.ts';
import { EncryptedStore, encryptionHeaderBytes } from '#engine/buckets/encrypted-store.ts';
import fc from '../../../support/samples/fast-check.ts';
import { MemoryBucket } from '../../../support/worlds/memory-bucket.ts';

const chunkBytes = 65_536;
const plain = randomBytes(4 * chunkBytes);
const secret = Buffer.alloc(32, 7);
/** Most positions are at a chunk boundary. */
const position = fc
  .tuple(fc.nat(3), fc.constantFrom(-1, 0, 1, 999))
  .map(([chunks, more]) => Math.max(0, chunks * chunkBytes + more));

async function storeWith(sizeBytes: number) {
  const bucket = new MemoryBucket();
  bucket.pieceBytes = 50_001;
  const store = new EncryptedStore(bucket, secret);
  assert.equal(await store.put('a', plain.subarray(0, sizeBytes)), sizeBytes);
  const read = async (range: ByteRange | null, key = 'a') =>
    Buffer.from(await readAll(store.get(key, range), plain.length, key));
  const replace = (bytes: Uint8Array, key = 'a') => bucket.contents.set(key, { bytes, modifiedMs: 0 });
  return { bucket, store, read, replace, stored: Buffer.from(bucket.contents.get('a')!.bytes) };
}

test('any byte range round-trips, for any object size', () =>
  fc.assert(
    fc.asyncProperty(position, position, position, async (sizeBytes, from, lengthBytes) => {
      const { store, read } = await storeWith(sizeBytes);
      const [whole, startBytes] = [plain.subarray(0, sizeBytes), Math.min(from, sizeBytes)];
      const endBytes = startBytes + lengthBytes;
      assert.ok(whole.equals(await read(null)));
      assert.ok(whole.subarray(startBytes).equals(await read({ startBytes })));
      assert.ok(whole.subarray(startBytes, endBytes).equals(await read({ startBytes, endBytes })));
      assert.equal((await store.head('a'))?.sizeBytes, sizeBytes);
      assert.equal((await store.list('', null)).objects[0].sizeBytes, sizeBytes);
    }),
    { numRuns: 100 },
  ));

test('any changed bit, truncation or extension is reported as damage', () =>
  fc.assert(
    fc.asyncProperty(position, fc.oneof(fc.nat(70), fc.nat()), fc.nat(7), async (sizeBytes, place, bit) => {
      const { read, replace, stored } = await storeWith(sizeBytes);
      const at = place % stored.length;
      const wholeChunks = encryptionHeaderBytes + Math.floor(sizeBytes / chunkBytes) * (chunkBytes + 16);
      const changed = stored.with(at, stored[at] ^ (1 << bit));
      for (const bytes of [
        changed,
        stored.subarray(0, at),
        stored.subarray(0, wholeChunks),
        Buffer.concat([stored, Buffer.of(0)]),
      ]) {
        replace(bytes);
        await assert.rejects(read(null), { reason: 'damaged', message: /^s3:\/\/memory\/a is damaged: / });
      }
    }),
    { numRuns: 100 },
  ));

test('reads reject reordered chunks, renamed objects, wrong keys and plaintext', async () => {
  const { bucket, read, replace, stored } = await storeWith(2 * chunkBytes);
  assert.ok(!stored.includes(plain.subarray(0, 16)));
  assert.ok(!(await storeWith(2 * chunkBytes)).stored.includes(stored.subarray(100, 116)));
  const other = new EncryptedStore(bucket, Buffer.alloc(32, 8));
  await assert.rejects(
    readAll(other.get('a', null), plain.length, 'a'),
    /it was encrypted with the key \w{16}, not \w{16}/,
  );
  replace(stored, 'b');
  await assert.rejects(read(null, 'b'), /fails authentication/);
  const [first, second, third] = [0, 1, 2].map((index) => encryptionHeaderBytes + index * (chunkBytes + 16));
  const parts = [[0, first], [second, third], [first, second], [third]];
  replace(Buffer.concat(parts.map(([from, to]) => stored.subarray(from, to))));
  await assert.rejects(read({ startBytes: chunkBytes, endBytes: chunkBytes + 1 }), /fails authentication/);
  replace(plain);
  await assert.rejects(read(null), /it is not encrypted/);
});
