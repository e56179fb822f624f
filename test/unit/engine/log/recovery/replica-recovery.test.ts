import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { withManifest, withNewManifest } from '../../../../support/samples/manifests.ts';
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

/** No segment was flushed when the node crashed. */
const unflushedLog = async () => withNewManifest(await storedLog());

test('after a crash, a compacted log ends at a gap behind a segment that was never flushed', async () => {
  for (const count of [0, 2])
    for (const recoveryPoint of [0, 1])
      for (const names of [[], [pathOf(4, '.index'), pathOf(4, '.timeindex')]]) {
        const files = without(shortened(await unflushedLog(), 4, count), ...names);
        assert.deepEqual(await endsOf(files, { ...compacted, recoveryPoint }), { end: 4 + count, expected: 8 });
      }
});

test('a log goes on after a flushed segment that lacks records, even beyond the recovery point', async () => {
  for (const replicaCount of [1, 3]) {
    const { log, suspected } = await openStored(shortened(await storedLog(), 4, 2), { ...compacted, replicaCount });
    assert.deepEqual([log.logEndOffset, log.evidence.expectedEnd, suspected], [10, null, [4]]);
  }
});

test("another broker's log ends at a gap only beyond its recovery point, and if compaction does not explain it", async () => {
  const files = withManifest(shortened(await storedLog(), 4, 2), null);
  assert.deepEqual(await endsOf(files, crashed), { end: 6, expected: 8 });
  const afterPowerFailure = { ...compacted, isAfterSystemCrash: true };
  assert.deepEqual(await endsOf(files, afterPowerFailure), { end: 6, expected: 8 });
  for (const options of [
    compacted,
    { ...afterPowerFailure, replicaCount: 1 },
    { ...crashed, recoveryPoint: 0 },
    { ...crashed, cleanedOffset: 8 },
  ])
    assert.deepEqual(await endsOf(files, options), { end: 10, expected: undefined });
  const emptied = { ...files, [pathOf(8)]: new Uint8Array(0) };
  assert.equal((await endsOf(emptied, compacted)).end, 6, 'an empty segment after a gap is removed');
});

test('the manifest shows that the active segment was cut, which only other replicas can make up for', async () => {
  const files = shortened(await storedLog(), 8, 1);
  assert.deepEqual(await endsOf(files, crashed), { end: 9, expected: 10 });
  assert.deepEqual(await endsOf(files, { ...crashed, replicaCount: 1 }), { end: 9, expected: undefined });
  assert.deepEqual(await endsOf(withNewManifest(files), crashed), { end: 9, expected: undefined });
});

test('the intact batches and segments after a corrupt batch are set aside', async () => {
  const files = await unflushedLog();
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
  assert.deepEqual([log.logEndOffset, log.recoveryPoint, suspected], [10, 4, []]);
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
  await assert.rejects(
    promised((done) => log.recallBatches(retried, 0, done)),
    { code: 'EIO' },
  );
  assert.deepEqual([log.logEndOffset, log.producers.size, suspected], [10, 1, [8]]);
  hasReadSnapshot = false;
  const other = await openStored(files, {}, { fault: failing('EMFILE') });
  await assert.rejects(
    promised((done) => other.log.recallBatches(retried, 0, done)),
    { code: 'EMFILE' },
  );
});

test('a missing segment puts the end of the log in doubt only if no segment follows it', async () => {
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
    return endsOf(await unflushedLog(), crashed, { fault });
  };
  assert.deepEqual(await endsAfter(2), { end: 10, expected: undefined });
  assert.deepEqual(await endsAfter(Number.POSITIVE_INFINITY), { end: 4, expected: 8 });
});
