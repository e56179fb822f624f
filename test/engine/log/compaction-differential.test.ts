/** Compacts the same log with Millrace's and Apache Kafka's cleaners, and compares the results. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { checkpointFileNames } from '#engine/log/files/checkpoints.ts';
import { parsePartitionMetadata } from '#engine/log/files/partition-metadata.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import {
  batchAttributesOf,
  batchBaseOffset,
  batchBaseSequence,
  batchHasDeleteHorizon,
  batchIsControl,
  batchLastOffset,
  batchMagic,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  batchRecordCount,
} from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { compression } from '#native/compression.ts';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { NodeClient } from '../../support/clients/calls.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';
import { parseOffsetCheckpoint } from '../../support/samples/offset-checkpoint.ts';
import { oldRecords } from '../../support/samples/old-batches.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { cleanTestLog, jobsOver } from '../../support/worlds/cleaning-jobs.ts';
import { CompactionModel, recordsIn } from '../../support/worlds/compaction-model.ts';
import { logFixture, type ManualClock, openTestLog, testBatch } from '../../support/worlds/log-fixture.ts';
import { realDisk } from '../../support/worlds/real-disk.ts';

const seed = Number(process.env.MILLRACE_SEED ?? 1);
const segmentBytes = 20_000;
const topicConfig = {
  'cleanup.policy': 'compact',
  'internal.segment.bytes': String(segmentBytes),
  'min.cleanable.dirty.ratio': '0.01',
};
const config = { cleanupCompact: true, cleanupDelete: false, segmentBytes };

function batchesIn(root: string): Uint8Array[] {
  const directory = join(root, 'topic-0');
  const names = readdirSync(directory).filter((name) => name.endsWith('.log'));
  return names.sort().flatMap((name) => splitBatches(Uint8Array.from(readFileSync(join(directory, name)))));
}

/** A batch's contents without its delete horizon, which depends on the time of the cleaning. */
function describe(batch: Uint8Array): object {
  const isPlain = !batchHasDeleteHorizon(batch, 0) && (batchAttributesOf(batch, 0) & 7) === 0;
  return {
    baseOffset: batchBaseOffset(batch, 0),
    lastOffset: batchLastOffset(batch, 0),
    attributes: batchAttributesOf(batch, 0),
    producer: [batchProducerId(batch, 0), batchProducerEpoch(batch, 0), batchBaseSequence(batch, 0)],
    maxTimestampMs: batchMaxTimestamp(batch, 0),
    records: batchIsControl(batch, 0) ? batchRecordCount(batch, 0) : recordsIn([batch]),
    bytes: isPlain ? Buffer.from(batch).toString('hex') : '',
  };
}

function cleanedOffset(root: string): number {
  let found = 0;
  const path = join(root, checkpointFileNames.cleanedOffset);
  if (!existsSync(path)) return 0;
  parseOffsetCheckpoint(readFileSync(path), (topic, _partition, offset) => {
    if (topic === 'topic') found = offset;
  });
  return found;
}

/** Creates a log directory with one topic, whose log is written by `fill`. */
async function filledRoot(t: TestContext, fill: (log: PartitionLog, clock: ManualClock) => Promise<void>) {
  const root = join(tempDirFor(t), 'data');
  const node = await startMillrace({ directory: root, properties: { 'log.cleaner.enable': 'false' } }, t);
  const client = await NodeClient.connect(node.port, t);
  await client.createTopic('topic', 1, { configs: topicConfig });
  assert.equal(await client.configure('topic', { 'cleanup.policy': 'delete' }), 0);
  assert.equal((await client.produce('topic', 0)).errorCode, 0);
  assert.equal(await client.configure('topic', { 'cleanup.policy': 'compact' }), 0);
  await node.stop();
  const directory = join(root, 'topic-0');
  for (const name of readdirSync(directory)) if (name !== 'partition.metadata') rmSync(join(directory, name));
  const { topicId } = parsePartitionMetadata(readFileSync(join(directory, 'partition.metadata')))!;
  const fixture = logFixture(compression);
  fixture.clock.nowMs = Date.now() - 60_000;
  const log = await openTestLog(realDisk(root), fixture, { config, topicId });
  await fill(log, fixture.clock);
  await completed((done) => log.close(done));
  return root;
}

