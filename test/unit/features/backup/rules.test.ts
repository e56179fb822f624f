/** Prune rules, segment reuse between backups, and the offset history. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeOffsetCommitKey } from '#engine/protocol/generated/offset-commit-key.js';
import { encodeOffsetCommitValue } from '#engine/protocol/generated/offset-commit-value.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { controlRecordType, endTxnMarkerValue } from '#engine/protocol/records/control-records.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { offsetAt, type PartitionEntry, type SegmentEntry } from '#features/backup/format/manifest.ts';
import { OffsetReplay } from '#features/backup/offset-replay.ts';
import { type KeepRules, keptBy } from '#features/backup/prune.ts';
import { needsNewBase, reusable } from '#features/backup/reuse.ts';
import { checksum } from '#native/checksum.ts';

const hourMs = 3_600_000;

test('prune retains backups by count, age and day, and keeps the newest of each series', () => {
  const all = [1, 2, 25, 26, 49, 50].map((hour) => ({
    id: `${hour}`,
    clusterId: 'a',
    selection: null,
    generation: '1',
    isComplete: true,
    takenAtMs: hour * hourMs,
  }));
  const others = [
    { ...all[0]!, id: 'b', clusterId: 'b', generation: 'b' },
    { ...all[0]!, id: 's', selection: ['orders'], generation: 's' },
  ];
  const kept = (rules: KeepRules) => [...keptBy(rules, [...all, ...others], 60 * hourMs)].join();
  assert.equal(kept({}), '50,49,26,25,2,1,b,s');
  assert.equal(kept({ keepLast: 3 }), '50,49,26,b,s');
  assert.equal(kept({ keepWithinMs: hourMs }), '50,b,s');
  assert.equal(kept({ keepWithinMs: 11 * hourMs, keepDaily: 2 }), '50,49,26,b,s');
});

function partitionOf(sizes: readonly number[]): PartitionEntry {
  const segments = sizes.map(
    (sizeBytes, at) => ({ startOffset: 10 * at, endOffset: 10 * at + 9, sizeBytes }) as SegmentEntry,
  );
  const base = { takenAtMs: 0, sizeBytes: sizes[0]! };
  return {
    partition: 0,
    startOffset: 0,
    endOffset: 10 * sizes.length,
    leaderEpoch: 0,
    segments,
    openTransactions: [],
    base,
  };
}

const now = {
  startOffset: 0,
  endOffset: 1000,
  takenAtMs: 1,
  isCompacted: true,
  deleteRetentionMs: 24 * hourMs,
  smallBytes: 10,
};

test('a compacted partition is recopied when it has doubled in size, or has changed and its copy is old', () => {
  const needs = (sizes: number[], change: object) => needsNewBase(partitionOf(sizes), { ...now, ...change });
  assert.deepEqual(
    [needs([100, 100], {}), needs([100, 111], {}), needs([100, 111], { isCompacted: false })],
    [false, true, false],
  );
  const late = { takenAtMs: 200 * hourMs };
  assert.deepEqual([needs([100, 1], late), needs([100], late)], [true, false]);
});

test('expired segments, lost segments and runs of small segments are not reused', () => {
  const starts = (sizes: number[], change: object, lost = -1) =>
    reusable(partitionOf(sizes), { ...now, ...change }, (each) => each.startOffset !== lost).map(
      (each) => each.startOffset,
    );
  assert.deepEqual(starts([50, 50, 50, 50], { startOffset: 19, endOffset: 35 }), [10, 20]);
  assert.deepEqual(starts([50, 50, 50], {}, 10), [0]);
  assert.deepEqual(starts([50, ...Array(32).fill(1)], {}), [0]);
  assert.equal(starts([50, ...Array(31).fill(1)], {}).length, 32);
});

/** Batches of `__consumer_offsets`, one second apart. A string ends the transaction. */
function logOf(steps: readonly (number | { inTransaction: number } | 'commit' | 'abort')[]): Uint8Array[] {
  return steps.map((step, baseOffset) => {
    const timeMs = 1000 * baseOffset;
    const producer = typeof step === 'number' ? {} : { producerId: 7n, producerEpoch: 0, isTransactional: true };
    const builder = new BatchBuilder({
      baseOffset,
      partitionLeaderEpoch: 0,
      ...producer,
      isControl: typeof step === 'string',
    });
    if (typeof step === 'string')
      return builder.appendControl(timeMs, controlRecordType[step], endTxnMarkerValue(0)).build(checksum);
    const [key, value] = [new Writer(), new Writer()];
    key.int16(1);
    encodeOffsetCommitKey(key, { group: 'g', topic: 't', partition: 0 }, 0);
    value.int16(3);
    encodeOffsetCommitValue(value, { offset: BigInt(typeof step === 'number' ? step : step.inTransaction) }, 3);
    return builder.append(timeMs, key.toBytes(), value.toBytes()).build(checksum);
  });
}

test('a transactional offset takes effect at its marker, even with a backup in between', () => {
  const log = logOf([1, { inTransaction: 2 }, 'abort', { inTransaction: 3 }, { inTransaction: 4 }, 'commit']);
  const first = new OffsetReplay();
  assert.equal(first.replay(0, Buffer.concat(log.slice(0, 5))), false);
  assert.deepEqual([[...first.offsets][0]!.offset, first.resumePosition(0)], [1, { offset: 3, epoch: 0 }]);
  const second = new OffsetReplay();
  second.load(first.offsets, [first.resumePosition(0)]);
  second.replay(0, Buffer.concat(log.slice(3)));
  assert.deepEqual(
    [4999, 5000].map((ms) => offsetAt([...second.offsets][0]!, ms)),
    [1, 4],
  );
  assert.equal(new OffsetReplay().replay(0, log[5]!), true);
});

test('a downsampled offset history never returns an offset that the group had not yet committed', () => {
  const replay = new OffsetReplay(20);
  replay.replay(0, Buffer.concat(logOf(Array.from({ length: 500 }, (_, at) => at))));
  const [entry] = replay.offsets;
  assert.ok(entry!.history.length <= 21 && replay.stepMs === 32_000);
  for (let second = 0; second < 500; second++) {
    const behind = second - offsetAt(entry!, 1000 * second)!;
    assert.ok(behind >= 0 && behind < 32, `${second}`);
  }
});
