import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ByteRanges } from '#engine/base/byte-ranges.ts';
import { GatheredWrites } from '#engine/io/disk/gathered-writes.ts';
import { rangeColumns, type WriterThread, type WriteTable, writeColumn, writeColumns } from '#native/writes.ts';

type WriteCallback = (written: number) => void;

/** Reports each of these writes as complete. */
function complete({ rows, ranges }: WriteTable, firstRow: number, endRow: number): void {
  for (let row = firstRow; row < endRow; row++) {
    const at = row * writeColumns;
    rows[at + writeColumn.result] = 0;
    for (
      let range = rows[at - writeColumns + writeColumn.rangesEnd] ?? 0;
      range < rows[at + writeColumn.rangesEnd];
      range++
    ) {
      rows[at + writeColumn.result] += ranges[range * rangeColumns + 2];
    }
  }
}

/** A writer whose delays and completions the test controls. */
class PlainWriter implements WriterThread {
  isSlow = false;
  readonly batches: number[] = [];
  end: (() => void) | null = null;

  write(table: WriteTable, firstRow: number): boolean {
    assert.equal(this.end, null, 'one batch at a time');
    this.batches.push(table.count - firstRow);
    complete(table, firstRow, table.count);
    return !this.isSlow;
  }

  blockedMs(): number {
    return 0;
  }

  finish(done: () => void): void {
    this.end = () => {
      this.end = null;
      done();
    };
  }
}

/** @param writtenHere how many writes of each batch the caller's own thread performs. */
function gathered(writtenHere = 0) {
  const writer = new PlainWriter();
  const timed: number[] = [];
  let occupied = 0;
  const writes = new GatheredWrites<{ fd: number }, WriteCallback>(writer, {
    waitMs: 0,
    writeHere: (table) => {
      complete(table, 0, Math.min(writtenHere, table.count));
      return Math.min(writtenHere, table.count);
    },
    completed: (_file, callback, bytes, result) => {
      assert.equal(result, bytes);
      callback(result);
    },
    timed: (_blockedMs, bytes) => timed.push(bytes),
    occupy: (run) => {
      occupied++;
      run(() => occupied--);
    },
  });
  const add = (buffers: readonly Uint8Array[], callback: WriteCallback) =>
    writes.add({ fd: 3 }, 0, ByteRanges.of(buffers), callback);
  return { writer, writes, add, timed, occupied: () => occupied };
}

it('submits the writes of a turn as one batch, and also flushes writes added by their callbacks', () => {
  const { writer, writes, add, timed } = gathered();
  const told: number[] = [];
  const note: WriteCallback = (written) => told.push(written);
  for (let bytes = 1; bytes <= 40; bytes++) add([new Uint8Array(bytes), new Uint8Array(1)], note);
  add([], () => add([new Uint8Array(7)], note));
  assert.deepEqual(told, []);
  writes.flush();
  assert.deepEqual(writer.batches, [41, 1]);
  assert.deepEqual(told, [...Array.from({ length: 40 }, (_, index) => index + 2), 7]);
  assert.deepEqual(timed, [860, 7]);
});

it('flushes queued writes automatically at the end of the current event', async () => {
  const { add } = gathered();
  assert.equal(await new Promise((resolve) => add([new Uint8Array(5)], resolve)), 5);
});

it('does not wait for a slow writer, and is notified when it completes', () => {
  const { writer, writes, add, timed, occupied } = gathered();
  let told = 0;
  writer.isSlow = true;
  add([new Uint8Array(5)], () => told++);
  writes.flush();
  assert.deepEqual([writes.isBusy, told, timed.length, occupied()], [true, 0, 0, 1]);
  writer.end!();
  assert.deepEqual([writes.isBusy, told, timed.length, occupied()], [false, 1, 1, 0]);
});

it('gathers the next batch while the writer is busy, and gives each write its own result', () => {
  const { writer, writes, add, occupied } = gathered();
  const results: number[] = [];
  const addBytes = (bytes: number, then = (): void => {}): void =>
    add([new Uint8Array(bytes)], (written) => {
      results.push(written);
      then();
      writes.flush();
    });
  writer.isSlow = true;
  addBytes(1, () => addBytes(4, () => addBytes(5)));
  addBytes(2);
  writes.flush();
  addBytes(3);
  writes.flush();
  assert.deepEqual(writer.batches, [2]);
  while (writer.end !== null) writer.end();
  assert.deepEqual(writer.batches, [2, 2, 1]);
  assert.deepEqual([results, occupied()], [[1, 2, 3, 4, 5], 0]);
});

it('leaves to the writer only the writes that this thread did not perform, and completes all in order', () => {
  const { writer, writes, add } = gathered(2);
  const results: number[] = [];
  for (const bytes of [1, 2]) add([new Uint8Array(bytes)], (written) => results.push(written));
  writes.flush();
  assert.deepEqual([results, writer.batches], [[1, 2], []]);
  for (const bytes of [3, 4, 5, 6, 7]) add([new Uint8Array(bytes)], (written) => results.push(written));
  writes.flush();
  assert.deepEqual([results, writer.batches], [[1, 2, 3, 4, 5, 6, 7], [3]]);
});
