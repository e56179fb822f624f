/** The summary files of two directories, as a shard writes them and the next process takes them over. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { markCleanShutdown } from '#engine/coordinator/log-directories.ts';
import { inheritSummaries } from '#engine/coordinator/log-summaries.ts';
import { cleanShutdownFileName } from '#engine/log/files/checkpoints.ts';
import { encodeSummaryEntry, slotBytes, summaryFileName } from '#engine/log/files/summary-file.ts';
import { noFutureLog } from '#engine/metadata/columns/partition-runtime.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { directoryWord } from '#engine/replica/common/log-directory.ts';
import { identityOf } from '#engine/replica/common/partition-identity.ts';
import { ShardSummaries } from '#engine/replica/storage/shard-summaries.ts';
import { checksum } from '#native/checksum.ts';
import { testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { firstDirectory, partitionState } from '../../../../support/worlds/partition-state.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { openStored, storedLog } from '../../log/stored-log.ts';

const summary = (await openStored(await storedLog())).log.evidence.summary!;
const directoryIds = [firstDirectory, 'AAAAAAAAAAAAAAAAAAAAAw'];

interface Start {
  /** The summary file of the second directory, which has the only log. */
  readonly file?: Uint8Array;
  /** The checkpointed offsets. */
  readonly highWatermark?: number;
  readonly logStartOffset?: number;
  readonly intactEpoch?: number;
}

async function started({ file, highWatermark = 0, logStartOffset = 0, intactEpoch = 5 }: Start = {}) {
  const writer = new SharedMetadataWriter({ rowsPerSegment: 64, bytesSegmentBytes: 65536, topicBuckets: 16 }, 1);
  const topic = { name: 'topic', id: testTopicId, isInternal: false, config: encodeTopicConfig(new Map()) };
  writer.createTopic(topic, [partitionState()]);
  const metadata = new SharedMetadata(writer.describe());
  const { topics, runtime } = metadata;
  const row = topics.partitionRow(topics.findByNameString('topic'), 0);
  runtime.setLogDirectory(row, 1);
  runtime.setStart(row, logStartOffset, 0);
  runtime.setEnd(row, highWatermark, highWatermark, 0);
  const directories = [{}, file === undefined ? {} : { [summaryFileName]: file }].map((files) => {
    const [disk, logsWord] = [new SimulatedDisk({ files }), new SharedArrayBuffer(8)];
    return { disk, logsWord, logs: new Int32Array(logsWord), isClean: true };
  });
  const logger = new MemoryLogger();
  const reading = { checksum, directoryIds, brokerEpoch: 5, intactEpoch, nodeId: 1, metadata, logger };
  for (const [index, directory] of directories.entries()) await inheritSummaries(directory as never, index, reading);
  const summaries = new ShardSummaries(metadata, directories, checksum);
  const state = { hasLog: true, published: {}, delays: null, move: null, log: { evidence: { summary } } };
  const partition = { ...state, identity: identityOf(metadata, row), logDirectory: 1 };
  return {
    moveTo: (directory: number) => runtime.setFuture(row, { ...noFutureLog, directory }),
    close: () => new Promise<void>((done) => summaries.store(partition as never, done)),
    open: () => completed((done) => summaries.invalidate(row, done)),
    usable: () => summaries.usable(row),
    file: () => directories[1].disk.contents()[summaryFileName],
  };
}

async function fileOfClosedLog(): Promise<Uint8Array> {
  const node = await started();
  await node.close();
  return node.file();
}

test('a log keeps one slot however often it closes, and leaves a summary only while it is closed', async () => {
  const node = await started();
  for (let round = 0; round < 3; round++) {
    await node.close();
    assert.deepEqual((await started({ file: node.file() })).usable(), summary);
    await node.open();
    assert.equal((await started({ file: node.file() })).usable(), null);
  }
  assert.equal(node.file().length, 2 * slotBytes);
});

test('a log that is being moved to any directory leaves no summary', async () => {
  const node = await started();
  node.moveTo(0);
  await node.close();
  assert.equal((await started({ file: node.file() })).usable(), null);
});

test('a summary is used if the checkpoints lag behind it or agree, but not if one is ahead', async () => {
  const file = await fileOfClosedLog();
  const isUsed = async (start: Start) => (await started({ file, ...start })).usable() !== null;
  assert.deepEqual(await Promise.all([9, 10, 11].map((highWatermark) => isUsed({ highWatermark }))), [
    true,
    true,
    false,
  ]);
  assert.equal(await isUsed({ logStartOffset: 1 }), false);
});

test('the summaries are not used after a system crash, or after another process has had the directory', async () => {
  const file = await fileOfClosedLog();
  for (const intactEpoch of [-1, 6]) assert.equal((await started({ file, intactEpoch })).usable(), null);
});

test('a log with two slots in the file has no summary left once it was opened', async () => {
  const second = encodeSummaryEntry({ topicId: testTopicId, partition: 0, summary }, checksum);
  const node = await started({ file: Buffer.concat([await fileOfClosedLog(), second]) });
  assert.deepEqual(node.usable(), summary);
  await node.open();
  assert.equal((await started({ file: node.file() })).usable(), null);
});

test('a power failure that keeps the clean shutdown marker also keeps the last changes of the summaries', async () => {
  const disk = new SimulatedDisk({ files: { [summaryFileName]: new Uint8Array(slotBytes) } });
  const logsWord = new SharedArrayBuffer(8);
  new Int32Array(logsWord)[directoryWord.summarySlots] = 1;
  const changed = new Uint8Array(slotBytes).fill(1);
  await completed((done) => disk.write(disk.file(summaryFileName), 0, [changed], done));
  await markCleanShutdown({ disk, logsWord } as never, 5);
  const left = disk.crash({ survives: () => false }).contents();
  assert.ok(cleanShutdownFileName in left);
  assert.deepEqual(left[summaryFileName], changed);
});
