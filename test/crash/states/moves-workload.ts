/**
 * Logs move between two log directories during appends. Covers future logs, swaps, cancelled and reversed moves, clean
 * shutdowns and crashes.
 */
import assert from 'node:assert/strict';
import { batchBaseOffset, batchSizeBytes } from '#engine/protocol/records/batch-view.ts';
import { checkPartitionFiles } from '../../support/nodes/check-partition-files.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { readFrom, testBatch } from '../../support/worlds/log-fixture.ts';
import { type CrashState, RecordingDisk } from '../../support/worlds/recording-disk.ts';
import { ScopedDisk } from '../../support/worlds/scoped-disk.ts';
import { SimulatedDisk } from '../../support/worlds/simulated-disk.ts';
import type { RecordedWorkload } from './crash-life.ts';
import { assertReplacedFilesAreWhole, partitionFilesOf } from './files-of-state.ts';
import { SmallNode } from './small-node.ts';

interface MovesMark {
  /** The end offset that was reported durable, by partition. */
  readonly durableEnds: readonly number[];
  /** No record at or above this offset was deleted, by partition. */
  readonly deletedBefore: readonly number[];
  /** The append after a kill, which replaces the rest of the recording, by partition. */
  readonly after?: readonly { readonly offset: number; readonly bytes: Uint8Array }[];
}

const turns = 60;
const partitions = 2;
const names = ['a', 'b'];
const config = { segmentBytes: 900, indexIntervalBytes: 200, fileDeleteDelayMs: 60_000 };
const topic = { name: 't', id: `${'A'.repeat(20)}1A`, partitions };
const start = { files: {}, directories: names };
const all = Array.from({ length: partitions }, (_, partition) => partition);

const disksOf = (disk: SimulatedDisk | RecordingDisk<MovesMark>): ScopedDisk[] =>
  names.map((name) => new ScopedDisk(disk, name));

class MovesWorkload {
  /** The single-record batches of each partition, as stored in the log. */
  readonly appended: Uint8Array[][] = all.map(() => []);
  moved = 0;
  restartsWhileMoving = 0;
  readonly #random: SeededRandom;
  readonly #disk: RecordingDisk<MovesMark>;
  #mark: MovesMark = { durableEnds: all.map(() => 0), deletedBefore: all.map(() => 0) };
  #node!: SmallNode;
  readonly #places = all.map(() => 0);

  constructor(random: SeededRandom, disk: RecordingDisk<MovesMark>) {
    this.#random = random;
    this.#disk = disk;
  }

