import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { checksum } from '#native/checksum.ts';
import { appendTo, testBatch } from '../../../../support/worlds/log-fixture.ts';
import type { SimulatedDiskOptions } from '../../../../support/worlds/simulated-disk.ts';
import { batchBytes, type Files, openStored, pathOf, storedLog, without } from '../stored-log.ts';

const crashed = { cleanShutdown: false, recoveryPoint: 1, highWatermark: 0, replicaCount: 3 };
const compacted = { ...crashed, config: { cleanupCompact: true } };

const shortened = (files: Files, baseOffset: number, count: number): Files => ({
  ...files,
  [pathOf(baseOffset)]: files[pathOf(baseOffset)].subarray(0, count * batchBytes),
});

async function endsOf(...args: Parameters<typeof openStored>) {
  const { log } = await openStored(...args);
  return { end: log.logEndOffset, expected: log.evidence.expectedEnd?.offset };
}

/** The sizes of the files with records outside the log's directory. */
function setAsideBytes(files: Files): number[] {
  const paths = Object.keys(files).filter((path) => path.endsWith('.log') && !path.startsWith('topic-0/'));
  return paths.map((path) => files[path].length).sort((a, b) => a - b);
}

test('an intact replica keeps all its segments after a crash, and expects no more records', async () => {
  for (const options of [crashed, compacted, { ...crashed, recoveryPoint: 0 }])
    assert.deepEqual(await endsOf(await storedLog(), options), { end: 10, expected: undefined });
});

test('after a system crash, a compacted replica ends at a gap behind a segment that was never flushed', async () => {
  const afterCrash = { ...compacted, isAfterSystemCrash: true };
  const kept = { end: 10, expected: undefined };
  for (const count of [0, 2]) {
    const files = without(shortened(await storedLog(), 4, count), pathOf(4, '.index'), pathOf(4, '.timeindex'));
    assert.deepEqual(await endsOf(files, afterCrash), { end: 4 + count, expected: 8 });
    for (const change of [{ isAfterSystemCrash: false }, { replicaCount: 1 }, { cleanedOffset: 8 }])
      assert.deepEqual(await endsOf(files, { ...afterCrash, ...change }), kept, JSON.stringify(change));
    const cleaned = {
      ...files,
      [pathOf(4, '.index')]: new Uint8Array(0),
      [pathOf(4, '.timeindex')]: new Uint8Array(0),
    };
    assert.deepEqual(await endsOf(cleaned, afterCrash), kept);
  }
});

test('without a recovery point, only a log that Millrace has compacted ends at such a gap', async () => {
  const unindexed = [pathOf(4, '.index'), pathOf(4, '.timeindex'), 'topic-0/partition.metadata'];
  const files = without(shortened(await storedLog(), 4, 2), ...unindexed);
  const options = { ...compacted, isAfterSystemCrash: true, recoveryPoint: 0 };
  assert.equal((await endsOf(files, options)).end, 10);
  const state = Buffer.from('0\n0 0 0 0 0 -1 0 0\n');
  const checkpoint = Buffer.concat([state, Buffer.from(`${checksum.crc32c(state, 0, 0, state.length)}\n`)]);
  assert.equal((await endsOf({ ...files, 'topic-0/compaction-checkpoint': checkpoint }, options)).end, 6);
});

test('a compacted replica ends at a gap that its indexes contradict, unless it is the only replica', async () => {
  const files = shortened(await storedLog(), 4, 2);
  assert.deepEqual(await endsOf(files, compacted), { end: 6, expected: 8 });
  assert.deepEqual(await endsOf(files, { ...compacted, replicaCount: 1 }), { end: 10, expected: undefined });
  const unindexed = without(files, pathOf(4, '.index'), pathOf(4, '.timeindex'), 'topic-0/partition.metadata');
  assert.deepEqual(await endsOf(unindexed, compacted), { end: 10, expected: undefined });
});

test('an index entry beyond the active segment shows a loss, which only other replicas can make up for', async () => {
  const files = shortened(await storedLog(), 8, 1);
  assert.deepEqual(await endsOf(files, crashed), { end: 9, expected: 10 });
  assert.deepEqual(await endsOf(files, { ...crashed, replicaCount: 1 }), { end: 9, expected: undefined });
  const preallocated = { ...files, [pathOf(8, '.index')]: new Uint8Array(80) };
  assert.deepEqual(await endsOf(preallocated, crashed), { end: 9, expected: undefined });
});

