import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { backgroundThreads } from '#engine/coordinator/planned-shards.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { NodeTotal } from '#engine/threads/node-total.ts';
import { JobScheduler } from '#workers/job-scheduler.ts';
import { ManualClock } from '../../support/worlds/log-fixture.ts';

/** A shard of a node with eight background threads. */
function shardOf(totals = NodeTotal.allocate(1), shard = 0) {
  const clock = new ManualClock();
  const queue = new JobScheduler(8, new NodeTotal(totals, 'batchJobs', shard), clock);
  const running = new Map<number, () => void>();
  const work = (thread: number): Promise<void> => {
    assert.ok(!running.has(thread), 'a thread has one job at a time');
    return new Promise((resolve) => running.set(thread, resolve));
  };
  return {
    queue,
    running,
    add(count: number, isSmall = false): void {
      for (let job = 0; job < count; job++) void queue.run(isSmall, work);
    },
    wait(): void {
      for (let step = 0; step < 20; step++) clock.advance(100);
    },
    async finishRunning(): Promise<void> {
      for (const finish of running.values()) finish();
      running.clear();
      await settled();
    },
  };
}

test('the number of background threads follows millrace.cores', () => {
  const threadsFor = (cores: string) =>
    backgroundThreads(parseBrokerConfig(builtInProperties().set('millrace.cores', cores)));
  assert.deepEqual([threadsFor('1'), threadsFor('3')], [1, 3]);
});

test('a shard may use all background threads, and yields half to an equally busy shard', async () => {
  const totals = NodeTotal.allocate(2);
  const [first, second] = [shardOf(totals, 0), shardOf(totals, 1)];
  first.add(100);
  first.wait();
  assert.equal(first.running.size, 8);
  second.add(100);
  second.wait();
  await first.finishRunning();
  assert.deepEqual([first.running.size, second.running.size], [4, 4]);
});

test('a small batch starts at once while large ones occupy every thread', () => {
  const shard = shardOf();
  shard.add(100);
  shard.wait();
  shard.add(1, true);
  assert.equal(shard.running.size, 9);
});

test('a short burst starts no extra thread, but a sustained backlog of small batches does', async () => {
  const shard = shardOf();
  shard.add(50, true);
  for (let job = 0; job < 20; job++) {
    assert.equal(shard.running.size, 1);
    await shard.finishRunning();
  }
  shard.wait();
  assert.equal(shard.running.size, 9);
});

test('a job that fails frees its thread', async () => {
  const { queue } = shardOf();
  await assert.rejects(
    queue.run(false, () => Promise.reject(new Error('out of memory'))),
    /out of memory/,
  );
  assert.equal(await queue.run(false, (thread) => Promise.resolve(thread)), 1);
});
