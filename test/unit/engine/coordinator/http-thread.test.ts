import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HttpThread } from '#engine/coordinator/http-thread.ts';
import { eventually } from '../../../support/nodes/until.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

/** A thread that runs the test's script instead of serving metrics. `workerData` is its start count. */
function serviceOf(script: string, isDefault = false, limits: { closeMs?: number } = {}) {
  const logger = new MemoryLogger();
  let starts = 0;
  const service = new HttpThread({
    name: 'metrics',
    heapMb: 64,
    ...limits,
    key: 'some.key',
    served: ([address]) => `metrics on ${address}`,
    notServed: 'metrics are not served',
    listeners: [{ host: '::1', port: 1, isDefault }],
    entry: new URL(`data:text/javascript,${encodeURIComponent(script)}`),
    logger,
    task: () => {
      starts += 1;
      return { nodeId: starts };
    },
  });
  const said = (message: string): boolean => logger.lines.some((line) => line.message.includes(message));
  return { service, logger, said, starts: () => starts };
}

const head = "import { parentPort, workerData } from 'node:worker_threads';\n";

test('a thread that dies is restarted, and gets its state again', async () => {
  const { service, said, starts } = serviceOf(`${head}
    if (workerData.nodeId === 1) throw new Error('dead');
    parentPort.on('message', () => parentPort.close());
    parentPort.postMessage({ kind: 'listening', ports: [7] });`);
  service.start();
  await eventually(() => said('the metrics thread died'), 'its death is reported');
  await eventually(() => service.port === 7, 'its successor listens');
  assert.equal(starts(), 2);
  assert.ok(said('metrics on http://[::1]:7'));
  await service.close();
  assert.equal(starts(), 2);
});

test('a thread that cannot bind is not restarted, and logs an error (a warning for the default address)', async () => {
  for (const isDefault of [false, true]) {
    const script = `${head}parentPort.postMessage({ kind: 'refused', message: 'the port is in use' });`;
    const { service, logger, starts } = serviceOf(script, isDefault);
    service.start();
    const line = await eventually(() => logger.lines[0] ?? false, 'it is reported');
    assert.match(line.message, /^metrics are not served/);
    assert.equal(line.level, isDefault ? 'warn' : 'error');
    await service.close();
    assert.equal(starts(), 1);
  }
});

test('a thread that cannot listen is restarted without listeners if it has other work', async () => {
  const logger = new MemoryLogger();
  const needed = Promise.withResolvers<void>();
  const given: number[] = [];
  const service = new HttpThread({
    name: 'gateway',
    heapMb: 64,
    key: 'some.key',
    served: (addresses) => `served on ${addresses.length} addresses`,
    notServed: 'not served',
    listeners: [{ host: '::1', port: 1, isDefault: true }],
    entry: new URL(
      `data:text/javascript,${encodeURIComponent(`${head}
        if (workerData.count > 0) parentPort.postMessage({ kind: 'refused', message: 'the port is in use' });
        else {
          parentPort.on('message', () => parentPort.close());
          parentPort.postMessage({ kind: 'listening', ports: [] });
        }`)}`,
    ),
    logger,
    task: ({ length: count }) => {
      given.push(count);
      return { count };
    },
    whenNeeded: () => needed.promise,
  });
  service.start();
  await service.settled;
  assert.deepEqual(given, [1]);
  needed.resolve();
  await eventually(() => logger.lines.some(({ message }) => message === 'served on 0 addresses'), 'it serves');
  await service.close();
  assert.deepEqual(given, [1, 0]);
});

test('a thread that dies during shutdown counts as stopped', async () => {
  const { service, starts } = serviceOf(`${head}
    parentPort.on('message', () => { throw new Error('at the end'); });
    parentPort.postMessage({ kind: 'listening', ports: [7] });`);
  service.start();
  await eventually(() => service.port === 7, 'it listens');
  await service.close();
  assert.equal(starts(), 1);
});

test('a thread that ignores shutdown is terminated after a timeout', async () => {
  const { service } = serviceOf(
    `${head}
    parentPort.on('message', () => { for (;;) {} });
    parentPort.postMessage({ kind: 'listening', ports: [7] });`,
    false,
    { closeMs: 50 },
  );
  service.start();
  await eventually(() => service.port === 7, 'it listens');
  await service.close();
});