test('the intact batches and segments after a corrupt batch are set aside', async () => {
  const files = await storedLog();
  files[pathOf(4)][2 * batchBytes - 1] ^= 1;
  const { log, disk } = await openStored(files, crashed);
  assert.deepEqual([log.logEndOffset, log.evidence.expectedEnd?.offset], [5, 8]);
  assert.equal(disk.contents()[pathOf(4)].length, batchBytes);
  assert.equal(
    setAsideBytes(disk.contents()).reduce((sum, bytes) => sum + bytes),
    4 * batchBytes,
  );
});

test('a torn last write is no loss, and nothing of it is set aside', async () => {
  const files = await storedLog();
  files[pathOf(8)] = Buffer.concat([files[pathOf(8)], files[pathOf(8)].subarray(0, batchBytes - 1)]);
  const { log, disk } = await openStored(files, crashed);
  assert.deepEqual([log.logEndOffset, log.evidence.expectedEnd, setAsideBytes(disk.contents())], [10, null, []]);
});

test('recovery leaves the indexes of the active segment as they would be without the crash', async () => {
  const indexesAfter = async (options: Partial<typeof crashed>) => {
    const { log, disk } = await openStored(await storedLog(9), options);
    await appendTo(log, { timestampMs: 10_000 });
    await completed((done) => log.close(done));
    return ['.index', '.timeindex'].map((suffix) => [...disk.contents()[pathOf(8, suffix)]]);
  };
  const files = await storedLog(10);
  assert.deepEqual(
    await indexesAfter(crashed),
    ['.index', '.timeindex'].map((suffix) => [...files[pathOf(8, suffix)]]),
  );
});

test('a segment whose indexes recovery has rewritten is verified again after another crash', async () => {
  const files = without(await storedLog(), pathOf(4), 'topic-0/partition.metadata');
  const { log, suspected } = await openStored(files, {
    ...compacted,
    replicaCount: 1,
    recoveryPoint: 5,
    highWatermark: 10,
  });
  assert.deepEqual([log.logEndOffset, log.recoveryPoint, suspected], [10, 3, [4]]);
});

test('a bad sector among the last batches starts a repair when a retry needs them, and the log still opens', async () => {
  const files = await storedLog(10, (offset) => ({ producerId: 1n, producerEpoch: 0, baseSequence: offset }));
  let hasReadSnapshot = false;
  const failing =
    (code: 'EIO' | 'EMFILE'): NonNullable<SimulatedDiskOptions['fault']> =>
    ({ kind, path }) => {
      if (kind === 'readFile' && path.endsWith('.snapshot')) hasReadSnapshot = true;
      return hasReadSnapshot && kind === 'read' && path === pathOf(8) ? { code } : null;
    };
  const { log, suspected } = await openStored(files, {}, { fault: failing('EIO') });
  const retried = testBatch({ producerId: 1n, producerEpoch: 0, baseSequence: 8 });
  await promised((done) => log.recallBatches(retried, 0, done));
  assert.deepEqual([log.logEndOffset, log.producers.size, suspected], [10, 1, [8]]);
  hasReadSnapshot = false;
  const other = await openStored(files, {}, { fault: failing('EMFILE') });
  await assert.rejects(
    promised((done) => other.log.recallBatches(retried, 0, done)),
    { code: 'EMFILE' },
  );
});

test('the indexes of a missing segment put the end of the log in doubt only if no segment follows it', async () => {
  const files = await storedLog();
  const replicated = { replicaCount: 3 };
  assert.deepEqual(await endsOf(without(files, pathOf(4)), replicated), { end: 10, expected: undefined });
  assert.equal((await endsOf(without(files, pathOf(8)), replicated)).end, 8);
  assert.notEqual((await endsOf(without(files, pathOf(8)), replicated)).expected, undefined);
});

test('two brief read errors in a row do not cut a log, but a bad sector does', async () => {
  const endsAfter = async (errorCount: number) => {
    let left = errorCount;
    const fault: SimulatedDiskOptions['fault'] = ({ kind, path }) =>
      kind === 'read' && path === pathOf(4) && left-- > 0 ? { code: 'EIO' } : null;
    return endsOf(await storedLog(), crashed, { fault });
  };
  assert.deepEqual(await endsAfter(2), { end: 10, expected: undefined });
  assert.deepEqual(await endsAfter(Number.POSITIVE_INFINITY), { end: 4, expected: 8 });
});
