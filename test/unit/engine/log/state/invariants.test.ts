import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { violatedInvariant } from '#engine/log/state/invariants.ts';
import { type LogOffsets, newOffsets } from '#engine/log/state/log-offsets.ts';
import type { LogState } from '#engine/log/state/log-state.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { appendTo, logFixture, openTestLog, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { privateField } from '../../../../support/worlds/private-field.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';
import { type DiskOperation, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { batchBytes, openStored, smallSegments, storedLog, without } from '../stored-log.ts';

const stateOf = (log: PartitionLog) => privateField<LogState>(log, 'state');
const set = Object.assign;

/** Segments begin at 0, 4 and 8. The log ends at 12, with a new epoch and an open transaction from 10 on. */
async function exampleState(): Promise<LogState> {
  const { log } = await openStored(await storedLog());
  const transactional = { producerId: 7n, producerEpoch: 0, isTransactional: true, partitionLeaderEpoch: 3 };
  for (const baseSequence of [0, 1]) await appendTo(log, { ...transactional, baseSequence });
  // The active segment counts as written by this process, whose offsets are trusted.
  set(stateOf(log).activeSegment!.size, { warmFromBytes: 0 });
  return stateOf(log);
}

const activeIndexes = ({ activeSegment }: LogState) => activeSegment!.indexes!;
const withEpochs =
  (...pairs: [number, number][]) =>
  ({ epochs }: LogState) =>
    epochs.replaceWith(
      pairs.map(([epoch, startOffset]) => ({ epoch, startOffset })),
      false,
    );

type Bug = [relation: string, plant: (state: LogState) => unknown];

const inConstantTime: Bug[] = [
  ['log start offset <= high watermark', ({ offsets }) => set(offsets, { logStartOffset: 11 })],
  ['log start offset <= high watermark', ({ offsets }) => offsets.commit(Number.NaN)],
  ['high watermark <= log end offset', ({ offsets }) => offsets.commit(13)],
  ['log end offset <= staged end offset', ({ offsets }) => offsets.write(13)],
  ['flushed offset <= log end offset', ({ offsets }) => offsets.flush(13)],
  ['cleaned offset <= log end offset', ({ offsets }) => set(offsets, { cleanedOffset: 13 })],
  ['a log without segments is empty', (state) => state.replaceSegments(0, 3)],
  ['the active segment is in use', ({ segments }) => set(segments[2], { isGone: true })],
  ['base offset of the active segment <= staged end offset', ({ segments }) => set(segments[2], { baseOffset: 13 })],
  ['written bytes <= staged bytes', ({ segments }) => segments[2].size.write(1)],
];

const exhaustive: Bug[] = [
  ['the first segment contains the log start offset, unless the log is tiered', (state) => state.replaceSegments(0, 1)],
  ['base offsets ascend', ({ segments }) => set(segments[1], { baseOffset: 8 })],
  ['no segment of the log is gone', ({ segments }) => set(segments[0], { isGone: true })],
  ['written bytes <= staged bytes', ({ segments }) => segments[0].size.write(1)],
  ['only unwritten offsets have staged bytes', ({ segments }) => segments[2].size.stage(1)],
  ['a flushed segment is sealed and written', ({ segments }) => set(segments[2], { isFlushed: true })],
  ['the indexes of the active segment are loaded', ({ segments }) => segments[2].indexState.unload()],
  ['the offset index ends within its segment', (state) => activeIndexes(state).offsets.append(12, 3 * batchBytes + 1)],
  [
    'the offset index ends within its segment',
    (state) => activeIndexes(state).offsets.append(11, state.activeSegment!.size.stagedBytes),
  ],
  ['the time index ends within its segment', (state) => activeIndexes(state).times.maybeAppend(1e12, 12)],
  [
    'an abort is indexed with its marker',
    (state) =>
      activeIndexes(state).transactions.append({
        producerId: 7,
        firstOffset: 10,
        lastOffset: 12,
        lastStableOffset: 13,
      }),
  ],
  ['leader epochs ascend', withEpochs([3, 0], [3, 10])],
  ['leader epochs begin in order, from the log start offset on', withEpochs([0, 5], [3, 4])],
  ['leader epochs begin in order, from the log start offset on', ({ offsets }) => offsets.advanceStart(1)],
  ['start offset of a leader epoch <= staged end offset', withEpochs([0, 0], [3, 13])],
  ['the producer state covers every staged batch', ({ producers }) => producers.clear(11)],
  [
    'open transactions begin in order, within the log',
    ({ producers }) => set(producers.openTransactions[0], { firstOffset: 12 }),
  ],
  ['producer snapshots ascend, within the log', ({ snapshots }) => snapshots.add([13])],
  [
    'an unwritten producer snapshot is listed',
    ({ snapshots, producers }) => snapshots.add([], [{ endOffset: 11, producers: producers.beginSnapshot() }]),
  ],
];

test('each invariant is named when it is violated, and production checks those that take constant time', async () => {
  assert.equal(violatedInvariant(await exampleState(), true), null);
  for (const bug of [...inConstantTime, ...exhaustive]) {
    const [relation, plant] = bug;
    const state = await exampleState();
    plant(state);
    assert.equal(violatedInvariant(state, true), relation);
    assert.equal(violatedInvariant(state, false), inConstantTime.includes(bug) ? relation : null);
  }
});

test('only the offsets are checked during an exclusive operation', async () => {
  const state = await exampleState();
  state.enter('changing');
  state.replaceSegments(0, 3);
  assert.equal(violatedInvariant(state, true), null);
  assert.throws(() => state.enter('open'), /a log without segments is empty/);
  state.offsets.commit(13);
  assert.throws(() => state.enter('changing'), /high watermark <= log end offset/);
});

/** A log as in production, with records that are not flushed, and a high watermark beyond its end. */
async function inconsistentLog() {
  const fixture = logFixture();
  const environment = { ...fixture.environment, checksAllInvariants: false };
  const changes: string[] = [];
  const fault = ({ kind, path }: DiskOperation): null => {
    if (kind !== 'read') changes.push(`${kind} ${path}`);
    return null;
  };
  const disk = new SimulatedDisk({ fault });
  const log = await openTestLog(disk, { ...fixture, environment }, { config: { ...smallSegments, retentionBytes: 1 } });
  for (let count = 0; count < 10; count++) await appendTo(log);
  stateOf(log).offsets.commit(50);
  changes.length = 0;
  return { log, disk, changes, logger: fixture.logger };
}

const writingOperations: Record<string, (log: PartitionLog) => Promise<unknown>> = {
  'an append': (log) => appendTo(log),
  'a flush': (log) => completed((done) => log.flush(done)),
  retention: (log) => promised((done) => log.retention.apply(1e12, done)),
  'a truncation': (log) => completed((done) => log.truncateTo(3, done)),
  'a checkpoint of unclean epochs': (log) =>
    completed((done) => log.evidence.setUncleanEpochs({ unclean: 1, unverified: 1 }, done)),
  'the deletion of an old copy': (log) => log.repair.settleStrays(() => true),
  'the removal of the delay checkpoint': (log) => completed((done) => log.delayFile.remove(done)),
  'a checkpoint of compaction': (log) =>
    completed((done) => log.copies.store({ ...log.copies.state, generation: 9 }, done)),
};

for (const [name, run] of Object.entries(writingOperations)) {
  test(`after a violation, ${name} fails and writes nothing, and the directory stays online`, async () => {
    const { log, disk, changes, logger } = await inconsistentLog();
    await assert.rejects(run(log), { reason: 'invariant', message: /high watermark <= log end offset/ });
    await completed((done) => log.close(done));
    assert.deepEqual([changes.filter((change) => !change.startsWith('close')), disk.isOnline()], [[], true]);
    assert.equal(logger.lines.filter(({ message }) => message.includes('violates an invariant')).length, 1);
  });
}

test('closing a log finds a violation before it writes the last snapshot', async () => {
  const { log, disk } = await inconsistentLog();
  const before = disk.contents();
  await completed((done) => log.close(done));
  assert.deepEqual(disk.contents(), before);
});

/** The same log as `openStored` gives, as in production. */
function openInProduction(disk: SimulatedDisk, config = {}) {
  const fixture = logFixture();
  const environment = { ...fixture.environment, checksAllInvariants: false };
  const options = { recoveryPoint: 10, highWatermark: 10, config: { ...smallSegments, ...config } };
  return openTestLog(disk, { ...fixture, environment }, options);
}

const offsetOperations: LogOffsets = Object.getPrototypeOf(newOffsets());

test('retention that has begun deletes nothing after a violation', async () => {
  let held: (() => void)[] | null = null;
  const disk = new SimulatedDisk({
    files: await storedLog(),
    defer: (_, run) => (held === null ? run() : void held.push(run)),
  });
  const log = await openInProduction(disk, { retentionMs: 1000 });
  const before = disk.contents();
  const pending: (() => void)[] = [];
  held = pending;
  const retention = promised((done) => log.retention.apply(1e12, done));
  stateOf(log).offsets.commit(50);
  held = null;
  assert.notEqual(pending.length, 0);
  for (const run of pending) run();
  await assert.rejects(retention, { reason: 'invariant' });
  assert.deepEqual(disk.contents(), before);
});

test('retention and truncation leave the files alone if they have computed a wrong offset', async (t) => {
  const cases = {
    truncate: (log: PartitionLog) => completed((done) => log.truncateTo(9, done)),
    restartAt: (log: PartitionLog) => completed((done) => log.truncateFully(20, done)),
    advanceStart: (log: PartitionLog) => promised((done) => log.retention.apply(0, done)),
  };
  for (const [operation, run] of Object.entries(cases)) {
    const disk = new SimulatedDisk({ files: await storedLog() });
    const log = await openInProduction(disk, { retentionBytes: 3 * batchBytes });
    // A truncation is recorded in the manifest before anything is computed.
    const records = () => without(disk.contents(), 'topic-0/partition.metadata');
    const before = records();
    const { mock } = t.mock.method(offsetOperations, operation as keyof typeof cases, () =>
      stateOf(log).offsets.commit(50),
    );
    await assert.rejects(run(log), { reason: 'invariant' });
    mock.restore();
    assert.deepEqual(records(), before, operation);
  }
});

test('a log that violates an invariant when it is loaded does not open', async (t) => {
  const disks = [new SimulatedDisk({ files: await storedLog() }), new SimulatedDisk()];
  t.mock.method(offsetOperations, 'flush', function (this: LogOffsets) {
    set(this, { flushedOffset: 50 });
  });
  for (const disk of disks) await assert.rejects(openInProduction(disk), { reason: 'invariant' });
});

test('an observer learns of a violation that was found before it came', async () => {
  const { log } = await inconsistentLog();
  log.epochs.assign(1);
  let count = 0;
  log.observe({ beforeStartChange: assert.fail, invariantViolated: () => count++ });
  assert.equal(count, 1);
});

/** The high watermark of partition 0 on node 1, its leader, has passed the end of the log. */
async function clusterAfterViolation() {
  const cluster = await ReplicaCluster.start({ partitions: 2, shards: 1 });
  cluster.features = [{ name: 'metadata.version', level: 17 }];
  cluster.publish();
  for (const index of [0, 1]) await cluster.produceAndWait(cluster.state(index).leader, index, testBatch());
  const node = cluster.nodes.get(1)!;
  const partition = node.partition(clusterTopic, 0);
  set(stateOf(partition.log).environment, { checksAllInvariants: false });
  stateOf(partition.log).offsets.commit(50);
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, errorCode.KAFKA_STORAGE_ERROR);
  await cluster.until(() => cluster.state(0).leader === 2, 'another replica leads');
  return { cluster, node, partition };
}

