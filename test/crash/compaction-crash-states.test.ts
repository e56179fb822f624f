import assert from 'node:assert/strict';
import { it } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import type { PartitionLog } from '#engine/log/partition-log.ts';
import { batchBaseOffset, batchLastOffset } from '#engine/protocol/records/batch-view.ts';
import { compression } from '#native/compression.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { freshSeed } from '../support/samples/seeds.ts';
import { cleanTestLog, jobsOver } from '../support/worlds/cleaning-jobs.ts';
import { batchesOf, CompactionModel, type ModelRecord, recordsIn } from '../support/worlds/compaction-model.ts';
import { type LogFixture, logFixture, openTestLog, readFrom } from '../support/worlds/log-fixture.ts';
import { type CrashState, crashStates, type Recorded, RecordingDisk } from '../support/worlds/recording-disk.ts';
import { SimulatedDisk } from '../support/worlds/simulated-disk.ts';

/**
 * Tests compaction against power failures. The cleaner's writes, renames and deletions are recorded, and the log is
 * recovered from every possible crash state. It must match the log either before or after a segment replacement.
 */
const seed = freshSeed;
/** Every step is checked with this many random sets of lost writes. */
const dropsPerStep = 5;
const deleteRetentionMs = 1000;
const config = {
  cleanupCompact: true,
  cleanupDelete: false,
  segmentBytes: 1200,
  indexIntervalBytes: 150,
  fileDeleteDelayMs: 100,
  deleteRetentionMs,
};

type Start = Parameters<typeof crashStates>[0];

const hasSwap = (files: Start['files']): boolean => Object.keys(files).some((name) => name.endsWith('.swap'));

interface Mark {
  readonly records: readonly ModelRecord[];
}

async function producersOf(log: PartitionLog): Promise<string[]> {
  const entries = [...log.producers.entries()];
  return entries.map(([id, entry]) => `${id} ${entry.epoch} ${entry.lastSequence} ${entry.lastOffset}`).sort();
}

/** The expected final value of each key for a read_committed consumer. */
interface Expected {
  readonly newest: ReadonlyMap<string, string | null>;
  readonly aborted: ReadonlySet<number>;
}

/** Checks that the latest record of each key survives. A tombstone may be absent. */
function checkNewest(records: readonly ModelRecord[], { newest, aborted }: Expected, what: string): void {
  const left = new Map<string, string | null>();
  for (const { key, value, offset } of records) if (key !== null && !aborted.has(offset)) left.set(key, value);
  for (const [key, value] of newest) {
    if (value !== null || left.has(key)) assert.equal(left.get(key), value, `${key}, ${what}`);
  }
}

async function checkReads(log: PartitionLog, batches: readonly Uint8Array[]): Promise<void> {
  for (const [index, batch] of batches.entries()) {
    const response = await readFrom(log, batchLastOffset(batches[index - 1] ?? batch, 0) + (index > 0 ? 1 : 0), 64);
    assert.ok(response !== 'out-of-range');
    assert.equal(batchBaseOffset(response.bytes, 0), batchBaseOffset(batch, 0));
  }
}

function checkNames(disk: SimulatedDisk): void {
  const strays = Object.keys(disk.contents()).filter((name) => /\.(cleaned|swap|deleted|tmp)$/.test(name));
  assert.deepEqual(strays, []);
}

/** Creates a flushed log with several sealed segments. */
async function filledDisk(fixture: LogFixture, random: SeededRandom): Promise<[SimulatedDisk, CompactionModel]> {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, fixture, { config });
  const model = new CompactionModel(random, 12);
  for (let batches = 0; batches < 80; batches++) {
    fixture.clock.advance(10);
    await model.append(log, fixture.clock.nowMs);
  }
  await model.endTransactions(log);
  await completed((done) => log.flush(done));
  await completed((done) => log.close(done));
  return [disk, model];
}

