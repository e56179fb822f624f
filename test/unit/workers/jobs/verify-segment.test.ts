import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { noTransactions } from '#engine/log/scrub/verification.ts';
import { blockBytes } from '#engine/log/segments/segment-window.ts';
import verifySegmentJob from '#workers/jobs/verify-segment.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';

const batchOf = (valueBytes: number) => testBatch({ valueBytes, partitionLeaderEpoch: 0 });
/** Only its last byte, which is zero, lies in the second block. */
const batch = batchOf(4000 + blockBytes + 1 - batchOf(4000).length);

/** The corrupt ranges of a segment with that batch, if the first `errorCount` reads of its second block fail. */
async function corruptAfter(t: TestContext, errorCount: number) {
  const root = tempDirFor(t);
  fs.writeFileSync(join(root, `${'0'.repeat(20)}.log`), batch);
  const { readSync } = fs;
  let left = errorCount;
  const mocked = t.mock.method(
    fs,
    'readSync',
    (file: number, into: Uint8Array, at: number, length: number, position: number) => {
      if (position + length > blockBytes && left-- > 0) throw Object.assign(new Error('EIO'), { code: 'EIO' });
      return readSync(file, into, at, length, position);
    },
  );
  syncBuiltinESMExports();
  const offsets = { baseOffset: 0, nextOffset: 1, logStartOffset: 0, cleanedOffset: 0, requiredEndOffset: 1 };
  const segment = {
    ...offsets,
    root,
    directory: '.',
    sizeBytes: batch.length,
    epochs: [],
    isFlushed: false,
    isCompacted: false,
  };
  try {
    const request = { segment, transactions: noTransactions(), bytesPerSecond: 0, usesPageCache: true };
    return (await verifySegmentJob(request)).corrupt;
  } finally {
    mocked.mock.restore();
    syncBuiltinESMExports();
  }
}

test('a batch is corrupt if only its last byte, which is zero, lies in an unreadable block', async (t) => {
  assert.deepEqual([batch.length, batch.at(-1)], [blockBytes + 1, 0]);
  assert.deepEqual(await corruptAfter(t, Number.POSITIVE_INFINITY), [
    { fromBytes: 0, toBytes: batch.length, firstOffset: 0, nextOffset: 1 },
  ]);
});

test('two brief read errors in a row are no bad sector', async (t) => {
  assert.deepEqual(await corruptAfter(t, 2), []);
});
