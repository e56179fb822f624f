/** A log is copied in two passes without deleting anything, and compaction merges its segments in between. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { batchBaseOffset } from '#engine/protocol/records/batch-view.ts';
import { writeInt64 } from '#engine/protocol/records/big-endian.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { withManifest } from '../../../../support/samples/manifests.ts';
import { cleanTestLog, jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import {
  appendTo,
  logFixture,
  openTestLog,
  readFrom,
  type TestLogOptions,
} from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

type Files = Record<string, Uint8Array>;

const config = { cleanupCompact: true, cleanupDelete: false, segmentMs: 5 };
const recordCount = 9;
const segmentPath = (baseOffset: number) => `topic-0/${String(baseOffset).padStart(20, '0')}.log`;
const copyOf = (disk: SimulatedDisk): Files => structuredClone({ ...disk.contents() });

/** Each record has a segment of its own. The first pass has four of them. */
async function copiedInTwoPasses(keyOf: (offset: number) => string, indexIntervalBytes = 4096) {
  const [disk, fixture] = [new SimulatedDisk(), logFixture()];
  const log = await openTestLog(disk, fixture, { config: { ...config, indexIntervalBytes } });
  let firstPass: Files = {};
  for (let baseOffset = 0; baseOffset < recordCount; baseOffset++) {
    const batch = new BatchBuilder({ baseOffset, partitionLeaderEpoch: 0 })
      .append(1000 + 10 * baseOffset, Buffer.from(keyOf(baseOffset)), Buffer.from('value'))
      .build(checksum);
    log.stage(batch, 0, batch.length);
    await completed((done) => log.submit(done));
    if (baseOffset === 3) firstPass = copyOf(disk);
  }
  await cleanTestLog(log, jobsOver(disk), fixture.clock.wallMs());
  assert.equal(log.segmentCount, 2);
  const offsets = await offsetsFrom(log, 0);
  await completed((done) => log.close(done));
  return { files: { ...firstPass, ...copyOf(disk) }, offsets };
}

async function offsetsFrom(log: PartitionLog, firstOffset: number): Promise<number[]> {
  const offsets: number[] = [];
  for (let offset = firstOffset; offset < log.logEndOffset; ) {
    const read = await readFrom(log, offset);
    assert.ok(read !== 'out-of-range' && read.nextOffset > offset);
    offsets.push(...splitBatches(read.bytes).map((batch) => batchBaseOffset(batch, 0)));
    offset = read.nextOffset;
  }
  return offsets;
}

async function open(files: Files, options: TestLogOptions = {}) {
  const disk = new SimulatedDisk({ files });
  const log = await openTestLog(disk, logFixture(), { config, highWatermark: recordCount, ...options });
  const strays = Object.keys(disk.contents()).filter((path) => path.includes('-stray/') && path.endsWith('.log'));
  return { log, strayOffsets: strays.map((path) => Number(path.slice(-24, -4))).sort() };
}

const keys = { 'every record': String, 'only its last record': () => 'key' };

for (const [kept, keyOf] of Object.entries(keys)) {
  test(`segments that were merged into one with ${kept} are set aside, also after a crash`, async () => {
    for (const indexIntervalBytes of [0, 4096]) {
      const { files, offsets } = await copiedInTwoPasses(keyOf, indexIntervalBytes);
      for (const cleanShutdown of [true, false]) {
        const { log, strayOffsets } = await open(structuredClone(files), { cleanShutdown });
        assert.deepEqual(strayOffsets, [1, 2, 3]);
        for (let from = 0; from < recordCount; from++) {
          const expected = offsets.filter((offset) => offset >= from);
          assert.deepEqual(await offsetsFrom(log, from), expected);
        }
      }
    }
  });
}

test('a reader that has passed overlapping segments continues after them', async () => {
  const { files, offsets } = await copiedInTwoPasses(String);
  // The manifest hides the overlap, because it has the size of the merged segment and the end of the old one.
  const first = { baseOffset: 0, endOffset: 1, sizeBytes: files[segmentPath(0)].length, abortCount: 0 };
  const unmerged = { startOffset: 0, segments: [first], contiguousOffset: 8 };
  const { log, strayOffsets } = await open(withManifest(files, { layout: unmerged }), { wasOpen: true });
  assert.deepEqual([await offsetsFrom(log, 0), strayOffsets], [offsets, []]);
});

test('a corrupt base offset sets no segment aside', async () => {
  const { files } = await copiedInTwoPasses(String);
  // The segment at offset 1 then seems to end where the last one begins.
  files[segmentPath(0)] = splitBatches(files[segmentPath(0)])[0];
  writeInt64(files[segmentPath(1)], 0, recordCount - 2);
  const { log, strayOffsets } = await open(files);
  assert.deepEqual([log.segmentCount, strayOffsets], [5, []]);
});

test('after a crash, an overlap beyond the checkpoints deletes no segment', async () => {
  const { files } = await copiedInTwoPasses(String);
  const { log, strayOffsets } = await open(files, { cleanShutdown: false, highWatermark: 1 });
  assert.deepEqual([log.logEndOffset, strayOffsets], [recordCount, [1, 2, 3]]);
});

test('a corrupt base offset in a merged segment displaces only the segments that it certainly covers', async () => {
  const { files } = await copiedInTwoPasses(String);
  // Only the first three records were merged, so the segment at offset 3 has the only copy of its record.
  const batches = splitBatches(files[segmentPath(0)]).slice(0, 3);
  writeInt64(batches[2], 0, 2 + 16);
  files[segmentPath(0)] = Buffer.concat(batches);
  assert.deepEqual((await open(files)).strayOffsets, [1, 2]);
});

test('a merged segment needs no index if it overlaps in any case, and ends where another one begins', async () => {
  const { files } = await copiedInTwoPasses(String);
  const batches = splitBatches(files[segmentPath(0)]);
  files[segmentPath(0)] = Buffer.concat([batches[0], batches[1], batches.at(-1)!]);
  delete files[segmentPath(0).replace('.log', '.timeindex')];
  assert.deepEqual((await open(files)).strayOffsets, [1, 2, 3]);
});

test('a merged segment with a corrupt batch displaces no segment, which may have the only intact copy', async () => {
  const { files } = await copiedInTwoPasses(String);
  const batch = splitBatches(files[segmentPath(0)])[3];
  batch[batch.length - 1] ^= 1;
  assert.deepEqual((await open(files)).strayOffsets, []);
});

test('the search for overlaps reads no time index of an intact log', async () => {
  const fixture = logFixture();
  const readPaths = new Set<string>();
  const disk = new SimulatedDisk({
    fault: ({ kind, path }) => {
      if (kind === 'read') readPaths.add(path);
      return null;
    },
  });
  const log = await openTestLog(disk, fixture, { config });
  for (let count = 0; count < 3; count++) await appendTo(log, { timestampMs: 1000 + 10 * count });
  await completed((done) => log.close(done));
  readPaths.clear();
  await openTestLog(disk, fixture, { config, highWatermark: 3 });
  assert.ok(readPaths.has(segmentPath(0)));
  assert.ok(!readPaths.has(segmentPath(0).replace('.log', '.timeindex')));
});
