import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ByteRanges } from '#engine/base/byte-ranges.ts';
import { diskLimits } from '#engine/base/io-limits.ts';
import { OperationWatch, watchCell } from '#engine/base/operation-watch.ts';
import { GatheredWrites } from '#engine/io/disk/gathered-writes.ts';
import type { FileWrite } from '#engine/io/disk/write-table.ts';
import { WriterWaits } from '#engine/io/disk/writer-waits.ts';
import { rangeColumns, type WriterThread, type WriteTable, writeColumn, writeColumns } from '#native/writes.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

type WriteCallback = (written: number) => void;

/** Reports a write as complete, which must happen only once. */
function complete({ rows, ranges }: WriteTable, row: number): void {
  const at = row * writeColumns;
  assert.equal(rows[at + writeColumn.result], 0);
  const firstRange = rows[at - writeColumns + writeColumn.rangesEnd] ?? 0;
  for (let range = firstRange; range < rows[at + writeColumn.rangesEnd]; range++) {
    rows[at + writeColumn.result] += ranges[range * rangeColumns + 2];
  }
}

/** A writer that stops at each write to a held descriptor, until `proceed` finds it released. */
class PlainWriter implements WriterThread {
  private readonly disk: Fixture;
  private job: { table: WriteTable; row: number; end: number; done: () => void } | null = null;

  constructor(disk: Fixture) {
    this.disk = disk;
  }

  write(table: WriteTable, firstRow: number, _longestMs: number, done: () => void): boolean {
    assert.equal(this.job, null, 'one batch at a time');
    this.disk.batches.push(table.count - firstRow);
    this.job = { table, row: firstRow, end: table.count, done };
    return this.advance();
  }

  proceed(): void {
    const { job } = this;
    if (job !== null && this.advance()) job.done();
  }

  private advance(): boolean {
    const job = this.job!;
    for (; job.row < job.end; job.row++) {
      if (this.disk.held.has(job.table.rows[job.row * writeColumns + writeColumn.descriptor])) return false;
      complete(job.table, job.row);
    }
    this.job = null;
    return true;
  }

  nextRow(): number {
    return this.job!.row + 1;
  }

  takeBack(): number {
    return (this.job!.end = this.nextRow());
  }

  blockedMs(): number {
    return this.disk.blockedMs;
  }
}

class Fixture {
  readonly clock = new SteppedClock();
  readonly held = new Set<number>();
  readonly batches: number[] = [];
  readonly timed: number[] = [];
  blockedMs = 0;
  /** The event loop sleeps whenever time passes. */
  readonly waits = new WriterWaits(() => this.clock.monotonicMs());
  readonly writers = [new PlainWriter(this)];
  readonly writes: GatheredWrites<FileWrite & { done: WriteCallback }>;
  private readonly cells = new Int32Array(3);

  /** @param writtenHere how many writes of each batch the caller's own thread performs. */
  constructor(writtenHere = 0) {
    this.writes = new GatheredWrites(this.writers[0], {
      clock: this.clock,
      watch: new OperationWatch(this.cells),
      waits: this.waits,
      waitMs: 0,
      openWriter: () => this.writers[this.writers.push(new PlainWriter(this)) - 1],
      writeHere: (table) => {
        const count = Math.min(writtenHere, table.count);
        for (let row = 0; row < count; row++) complete(table, row);
        return count;
      },
      completed: ({ contents, done }, result) => {
        assert.equal(result, contents.totalBytes);
        done(result);
      },
      timed: (_blockedMs, bytes) => this.timed.push(bytes),
    });
  }

  get isWatched(): boolean {
    return this.cells[watchCell.write] !== 0;
  }

  /** The size of the first buffer is also the descriptor. */
  add(sizes: readonly number[], done: WriteCallback): void {
    const contents = ByteRanges.of(sizes.map((bytes) => new Uint8Array(bytes)));
    this.writes.add({ file: { fd: sizes[0] ?? 0 }, positionBytes: 0, contents, done });
  }

  release(fd: number): void {
    this.held.delete(fd);
    for (const writer of this.writers) writer.proceed();
  }
}

it('submits the writes of a turn as one batch, and also flushes writes added by their callbacks', () => {
  const disk = new Fixture();
  const told: number[] = [];
  const note: WriteCallback = (written) => told.push(written);
  for (let bytes = 1; bytes <= 40; bytes++) disk.add([bytes, 1], note);
  disk.add([], () => disk.add([7], note));
  assert.deepEqual(told, []);
  disk.writes.flush();
  assert.deepEqual(disk.batches, [41, 1]);
  assert.deepEqual(told, [...Array.from({ length: 40 }, (_, index) => index + 2), 7]);
  assert.deepEqual(disk.timed, [860, 7]);
});

