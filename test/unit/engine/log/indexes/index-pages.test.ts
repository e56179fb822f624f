import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { pageEntries } from '#engine/log/indexes/index-pages.ts';
import type { LogData } from '#engine/log/lifecycle/log-transfer.ts';
import { resumeLog } from '#engine/log/open-log.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { OffsetAndTimestamp } from '#engine/log/read/offset-lookup.ts';
import type { SealedSegment } from '#engine/log/retention/sealed-segments.ts';
import { LoadedIndexes } from '#engine/log/segments/loaded-indexes.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { logFixture, openTestLog, readFrom, testBatch, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const batchBytes = testBatch().length;
const segmentBatches = 6000;
const config = { ...defaultLogConfig, indexIntervalBytes: 0, segmentBytes: segmentBatches * batchBytes };
const firstIndex = 'topic-0/00000000000000000000.index';
const timeOf = (offset: number): number => 1_000_000 + offset;

function fixtureWith(maxBytes: number) {
  const fixture = logFixture();
  return { ...fixture, environment: { ...fixture.environment, loadedIndexes: new LoadedIndexes(maxBytes) } };
}

async function append(log: PartitionLog, count: number): Promise<void> {
  for (let left = count - 1; left >= 0; left--) {
    const batch = testBatch({
      partitionLeaderEpoch: 0,
      baseOffset: log.nextOffset,
      timestampMs: timeOf(log.nextOffset),
    });
    log.stage(batch, 0, batch.length);
    if (left % 200 === 0) await completed((done) => log.submit(done));
  }
}

async function assertFinds(log: PartitionLog, offset: number): Promise<void> {
  const read = await readFrom(log, offset, batchBytes);
  assert.equal(read !== 'out-of-range' && read.nextOffset, offset + 1);
  assert.equal(
    (await promised<OffsetAndTimestamp>((done) => log.lookup.offsetFor(timeOf(offset), done))).offset,
    offset,
  );
}

async function close(log: PartitionLog): Promise<void> {
  await completed((done) => log.flushForClose(done));
  await completed((done) => log.close(done));
}

/** Every batch but the first of a segment has an entry. */
function expectedIndex(batches: number): Uint8Array {
  const view = new DataView(new ArrayBuffer(8 * Math.max(0, batches - 1)));
  for (let batch = 1; batch < batches; batch++) {
    view.setInt32(8 * batch - 8, batch);
    view.setInt32(8 * batch - 4, batch * batchBytes);
  }
  return new Uint8Array(view.buffer);
}

test("an active segment's indexes stay within the budget, even after a recovery or a restart", async () => {
  const maxBytes = 64 * 1024;
  const disk = new SimulatedDisk();
  for (const cleanShutdown of [true, false, true]) {
    const fixture = fixtureWith(maxBytes);
    const log = await openTestLog(disk, fixture, { config: { indexIntervalBytes: 0 }, cleanShutdown });
    await append(log, 12_000 - log.logEndOffset);
    assert.ok(disk.contents()[firstIndex].length >= 8 * (12_000 - pageEntries), 'the entries are in the file');
    for (let offset = 1; offset < 12_000; offset += 500) await assertFinds(log, offset);
    const { bytes } = fixture.environment.loadedIndexes;
    assert.ok(bytes > 0 && bytes <= maxBytes, `${bytes} bytes`);
    await close(log);
    assert.equal(fixture.environment.loadedIndexes.bytes, 0);
  }
});

test('when sealed indexes exceed the budget, each lookup reads one page', async () => {
  let reads: string[] = [];
  const fault = ({ kind, path }: { kind: string; path: string }): null => {
    if (kind.startsWith('read')) reads.push(`${kind} ${path.split('.')[1]}`);
    return null;
  };
  const log = await openTestLog(new SimulatedDisk({ fault }), fixtureWith(108_000), { config });
  await append(log, 3 * segmentBatches + 1);
  for (let step = 0; step < 15; step++) {
    reads = [];
    await readFrom(log, (step % 3) * segmentBatches + Math.floor(step / 3) * pageEntries + 900, batchBytes);
    assert.deepEqual(reads, ['read index', 'read log', 'read log']);
  }
});

test('a corrupt index page causes no wrong lookup, and is not uploaded', async () => {
  const [disk, fixture] = [new SimulatedDisk(), fixtureWith(0)];
  const log = await openTestLog(disk, fixture, { config });
  await append(log, segmentBatches + 1);
  log.setHighWatermark(log.logEndOffset);
  await completed((done) => disk.write(disk.file(firstIndex), 8 * 1499 + 7, [Uint8Array.of(1)], done));
  await assertFinds(log, 1500);
  assert.equal(fixture.logger.lines.filter(({ message }) => message.startsWith('an index page')).length, 1);
  const describe = () => promised<SealedSegment | null>((done) => log.retention.sealedSegments().next(0, done));
  await assert.rejects(describe(), /will be rebuilt/);
  assert.deepEqual((await describe())?.offsetIndex, expectedIndex(segmentBatches));
});

test('paged indexes stay exact through truncations, handoffs, restarts and power failures', async (t) => {
  for (const seed of freshSeeds(4)) {
    t.diagnostic(`seed ${seed}`);
    const random = new SeededRandom(seed);
    const fixture = fixtureWith([0, 60_000, 1e9][seed % 3]);
    let disk = new SimulatedDisk();
    let log = await openTestLog(disk, fixture, { config });
    for (let step = 0; step < 12; step++) {
      await append(log, 1 + random.below(4000));
      if (random.oneIn(2)) {
        const anywhere = Math.max(0, log.logEndOffset - random.below(3000));
        const atPageEdge = anywhere - ((anywhere % segmentBatches) % pageEntries) + random.below(3);
        await completed((done) => log.truncateTo(Math.max(1, random.oneIn(2) ? anywhere : atPageEdge), done));
      }
      const { logEndOffset } = log;
      if (random.oneIn(3)) {
        let data!: LogData;
        await completed((done) => (data = structuredClone(log.lifecycle.export(done))));
        log = resumeLog({ disk, ...fixture, topic: 'topic', partition: 0, topicId: testTopicId, config }, data);
      }
      if (random.oneIn(3)) {
        await close(log);
        disk = disk.crash({ survives: () => false });
        const indexes = Object.entries(disk.contents()).filter(([name]) => name.endsWith('.index'));
        assert.ok(indexes.length > 0);
        for (const [name, bytes] of indexes) {
          const batches = Math.min(segmentBatches, logEndOffset - Number(name.slice(-26, -6)));
          assert.equal(Buffer.compare(bytes, expectedIndex(batches)), 0, name);
        }
        log = await openTestLog(disk, fixture, {
          config,
          cleanShutdown: random.oneIn(2),
          recoveryPoint: log.recoveryPoint,
        });
      }
      assert.equal(log.logEndOffset, logEndOffset);
      for (let lookup = 0; lookup < 10; lookup++) await assertFinds(log, random.below(logEndOffset));
    }
    assert.deepEqual(fixture.logger.lines, []);
  }
});

test('the byte count between two offsets is not underestimated when index pages are evicted', async () => {
  const log = await openTestLog(new SimulatedDisk(), fixtureWith(1), { config });
  await append(log, 5000);
  for (let from = 51; from < 4000; from += 500) {
    const batches = log.reader.bytesBetween(from, from + 900) / batchBytes;
    assert.ok(batches >= 900 && batches <= 900 + 2 * pageEntries, `${batches} batches from ${from}`);
  }
});