it('segment replacement is atomic across power failures', async (t) => {
  const random = new SeededRandom(seed);
  const fixture = logFixture(compression);
  const [filled, model] = await filledDisk(fixture, random);
  const files = filled.contents();
  const start = { files, directories: ['topic-0'] };
  const disk = new RecordingDisk<Mark>(new SimulatedDisk(start));
  const log = await openTestLog(disk, fixture, { config, recoveryPoint: 1 << 20 });
  const { logEndOffset } = log;
  const expected = { newest: model.newest(), aborted: model.abortedOffsets() };
  const versions: ModelRecord[][] = [];
  const mark = async (): Promise<void> => {
    const records = recordsIn(await batchesOf(log));
    versions.push(records);
    disk.mark({ records });
  };
  await mark();
  for (let round = 0; round < 3; round++) {
    const report = await cleanTestLog(log, jobsOver(disk, { afterReplace: mark }), fixture.clock.nowMs);
    assert.equal(report.status, 'cleaned');
    fixture.clock.advance(deleteRetentionMs + 1);
  }
  const producers = await producersOf(log);
  assert.ok(versions.length > 6 && versions.at(-1)!.length < versions[0]!.length / 2, 'segments were replaced');

  let states = 0;
  let unfinished = 0;
  const check = async (state: CrashState<Mark>): Promise<void> => {
    const again = new SimulatedDisk(state.image);
    if (hasSwap(state.image.files)) unfinished++;
    // Without a recovery point, only the manifest distinguishes compaction gaps from lost records.
    const recoveryPoint = random.oneIn(3) ? 0 : random.below(logEndOffset + 1);
    const choices = { cleanShutdown: false, recoveryPoint, config };
    const recovered = await openTestLog(again, fixture, choices);
    assert.equal(recovered.logEndOffset, logEndOffset);
    const batches = await batchesOf(recovered);
    const records = recordsIn(batches);
    const { length } = state.marks;
    const known = versions.slice(length - 1, length + 1).map((version) => JSON.stringify(version));
    assert.ok(known.includes(JSON.stringify(records)), `neither before nor after replacement ${length}`);
    checkNewest(records, expected, state.description);
    await checkReads(recovered, batches);
    checkNames(again);
    assert.deepEqual(await producersOf(recovered), producers);
    if (states % 9 !== 0) return;
    const report = await cleanTestLog(recovered, jobsOver(again), fixture.clock.nowMs);
    assert.equal(report.status, 'cleaned', report.detail);
    checkNewest(recordsIn(await batchesOf(recovered)), expected, 'cleaned once more');
  };
  const checkAll = async (from: Start, steps: readonly Recorded<Mark>[], before: readonly Mark[]): Promise<void> => {
    for (const state of crashStates(from, steps, { random, maxDropped: 3, dropsPerStep })) {
      const marks = [...before, ...state.marks];
      if (marks.length === 0) continue;
      states++;
      try {
        await check({ ...state, marks });
      } catch (error) {
        throw new Error(`seed ${seed}, state ${states}: ${state.description}`, { cause: error });
      }
    }
  };
  await checkAll(start, disk.recorded, []);
  const once = states;
  // The next process may also crash during recovery.
  let number = 0;
  for (const { image, marks } of crashStates(start, disk.recorded, { random, maxDropped: 3, dropsPerStep })) {
    if (marks.length === 0 || !hasSwap(image.files) || number++ % 40 !== 0) continue;
    const opening = new RecordingDisk<Mark>(new SimulatedDisk(image));
    await openTestLog(opening, fixture, { cleanShutdown: false, recoveryPoint: logEndOffset, config });
    await checkAll(image, opening.recorded, marks);
  }
  t.diagnostic(`${once} states, ${states - once} of a recovery, ${unfinished} in the middle of a replacement`);
  assert.ok(once > 500 && states - once > 100 && unfinished > 50, `${states} states, ${unfinished} unfinished`);
});
