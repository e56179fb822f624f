/** What startup concludes from single files of the metadata directory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import { completed } from '#engine/base/promised.ts';
import { cleanShutdownFileName } from '#engine/log/files/checkpoints.ts';
import { FlushCheckpoint } from '#engine/quorum/flush-checkpoint.ts';
import { findEvidence, lossOf } from '#engine/quorum/loss-evidence.ts';
import { MetadataSurvey } from '#engine/quorum/metadata-survey.ts';
import { metadataLogConfig, openPartitionRaftLog } from '#engine/quorum/partition-raft-log.ts';
import {
  encodeQuorumState,
  encodeQuorumStateCopy,
  quorumStateCopyName,
  readQuorumState,
} from '#engine/quorum/quorum-state-file.ts';
import { controlBatch } from '#engine/quorum/raft-records.ts';
import { snapshotFileName } from '#engine/quorum/raft-snapshots.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import { recoverMetadata } from '#engine/quorum/recover-metadata.ts';
import { emptyDisk } from '#engine/raft/loss-states.ts';
import type { ElectionState } from '#engine/raft/types.ts';
import { checksum } from '#native/checksum.ts';
import { logFixture } from '../../../support/worlds/log-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const clusterId = 'TestClusterIdOfQuorumA';
const undecided: ElectionState = { epoch: 3, leaderId: -1, voted: null };

async function evidenceOf(stored: ElectionState, copy = stored) {
  const files = {
    [`${metadataLogDirectory}/quorum-state`]: encodeQuorumState(stored, 1, []),
    [quorumStateCopyName]: encodeQuorumStateCopy(copy, clusterId),
  };
  const disk = new SimulatedDisk({ files });
  return findEvidence({ disk, checksum, clusterId, isController: true }, await MetadataSurvey.of(disk, checksum, true));
}

test('an empty log beside a known leader was once longer, unless the node had not been allowed to fetch', async () => {
  const following = { ...undecided, leaderId: 0 };
  assert.equal((await evidenceOf(following)).traces, 'longer log');
  assert.equal((await evidenceOf({ ...following, loss: emptyDisk })).traces, 'none');
  assert.equal((await evidenceOf(undecided)).traces, 'none');
});

test('the copy of quorum-state adds a later epoch, vote or leader, and never removes one', async () => {
  const voted = { ...undecided, voted: { id: 2, directoryId: zeroUuid } };
  const following = { ...undecided, leaderId: 0 };
  for (const [earlier, later] of [
    [undecided, voted],
    [undecided, following],
    [following, { ...undecided, epoch: 4 }],
  ]) {
    assert.deepEqual((await evidenceOf(earlier, later)).election, later);
    assert.deepEqual((await evidenceOf(later, earlier)).election, later);
  }
  assert.deepEqual((await evidenceOf(following, voted)).election, following);
});

test('only a sole controller takes its forgotten epoch from the flush checkpoint', async () => {
  for (const isAlone of [true, false]) {
    const [disk, logger] = [new SimulatedDisk(), new MemoryLogger()];
    await FlushCheckpoint.open(disk, new SteppedClock(), logger, { offset: 9, epoch: 5 });
    await recoverMetadata({ disk, checksum, logger, nodeId: 1, clusterId, isController: true, isAlone });
    assert.equal((await readQuorumState(disk, metadataLogDirectory))?.epoch, isAlone ? 5 : 0);
  }
});

test('after bad bytes, only a batch with a plausible later offset shows that the log was longer', async () => {
  const batch = (baseOffset: number) =>
    controlBatch(checksum, { baseOffset, epoch: 1, timestampMs: 0 }, [{ kind: 'kraft-version', version: 1 }]);
  for (const [offset, lastEnd] of [
    [0, 2],
    [2, 3],
    [3, 4],
    [1_000_000, 2],
  ]) {
    const segment = Uint8Array.of(...batch(0), ...batch(1), ...new Uint8Array(70), ...batch(offset));
    const disk = new SimulatedDisk({ files: { [`${metadataLogDirectory}/${'0'.repeat(20)}.log`]: segment } });
    const { end, lastBatch, hasBatchAfterCut } = await MetadataSurvey.of(disk, checksum, true);
    assert.deepEqual([end.offset, lastBatch.offset, hasBatchAfterCut], [2, lastEnd, lastEnd > 2], `offset ${offset}`);
  }
});

test('a broken last batch may have been acknowledged, unless the flush checkpoint ends before it', async () => {
  const batch = controlBatch(checksum, { baseOffset: 0, epoch: 1, timestampMs: 0 }, [
    { kind: 'kraft-version', version: 1 },
  ]);
  const causeOf = async (brokenBytes: number, hasCheckpoint: boolean) => {
    const files = {
      [`${metadataLogDirectory}/quorum-state`]: encodeQuorumState(undecided, 1, []),
      [`${metadataLogDirectory}/${'0'.repeat(20)}.log`]: Uint8Array.of(
        ...batch,
        ...new Uint8Array(brokenBytes).fill(7),
      ),
    };
    const disk = new SimulatedDisk({ files });
    if (hasCheckpoint)
      await FlushCheckpoint.open(disk, new SteppedClock(), new MemoryLogger(), { offset: 1, epoch: 1 });
    const survey = await MetadataSurvey.of(disk, checksum, true);
    return lossOf(await findEvidence({ disk, checksum, clusterId, isController: true }, survey))?.cause.kind;
  };
  assert.deepEqual(
    [await causeOf(70, false), await causeOf(70, true), await causeOf(0, false)],
    ['torn-write', undefined, undefined],
  );
});

test('a controller that has lost its flush checkpoint in a crash doubts even a log that ends between batches', async () => {
  const batch = controlBatch(checksum, { baseOffset: 0, epoch: 1, timestampMs: 0 }, [
    { kind: 'kraft-version', version: 1 },
  ]);
  const causeOf = async (more: Record<string, Uint8Array>) => {
    const files = {
      [`${metadataLogDirectory}/quorum-state`]: encodeQuorumState(undecided, 1, []),
      [`${metadataLogDirectory}/${'0'.repeat(20)}.log`]: batch,
      ...more,
    };
    const disk = new SimulatedDisk({ files });
    const survey = await MetadataSurvey.of(disk, checksum, true);
    return lossOf(await findEvidence({ disk, checksum, clusterId, isController: true }, survey))?.cause.kind;
  };
  const copy = { [quorumStateCopyName]: encodeQuorumStateCopy(undecided, clusterId) };
  assert.equal(await causeOf(copy), 'torn-write');
  assert.equal(await causeOf({ ...copy, [cleanShutdownFileName]: new Uint8Array(0) }), undefined);
  assert.equal(await causeOf({}), undefined, 'Apache Kafka writes neither file');
  assert.equal(await causeOf({ [quorumStateCopyName]: encodeQuorumStateCopy(undecided, zeroUuid) }), undefined);
});

test('the warning names the missing flush checkpoint, and does not blame an intact quorum-state', async () => {
  const files = {
    [`${metadataLogDirectory}/quorum-state`]: encodeQuorumState(undecided, 1, []),
    [quorumStateCopyName]: encodeQuorumStateCopy(undecided, clusterId),
  };
  const [disk, logger] = [new SimulatedDisk({ files }), new MemoryLogger()];
  await recoverMetadata({ disk, checksum, logger, nodeId: 1, clusterId, isController: true, isAlone: false });
  assert.match(JSON.stringify(logger), /metadata-flush-checkpoint is missing or corrupt, so the metadata log may have/);
});

test('a newly formatted voter has never had a flush checkpoint, and does not warn that it is missing', async () => {
  const formatted = { epoch: 0, leaderId: -1, voted: null, loss: emptyDisk };
  const files = {
    [`${metadataLogDirectory}/quorum-state`]: encodeQuorumState(formatted, 1, []),
    [quorumStateCopyName]: encodeQuorumStateCopy(formatted, clusterId),
  };
  const [disk, logger] = [new SimulatedDisk({ files }), new MemoryLogger()];
  await recoverMetadata({ disk, checksum, logger, nodeId: 1, clusterId, isController: true, isAlone: false });
  assert.equal(JSON.stringify(logger), JSON.stringify(new MemoryLogger()));
  assert.deepEqual((await readQuorumState(disk, metadataLogDirectory))?.loss, emptyDisk);
});

test('two brief read errors in a row neither cut the metadata log nor discard a snapshot', async () => {
  const batchOf = (record: Parameters<typeof controlBatch>[2][number], baseOffset = 0) =>
    controlBatch(checksum, { baseOffset, epoch: 1, timestampMs: 0 }, [record]);
  const files = {
    [`${metadataLogDirectory}/quorum-state`]: encodeQuorumState(undecided, 1, []),
    [`${metadataLogDirectory}/${'0'.repeat(20)}.log`]: batchOf({ kind: 'kraft-version', version: 1 }),
    [`${metadataLogDirectory}/${snapshotFileName({ offset: 1, epoch: 1 })}`]: Uint8Array.of(
      ...batchOf({ kind: 'snapshot-header', lastContainedLogTimestampMs: 0 }),
      ...batchOf({ kind: 'snapshot-footer' }, 1),
    ),
  };
  for (let first = 0, readCount = 1; first < readCount; first++) {
    readCount = 0;
    const fault: SimulatedDiskOptions['fault'] = ({ kind }) =>
      kind === 'read' && [first, first + 1].includes(readCount++) ? { code: 'EIO' } : null;
    const [disk, logger] = [new SimulatedDisk({ files, fault }), new MemoryLogger()];
    await recoverMetadata({ disk, checksum, logger, nodeId: 1, clusterId, isController: true, isAlone: false });
    assert.deepEqual(Object.keys(disk.contents()).sort(), Object.keys(files).sort(), `from read ${first} on`);
    assert.equal((await readQuorumState(disk, metadataLogDirectory))?.loss, undefined);
  }
});

test('a replica that has lost its vote reports bad records as such, and any other damage as missing data', async () => {
  const intact = await evidenceOf(undecided);
  const lossWith = (hasReadError: boolean, traces = intact.traces) => {
    Object.defineProperty(intact.survey, 'hasReadError', { value: hasReadError, configurable: true });
    return lossOf({ ...intact, election: 'corrupt', traces })!;
  };
  const losses = [lossWith(true), lossWith(false), lossWith(false, 'longer log')];
  assert.deepEqual(
    losses.map(({ state, cause }) => `${state.name} ${cause.kind}`),
    ['vote-unknown bad-records', 'vote-unknown missing-data', 'vote-unknown missing-data'],
  );
  // Only an operator may give up bad records, so leftover files must not make them pass for an empty disk.
  assert.equal(lossWith(true, 'leftovers').cause.kind, 'bad-records');
  assert.deepEqual(lossWith(false, 'leftovers'), emptyDisk);
});

test('without the flush checkpoint, the manifest shows that a closed log has lost whole batches', async () => {
  const batches = [0, 1].map((baseOffset) =>
    controlBatch(checksum, { baseOffset, epoch: 1, timestampMs: 0 }, [{ kind: 'kraft-version', version: 1 }]),
  );
  const segment = `${metadataLogDirectory}/${'0'.repeat(20)}.log`;
  const closed = new SimulatedDisk({ files: { [segment]: Buffer.concat(batches) } });
  const log = await openPartitionRaftLog(closed, logFixture().environment, metadataLogConfig(1 << 20, 1 << 30), 0);
  await completed((done) => log.close(done));
  const { 'metadata-flush-checkpoint': checkpoint, ...files } = closed.contents();
  assert.ok(checkpoint !== undefined);
  for (const [left, traces] of [
    [files[segment], 'none'],
    [batches[0], 'longer log'],
  ] as const) {
    const disk = new SimulatedDisk({ files: { ...files, [segment]: left } });
    const survey = await MetadataSurvey.of(disk, checksum, true);
    assert.equal((await findEvidence({ disk, checksum, clusterId, isController: true }, survey)).traces, traces);
  }
});
