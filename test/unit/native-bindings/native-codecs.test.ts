import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { createRequire } from 'node:module';
import { describe, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { textValue } from '#bench/harness/load/payloads.ts';
import {
  CodecBuffer,
  type Compression,
  type CompressionCodec,
  CompressionError,
  compressionCodec,
} from '#engine/base/codec.ts';
import { batchLimits } from '#engine/base/limits.ts';
import { staleNatives } from '#native/build.ts';
import { compression, plainCompression } from '#native/compression.ts';
import { walkLz4Frame } from '#native/lz4-frame.ts';
import { addonEncoder, compressInPool, nativeDecoder, packageEncoder } from '#native/native-codecs.ts';
import { xxhash32 } from '#native/xxhash32.ts';
import { zstdDecompress } from '#native/zlib-codecs.ts';
import { zstdContentSize } from '#native/zstd-frames.ts';
import { skipWithoutPrebuilt } from '../../support/nodes/prebuilt.ts';
import { skipForWant } from '../../support/nodes/skip.ts';
import { bombs } from '../../support/samples/bombs.ts';
import fc from '../../support/samples/fast-check.ts';
import { freshRuns } from '../../support/samples/seeds.ts';

const limitBytes = batchLimits.nativeInlineInflateBytes;
const hasLiblz4 = addonEncoder(compressionCodec.lz4) !== null;
const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const;

/** Has no spare room, so that AddressSanitizer notices a write beyond the limit. */
class ExactBuffer extends CodecBuffer {
  override atLeast(sizeBytes: number): Uint8Array {
    return sizeBytes === limitBytes ? super.atLeast(sizeBytes) : new Uint8Array(sizeBytes);
  }
}

const exact = new ExactBuffer();
const inflateInline = (codec: CompressionCodec, bytes: Uint8Array, maxBytes: number = limitBytes) =>
  nativeDecoder(codec)!(bytes, maxBytes, exact);

/** The decompressed bytes, or the reason for the failure. */
function outcome(inflate: () => Uint8Array): Buffer | string {
  try {
    return Buffer.from(inflate());
  } catch (error) {
    assert(error instanceof CompressionError, String(error));
    return error.reason;
  }
}

/** Bytes with repetitions of every length and distance, to exercise overlapping copies in the decoders. */
const repetitive = fc
  .array(
    fc.oneof(
      fc.uint8Array({ minLength: 1, maxLength: 60 }).map((bytes) => ({ bytes, times: 1 })),
      fc.record({ bytes: fc.uint8Array({ minLength: 1, maxLength: 40 }), times: fc.integer({ min: 2, max: 300 }) }),
    ),
    { maxLength: 30 },
  )
  .map((parts) => Buffer.concat(parts.flatMap(({ bytes, times }) => Array.from({ length: times }, () => bytes))));

/** The last cases are the start of another zstd frame, for which a streaming decoder would await more input. */
const behindIt = fc
  .oneof(
    fc.array(fc.constantFrom(0, 1, 9, 255), { maxLength: 3 }),
    fc.constantFrom([0x28], [0x28, 0xb5], [0x28, 0xb5, 0x2f], [0x50, 0x2a]),
  )
  .map((bytes) => Uint8Array.from(bytes));

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('inflate.c and its TypeScript fallbacks', { skip: skipWithoutPrebuilt }, () => {
  test('the binary is built from the current source, with all codecs', () => {
    assert.ok(!staleNatives().includes('inflate'), 'type `npm run natives`');
    for (const name of codecs) assert.ok(nativeDecoder(compressionCodec[name]), name);
  });

  for (const name of codecs) {
    const codec = compressionCodec[name];
    const deflaters: readonly Compression[] = [compression, plainCompression];

    test(`${name}: all data round-trips`, async () => {
      await fc.assert(
        fc.asyncProperty(repetitive, fc.nat(1), async (bytes, kind) => {
          const deflated = await deflaters[kind]!.compress(codec, bytes, undefined);
          assert.equal(Buffer.compare(inflateInline(codec, deflated), bytes), 0);
        }),
        freshRuns(60),
      );
    });

    test(`${name}: the output limit is exact`, async () => {
      const bytes = Buffer.from('the quick brown fox '.repeat(limitBytes / 20 + 1)).subarray(0, limitBytes + 1);
      for (const one of deflaters) {
        const deflated = await one.compress(codec, bytes.subarray(0, limitBytes), undefined);
        assert.equal(Buffer.compare(inflateInline(codec, deflated), bytes.subarray(0, limitBytes)), 0);
        const larger = await one.compress(codec, bytes, undefined);
        assert.equal(
          outcome(() => inflateInline(codec, larger)),
          'too-large',
        );
      }
    });

    // The sanitizers see only accesses beyond an allocation, so here the input and the output each fill their own.
    test(`${name}: truncated input is rejected, and so is output that does not fit`, async () => {
      await fc.assert(
        fc.asyncProperty(repetitive, fc.nat(1), async (whole, kind) => {
          const bytes = Buffer.concat([Buffer.of(0), whole.subarray(0, 2000)]);
          const deflated = new Uint8Array(await deflaters[kind]!.compress(codec, bytes, undefined));
          assert.equal(Buffer.compare(inflateInline(codec, deflated, bytes.length), bytes), 0);
          for (let missing = 1; missing <= 40; missing++) {
            if (missing < bytes.length) {
              assert.throws(() => inflateInline(codec, deflated, bytes.length - missing), CompressionError);
            }
            const truncated = deflated.slice(0, -missing);
            const result = outcome(() => inflateInline(codec, truncated, bytes.length));
            // Snappy's framing has no end mark, so its header alone is an empty stream.
            assert.ok(typeof result === 'string' || result.length === 0, `${missing} bytes are missing`);
          }
        }),
        freshRuns(30),
      );
    });

    test(`${name}: bombs are stopped`, () => {
      for (const { name: what, bytes } of bombs(name))
        assert.equal(typeof outcome(() => inflateInline(codec, bytes)), 'string', what);
    });

    test(`${name}: corrupt input gives the same result as in TypeScript`, async () => {
      const change = fc.record({ at: fc.nat(), byte: fc.nat(255) });
      let good = 0;
      let refused = 0;
      await fc.assert(
        fc.asyncProperty(
          repetitive,
          fc.nat(1),
          fc.array(change, { maxLength: 2 }),
          fc.nat(),
          behindIt,
          async (bytes, kind, changes, truncateAt, behind) => {
            const whole = await deflaters[kind]!.compress(codec, bytes, undefined);
            const deflated = Buffer.concat([whole, behind]);
            // The trailing bytes are not mutated, because they could then look like the start of a frame.
            for (const { at, byte } of changes) deflated[at % whole.length] = byte;
            const damaged = deflated.subarray(0, truncateAt % 4 === 0 ? truncateAt % deflated.length : deflated.length);
            const ours = outcome(() => inflateInline(codec, new Uint8Array(damaged)));
            const theirs = outcome(() => plainCompression.decompress(codec, damaged, limitBytes));
            if (typeof ours !== 'string' || typeof theirs !== 'string') assert.deepEqual(ours, theirs);
            if (typeof ours === 'string') refused++;
            else good++;
          },
        ),
        // About one case in fourteen is intact, and every seed must have enough of those.
        freshRuns(700),
      );
      assert.ok(good > 20 && refused > 20, `${good} were good, ${refused} refused`);
    });
  }

  test('lz4: short sequences of every length and distance decode as in TypeScript', () => {
    const head = Buffer.from([0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0]);
    head[6] = (xxhash32(head, 4, 6) >>> 8) & 0xff;
    const letters = (count: number, first: number) => Array.from({ length: count }, (_, index) => first + index);
    for (let token = 0; token < 0xf0; token++) {
      const literal = letters(token >> 4, 100);
      const more = (token & 15) === 15 ? [0] : [];
      // 18 bytes precede the sequence.
      for (let offset = 0; offset <= 19 + literal.length; offset++) {
        const [first, last] = [letters(14, 1), letters(14, 200)];
        const block = [0xe0, ...first, 14, 0, token, ...literal, offset, 0, ...more, 0xe0, ...last];
        const frame = Buffer.concat([head, Buffer.from([block.length, 0, 0, 0, ...block, 0, 0, 0, 0])]);
        const ours = outcome(() => inflateInline(compressionCodec.lz4, frame));
        assert.equal(ours === 'corrupt', offset === 0 || offset > 18 + literal.length);
        assert.deepEqual(
          ours,
          outcome(() => plainCompression.decompress(compressionCodec.lz4, frame, limitBytes)),
        );
      }
    }
  });

  test('lz4: block and content checksums are verified, and frames that consumers cannot read are rejected', () => {
    const sum = (bytes: Uint8Array): Uint8Array => {
      const four = Buffer.alloc(4);
      four.writeUInt32LE(xxhash32(bytes, 0, bytes.length));
      return four;
    };
    const block = Uint8Array.of(0x40, 97, 98, 99, 100);
    const second = Uint8Array.of(0x50, 49, 50, 51, 52, 53);
    const content = Buffer.from('abcd12345');
    const empty = Buffer.concat([Buffer.from([0, 0, 0, 0x80]), sum(new Uint8Array(0))]);
    const frame = (blockSum: Uint8Array, contentSum: Uint8Array, flags = 0x74, between = Buffer.alloc(0)) => {
      const head = Buffer.from([0x04, 0x22, 0x4d, 0x18, flags, 0x40, 0]);
      head[6] = (xxhash32(head, 4, 6) >>> 8) & 0xff;
      const blocks = [block, blockSum, between, Buffer.from([6, 0, 0, 0]), second, sum(second)];
      return Buffer.concat([head, Buffer.from([5, 0, 0, 0]), ...blocks, Buffer.alloc(4), contentSum]);
    };
    for (const [bytes, wanted] of [
      [frame(sum(block), sum(content)), content],
      [frame(sum(second), sum(content)), 'corrupt'],
      [frame(sum(block), sum(block)), 'corrupt'],
      // Dependent blocks, which may reference earlier ones.
      [frame(sum(block), sum(content), 0x54), 'corrupt'],
      // Apache Kafka treats an empty block as the end mark.
      [frame(sum(block), sum(content), 0x74, empty), 'corrupt'],
    ] as const) {
      assert.deepEqual(
        outcome(() => inflateInline(compressionCodec.lz4, bytes)),
        wanted,
      );
      assert.deepEqual(
        outcome(() => plainCompression.decompress(compressionCodec.lz4, bytes, limitBytes)),
        wanted,
      );
    }
  });

  test('zstd: a window size that consumers reject is rejected, even if the output is known to fit', () => {
    const content = Buffer.alloc(60_000, 'offset ');
    const block = Buffer.alloc(3);
    block.writeUIntLE((content.length << 3) | 1, 0, 3);
    for (const descriptor of [0x00, 0x80]) {
      const claimed = Buffer.alloc(descriptor === 0 ? 0 : 4);
      if (descriptor !== 0) claimed.writeUInt32LE(content.length);
      for (const [window, wanted] of [
        [17 << 3, true],
        [(17 << 3) | 1, 'corrupt'],
        [18 << 3, 'corrupt'],
      ] as const) {
        const head = [0x28, 0xb5, 0x2f, 0xfd, descriptor, window];
        const frame = Buffer.concat([Buffer.from(head), claimed, block, content]);
        // Also when the frame follows another frame and a skippable frame.
        const skipped = Buffer.from([0x5f, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 7, 7]);
        for (const bytes of [frame, Buffer.concat([zstdCompressSync(Buffer.alloc(0)), skipped, frame])]) {
          for (const inflate of [
            () => inflateInline(compressionCodec.zstd, bytes),
            () => plainCompression.decompress(compressionCodec.zstd, bytes, limitBytes),
          ]) {
            const came = outcome(inflate);
            assert.equal(typeof came === 'string' ? came : came.equals(content), wanted);
          }
        }
      }
    }
  });
});

test('without inflate.c, small batches are decompressed in TypeScript', async () => {
  const small = Buffer.from('offset '.repeat(batchLimits.inlineInflateBytes / 8));
  const large = Buffer.from('offset '.repeat(batchLimits.inlineInflateBytes / 4));
  for (const name of codecs) {
    const codec = compressionCodec[name];
    const deflated = await plainCompression.compress(codec, small, undefined);
    assert.deepEqual(Buffer.from(plainCompression.decompressBounded(codec, deflated)), small);
    const larger = await plainCompression.compress(codec, large, undefined);
    assert.equal(
      outcome(() => plainCompression.decompressBounded(codec, larger)),
      'too-large',
    );
  }
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('reused contexts and buffers', { skip: skipWithoutPrebuilt }, () => {
  const { gzip, lz4, zstd } = compressionCodec;

  test('deflate.c changes levels between batches, and has room for incompressible ones', () => {
    const settings = fc.oneof(
      fc.tuple(fc.constant(gzip), fc.integer({ min: -1, max: 9 })),
      ...(hasLiblz4 ? [fc.tuple(fc.constant(lz4), fc.constantFrom(1, 3, 9, 12, 17))] : []),
      fc.tuple(fc.constant(zstd), fc.constantFrom(-131_072, -1, 0, 1, 3, 9, 22)),
    );
    const contents = fc.oneof(
      repetitive,
      fc.nat(70_000).map((length) => randomBytes(length)),
    );
    fc.assert(
      fc.property(settings, contents, ([codec, level], bytes) => {
        const deflated = addonEncoder(codec)!(new Uint8Array(bytes), level, exact);
        assert.equal(Buffer.compare(plainCompression.decompress(codec, deflated, bytes.length), bytes), 0);
      }),
      freshRuns(100),
    );
    assert.throws(
      () => compression.compressSync(gzip, new Uint8Array(1), 99),
      /gzip cannot compress 1 bytes at level 99/,
    );
    assert.equal(compression.decompress(gzip, compression.compressSync(gzip, new Uint8Array(1), 1), 1).length, 1);
  });

  test("the system's liblz4 writes blocks of up to 1 MB, and stores those that it cannot compress", (t) => {
    if (!hasLiblz4) return void skipForWant(t, 'liblz4');
    const bytes = Buffer.concat([Buffer.alloc(2 ** 20, 'offset '), randomBytes(2 ** 20), Buffer.alloc(100)]);
    const frame = addonEncoder(lz4)!(new Uint8Array(bytes), 9, exact);
    assert.deepEqual(
      walkLz4Frame(frame).blocks.map(({ isCompressed }) => isCompressed),
      [true, false, true],
    );
    assert.ok(bytes.equals(plainCompression.decompress(lz4, frame, bytes.length)));
    assert.ok(frame.length <= packageEncoder(lz4)!(bytes, 9, exact).length);
    assert.deepEqual(compression.compressSync(lz4, bytes, undefined), frame);
    const short = { atLeast: () => new Uint8Array(frame.length - 1) } as unknown as CodecBuffer;
    assert.throws(() => addonEncoder(lz4)!(bytes, 9, short), /lz4 cannot compress/);
  });

  test("the system's liblz4 writes at most 2% more than lz4-napi, in frames that both decoders read", (t) => {
    if (!hasLiblz4) return void skipForWant(t, 'liblz4');
    const events = Array.from({ length: 12_000 }, (_, id) => {
      const amount = Math.abs(Math.sin(id + 1) * 1e4) % 1;
      const visit = `"user": "u${(id * 7919) % 9999}", "page": "/p/${((id * id * 104_729) % 2 ** 20).toString(16)}"`;
      return `{"id": ${id}, ${visit}, "agent": "Mozilla/5.0 (X11; Linux x86_64)", "t": ${1.7e9 + id}, "amount": ${amount}}`;
    });
    const text = Buffer.from(events.join(''));
    for (const length of [4000, 16_000, 65_536, 65_537, 160_000, 262_144, 262_145, 900_000, 1_500_000]) {
      const bytes = text.subarray(0, length);
      const frame = compression.compressSync(lz4, bytes, undefined);
      assert.ok(frame.length <= 1.02 * packageEncoder(lz4)!(bytes, 9, exact).length, `${length} bytes`);
      for (const each of [compression, plainCompression]) assert.ok(bytes.equals(each.decompress(lz4, frame, length)));
    }
  });

  test('lz4-napi, which replaces a missing liblz4, writes frames that both decoders read', () => {
    fc.assert(
      fc.property(repetitive, (bytes) => {
        const frame = packageEncoder(lz4)!(bytes, 9, exact);
        for (const each of [compression, plainCompression])
          assert.ok(bytes.equals(each.decompress(lz4, frame, bytes.length)));
      }),
      freshRuns(30),
    );
  });

  test('a reused context compresses as well as a new stream', async () => {
    for (const count of [3, 50, 700]) {
      const events = Buffer.concat(
        Array.from({ length: count }, (_, seed) =>
          Buffer.from(
            JSON.stringify({
              id: hash('md5', `${seed}`),
              type: 'order.paid',
              note: Buffer.from(textValue(100, seed)).toString(),
            }),
          ),
        ),
      );
      const streamed = await createRequire(import.meta.url)('@mongodb-js/zstd').compress(events);
      for (const [codec, fresh] of [
        [gzip, gzipSync(events)],
        [zstd, streamed],
      ] as const) {
        const reused = compression.compressSync(codec, events, undefined);
        assert.ok(reused.length <= 1.02 * fresh.length, `${reused.length} and ${fresh.length} bytes`);
      }
    }
  });

  for (const name of codecs) {
    test(`${name}: no later call changes a result, unless it is given the same buffer`, () => {
      const codec = compressionCodec[name];
      const inputs = [500, 700, 2 << 20, 900, CodecBuffer.maxKeptBytes + 1, 300].map((length, at) =>
        Buffer.alloc(length, at),
      );
      const deflated = inputs.map((bytes) => compression.compressSync(codec, bytes, undefined));
      const buffer = new CodecBuffer();
      const reusing = compression.decompressBounded(codec, deflated[0], buffer);
      const inflated = deflated.map((bytes) => compression.decompress(codec, bytes, batchLimits.inflatedBytes));
      assert.ok(inflated.every((bytes, at) => inputs[at].equals(bytes)) && inputs[0].equals(reusing));
      assert.equal(compression.decompressBounded(codec, deflated[1], buffer).buffer, reusing.buffer);
      assert.ok(inflated.every((bytes) => bytes.buffer.byteLength === bytes.length));
      // The buffer has grown, but the limit of each call applies.
      assert.equal(
        outcome(() => compression.decompressBounded(codec, deflated[2])),
        'too-large',
      );
    });
  }
});

test('high levels of zstd never reach the package, whose zstd can corrupt data at them', async (t) => {
  const ofPackage = t.mock.method(createRequire(import.meta.url)('@mongodb-js/zstd/bindings.js'), 'compress');
  const bytes = Buffer.from(Array.from({ length: 20_000 }, (_, at) => at * at).join());
  for (const level of [3, 10, 11, 19, 22]) {
    const compressed = await compressInPool(compressionCodec.zstd, bytes, level)!;
    assert.ok(bytes.equals(zstdDecompress(compressed, bytes.length)));
    if (level > 10) assert.equal(zstdContentSize(compressed), bytes.length);
  }
  assert.deepEqual(
    ofPackage.mock.calls.map((call: { arguments: unknown[] }) => call.arguments[1]),
    [3, 10],
  );
});
