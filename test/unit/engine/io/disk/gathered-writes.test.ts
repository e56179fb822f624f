import assert from 'node:assert/strict';
import { it } from 'node:test';
import { GatheredWrites, type WriteCallback } from '#engine/io/disk/gathered-writes.ts';
import { type WriterThread, writeColumn, writeColumns } from '#native/writes.ts';

/** A writer whose delays and completions the test controls. */
class PlainWriter implements WriterThread {
  isSlow = false;
  readonly batches: number[] = [];
  end: (() => void) | null = null;

  write(table: Float64Array, count: number, buffers: readonly Uint8Array[]): boolean {
    assert.equal(this.end, null, 'one batch at a time');
    this.batches.push(count);
    for (let row = 0, from = 0; row < count; row++) {
      const end = table[row * writeColumns + writeColumn.buffersEnd]!;
      const bytes = buffers.slice(from, end).reduce((sum, buffer) => sum + buffer.length, 0);
      table[row * writeColumns + writeColumn.result] = bytes;
      from = end;
    }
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

function gathered() {
  const writer = new PlainWriter();
  const timed: number[] = [];
  let occupied = 0;
  const writes = new GatheredWrites(writer, {
    waitMs: 0,
    timed: (_blockedMs, bytes) => timed.push(bytes),
    occupy: (run) => {
      occupied++;
      run(() => occupied--);
    },
  });
  return { writer, writes, timed, occupied: () => occupied };
}

it('submits the writes of a turn as one batch, and also flushes writes added by their callbacks', () => {
  const { writer, writes, timed } = gathered();
  const told: number[] = [];
  const note: WriteCallback = (_error, written) => told.push(written);
  for (let bytes = 1; bytes <= 40; bytes++) writes.add(3, 0, [new Uint8Array(bytes), new Uint8Array(1)], note);
  writes.add(3, 0, [], () => writes.add(3, 0, [new Uint8Array(7)], note));
  assert.deepEqual(told, []);
  writes.flush();
  assert.deepEqual(writer.batches, [41, 1]);
  assert.deepEqual(told, [...Array.from({ length: 40 }, (_, index) => index + 2), 7]);
  assert.deepEqual(timed, [860, 7]);
});

it('flushes queued writes automatically at the end of the current event', async () => {
  const { writes } = gathered();
  assert.equal(await new Promise((resolve) => writes.add(3, 0, [new Uint8Array(5)], (_, bytes) => resolve(bytes))), 5);
});

it('does not wait for a slow writer, and is notified when it completes', () => {
  const { writer, writes, timed, occupied } = gathered();
  let told = 0;
  writer.isSlow = true;
  writes.add(3, 0, [new Uint8Array(5)], () => told++);
  writes.flush();
  assert.deepEqual([writes.isBusy, told, timed.length, occupied()], [true, 0, 0, 1]);
  writer.end!();
  assert.deepEqual([writes.isBusy, told, timed.length, occupied()], [false, 1, 1, 0]);
});

it('gathers the next batch while the writer is busy, and gives each write its own result', () => {
  const { writer, writes, occupied } = gathered();
  const results: number[] = [];
  const add = (bytes: number, then = (): void => {}): void =>
    writes.add(3, 0, [new Uint8Array(bytes)], (_error, written) => {
      results.push(written);
      then();
      writes.flush();
    });
  writer.isSlow = true;
  add(1, () => add(4, () => add(5)));
  add(2);
  writes.flush();
  add(3);
  writes.flush();
  assert.deepEqual(writer.batches, [2]);
  while (writer.end !== null) writer.end();
  assert.deepEqual(writer.batches, [2, 2, 1]);
  assert.deepEqual([results, occupied()], [[1, 2, 3, 4, 5], 0]);
});
