/**
 * Decompressed output must not expose reused memory (CVE-2025-12183 and CVE-2025-66566 in lz4-java), or bytes beyond
 * the input (CVE-2023-34455 in snappy-java).
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Compression, CompressionError, compressionCodec } from '#engine/base/codec.ts';
import { compression, plainCompression } from '#native/compression.ts';
import { xxhash32 } from '#native/xxhash32.ts';

const secret = Buffer.from('another client sent this');
const kinds = [
  ['native', compression],
  ['plain', plainCompression],
  ['brief', { ...compression, decompress: (codec, bytes) => compression.decompressBounded(codec, bytes) }],
] as const satisfies readonly (readonly [string, Compression])[];

function lz4Frame(blocks: readonly Uint8Array[], flags = 0x60, blockDescriptor = 0x40): Uint8Array {
  const head = Buffer.from([0x04, 0x22, 0x4d, 0x18, flags, blockDescriptor, 0]);
  head[6] = (xxhash32(head, 4, 6) >>> 8) & 0xff;
  const parts = blocks.flatMap((block) => {
    const length = Buffer.alloc(4);
    length.writeUInt32LE(block.length);
    return [length, block];
  });
  return Uint8Array.from(Buffer.concat([head, ...parts, Buffer.alloc(4)]));
}

/** A match whose offset points before the start of the output. */
const reachingBack = (offset: number): Uint8Array =>
  Uint8Array.of(0x1f, 65, offset & 0xff, offset >> 8, 40, 0x50, 1, 2, 3, 4, 5);

const lz4Lies: readonly (readonly [string, Uint8Array])[] = [
  ['a match that starts before the block', lz4Frame([reachingBack(2)])],
  ['a match that starts far before the block', lz4Frame([reachingBack(60_000)])],
  ['a match with offset 0', lz4Frame([reachingBack(0)])],
  ['a match into a previous independent block', lz4Frame([Uint8Array.of(0x50, 1, 2, 3, 4, 5), reachingBack(4)])],
  ['a literal that is longer than the block', lz4Frame([Uint8Array.of(0xf0, 200, 1, 2, 3)])],
  ['an invalid match in a frame with a large block size', lz4Frame([reachingBack(3)], 0x60, 0x70)],
];

const snappyLies: readonly (readonly [string, Uint8Array])[] = [
  ['a declared length that exceeds the data', Uint8Array.of(60, 0, 65)],
  ['a copy that starts before the output', Uint8Array.of(40, 0, 65, (38 << 2) | 2, 2, 0)],
  ['a copy that starts far before the output', Uint8Array.of(40, 0, 65, (38 << 2) | 3, 0, 0, 1, 0)],
  ['a copy with offset 0', Uint8Array.of(40, 0, 65, (38 << 2) | 2, 0, 0)],
  ['a literal beyond the input', Uint8Array.of(20, 19 << 2, 1, 2)],
];

for (const [kind, ours] of kinds) {
  describe(`decompression, ${kind}`, () => {
    for (const [codec, lies] of [
      [compressionCodec.lz4, lz4Lies],
      [compressionCodec.snappy, snappyLies],
    ] as const) {
      for (const [what, bytes] of lies) {
        test(`codec ${codec}: ${what} is refused`, async () => {
          // The next allocation reuses memory.
          const theirs = await ours.compress(codec, Buffer.from(secret.toString().repeat(3000)), undefined);
          for (let round = 0; round < 20; round++) {
            ours.decompress(codec, theirs, 1 << 20);
            assert.throws(() => ours.decompress(codec, bytes, 1 << 20), CompressionError);
          }
        });
      }
    }

    test('a frame inside a larger buffer is read only to its own end', async () => {
      for (const codec of [
        compressionCodec.lz4,
        compressionCodec.snappy,
        compressionCodec.gzip,
        compressionCodec.zstd,
      ]) {
        const deflated = await ours.compress(codec, Buffer.from('abcd'.repeat(100)), undefined);
        const within = new Uint8Array(deflated.length + secret.length);
        within.set(deflated);
        within.set(secret, deflated.length);
        const short = within.subarray(0, deflated.length - 3);
        assert.throws(() => ours.decompress(codec, short, 1 << 20), CompressionError);
      }
    });
  });
}
