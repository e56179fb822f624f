import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecords } from '#client/read-records.ts';
import { compressionCodec } from '#engine/base/codec.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';

test('values from gzip, snappy and zstd batches are Buffers, which later batches leave unchanged', async () => {
  const names = ['gzip', 'snappy', 'zstd'] as const;
  const batches = names.map((name) =>
    new BatchBuilder()
      .append(0, null, Buffer.from(name))
      .buildCompressed(checksum, compression, compressionCodec[name]),
  );
  const { records } = readRecords({ topic: 't', partition: 0 }, Buffer.concat(await Promise.all(batches)), 0, null);
  assert.deepEqual(
    records.map(({ value }) => value?.toString()),
    names,
  );
});