test('a leader that violates an invariant is replaced, checkpoints no wrong offset, and returns with a restart', async () => {
  const { cluster, node } = await clusterAfterViolation();
  await cluster.produceAndWait(cluster.state(1).leader, 1, testBatch());
  assert.equal(node.partition(clusterTopic, 1).log.logEndOffset, 2, 'other logs of the directory go on');
  await node.writeCheckpoints();
  const checkpoint = new TextDecoder().decode(cluster.disks.get(1)!.contents()['replication-offset-checkpoint']);
  assert.match(checkpoint, new RegExp(`^${clusterTopic} 0 1$`, 'm'));
  cluster.kill(1);
  await cluster.restart(1);
  await cluster.until(() => cluster.state(0).isr.includes(1), 'the replica is in sync again');
});

test('a log that has violated an invariant is not opened again before a recovery', async () => {
  const { cluster, node, partition } = await clusterAfterViolation();
  const { replicas } = node.shards[0]!;
  const { row } = partition.identity;
  await cluster.finish(new Promise<void>((resolve) => replicas.drop(row, errorCode.NOT_LEADER_OR_FOLLOWER, resolve)));
  assert.equal(replicas.table.peek(row), partition);
  const failed = await cluster.finish(new Promise<ReadonlySet<number>>((resolve) => [...replicas.close(resolve)]));
  assert.deepEqual([...failed], [partition.logDirectory], 'the directory gets no clean shutdown marker');
});

test('the cleaned offset of a log whose directory has vanished does not cover its next records', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture(), { logStartOffset: 2, cleanedOffset: 9 });
  assert.equal(log.cleanedOffset, 2);
});

test('a truncation inside a batch leaves no cleaned offset beyond the end of the log', async () => {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  for (const count of [2, 5]) await appendTo(log, { count });
  await completed((done) => log.close(done));
  const cleaned = await openTestLog(disk, logFixture(), { cleanedOffset: 7, highWatermark: 7 });
  await completed((done) => cleaned.truncateTo(4, done));
  assert.deepEqual([cleaned.logEndOffset, cleaned.cleanedOffset], [2, 2]);
});

test('a flush that completes after a later one does not lower the flushed offset', () => {
  const offsets = newOffsets();
  offsets.recover(10);
  offsets.flush(8);
  offsets.flush(3);
  assert.equal(offsets.flushedOffset, 8);
});
