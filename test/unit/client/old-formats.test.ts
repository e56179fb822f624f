import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecords } from '#client/read-records.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { oldBatch, oldRecordAt, oldRecords } from '../../support/samples/old-batches.ts';

const from = { topic: 'old', partition: 0 };

test('the client reads message formats 0 and 1, even from the middle of a compressed batch', async () => {
  const stored = Buffer.concat([...(await oldRecords(0, 0, 7)), ...(await oldRecords(1, 7, 17))]);
  const { records, nextOffset } = readRecords(from, stored, 2, []);
  const text = (bytes: Uint8Array | null) => Buffer.from(bytes!).toString();
  assert.deepEqual(
    records.map(({ offset, timestampMs, key, value }) => ({ offset, timestampMs, key: text(key), value: text(value) })),
    Array.from({ length: 15 }, (_, index) => ({ ...oldRecordAt(index + 2), ...(index < 5 && { timestampMs: -1 }) })),
  );
  assert.equal(nextOffset, 17);
});

test('an old batch with a wrong checksum, or that cannot be decompressed, is corrupt', () => {
  const gzip = 1;
  for (const stored of [oldBatch(1, oldRecordAt(0)).with(-1, 0), oldBatch(1, oldRecordAt(0), gzip)])
    assert.throws(() => readRecords(from, stored, 0, null), { code: errorCode.CORRUPT_MESSAGE });
});
