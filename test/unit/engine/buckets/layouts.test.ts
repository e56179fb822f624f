import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import type { SegmentStore } from '#engine/base/segment-store.ts';
import { AivenLayout } from '#engine/buckets/aiven/aiven-layout.ts';
import { decodeChunkSizes, encodeChunkSizes } from '#engine/buckets/aiven/chunk-sizes.ts';
import { KeyRing } from '#engine/buckets/aiven/key-ring.ts';
import { borrowedMetadata, decodeCustomMetadata } from '#engine/buckets/custom-metadata.ts';
import { LocalLayout } from '#engine/buckets/local-layout.ts';
import { bytesOf, idOf, sampleSegment } from '../../../support/samples/tiered-segments.ts';
import { MemoryBucket } from '../../../support/worlds/memory-bucket.ts';
import { inPieces, keysIn } from '../../../support/worlds/store-contract.ts';

const pair = generateKeyPairSync('rsa', { modulusLength: 2048 });
const keys = new KeyRing('k1', new Map([['k1', pair]]));
const chunkBytes = 1000;
const all = { startBytes: 0 };
const layouts: Record<string, (bucket: MemoryBucket) => SegmentStore> = {
  local: (bucket) => new LocalLayout(bucket),
  plain: (bucket) => new AivenLayout(bucket, { prefix: 'tier/', chunkBytes }),
  compressed: (bucket) => new AivenLayout(bucket, { prefix: 'tier-', chunkBytes, compression: true }),
  encrypted: (bucket) => new AivenLayout(bucket, { chunkBytes, keys }),
  both: (bucket) => new AivenLayout(bucket, { chunkBytes, keys, compression: true }),
};

for (const [name, open] of Object.entries(layouts)) {
  test(`${name}: every range and index round-trips, and deletion removes all objects`, async () => {
    const bucket = new MemoryBucket();
    bucket.pieceBytes = 333;
    const store = open(bucket);
    for (const sizeBytes of [0, 1, 999, 1000, 1001, 5000, 5432]) {
      const { segment, content } = sampleSegment(`${sizeBytes}`, sizeBytes);
      if (sizeBytes % 2 === 1) Object.assign(content, { transaction: null, offset: Buffer.alloc(0) });
      await store.copy(segment, { ...content, log: inPieces(content.log, 777) });
      const edges = [0, 1, 999, 1000, 1001, 3500, 5000, 5432, 9999];
      for (const startBytes of edges) {
        for (const endBytes of [...edges.filter((edge) => edge >= startBytes), undefined]) {
          const read = await bytesOf(store.fetch(segment, { startBytes, endBytes }));
          assert.deepEqual(read, content.log.subarray(startBytes, endBytes));
        }
      }
      for (const kind of ['offset', 'time', 'producerSnapshot', 'leaderEpoch', 'transaction'] as const) {
        const index = await store.fetchIndex(segment, kind);
        assert.deepEqual(index && Buffer.from(index), content[kind]);
      }
      const listed = await Array.fromAsync(store.list(segment));
      assert.deepEqual(
        listed.map(({ key }) => key),
        await keysIn(bucket),
      );
      const { topic, topicId, partition, startOffset, segmentId } = segment;
      assert.deepEqual(listed[0].segment, { topic, topicId, partition, startOffset, segmentId });
      const keys = store.keysOf(segment);
      assert.ok(keys.length > 0 && keys.every((key) => bucket.contents.has(key)));
      await store.delete(segment);
      assert.equal(bucket.contents.size, 0);
      await assert.rejects(bytesOf(store.fetch(segment, all)), { reason: 'missing' });
      await assert.rejects(store.fetchIndex(segment, 'transaction'), { reason: 'missing' });
    }
  });

  test(`${name}: a log whose size differs from its metadata is not stored`, async () => {
    const store = open(new MemoryBucket());
    const { segment, content } = sampleSegment('a', 3000);
    for (const sizeBytes of [2999, 3001]) {
      await assert.rejects(store.copy({ ...segment, sizeBytes }, content), { reason: 'damaged' });
      await assert.rejects(bytesOf(store.fetch(segment, all)), { reason: 'missing' });
    }
  });

  test(`${name}: a borrowed segment is read in place, and never deleted`, async () => {
    for (const openSource of [
      layouts.local,
      (bucket: MemoryBucket) => new AivenLayout(bucket, { prefix: 'backup/' }),
    ]) {
      const bucket = new MemoryBucket();
      const [source, store] = [openSource(bucket), open(bucket)];
      const { segment, content } = sampleSegment('a', 3000);
      await source.copy(segment, content);
      const before = await keysIn(bucket);
      const names = { topic: 'restored', topicId: idOf('new'), partition: 0, segmentId: idOf('other') };
      const first = { ...segment, ...names, customMetadata: borrowedMetadata(segment, source.prefix, source.layout) };
      const second = { ...first, customMetadata: borrowedMetadata(first, store.prefix, store.layout) };
      for (const borrowed of [first, second]) {
        await store.delete(borrowed);
        assert.deepEqual(await keysIn(bucket), before);
        assert.ok(store.isBorrowed(borrowed));
        assert.deepEqual(await bytesOf(store.fetch(borrowed, all)), content.log);
        assert.deepEqual(store.keysOf(borrowed), source.keysOf(segment));
      }
    }
  });
}