it('does not count a wait for a writer thread as idle time, unless that thread waits for the disk', () => {
  const disk = new Fixture();
  const idleMsOfWrite = (blockedMs: number): number[] => {
    const before = disk.waits.idleMs;
    disk.held.add(5);
    disk.add([5], () => {});
    disk.writes.flush();
    disk.clock.advance(3);
    const meanwhile = disk.waits.idleMs - before;
    disk.blockedMs = blockedMs;
    disk.release(5);
    disk.clock.advance(1);
    return [meanwhile, disk.waits.idleMs - before];
  };
  assert.deepEqual(idleMsOfWrite(0), [0, 1]);
  assert.deepEqual(idleMsOfWrite(diskLimits.speed.slowMs), [0, 1]);
  assert.deepEqual(idleMsOfWrite(0), [3, 4]);
  assert.deepEqual(idleMsOfWrite(0), [0, 1]);
  assert.equal(disk.waits.waitedMs, 9);
  disk.held.add(5);
  disk.add([5], () => {});
  disk.writes.flush();
  disk.clock.advance(2);
  assert.equal(disk.waits.waitedMs, 11, 'a wait counts before it has ended');
});

it('counts the time as idle while every writer thread hangs', () => {
  const disk = new Fixture();
  for (let fd = 1; fd <= diskLimits.stalledWriters + 1; fd++) {
    disk.held.add(fd);
    disk.add([fd], () => {});
    disk.writes.flush();
    for (let check = 0; check < 3; check++) disk.clock.advance(diskLimits.stalledWriterMs);
  }
  const before = disk.waits.idleMs;
  disk.clock.advance(1000);
  assert.equal(disk.waits.idleMs - before, 1000);
});

it('flushes queued writes automatically at the end of the current event', async () => {
  assert.equal(await new Promise((resolve) => new Fixture().add([5], resolve)), 5);
});

it('does not wait for a slow writer, and is notified when it completes', () => {
  const disk = new Fixture();
  let told = 0;
  disk.held.add(5);
  disk.add([5], () => told++);
  disk.writes.flush();
  assert.deepEqual([disk.writes.isBusy, told, disk.timed.length, disk.isWatched], [true, 0, 0, true]);
  disk.release(5);
  assert.deepEqual([disk.writes.isBusy, told, disk.timed.length, disk.isWatched], [false, 1, 1, false]);
});

it('gathers the next batch while the writer is busy, and gives each write its own result', () => {
  const disk = new Fixture();
  const results: number[] = [];
  const addBytes = (bytes: number, then = (): void => {}): void =>
    disk.add([bytes], (written) => {
      results.push(written);
      then();
      disk.writes.flush();
    });
  disk.held.add(1);
  addBytes(1, () => addBytes(4, () => addBytes(5)));
  addBytes(2);
  disk.writes.flush();
  addBytes(3);
  disk.writes.flush();
  assert.deepEqual(disk.batches, [2]);
  disk.release(1);
  assert.deepEqual(disk.batches, [2, 2, 1]);
  assert.deepEqual([results, disk.isWatched], [[1, 2, 3, 4, 5], false]);
});

it('leaves to the writer only the writes that this thread did not perform, and completes all in order', () => {
  const disk = new Fixture(2);
  const results: number[] = [];
  for (const bytes of [1, 2]) disk.add([bytes], (written) => results.push(written));
  disk.writes.flush();
  assert.deepEqual([results, disk.batches], [[1, 2], []]);
  for (const bytes of [3, 4, 5, 6, 7]) disk.add([bytes], (written) => results.push(written));
  disk.writes.flush();
  assert.deepEqual([results, disk.batches], [[1, 2, 3, 4, 5, 6, 7], [3]]);
});

it('completes every write but the stalled ones, each once, on a bounded number of threads', () => {
  const { stalledWriters, stalledWriterMs } = diskLimits;
  for (const seed of freshSeeds(20)) {
    const random = new SeededRandom(seed);
    const disk = new Fixture();
    const pending = new Set<number>();
    for (let fd = 1; fd < 300; fd++) {
      if (random.oneIn(6)) disk.held.add(fd);
      pending.add(fd);
      disk.add([fd], () => assert.ok(pending.delete(fd), `seed ${seed}: ${fd} completed twice`));
      if (random.oneIn(3)) disk.writes.flush();
      if (random.oneIn(7)) disk.release([...disk.held][random.below(disk.held.size + 1)]);
      if (!random.oneIn(10)) continue;
      disk.writes.flush();
      for (let check = 0; check <= 2 * stalledWriters; check++) disk.clock.advance(stalledWriterMs);
      if (disk.held.size <= stalledWriters) assert.deepEqual(pending, disk.held, `seed ${seed}`);
    }
    disk.writes.flush();
    for (const fd of disk.held) disk.release(fd);
    assert.deepEqual([pending.size, disk.writes.isBusy, disk.isWatched], [0, false, false], `seed ${seed}`);
    assert.ok(disk.writers.length <= stalledWriters + 1);
  }
});

it('counts the time in which two writer threads overlap only once', () => {
  let idleMs = 0;
  const waits = new WriterWaits(() => idleMs);
  const endFirst = waits.begin();
  idleMs += 3;
  const endSecond = waits.begin();
  idleMs += 2;
  endFirst();
  idleMs += 1;
  endSecond();
  idleMs += 4;
  assert.deepEqual([waits.waitedMs, waits.idleMs], [6, 4]);
});
