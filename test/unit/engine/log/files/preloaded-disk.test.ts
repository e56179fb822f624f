import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { PreloadedDisk } from '#engine/log/files/preloaded-disk.ts';
import { appendTo, logFixture, openTestLog, readFrom } from '../../../../support/worlds/log-fixture.ts';
import { type DiskOperationKind, SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

async function filledFiles(): Promise<Readonly<Record<string, Uint8Array>>> {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  for (let i = 0; i < 5; i++) await appendTo(log, { producerId: 1n, producerEpoch: 0, baseSequence: i });
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  return disk.contents();
}

for (const cleanShutdown of [true, false]) {
  test(`a small log opens with fewer reads and the same result (clean shutdown: ${cleanShutdown})`, async () => {
    const files = await filledFiles();
    const [plain, atOnce] = await Promise.all(
      [false, true].map(async (readsDirectories) => {
        const kinds: DiskOperationKind[] = [];
        const disk = new SimulatedDisk({
          files,
          readsDirectories,
          defer: (operation, run) => {
            kinds.push(operation.kind);
            setImmediate(run);
          },
        });
        const log = await openTestLog(disk, logFixture(), { cleanShutdown, highWatermark: 5 });
        const opened = kinds.length;
        const { logStartOffset, logEndOffset, highWatermark, sizeBytes } = log;
        const latestEpoch = log.epochs.latest;
        const state = { logStartOffset, logEndOffset, highWatermark, latestEpoch, sizeBytes };
        const read = await readFrom(log, 0);
        await appendTo(log, { producerId: 1n, producerEpoch: 0, baseSequence: 5 });
        return { opened, state, read, producers: log.producers.size };
      }),
    );
    assert.deepEqual({ ...atOnce, opened: 0 }, { ...plain, opened: 0 });
    assert.ok(atOnce!.opened < plain!.opened / 2, `${atOnce!.opened} operations instead of ${plain!.opened}`);
  });
}

test('a file that was changed is read from the disk again', async () => {
  const disk = new SimulatedDisk({ files: { 'd/a': Buffer.from('old'), 'd/b': Buffer.from('b') } });
  const entries = ['a', 'b'].map((name) => ({ name, isDirectory: false, sizeBytes: 3, bytes: Buffer.from('old') }));
  const preloaded = new PreloadedDisk(disk, 'd', entries);
  const text = async (path: string) => Buffer.from(await promised((done) => preloaded.readFile(path, 100, done)));
  assert.equal(String(await text('d/a')), 'old');
  await completed((done) => preloaded.replaceFile('d/a', Buffer.from('newer'), done));
  assert.equal(String(await text('d/a')), 'newer');
  assert.equal(await promised((done) => preloaded.size('d/a', done)), 5);
  await completed((done) => preloaded.rename('d/a', 'd/c', done));
  assert.equal(String(await text('d/c')), 'newer');
  await assert.rejects(text('d/a'), /ENOENT/);
  assert.equal(await promised((done) => preloaded.size('d/never', done)), -1);
});
