/** Opening and reading a partition must yield records or a typed failure, whatever its files contain. */
import assert from 'node:assert/strict';
import { DiskError } from '#engine/base/disk.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { LogError } from '#engine/log/common/log-error.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import type { OffsetAndTimestamp } from '#engine/log/read/offset-lookup.ts';
import { oldRecords } from '../../support/samples/old-batches.ts';
import { pick } from '../../support/samples/seeded-random.ts';
import { appendTo, logFixture, openTestLog, readFrom, testMarker } from '../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../support/worlds/simulated-disk.ts';
import { damage } from '../support/damage.ts';
import type { FuzzTarget } from '../support/target.ts';

const config = { segmentBytes: 700, indexIntervalBytes: 100 };
type Files = Readonly<Record<string, Uint8Array>>;

/** Creates every file of a transactional partition: all three indexes, snapshots, leader epochs and metadata. */
async function sampleFiles(isClosed: boolean): Promise<Files> {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config });
  for (let i = 0; i < 12; i++) {
    const producer = { producerId: BigInt(i % 3), producerEpoch: 0, baseSequence: Math.floor(i / 3) };
    const at = { timestampMs: 1_000_000 + i, partitionLeaderEpoch: i >> 2 };
    await appendTo(log, { ...producer, isTransactional: true, ...at });
  }
  for (let i = 0; i < 2; i++) {
    const options = { baseOffset: log.nextOffset, producerId: BigInt(i), producerEpoch: 0, partitionLeaderEpoch: 3 };
    const marker = testMarker('abort', 0, options);
    log.stage(marker, 0, marker.length);
    await completed((done) => log.submit(done));
  }
  await completed((done) => log.flush(done));
  if (isClosed) await completed((done) => log.close(done));
  return disk.contents();
}

/** Writes the same records in the legacy message formats, both singly and in wrapper messages. */
async function oldSampleFiles(): Promise<Files> {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture(), { config });
  for (const batch of [...(await oldRecords(0, 0, 12)), ...(await oldRecords(1, 12, 24))]) {
    log.stage(batch, 0, batch.length);
    await completed((done) => log.submit(done));
  }
  await completed((done) => log.close(done));
  return disk.contents();
}

async function use(log: PartitionLog): Promise<void> {
  let offset = log.logStartOffset;
  let reads = 0;
  while (offset < log.logEndOffset) {
    assert.ok(++reads < 200, 'reading goes on without end');
    const response = await readFrom(log, offset, 500);
    if (response === 'out-of-range' || response.bytes.length === 0) break;
    assert.ok(response.nextOffset > offset);
    offset = response.nextOffset;
  }
  for (const timestampMs of [0, 1_000_005, -3]) {
    await promised<OffsetAndTimestamp>((done) => log.lookup.offsetFor(timestampMs, done));
  }
  await promised<AbortedTransaction[]>((done) =>
    log.lookup.abortedTransactions(log.logStartOffset, log.logEndOffset, done),
  );
  await appendTo(log, { partitionLeaderEpoch: Math.max(0, log.epochs.latest) });
  if (log.logEndOffset - log.logStartOffset > 2) await completed((done) => log.truncateTo(log.logEndOffset - 2, done));
  await completed((done) => log.close(done));
}

let samples: Promise<readonly Files[]> | undefined;

export const logFilesTarget: FuzzTarget = {
  name: 'log-files',
  weight: 6,
  casesPerRound: 1000,
  begin: async () => {
    samples ??= Promise.all([sampleFiles(true), sampleFiles(false), oldSampleFiles()]);
    const all = await samples;
    return {
      run: async (random) => {
        const damaged: Record<string, Uint8Array> = { ...pick(random, all) };
        const names = Object.keys(damaged);
        for (let i = 1 + random.below(2); i > 0; i--) {
          const name = pick(random, names);
          if (random.oneIn(20)) delete damaged[name];
          else damaged[name] = damage(damaged[name] ?? new Uint8Array(0), random);
        }
        const choices = { config, cleanShutdown: random.oneIn(2), recoveryPoint: random.below(15) };
        try {
          const log = await openTestLog(new SimulatedDisk({ files: damaged }), logFixture(), choices);
          await use(log);
          return { decoded: true };
        } catch (error) {
          if (error instanceof LogError || error instanceof DiskError) return { decoded: false };
          throw error;
        }
      },
    };
  },
};
