/** No checksum covers a batch's base offset, and a truncation finds its place by these offsets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DiskFile, Done } from '#engine/base/disk.ts';
import { completed } from '#engine/base/promised.ts';
import type { LogFailure } from '#engine/log/log-error.ts';
import { type ForwardedOperation, ForwardingDisk } from '../../../support/worlds/forwarding-disk.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

class MisreadingDisk extends ForwardingDisk {
  /** The bit of the segment that its next read flips. */
  bit: number | null = null;

  protected override forward(_operation: ForwardedOperation, run: () => void): void {
    run();
  }

  override read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    this.inner.read(file, positionBytes, into, recent, (error, read) => {
      if (this.bit !== null && file.path.endsWith('.log')) {
        into[(this.bit >> 3) - positionBytes]! ^= 1 << (this.bit & 7);
        this.bit = null;
      }
      done(error, read);
    });
  }
}

const batches = 5;
const count = 4;
const batchBytes = testBatch({ count }).length;
/** The base offset, the length and the last offset's delta. */
const placingBytes = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 23, 24, 25, 26];

async function cutWithFlip(bit: number, offset: number) {
  const inner = new SimulatedDisk();
  const disk = new MisreadingDisk(inner);
  const log = await openTestLog(disk, logFixture());
  for (let batch = 0; batch < batches; batch++) await appendTo(log, { count });
  await completed((done) => log.flush(done));
  disk.bit = bit;
  const error = await new Promise<LogFailure | null>((resolve) => log.truncateTo(offset, resolve));
  const [, segment] = Object.entries(inner.contents()).find(([name]) => name.endsWith('.log'))!;
  return { error, endOffset: log.logEndOffset, left: segment.length / batchBytes };
}

test('a truncation that misreads a bit cuts at the right place, or fails and cuts nothing', async () => {
  const kept = 3;
  let refusals = 0;
  for (let batch = 0; batch < batches; batch++) {
    for (const byte of placingBytes) {
      for (let bit = 0; bit < 8; bit++) {
        const { error, endOffset, left } = await cutWithFlip((batch * batchBytes + byte) * 8 + bit, kept * count);
        const where = `batch ${batch}, byte ${byte}, bit ${bit}`;
        const expected = error === null ? kept : batches;
        assert.deepEqual([endOffset, left], [expected * count, expected], where);
        if (error === null) continue;
        refusals++;
        assert.match(error.message, /\.log at \d+/, where);
        assert.ok(batch <= kept, `damage behind the cut does not matter: ${where}`);
      }
    }
  }
  assert.ok(refusals > 0);
});
