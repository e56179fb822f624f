import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { LoadedIndexes } from '#engine/log/segments/loaded-indexes.ts';
import { appendTo, logFixture, openTestLog, readFrom } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { smallSegments, storedLog } from '../stored-log.ts';

const logs = 10;
const batches = 300;
const config = { segmentBytes: 4000, indexIntervalBytes: 0 };
/** A lower bound: about 40 batches, each with 8 bytes of offset index and 12 of time index. */
const segmentIndexBytes = 40 * 20;

function sealedSegments(disk: SimulatedDisk): number[] {
  const names = Object.keys(disk.contents()).filter((name) => name.endsWith('.log'));
  return names
    .map((name) => Number(name.slice(-24, -4)))
    .sort((a, b) => a - b)
    .slice(0, -1);
}

test('the indexes of the sealed segments of all logs share one memory limit', async () => {
  const heldSegments = 6;
  const fixture = logFixture();
  const environment = {
    ...fixture.environment,
    loadedIndexes: new LoadedIndexes(heldSegments * 2 * segmentIndexBytes),
  };
  let indexReads = 0;
  const opened: { log: PartitionLog; disk: SimulatedDisk }[] = [];
  for (let i = 0; i < logs; i++) {
    const fault = ({ kind, path }: { kind: string; path: string }): null => {
      if (kind === 'readFile' && path.endsWith('.index')) indexReads++;
      return null;
    };
    const disk = new SimulatedDisk({ fault });
    const log = await openTestLog(disk, { ...fixture, environment }, { config });
    for (let batch = 0; batch < batches; batch++) await appendTo(log, { timestampMs: 1_000_000 + batch });
    await completed((done) => log.flush(done));
    opened.push({ log, disk });
  }
  assert.equal(indexReads, 0);
  let sealed = 0;
  for (const { log, disk } of opened.reverse()) {
    for (const baseOffset of sealedSegments(disk).reverse()) {
      sealed++;
      const response = await readFrom(log, baseOffset + 5, 100);
      assert.ok(response !== 'out-of-range' && response.nextOffset === baseOffset + 6);
    }
  }
  const held = sealed - indexReads;
  assert.ok(sealed >= 5 * logs, `${sealed} sealed segments`);
  assert.ok(held > 0 && held <= 2 * heldSegments, `${held} of ${sealed} segments had their indexes in memory`);
});

test('segments without timestamps are not scanned each time their indexes are loaded', async () => {
  const fixture = logFixture();
  const environment = { ...fixture.environment, loadedIndexes: new LoadedIndexes(0) };
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, { ...fixture, environment }, { config });
  for (let batch = 0; batch < batches; batch++) await appendTo(log, { timestampMs: -1 });
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  const again = await openTestLog(disk, { ...fixture, environment }, { config, recoveryPoint: batches });
  const sealed = sealedSegments(disk);
  const rebuilt = () => fixture.logger.lines.filter(({ message }) => message.startsWith('index rebuilt')).length;
  for (let round = 0; round < 3; round++) {
    for (const baseOffset of sealed) assert.notEqual(await readFrom(again, baseOffset + 5, 100), 'out-of-range');
  }
  assert.ok(sealed.length > 4 && rebuilt() <= sealed.length, `${rebuilt()} times in ${sealed.length} segments`);
});

test('the indexes that recovery rebuilds count towards the memory limit', async () => {
  const files = await storedLog(18);
  const indexReadsWith = async (maxBytes: number): Promise<number> => {
    let count = 0;
    const fault = ({ kind, path }: { kind: string; path: string }): null => {
      if (kind === 'readFile' && path.endsWith('.index')) count++;
      return null;
    };
    const fixture = logFixture();
    const environment = { ...fixture.environment, loadedIndexes: new LoadedIndexes(maxBytes) };
    const options = { config: smallSegments, cleanShutdown: false };
    const log = await openTestLog(new SimulatedDisk({ files, fault }), { ...fixture, environment }, options);
    count = 0;
    for (const offset of [2, 6, 10]) assert.notEqual(await readFrom(log, offset), 'out-of-range');
    return count;
  };
  assert.deepEqual([await indexReadsWith(1 << 20), await indexReadsWith(0)], [0, 3]);
});
