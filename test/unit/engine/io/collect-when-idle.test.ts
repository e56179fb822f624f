import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';

const module = new URL('../../../../engine/io/collect-when-idle.ts', import.meta.url);

/** Creates garbage that V8 has no reason to collect, and repeatedly reports the heap size. */
const program = `
  const { getHeapStatistics } = require('node:v8');
  const { parentPort } = require('node:worker_threads');
  let kept = Array.from({ length: 100_000 }, (_, index) => ({ index, text: 'garbage ' + index }));
  kept = undefined;
  parentPort.postMessage(getHeapStatistics().used_heap_size);
  import(${JSON.stringify(module.href)}).then(({ collectWhenIdle }) => {
    collectWhenIdle();
    setInterval(() => parentPort.postMessage(getHeapStatistics().used_heap_size), 200);
  });
`;

test('the garbage from startup is collected once its thread is idle', async () => {
  const worker = new Worker(program, { eval: true });
  try {
    const [before] = (await once(worker, 'message')) as [number];
    let now = before;
    while (now > before - 4_000_000) [now] = (await once(worker, 'message')) as [number];
    assert.ok(now < before);
  } finally {
    await worker.terminate();
  }
});

/** Reports the number of forced collections before and after the heap has grown by four fifths. */
const growing = `
  const { constants, PerformanceObserver } = require('node:perf_hooks');
  const { setTimeout: sleep } = require('node:timers/promises');
  const { getHeapStatistics } = require('node:v8');
  const { parentPort } = require('node:worker_threads');
  import(${JSON.stringify(module.href)}).then(async ({ collectAfterGrowth }) => {
    const kept = [new Array(2_000_000).fill(0)];
    let forcedCount = 0;
    new PerformanceObserver((list) => {
      forcedCount += list.getEntries().filter(({ detail }) => detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED).length;
    }).observe({ type: 'gc' });
    collectAfterGrowth(50);
    await sleep(200);
    const before = forcedCount;
    kept.push(new Array(Math.ceil(getHeapStatistics().used_heap_size / 10)).fill(0));
    while (forcedCount === before) await sleep(50);
    await sleep(200);
    parentPort.postMessage([before, forcedCount, kept.length]);
  });
`;

test('a heap is collected once when it has grown by a quarter, and not before', async () => {
  const worker = new Worker(growing, { eval: true });
  try {
    assert.deepEqual(await once(worker, 'message'), [[0, 1, 2]]);
  } finally {
    await worker.terminate();
  }
});

/** Reports the number of forced collections of a thread that never waits, after three of its slower checks. */
const busy = `
  const { constants, PerformanceObserver } = require('node:perf_hooks');
  const { setImmediate: nextTurn } = require('node:timers/promises');
  const { getHeapStatistics } = require('node:v8');
  const { parentPort } = require('node:worker_threads');
  import(${JSON.stringify(module.href)}).then(async ({ collectAfterGrowth, collectWhenIdle }) => {
    const forced = constants.NODE_PERFORMANCE_GC_FLAGS_FORCED | constants.NODE_PERFORMANCE_GC_FLAGS_ALL_AVAILABLE_GARBAGE;
    const kept = [];
    let [forcedCount, checkCount] = [0, 0];
    new PerformanceObserver((list) => {
      forcedCount += list.getEntries().filter(({ detail }) => detail.flags & forced).length;
    }).observe({ type: 'gc' });
    collectWhenIdle();
    collectAfterGrowth(50);
    setInterval(() => checkCount++ === 0 && kept.push(new Array(getHeapStatistics().used_heap_size >> 3).fill(0)), 500);
    while (checkCount < 3) await nextTurn();
    parentPort.postMessage([forcedCount, kept.length]);
  });
`;

test('a busy thread is not stalled by a collection, even if its heap has doubled', async () => {
  const worker = new Worker(busy, { eval: true });
  try {
    assert.deepEqual(await once(worker, 'message'), [[0, 1]]);
  } finally {
    await worker.terminate();
  }
});
