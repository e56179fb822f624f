import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { canDuplicateDescriptors } from '#native/descriptors.ts';

const skip = canDuplicateDescriptors ? false : 'descriptors.c was not compiled: there is no C compiler';

const inWorker = `
  import { fstatSync } from 'node:fs';
  import { parentPort } from 'node:worker_threads';
  import { closeDuplicate, duplicateDescriptor } from ${JSON.stringify(import.meta.resolve('#native/descriptors.ts'))};
  const warnings = [];
  process.on('warning', ({ message }) => warnings.push(message));
  const copy = duplicateDescriptor(1);
  closeDuplicate(copy);
  let isOpen = true;
  try {
    fstatSync(copy);
  } catch {
    isOpen = false;
  }
  setImmediate(() => parentPort.postMessage({ isOpen, warnings }));
`;

test('a thread closes duplicated file descriptors without emitting warnings', {
  skip,
}, async () => {
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(inWorker)}`), { stderr: true });
  const [told] = await once(worker, 'message');
  assert.deepEqual(told, { isOpen: false, warnings: [] });
  await worker.terminate();
});
