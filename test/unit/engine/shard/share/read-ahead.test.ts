import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecords } from '#client/read-records.ts';
import { joinedBytes } from '#engine/base/joined-bytes.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { ReadAhead, ReadAheadPool } from '#engine/shard/share/read-ahead.ts';
import type { Page } from '#engine/shard/share/read-page.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { recordsIn } from '../../../../support/clients/messages.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';

const mib = 1024 * 1024;

/** A page with two-record batches at these base offsets. */
function pageOf(from: number, upTo: number, bases: readonly number[]): Page {
  const bytes = joinedBytes(bases.map((baseOffset) => testBatch({ baseOffset, count: 2 })));
  return { from, upTo, bytes, aborted: [], hidesControl: false };
}

test('pages of a compacted log are merged, and a response contains only batches with acquired records', () => {
  const ahead = new ReadAhead(new ReadAheadPool());
  ahead.add(pageOf(0, 12, [2, 4, 10]), 0);
  ahead.add(pageOf(12, 32, [20, 30]), 5);
  assert.deepEqual([ahead.has(4), ahead.has(5), ahead.batches.firstVisible(6)], [false, true, 10]);
  const offsetsFor = (...ranges: readonly (readonly [number, number])[]): number[] => {
    const acquired = ranges.map(([firstOffset, lastOffset]) => ({ firstOffset, lastOffset, deliveryCount: 1 }));
    return recordsIn(ahead.bytesOf(acquired)).map(({ offset }) => offset);
  };
  assert.deepEqual(offsetsFor([5, 15]), [4, 5, 10, 11]);
  assert.deepEqual(offsetsFor([5, 5], [7, 8], [20, 20], [21, 21]), [4, 5, 20, 21]);
  ahead.add(pageOf(32, 50, []), 32);
  assert.deepEqual([ahead.has(49), ahead.batches.firstVisible(32)], [true, Number.POSITIVE_INFINITY]);
});

test('a shard keeps 64 MB of pages, and drops the oldest first', () => {
  const all = new ReadAheadPool();
  const page = pageOf(0, 2, [0]);
  const large = new Uint8Array(8 * mib);
  large.set(page.bytes);
  const aheads = Array.from({ length: 10 }, () => new ReadAhead(all));
  for (const ahead of aheads) ahead.add({ ...page, bytes: large.subarray(0, page.bytes.length) }, 0);
  assert.equal(
    aheads.findIndex((ahead) => ahead.has(0)),
    2,
  );
});

test('reads beyond 32 MB are queued and start in order', () => {
  const all = new ReadAheadPool();
  const begun: number[] = [];
  const begin = (number: number): void => void (all.beginRead(8 * mib, () => begin(number)) && begun.push(number));
  for (let number = 0; number < 7; number++) begin(number);
  assert.deepEqual(begun, [0, 1, 2, 3]);
  all.endRead(8 * mib);
  assert.deepEqual(begun, [0, 1, 2, 3, 4]);
});

test('trimmed batches contain only acquired records, are decompressed once, and expose corruption', async (t) => {
  const random = new SeededRandom(1);
  const read = (bytes: Uint8Array) =>
    readRecords({ topic: 't', partition: 0 }, bytes, 0, null).records.map((record) => ({
      ...record,
      value: [...record.value!],
    }));
  const rangeOf = (firstOffset: number, count: number) => ({
    firstOffset,
    lastOffset: firstOffset + count - 1,
    deliveryCount: 1,
  });
  for (const codec of [0, 1, 2, 3, 4] as const) {
    const batches = [0, 100].map((baseOffset) => {
      const builder = new BatchBuilder({ baseOffset });
      for (let index = 0; index < 100; index++)
        builder.append(
          index,
          null,
          Uint8Array.from({ length: 100 }, () => random.below(256)),
        );
      return builder.buildCompressed(checksum, compression, codec);
    });
    const page = { ...pageOf(0, 200, []), bytes: joinedBytes(await Promise.all(batches)) };
    const all = read(page.bytes);
    const decompress = t.mock.fn(compression.decompress.bind(compression));
    const codecs = { checksum, compression: { ...compression, decompress } };
    const ahead = new ReadAhead(new ReadAheadPool());
    ahead.add(page, 0);
    for (let offset = 0; offset < 200; offset++)
      assert.ok(ahead.trimmedBytesOf([rangeOf(offset, 1)], codecs).length < 200);
    assert.equal(decompress.mock.callCount(), codec === 0 ? 0 : 2);
    for (let round = 0; round < 50; round++) {
      const first = rangeOf(random.below(120), 1 + random.below(20));
      const ranges = [first, rangeOf(first.lastOffset + 1 + random.below(30), 1 + random.below(20))];
      assert.deepEqual(
        read(ahead.trimmedBytesOf(ranges, codecs)),
        ranges.flatMap(({ firstOffset, lastOffset }) => all.slice(firstOffset, lastOffset + 1)),
      );
    }
    page.bytes[100] ^= 1;
    ahead.add(page, 0);
    assert.throws(() => read(ahead.trimmedBytesOf([rangeOf(0, 1)], codecs)), /checksum/);
  }
});