  async run(): Promise<void> {
    this.#node = await SmallNode.start(disksOf(this.#disk), [topic], config);
    for (let turn = 0; turn < turns; turn++) {
      const partition = this.#random.below(partitions);
      this.#append(partition);
      if (this.#random.oneIn(3)) await this.#flush(partition);
      if (this.#random.oneIn(3)) await this.#node.move('t', partition, this.#random.below(2));
      if (this.#random.oneIn(8)) this.#delete(partition);
      await this.#node.step(this.#random.below(3));
      this.#countMoves();
      if (this.#random.oneIn(6)) await this.#node.writeCheckpoints();
      if (this.#random.oneIn(15)) this.#node.fixture.clock.advance(61_000);
      if (this.#random.oneIn(9)) await this.#restart(this.#random.oneIn(2));
    }
    // With one seed in six, the random turns complete too few moves, or interrupt none.
    for (const partition of all) {
      if (this.moved > 1 && this.restartsWhileMoving > 0) break;
      await this.#node.move('t', partition, 1 - this.#places[partition]!);
      await this.#restart(this.#random.oneIn(2));
      await this.#node.step(200);
      this.#countMoves();
    }
  }

  #updateMark(change: Partial<MovesMark>): void {
    this.#mark = { ...this.#mark, ...change };
    this.#disk.mark(this.#mark);
  }

  #append(partition: number): void {
    const batches = this.appended[partition]!;
    for (let count = 2 + this.#random.below(8); count > 0; count--) {
      const bytes = testBatch({ valueBytes: 20 + this.#random.below(200) });
      assert.equal(this.#node.append('t', partition, bytes), batches.length);
      batches.push(Uint8Array.from(bytes));
    }
  }

  async #flush(partition: number): Promise<void> {
    const end = await this.#node.flush('t', partition);
    this.#updateMark({ durableEnds: this.#mark.durableEnds.with(partition, end) });
  }

  #delete(partition: number): void {
    const before = this.#random.below(this.appended[partition]!.length + 1);
    const deletedBefore = Math.max(before, this.#mark.deletedBefore[partition]!);
    this.#updateMark({ deletedBefore: this.#mark.deletedBefore.with(partition, deletedBefore) });
    this.#node.deleteRecords('t', partition, before);
  }

  #countMoves(): void {
    for (const partition of all) {
      const place = this.#node.partition('t', partition).logDirectory;
      if (place !== this.#places[partition]) this.moved++;
      this.#places[partition] = place;
    }
  }

  async #restart(isClean: boolean): Promise<void> {
    if (all.some((partition) => this.#node.futureOf('t', partition) >= 0)) this.restartsWhileMoving++;
    if (isClean) {
      await this.#node.stop();
      this.#updateMark({ durableEnds: this.appended.map((batches) => batches.length) });
    }
    this.#node = await SmallNode.start(disksOf(this.#disk), [topic], config);
    this.#countMoves();
  }
}

export async function movesWorkload(seed: number): Promise<RecordedWorkload<MovesMark>> {
  const disk = new RecordingDisk<MovesMark>(new SimulatedDisk(start));
  const life = new MovesWorkload(new SeededRandom(seed), disk);
  await life.run();
  assert.ok(life.moved > 1, `${life.moved} moves came to their end`);
  assert.ok(life.restartsWhileMoving > 0, `${life.restartsWhileMoving} restarts while a log was being moved`);
  return { start, recorded: disk.recorded, check: (state) => check(state, life.appended), restart };
}

async function restart(disk: SimulatedDisk, marks: readonly MovesMark[]): Promise<MovesMark> {
  const node = await SmallNode.start(disksOf(disk), [topic], config);
  const durableEnds: number[] = [];
  const after: { offset: number; bytes: Uint8Array }[] = [];
  for (const partition of all) {
    const bytes = testBatch({ valueBytes: 30 });
    after.push({ offset: node.append('t', partition, bytes), bytes });
    await node.step(20);
    durableEnds.push(await node.flush('t', partition));
  }
  await node.writeCheckpoints();
  return { durableEnds, deletedBefore: marks.at(-1)?.deletedBefore ?? all.map(() => 0), after };
}

async function check(state: CrashState<MovesMark>, appended: readonly Uint8Array[][]): Promise<void> {
  assertReplacedFilesAreWhole(state.image.files);
  const none = all.map(() => 0);
  const mark: MovesMark = state.marks.at(-1) ?? { durableEnds: none, deletedBefore: none };
  const disk = new SimulatedDisk(state.image);
  const node = await SmallNode.start(disksOf(disk), [topic], config);
  await checkRecords(node, mark, appended);
  // Interrupted moves finish without losing records.
  const ends = all.map((partition) => node.append('t', partition, testBatch({ count: 2 })) + 2);
  await node.step(200);
  await checkRecords(node, mark, appended, ends);
  for (const partition of all) assert.equal(node.futureOf('t', partition), -1, `t-${partition} is still being moved`);
  await node.stop();
  const files = disk.contents();
  for (const partition of all) {
    const places = names.filter((name) => partitionFilesOf(files, `${name}/t-${partition}`).size > 0);
    assert.equal(places.length, 1, `t-${partition} lies in ${places}`);
    const own = partitionFilesOf(files, `${places[0]}/t-${partition}`);
    const closed = { isClosed: true, indexIntervalBytes: config.indexIntervalBytes };
    assert.equal(checkPartitionFiles(own, closed).endOffset, ends[partition]);
  }
  for (const path of Object.keys(files)) assert.ok(!path.includes('-future/'), `${path} is left`);
}

/** `ends` holds the known log end offsets. Records beyond the recorded appends are not checked. */
async function checkRecords(
  node: SmallNode,
  { durableEnds, deletedBefore, after }: MovesMark,
  appended: readonly Uint8Array[][],
  ends?: readonly number[],
): Promise<void> {
  for (const partition of all) {
    const { log } = node.partition('t', partition);
    const { logStartOffset, logEndOffset } = log;
    const durableEnd = durableEnds[partition]!;
    assert.ok(logEndOffset >= durableEnd, `t-${partition} ends at ${logEndOffset}, durable was ${durableEnd}`);
    if (ends !== undefined) assert.equal(logEndOffset, ends[partition]);
    const isRightStart = logStartOffset <= deletedBefore[partition]! || durableEnd === 0;
    assert.ok(isRightStart, `t-${partition} starts at ${logStartOffset}`);
    const lastEnd = ends === undefined ? logEndOffset : logEndOffset - 2;
    for (let offset = logStartOffset; offset < lastEnd; ) {
      const response = await readFrom(log, offset);
      assert.ok(response !== 'out-of-range' && response.nextOffset > offset, `nothing at ${offset}`);
      for (let at = 0; at < response.bytes.length; at += batchSizeBytes(response.bytes, at)) {
        const base = batchBaseOffset(response.bytes, at);
        if (base >= lastEnd) break;
        const batch = Buffer.from(response.bytes.subarray(at, at + batchSizeBytes(response.bytes, at)));
        const late = after?.[partition];
        const sent = late?.offset === base ? late.bytes : appended[partition]![base]!;
        assert.ok(batch.equals(sent), `t-${partition}: not what was at ${base}`);
      }
      offset = response.nextOffset;
    }
  }
}
