import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Piscina } from 'piscina';
import { type CompressionCodec, compressionCodec } from '#engine/base/codec.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { NodeTotal } from '#engine/threads/node-total.ts';
import { BackgroundPool } from '#workers/background.ts';
import { type PackedTask, unpackTask } from '#workers/batch-job.ts';
import { validationConfig } from '../../support/samples/validation-config.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';

/** The result of a job, in which each outcome names its task. */
const outcomesOf = (tasks: readonly PackedTask[]) => ({
  outcomes: tasks.map((task) => ({ status: 'rejected', maxTimestampMs: unpackTask(task).nowMs })),
});

test('a batch goes to the background pool without the rest of its request', async (t) => {
  const run = t.mock.method(Piscina.prototype, 'run', async (tasks: PackedTask[]) => outcomesOf(tasks));
  const pool = new BackgroundPool(new MemoryLogger(), new Map(), 'warn');
  t.after(() => pool.close());
  const shared = new SharedArrayBuffer(1 << 20);
  for (const request of [new Uint8Array(1 << 20), new Uint8Array(shared)]) {
    await new Promise((resolve) => pool.checkBatch(request.subarray(100, 300), validationConfig(), 0, resolve, 0));
  }
  const [copied, inPlace] = run.mock.calls.map(
    ({ arguments: [task] }) => unpackTask((task as PackedTask[])[0]).batch.buffer,
  );
  assert.equal(copied.byteLength, 200);
  assert.equal(inPlace, shared);
});

test('batches of one topic share a job of limited size, and each gets its own result', async (t) => {
  const jobs: number[][] = [];
  t.mock.method(Piscina.prototype, 'run', async (tasks: PackedTask[]) => {
    jobs.push(tasks.map((task) => unpackTask(task).nowMs));
    return outcomesOf(tasks);
  });
  const pool = new BackgroundPool(new MemoryLogger(), new Map(), 'warn');
  t.after(() => pool.close());
  const check = (id: number, topicPartition: string, kib: number) =>
    new Promise((resolve) =>
      pool.checkBatch(
        new Uint8Array(1),
        validationConfig({ topicPartition }),
        id,
        (each) => resolve(each.maxTimestampMs),
        kib << 10,
      ),
    );
  const batches = { 'a-0': 30, 'b-0': 1, 'a-1': 200, 'a-2': 30, 'a-3': 30, 'a-4': 200, 'a-5': 9000 };
  const results = await Promise.all(Object.entries(batches).map(([name, kib], id) => check(id, name, kib)));
  assert.deepEqual([...results, await check(7, 'b-1', 1)], [0, 1, 2, 3, 4, 5, 6, 7]);
  assert.deepEqual(jobs.sort(), [[0, 3], [1], [2, 5], [4], [6], [7]]);
});

test('batches that are expensive to recompress get jobs of their own, so that several threads share them', async (t) => {
  const run = t.mock.method(Piscina.prototype, 'run', async (tasks: PackedTask[]) => outcomesOf(tasks));
  const pool = new BackgroundPool(new MemoryLogger(), new Map(), 'warn');
  t.after(() => pool.close());
  const jobSizesFor = async (targetCodec: CompressionCodec, kib: number) => {
    run.mock.resetCalls();
    const check = (topicPartition: string) =>
      new Promise((resolve) => {
        const config = validationConfig({ topicPartition, targetCodec });
        pool.checkBatch(new Uint8Array(batchHeaderBytes), config, 0, resolve, kib << 10);
      });
    await Promise.all(['a-0', 'a-1', 'a-2', 'a-3'].map(check));
    return run.mock.calls.map(({ arguments: [tasks] }) => (tasks as PackedTask[]).length);
  };
  assert.deepEqual(await jobSizesFor(compressionCodec.gzip, 100), [1, 1, 1, 1]);
  assert.deepEqual(await jobSizesFor(compressionCodec.gzip, 4), [4], 'cheaper batches still share a job');
  assert.deepEqual(await jobSizesFor(compressionCodec.gzip, 16), [2, 2], 'small batches are divided by their cost');
  assert.deepEqual(await jobSizesFor(compressionCodec.none, 100), [4], 'the batches keep their codec');
});

test('a shard limits its own recompression only while a core is free', () => {
  const isLimited = (count: number, spareCores: number): boolean => {
    const threads = { count, totals: NodeTotal.allocate(1), shard: 0, coresWithoutShard: () => spareCores };
    return new BackgroundPool(new MemoryLogger(), new Map(), 'warn', threads).inlineRate !== undefined;
  };
  assert.deepEqual([isLimited(2, 1), isLimited(3, 2), isLimited(8, 1)], [false, true, false]);
  assert.deepEqual([isLimited(2, 7), isLimited(1, 7)], [true, false], 'memory limits the threads');
});
