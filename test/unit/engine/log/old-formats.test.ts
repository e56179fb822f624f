/** Logs with magic 0 and 1 batches can be opened, read unchanged, searched, truncated and compacted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { OffsetAndTimestamp } from '#engine/log/read/offset-lookup.ts';
import { batchCodec, batchMagic } from '#engine/protocol/records/batch-view.ts';
import { storedLastOffset } from '#engine/protocol/records/old-batches.ts';
import { compression } from '#native/compression.ts';
import { oldRecordAt, oldRecords } from '../../../support/samples/old-batches.ts';
import { cleanTestLog, jobsOver } from '../../../support/worlds/cleaning-jobs.ts';
import { batchesOf, recordsIn } from '../../../support/worlds/compaction-model.ts';
import { appendTo, logFixture, openTestLog, readFrom, testBatch } from '../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

const config = { segmentBytes: 1500, indexIntervalBytes: 100 };
const logName = (offset: number) => `topic-0/${String(offset).padStart(20, '0')}.log`;

async function oldFiles(magic: 0 | 1) {
  const batches = [...(await oldRecords(magic, 0, 50)), ...(await oldRecords(magic, 50, 100))];
  const isFirst = (batch: Uint8Array) => storedLastOffset(batch, 0) < 50;
  const files = {
    [logName(0)]: Uint8Array.from(Buffer.concat(batches.filter(isFirst))),
    [logName(50)]: Uint8Array.from(Buffer.concat(batches.filter((batch) => !isFirst(batch)))),
    [logName(100)]: testBatch({ baseOffset: 100, count: 5, partitionLeaderEpoch: 2, timestampMs: 1_000_100 }),
  };
  return { files, batches: [...batches, files[logName(100)]!] };
}

for (const magic of [0, 1] as const) {
  test(`a log of magic ${magic} is byte-identical after clean and unclean shutdowns`, async () => {
    const { files, batches } = await oldFiles(magic);
    for (const cleanShutdown of [true, false]) {
      const disk = new SimulatedDisk({ files });
      const log = await openTestLog(disk, logFixture(compression), { config, cleanShutdown });
      assert.deepEqual([log.logStartOffset, log.logEndOffset], [0, 105]);
      for (const maxBytes of [1, 70, 400, 100_000]) {
        const found: Uint8Array[] = [];
        for (let offset = 0; offset < 105; ) {
          const read = await readFrom(log, offset, maxBytes);
          assert.ok(read !== 'out-of-range' && read.nextOffset > offset);
          found.push(read.bytes.slice());
          offset = read.nextOffset;
        }
        assert.deepEqual(Buffer.concat(found), Buffer.concat(batches), `reads of ${maxBytes} bytes`);
      }
      assert.equal(log.epochs.latest, 2);
      assert.equal(await appendTo(log, { partitionLeaderEpoch: 3 }), 105);
      await completed((done) => log.close(done));
    }
  });

  test(`a log of magic ${magic} supports lookups by offset, and by timestamp if it has any`, async () => {
    const { files, batches } = await oldFiles(magic);
    const log = await openTestLog(new SimulatedDisk({ files }), logFixture(compression), {
      config,
      cleanShutdown: false,
    });
    for (let offset = 0; offset < 100; offset++) {
      const read = await readFrom(log, offset, 1);
      assert.ok(read !== 'out-of-range');
      const wanted = batches.find((batch) => storedLastOffset(batch, 0) >= offset)!;
      assert.deepEqual(Buffer.from(read.bytes), Buffer.from(wanted), `offset ${offset}`);
      const at = await promised<OffsetAndTimestamp>((done) => log.lookup.offsetFor(1_000_000 + offset, done));
      assert.equal(at.offset, magic === 0 ? 100 : offset);
    }
  });

  test(`a log of magic ${magic} can be truncated at each offset, and continues there`, async () => {
    const { files, batches } = await oldFiles(magic);
    for (let offset = 1; offset < 100; offset += 3) {
      const disk = new SimulatedDisk({ files });
      const log = await openTestLog(disk, logFixture(compression), { config, cleanShutdown: false });
      await completed((done) => log.truncateTo(offset, done));
      const kept = batches.filter((batch) => storedLastOffset(batch, 0) < offset);
      assert.equal(log.logEndOffset, storedLastOffset(kept.at(-1)!, 0) + 1, `truncated at ${offset}`);
      await completed((done) => log.close(done));
    }
  });

  test(`compaction rewrites magic ${magic} as magic 2 with the same codec`, async () => {
    const { files } = await oldFiles(magic);
    const disk = new SimulatedDisk({ files });
    const fixture = logFixture(compression);
    const log = await openTestLog(disk, fixture, {
      config: { ...config, segmentBytes: 10_000, cleanupCompact: true, minCleanableDirtyRatio: 0 },
      cleanShutdown: false,
    });
    const report = await cleanTestLog(log, jobsOver(disk), fixture.clock.nowMs);
    assert.equal(report.status, 'cleaned', report.detail);
    const cleaned = (await batchesOf(log)).slice(0, -1);
    assert.ok(cleaned.every((batch) => batchMagic(batch, 0) === 2));
    assert.deepEqual([...new Set(cleaned.map((batch) => batchCodec(batch, 0)))].sort(), [0, 1, 2, 3]);
    const newest = Array.from({ length: 10 }, (_, index) => oldRecordAt(90 + index));
    const expected = newest.map((record) => (magic === 0 ? { ...record, timestampMs: -1 } : record));
    assert.deepEqual(recordsIn(cleaned), expected);
    assert.equal(log.logEndOffset, 105);
  });
}
