import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readBatches } from '#engine/log/compaction/batch-reader.ts';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import { batchBaseOffset, sealBatch } from '#engine/protocol/records/batch-view.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

/** A batch with a valid checksum, whatever its offsets. */
function batchAt(baseOffset: number, lastOffsetDelta = 0): Uint8Array {
  const batch = Buffer.from(testBatch({ baseOffset }));
  batch.writeInt32BE(lastOffsetDelta, batchLayout.lastOffsetDelta);
  sealBatch(batch, 0, checksum);
  return batch;
}

/** Reads a segment for the offsets 10 to 19, and returns the base offsets of its batches. */
async function offsetsIn(...batches: Uint8Array[]): Promise<number[]> {
  const segment = Buffer.concat(batches);
  const disk = new SimulatedDisk({ files: { segment } });
  const context = { disk, checksum, compression, applyThrottle: () => undefined, readBytes: 1000 };
  const bounds = { baseOffset: 10, endOffset: 20, sizeBytes: segment.length };
  const offsets: number[] = [];
  await readBatches(context, disk.file('segment'), bounds, (bytes, at) => offsets.push(batchBaseOffset(bytes, at)) > 0);
  return offsets;
}

test('the cleaner reads batches with gaps between them, up to both ends of the segment', async () => {
  assert.deepEqual(await offsetsIn(batchAt(10), batchAt(11, 2), batchAt(19)), [10, 11, 19]);
});

test('the cleaner stops at a batch whose offsets go backwards or leave the segment', async () => {
  const invalid = [[batchAt(12, -1)], [batchAt(9)], [batchAt(10, 2), batchAt(12)], [batchAt(19, 1)]];
  for (const [index, batches] of invalid.entries())
    await assert.rejects(offsetsIn(...batches), { reason: 'corrupt' }, `case ${index}`);
});
