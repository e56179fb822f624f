import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { LogCheckpoints } from '#engine/coordinator/log-checkpoints.ts';
import { LogFinder } from '#engine/coordinator/log-finder.ts';
import { checkpointFileNames } from '#engine/log/files/checkpoints.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { formatOffsetCheckpoint, parseOffsetCheckpoint } from '../../../support/samples/offset-checkpoint.ts';
import { DiskCalls } from '../../../support/worlds/disk-calls.ts';
import { type HoldingDisk, holdingDisk } from '../../../support/worlds/holding-disk.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { partitionState } from '../../../support/worlds/partition-state.ts';
import { type DiskOperation, SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

const id = 'AAAAAAAAAAAAAAAAAAAAAQ';
const otherId = 'AAAAAAAAAAAAAAAAAAAAAg';
const plain = { isInternal: false, config: new Uint8Array(0) };

function openCheckpoints(disk: HoldingDisk['disk'], topic: string) {
  const writer = new SharedMetadataWriter({ rowsPerSegment: 64, bytesSegmentBytes: 4096, topicBuckets: 16 });
  const topicRow = writer.createTopic({ ...plain, name: topic, id }, [partitionState(), partitionState()]);
  const metadata = new SharedMetadata(writer.describe());
  const [stateWord, logsWord] = [new SharedArrayBuffer(4), new SharedArrayBuffer(12)];
  const directories = [{ path: '/d', disk, stateWord, logsWord, isClean: false, previousBrokerEpoch: -1 }];
  const logger = new MemoryLogger();
  const checkpoints = new LogCheckpoints(directories, metadata, logger);
  const finder = new LogFinder({
    nodeId: 1,
    directories,
    metadata,
    checkpoints,
    logger,
    randomHex: () => '0'.repeat(32),
  });
  return { writer, topicRow, metadata, checkpoints, finder, logger };
}

/** Runs the held disk operations in order until none is left. */
async function release({ kinds, held }: HoldingDisk): Promise<void> {
  kinds.clear();
  for (let run = held.shift(); run !== undefined; run = held.shift()) {
    run();
    await nextTurn();
  }
}

/** The logs listed in a checkpoint file, or undefined if it is unreadable. */
async function logsIn(disk: HoldingDisk['disk'], file: string): Promise<string[] | undefined> {
  const logs: string[] = [];
  const bytes = await new DiskCalls(disk).readFile(file, 1000);
  return parseOffsetCheckpoint(bytes, (topic, partition) => logs.push(`${topic}-${partition}`)) ? logs : undefined;
}

test('a checkpoint write during log discovery waits until the checkpoint files have been read', async () => {
  const files = {
    [checkpointFileNames.logStartOffset]: formatOffsetCheckpoint([{ topic: 't', partition: 0, offset: 7 }]),
  };
  const holding = holdingDisk(['list'], { directories: ['t-0'], files });
  const { checkpoints, finder, metadata } = openCheckpoints(holding.disk, 't');
  const finding = finder.find();
  await nextTurn();
  const writing = checkpoints.write();
  await nextTurn();
  await release(holding);
  await Promise.all([finding, writing]);
  assert.equal(metadata.runtime.logStartOffset(0), 7);
  assert.deepEqual(await logsIn(holding.disk, checkpointFileNames.logStartOffset), ['t-0']);
});

test("an empty checkpoint file, like that of Apache Kafka's cleaner, causes no warning", async () => {
  const find = async (text: string) => {
    const files = { [checkpointFileNames.cleanedOffset]: Buffer.from(text) };
    const { finder, logger } = openCheckpoints(holdingDisk([], { directories: ['t-0'], files }).disk, 't');
    await finder.find();
    return logger.lines.filter(({ level }) => level === 'warn' || level === 'error').length;
  };
  assert.equal(await find(''), 0);
  assert.equal(await find('0'), 1);
});

test('no flipped bit in a checkpoint file changes an offset or moves it to another partition', async () => {
  const { disk } = holdingDisk([], {});
  const { checkpoints, metadata } = openCheckpoints(disk, 't');
  const offsets = { logStartOffset: 120, logEndOffset: 900, highWatermark: 900, recoveryPoint: 800 };
  metadata.runtime.open(0, { ...offsets, logDirectory: 0, sizeBytes: 1 });
  await checkpoints.write();
  const file = checkpointFileNames.logStartOffset;
  const intact = disk.contents()[file]!;
  for (let bit = 0; bit < 8 * intact.length; bit++) {
    const files = { [file]: intact.with(bit >> 3, intact[bit >> 3]! ^ (1 << (bit & 7))) };
    const next = openCheckpoints(holdingDisk([], { directories: ['t-0', 't-1'], files }).disk, 't');
    await next.finder.find();
    const isReported = next.logger.lines.some(({ message }) => message.includes('checkpoint file is unreadable'));
    assert.deepEqual(
      [0, 1].map((row) => next.metadata.runtime.logStartOffset(row)),
      [isReported ? 0 : 120, 0],
    );
  }
});

test('a very large checkpoint file does not block the thread', async () => {
  const { disk } = holdingDisk([], {});
  const writer = new SharedMetadataWriter();
  const count = 300_000;
  writer.createTopic({ ...plain, name: 'many', id }, Array.from({ length: count }, partitionState));
  const metadata = new SharedMetadata(writer.describe());
  metadata.partitions.forEachRow((row) => metadata.runtime.setLogDirectory(row, 0));
  const [stateWord, logsWord] = [new SharedArrayBuffer(4), new SharedArrayBuffer(12)];
  const directories = [{ path: '/d', disk, stateWord, logsWord, isClean: false, previousBrokerEpoch: -1 }];
  let turns = 0;
  let isWritten = false;
  const writing = new LogCheckpoints(directories, metadata, new MemoryLogger()).write(['highWatermark']).then(() => {
    isWritten = true;
  });
  for (; !isWritten; turns++) await nextTurn();
  await writing;
  const bytes = await new DiskCalls(disk).readFile(checkpointFileNames.highWatermark, 100 * count);
  let lines = 0;
  assert.ok(parseOffsetCheckpoint(bytes, (_topic, partition) => assert.equal(partition, lines++)));
  assert.equal(lines, count);
  assert.ok(turns > 20, `${turns} turns`);
});

test("a topic deleted between two checkpoint writes leaves no entry under another topic's name", async () => {
  const holding = holdingDisk(['replaceFile'], { directories: ['gone-0', 'gone-1'] });
  const { checkpoints, finder, writer, topicRow } = openCheckpoints(holding.disk, 'gone');
  await finder.find();
  const writing = checkpoints.write();
  await nextTurn();
  writer.removeTopic(topicRow, 1);
  writer.reclaim(1);
  writer.createTopic({ ...plain, name: 'next', id: otherId }, [partitionState()]);
  await release(holding);
  await writing;
  assert.deepEqual(await logsIn(holding.disk, checkpointFileNames.recoveryPoint), ['gone-0', 'gone-1']);
  assert.deepEqual(await logsIn(holding.disk, checkpointFileNames.highWatermark), []);
});

test('a huge or zero interval does not cause a write every millisecond', (t) => {
  const delays: (number | undefined)[] = [];
  t.mock.method(globalThis, 'setInterval', (_write: () => void, delayMs?: number) => delays.push(delayMs));
  const properties = builtInProperties()
    .set('log.flush.offset.checkpoint.interval.ms', '0')
    .set('replica.high.watermark.checkpoint.interval.ms', '9223372036854775807')
    .set('log.flush.start.offset.checkpoint.interval.ms', '60000');
  openCheckpoints(holdingDisk([], {}).disk, 't').checkpoints.schedule(parseBrokerConfig(properties).values);
  assert.deepEqual(delays, [2 ** 31 - 1, 60_000]);
});

test('a checkpoint file on a bad sector counts as corrupt, and its directory stays online', async () => {
  const files = {
    [checkpointFileNames.logStartOffset]: formatOffsetCheckpoint([{ topic: 't', partition: 0, offset: 7 }]),
  };
  const fault = ({ kind }: DiskOperation) => (kind === 'readFile' ? ({ code: 'EIO' } as const) : null);
  const disk = new SimulatedDisk({ directories: ['t-0'], files, fault });
  const { finder, logger, metadata } = openCheckpoints(disk, 't');
  await finder.find();
  assert.deepEqual([disk.isOnline(), metadata.runtime.logStartOffset(0)], [true, 0]);
  assert.ok(logger.lines.some(({ message }) => message.startsWith('a checkpoint file is unreadable')));
});
