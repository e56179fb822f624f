import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { countdown } from '#engine/base/countdown.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

test('a countdown completes once when it reaches zero, or immediately if it starts at zero', () => {
  const done: string[] = [];
  countdown(0, () => done.push('empty'));
  const oneDone = countdown(2, () => done.push('two'));
  oneDone();
  assert.deepEqual(done, ['empty']);
  oneDone();
  oneDone();
  assert.deepEqual(done, ['empty', 'two']);
});

test('a countdown also waits for operations that are added later', () => {
  let isDone = false;
  const oneDone = countdown(1, () => {
    isDone = true;
  });
  oneDone.add(2);
  oneDone();
  oneDone();
  assert.equal(isDone, false);
  oneDone();
  assert.equal(isDone, true);
});

test('minor collections free what a finished countdown referred to', () => {
  const script = `
    const { countdown } = await import('${import.meta.resolve('#engine/base/countdown.ts')}');
    const collect = () => [1, 2].forEach(() => gc({ type: 'minor' }));
    const finish = (request) => void countdown(0, () => request.length);
    collect();
    const before = process.memoryUsage().heapUsed;
    for (let count = 0; count < 100; count++) finish(Array(10_000).fill(count));
    collect();
    console.log(process.memoryUsage().heapUsed - before);
  `;
  const keptBytes = Number(execFileSync(process.execPath, ['--expose-gc', '--input-type=module', '--eval', script]));
  assert.ok(keptBytes < 2e6, `${keptBytes} of 8 MB are left`);
});
