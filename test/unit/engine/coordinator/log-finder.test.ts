import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogCheckpoints } from '#engine/coordinator/log-checkpoints.ts';
import { LogFinder } from '#engine/coordinator/log-finder.ts';
import { checkpointFileNames } from '#engine/log/files/checkpoints.ts';
import { futureDirectoryName } from '#engine/log/files/file-names.ts';
import { SharedMetadata, SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { directoryWord, lostDirectory } from '#engine/replica/common/log-directory.ts';
import { formatOffsetCheckpoint } from '../../../support/samples/offset-checkpoint.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { firstDirectory, partitionState } from '../../../support/worlds/partition-state.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

const topicId = 'AAAAAAAAAAAAAAAAAAAAAQ';
const canonical = futureDirectoryName('t', 0, topicId);
const apachesName = `t-0.${'ab'.repeat(16)}-future`;

/** Runs log discovery on directories with these entries. `assigned` is the directory known to the controller. */
async function find(
  names: readonly (readonly string[])[],
  assigned: number,
  offline: readonly number[] = [],
  nodeId = 1,
  replicas = [1],
  checkpointed: Partial<Record<keyof typeof checkpointFileNames, number>> = { recoveryPoint: 7, highWatermark: 7 },
  state: Partial<PartitionState> = {},
  generations: Record<string, number | 'foreign'> = {},
) {
  const writer = new SharedMetadataWriter({ rowsPerSegment: 64, bytesSegmentBytes: 4096, topicBuckets: 16 });
  writer.createTopic({ name: 't', id: topicId, isInternal: false, config: encodeTopicConfig(new Map()) }, [
    partitionState({ replicas, directories: replicas.map(() => firstDirectory), ...state }),
  ]);
  const metadata = new SharedMetadata(writer.describe());
  const files = Object.fromEntries(
    Object.entries(checkpointed).map(([kind, offset]) => [
      checkpointFileNames[kind as keyof typeof checkpointed],
      formatOffsetCheckpoint([{ topic: 't', partition: 0, offset }], generations[kind] ?? 0),
    ]),
  );
  const disks = names.map((directories, index) => {
    const disk = new SimulatedDisk({ root: `/d${index}`, directories: [...directories], files });
    if (offline.includes(index)) disk.fail('broken');
    return disk;
  });
  const directories = disks.map((disk) => {
    const [stateWord, logsWord] = [new SharedArrayBuffer(4), new SharedArrayBuffer(12)];
    return { path: disk.root, disk, stateWord, logsWord, isClean: false, previousBrokerEpoch: -1 };
  });
  const logger = new MemoryLogger();
  const checkpoints = new LogCheckpoints(directories, metadata, logger);
  const finder = new LogFinder({
    nodeId,
    directories,
    metadata,
    checkpoints,
    logger,
    randomHex: () => '0'.repeat(32),
    assigned: () => assigned,
  });
  await finder.find();
  const row = metadata.topics.partitionRow(metadata.topics.findByNameString('t'), 0);
  const left = await Promise.all(
    disks.map(
      (disk) =>
        new Promise<string[]>((resolve) =>
          disk.list('.', (_error, entries) =>
            resolve(entries.filter(({ isDirectory }) => isDirectory).map(({ name }) => name)),
          ),
        ),
    ),
  );
  const { runtime } = metadata;
  return {
    current: runtime.logDirectory(row),
    future: runtime.futureDirectory(row),
    futureRecoveryPoint: runtime.futureRecoveryPoint(row),
    recoveryPoint: runtime.recoveryPoint(row),
    logStartOffset: runtime.logStartOffset(row),
    left,
    warnings: logger.lines.filter(({ level }) => level === 'warn').map(({ fields }) => fields),
    generation: new Int32Array(directories[0].logsWord)[directoryWord.generation],
    files: disks[0].contents(),
    counts: directories.map(({ logsWord }) => new Int32Array(logsWord)[0]),
  };
}

const stray = `t-0.${'0'.repeat(32)}-stray`;

test('a future log is matched to its current log, even if Apache Kafka named it', async () => {
  for (const assigned of [-1, 0, 1]) {
    const found = await find([['t-0'], [apachesName]], assigned);
    assert.deepEqual([found.current, found.future, found.futureRecoveryPoint], [0, 1, 7]);
    assert.deepEqual(found.left, [['t-0'], [canonical]]);
    assert.deepEqual(found.counts, [1, 0]);
  }
});

test('a future log replaces a missing current log only if the controller has assigned its directory', async () => {
  const promoted = await find([[], [canonical]], 1);
  assert.deepEqual([promoted.current, promoted.future, promoted.recoveryPoint], [1, -1, 0]);
  assert.deepEqual(
    [promoted.left, promoted.counts],
    [
      [[], ['t-0']],
      [0, 1],
    ],
  );
  const unknown = await find([[], [canonical]], 0);
  assert.deepEqual([unknown.current, unknown.future, unknown.left], [-1, -1, [[], [stray]]]);
  // The current log may be in the offline directory, so the future log is kept until the directory is back.
  const lost = await find([['t-0'], [canonical]], 0, [0]);
  assert.deepEqual([lost.current, lost.future], [lostDirectory, 1]);
  assert.deepEqual(lost.left[1], [canonical]);
  const saved = await find([['t-0'], [canonical]], 1, [0]);
  assert.deepEqual([saved.current, saved.future], [1, -1]);
});

test("a duplicate log is resolved by the controller's directory assignment, or else by directory order", async () => {
  for (const [assigned, current] of [
    [0, 0],
    [1, 1],
    [-1, 0],
  ]) {
    const found = await find([['t-0'], ['t-0']], assigned!);
    assert.equal(found.current, current);
    const expected = [['t-0'], ['t-0']];
    expected[1 - current!] = [stray];
    assert.deepEqual(found.left, expected);
    assert.deepEqual(found.counts, current === 0 ? [1, 0] : [0, 1]);
  }
});

test('a log whose partition was reassigned to other nodes is marked as stray, and so is its future log', async () => {
  const found = await find([['t-0'], [canonical]], -1, [], 2);
  assert.deepEqual([found.current, found.future], [-1, -1]);
  assert.deepEqual(found.left, [[stray], [stray]]);
  assert.deepEqual(found.counts, [0, 0]);
});

test('duplicate, orphaned and misplaced future logs are marked as stray', async () => {
  const two = await find([['t-0'], [canonical], [canonical]], 2);
  assert.deepEqual([two.current, two.future], [0, 1]);
  assert.deepEqual(two.left, [['t-0'], [canonical], [stray]]);
  const same = await find([['t-0', canonical]], 0);
  assert.deepEqual([same.future, same.left], [-1, [['t-0', stray]]]);
  const gone = `gone-3.${'cd'.repeat(16)}-future`;
  const unknown = await find([[gone]], 0);
  assert.deepEqual(unknown.left, [[`gone-3.${'0'.repeat(32)}-stray`]]);
});

test('existing stray logs are kept, and cause a warning at each start', async () => {
  const found = await find([['t-0', stray]], 0);
  assert.deepEqual(found.left, [['t-0', stray]]);
  assert.deepEqual(found.warnings, [{ directory: '/d0', count: 1, logs: [stray] }]);
});

test('after a crash, a checkpoint entry without a log means data loss, unless the log was deleted', async () => {
  const recoveryPointOf = async (...names: string[]) => (await find([names], -1, [], 1, [1, 2])).recoveryPoint;
  assert.deepEqual([await recoveryPointOf(), await recoveryPointOf(`t-0.${'ab'.repeat(16)}-delete`)], [7, 0]);
});

test('a missing log is a loss only if a checkpoint shows that it had committed records', async () => {
  const isLost = async (checkpointed: Parameters<typeof find>[5]) =>
    (await find([[]], -1, [], 1, [1, 2], checkpointed)).current !== -1;
  assert.equal(await isLost({ highWatermark: 1 }), true);
  assert.equal(await isLost({ logStartOffset: 1 }), true);
  assert.equal(await isLost({ highWatermark: 0, logStartOffset: 0 }), false);
  assert.equal(await isLost({ recoveryPoint: 1, cleanedOffset: 1 }), false);
});

test('a missing log keeps its log start offset, unless it must fetch from a leader before it can be elected', async () => {
  const startOffsetOf = async (state: Partial<PartitionState>) =>
    (await find([[]], -1, [], 1, [1, 2], { logStartOffset: 3, highWatermark: 7 }, state)).logStartOffset;
  assert.equal(await startOffsetOf({ leader: 2, isr: [2] }), 0);
  assert.equal(await startOffsetOf({ leader: -1, isr: [2] }), 3);
  assert.equal(await startOffsetOf({ leader: 2, isr: [1, 2] }), 3);
  assert.equal(await startOffsetOf({ leader: 2, isr: [2], elr: [1] }), 3);
});

test('the start waits for new checkpoint files only if the old ones name a log that does not exist', async (t) => {
  const { mock } = t.mock.method(LogCheckpoints.prototype, 'write');
  await find([['t-0']], -1);
  assert.equal(mock.callCount(), 0);
  await find([[]], -1);
  assert.equal(mock.callCount(), 1);
});

test('a log directory gets a new generation if Apache Kafka has written a checkpoint, or they disagree', async () => {
  const withOrigins = (recoveryPoint: number | 'foreign', highWatermark: number | 'foreign') =>
    find([['t-0']], -1, [], 1, [1], undefined, {}, { recoveryPoint, highWatermark });
  for (const generation of [0, 7]) assert.equal((await withOrigins(generation, generation)).generation, generation);
  for (const { generation, files } of [
    await withOrigins(7, 'foreign'),
    await withOrigins('foreign', 'foreign'),
    await withOrigins(7, 8),
  ]) {
    assert.ok(![0, 7, 8].includes(generation));
    for (const name of [checkpointFileNames.recoveryPoint, checkpointFileNames.highWatermark])
      assert.match(Buffer.from(files[name]).toString(), new RegExp(`^#generation 0 ${generation}$`, 'm'));
  }
});