/** Fills the log from the model, with transactions, tombstones and every codec. */
async function fillFromModel(log: PartitionLog, clock: ManualClock): Promise<void> {
  const model = new CompactionModel(new SeededRandom(seed), 120);
  for (let batches = 0; batches < 900; batches++) {
    if (batches % 200 === 0) {
      await model.endTransactions(log);
      model.firstProducerId = batches;
    }
    clock.advance(5);
    await model.append(log, clock.nowMs);
  }
  await model.endTransactions(log);
}

/** Cleans the log with Millrace, and a copy with Apache Kafka. Returns the remaining batches of each. */
async function cleanedByBoth(t: TestContext, ours: string): Promise<{ ours: Uint8Array[]; apache: Uint8Array[] }> {
  const theirs = join(tempDirFor(t), 'data');
  cpSync(ours, theirs, { recursive: true });

  const properties = { 'log.cleaner.backoff.ms': '200', 'log.cleaner.dedupe.buffer.size': '2097152' };
  const apache = await startApacheKafka({ logDirectory: theirs, format: false, properties });
  t.after(() => apache.kill());
  await eventually(() => cleanedOffset(theirs) > 0, 'Apache Kafka has cleaned');
  await apache.stop();

  const { topicId } = parsePartitionMetadata(readFileSync(join(ours, 'topic-0', 'partition.metadata')))!;
  const fixture = logFixture(compression);
  fixture.clock.nowMs = Date.now();
  const disk = realDisk(ours);
  const log = await openTestLog(disk, fixture, { config, topicId, recoveryPoint: 1 << 20, highWatermark: 1 << 20 });
  const report = await cleanTestLog(log, jobsOver(disk), Date.now());
  assert.equal(report.status, 'cleaned', report.detail);
  await completed((done) => log.close(done));
  assert.equal(report.cleanedOffset, cleanedOffset(theirs));

  return { ours: batchesIn(ours), apache: batchesIn(theirs) };
}

function assertSame(ours: readonly Uint8Array[], apache: readonly Uint8Array[]): void {
  const kept = new Set(apache.map((batch) => batchBaseOffset(batch, 0)));
  // Millrace keeps the last batch of each segment, even if the batch is empty.
  const isOursAlone = (batch: Uint8Array): boolean =>
    batchRecordCount(batch, 0) === 0 && !kept.has(batchBaseOffset(batch, 0));
  assert.deepEqual(ours.filter((batch) => !isOursAlone(batch)).map(describe), apache.map(describe));
}

test("Millrace's cleaner and Apache Kafka's produce the same batches", async (t) => {
  if (!requireApacheKafka(t)) return;
  const root = await filledRoot(t, fillFromModel);
  const before = batchesIn(root);
  const { ours: ourBatches, apache: apacheBatches } = await cleanedByBoth(t, root);
  assertSame(ourBatches, apacheBatches);
  assert.ok(apacheBatches.length < before.length * 0.9, `${apacheBatches.length} of ${before.length} batches are left`);
  assert.ok(
    apacheBatches.some((batch) => batchRecordCount(batch, 0) === 0),
    'one without records is among them',
  );
  assert.ok(
    apacheBatches.some((batch) => batchHasDeleteHorizon(batch, 0)),
    'and one with a horizon',
  );
  assert.ok(ourBatches.length - apacheBatches.length < 10);
});

test("Millrace's cleaner and Apache Kafka's produce the same batches from legacy formats", async (t) => {
  if (!requireApacheKafka(t)) return;
  const root = await filledRoot(t, async (log) => {
    const batches = [...(await oldRecords(0, 0, 600, 70)), ...(await oldRecords(1, 600, 1200, 50))];
    for (const batch of [...batches, testBatch({ baseOffset: 1200, valueBytes: segmentBytes })]) {
      log.stage(batch, 0, batch.length);
      await completed((done) => log.submit(done));
    }
  });
  const { ours, apache } = await cleanedByBoth(t, root);
  assertSame(ours, apache);
  assert.ok(apache.every((batch) => batchMagic(batch, 0) === 2));
  // The newest record of each key, and the last one.
  assert.equal(recordsIn(apache).length, 71);
});