test('custom metadata locates a segment after the prefix has changed', async () => {
  const bucket = new MemoryBucket();
  const { segment, content } = sampleSegment('a', 3000);
  const old = new AivenLayout(bucket, { prefix: 'old/', customFields: ['OBJECT_PREFIX', 'REMOTE_SIZE'] });
  segment.customMetadata = await old.copy(segment, content);
  const remoteSizeBytes = bucket.contents.values().reduce((sum, { bytes }) => sum + bytes.length, 0);
  assert.deepEqual(decodeCustomMetadata(segment.customMetadata), { prefix: 'old/', remoteSizeBytes });
  const store = new AivenLayout(bucket, { prefix: 'new/' });
  assert.deepEqual(await bytesOf(store.fetch(segment, all)), content.log);
  await assert.rejects(store.delete({ ...segment, customMetadata: segment.customMetadata!.subarray(0, -1) }), {
    reason: 'damaged',
  });
  await store.delete(segment);
  assert.equal(bucket.contents.size, 0);
});

test('a modified or truncated object of an encrypted segment never yields wrong bytes', async () => {
  const bucket = new MemoryBucket();
  const { segment, content } = sampleSegment('a', 2500);
  await layouts.both(bucket).copy(segment, content);
  for (const [key, object] of bucket.contents) {
    const good = object.bytes;
    let failedCount = 0;
    for (let at = 0; at < good.length; at += 13) {
      for (object.bytes of [good.with(at, good[at] ^ 4), good.subarray(0, at)]) {
        const store = layouts.both(bucket);
        const [log, time] = await Promise.allSettled([
          bytesOf(store.fetch(segment, all)),
          store.fetchIndex(segment, 'time'),
        ]);
        for (const [result, expected] of [
          [log, content.log],
          [time, content.time],
        ] as const) {
          if (result.status === 'fulfilled') assert.deepEqual(result.value, expected, `${key} at ${at}`);
          else assert.match(result.reason.reason, /^(damaged|refused)$/);
          if (result.status === 'rejected') failedCount++;
        }
      }
    }
    assert.ok(failedCount > 10, key);
    object.bytes = good;
  }
});

test('an old key pair still decrypts, and the error names a missing key pair', async () => {
  const bucket = new MemoryBucket();
  const { segment, content } = sampleSegment('a', 2500);
  await layouts.encrypted(bucket).copy(segment, content);
  const other = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const read = (ring: KeyRing | null) => bytesOf(new AivenLayout(bucket, { keys: ring }).fetch(segment, all));
  assert.deepEqual(
    await read(
      new KeyRing(
        'k2',
        new Map([
          ['k1', pair],
          ['k2', other],
        ]),
      ),
    ),
    content.log,
  );
  await assert.rejects(read(new KeyRing('k2', new Map([['k2', other]]))), /needs the key pair "k1"/);
  await assert.rejects(read(new KeyRing('k1', new Map([['k1', other]]))), /is not the one that encrypted/);
  await assert.rejects(read(null), /is encrypted, and no key pair is configured/);
});

test('heuristic compression compresses a segment only if its first batch is uncompressed', async () => {
  for (const codec of [0, 3]) {
    const bucket = new MemoryBucket();
    const store = new AivenLayout(bucket, { chunkBytes, compression: 'heuristic' });
    const { segment, content } = sampleSegment('a', 9000);
    content.log[16] = 2;
    content.log[22] = 0x10 + codec;
    await store.copy(segment, content);
    assert.equal(bucket.contents.get(store.keysOf(segment)[0])!.bytes.length < 9000, codec === 0);
    assert.deepEqual(await bytesOf(store.fetch(segment, all)), content.log);
  }
});

test('a second read of a segment costs one request', async () => {
  const bucket = new MemoryBucket();
  const store = layouts.both(bucket);
  const { segment, content } = sampleSegment('a', 9000);
  await store.copy(segment, content);
  await bytesOf(store.fetch(segment, all));
  await bytesOf(store.fetch(segment, { startBytes: 2500 }));
  assert.equal(bucket.counts.get, 3);
});

test('chunk sizes of every width round-trip', () => {
  for (const spread of [0, 255, 256, 65_535, 65_536, 2 ** 24 - 1, 2 ** 24]) {
    const sizes = [70 + spread, 70, 3];
    assert.deepEqual(decodeChunkSizes(encodeChunkSizes(sizes)), sizes);
  }
});
