import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Compression, CompressionError, compressionCodec } from '#engine/base/codec.ts';
import { completed } from '#engine/base/promised.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { cleanTestLog, jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import { batchesOf, recordsIn } from '../../../../support/worlds/compaction-model.ts';
import { logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

/** Each batch gets its own segment. */
const config = { cleanupCompact: true, cleanupDelete: false, segmentBytes: 100, deleteRetentionMs: 1000 };

/** With this, every compressed batch exceeds the cleaner's memory. */
const limited: Compression = {
  ...compression,
  decompress: () => {
    throw new CompressionError('too-large', 'more than the limit');
  },
};

/** Writes records like `key=value`, and cleans the log before and after the delete horizon. Returns what is left. */
async function afterDeleteHorizon(codecs: Compression, ...records: string[]): Promise<string[]> {
  const disk = new SimulatedDisk();
  const fixture = logFixture(compression);
  const { clock } = fixture;
  const log = await openTestLog(disk, fixture, { config });
  const append = async (record: string) => {
    const [key, value] = record.split('=');
    const builder = new BatchBuilder({ baseOffset: log.nextOffset, partitionLeaderEpoch: 0 });
    builder.append(clock.nowMs, Buffer.from(key), value === undefined ? null : Buffer.from(value));
    const codec = value === 'large' ? compressionCodec.gzip : compressionCodec.none;
    const bytes = await builder.buildCompressed(checksum, compression, codec);
    log.stage(bytes, 0, bytes.length);
    await completed((done) => log.submit(done));
  };
  for (const record of records) await append(record);
  for (const elapsedMs of [0, 2 * config.deleteRetentionMs]) {
    clock.advance(elapsedMs);
    // The active segment is never cleaned.
    await append('roll=1');
    assert.equal((await cleanTestLog(log, jobsOver(disk, { compression: codecs }), clock.nowMs)).status, 'cleaned');
  }
  const left = recordsIn(await batchesOf(log)).filter(({ key }) => key !== 'roll');
  return left.map(({ key, value }) => (value === null ? key! : `${key}=${value}`));
}

test('a tombstone outlives its delete horizon behind a batch that is too large to read, and may have its key', async () => {
  assert.deepEqual(await afterDeleteHorizon(limited, 'a=large', 'a'), ['a=large', 'a']);
});

test('a tombstone is purged with its key if the cleaner can read the earlier batches', async () => {
  assert.deepEqual(await afterDeleteHorizon(compression, 'a=large', 'a'), []);
});

test('a tombstone is purged if only a later batch is too large to read', async () => {
  assert.deepEqual(await afterDeleteHorizon(limited, 'a=small', 'a', 'b=large'), ['b=large']);
});
