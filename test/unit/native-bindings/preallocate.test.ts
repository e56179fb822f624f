import assert from 'node:assert/strict';
import { closeSync, existsSync, fstatSync, ftruncateSync, openSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { preallocate } from '../../../native-bindings/preallocate.ts';
import { prebuiltPath } from '../../support/nodes/prebuilt.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';

const mib = 1 << 20;
const parent = existsSync('/dev/shm') ? '/dev/shm' : tmpdir();

describe('preallocate.c', { skip: preallocate === null && 'not built here' }, () => {
  it('tells of each request once its descriptor is no longer used', async (t) => {
    const directory = makeTempDir('millrace-', parent);
    t.after(() => removeTempDir(directory));
    const fd = openSync(join(directory, 'file'), 'w+');
    const ends: number[] = [];
    await new Promise<void>((resolve) => {
      for (let index = 0; index < 10; index++) {
        const isTaken = preallocate!(fd, index * mib, (index + 1) * mib, () => {
          if (ends.push(index) === 10) resolve();
        });
        assert.ok(isTaken);
      }
    });
    assert.deepEqual(ends, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    assert.equal(fstatSync(fd).size, 0);
    ftruncateSync(fd, 0);
    assert.equal(fstatSync(fd).blocks, 0, 'a truncation frees the preallocated pages');
    closeSync(fd);
  });

  it('refuses what is no request', () => {
    assert.throws(() => preallocate!('1' as never, 0, 1, () => {}), TypeError);
    assert.throws(() => preallocate!(1, 0, 1, undefined as never), TypeError);
  });

  it('lets its thread of JavaScript end in the midst of requests', async (t) => {
    const directory = makeTempDir('millrace-', parent);
    t.after(() => removeTempDir(directory));
    const source = `
      const { openSync } = require('node:fs');
      const { parentPort, workerData } = require('node:worker_threads');
      const { preallocate } = require(workerData.native);
      const fd = openSync(workerData.file, 'w+');
      const go = (at) => preallocate(fd, at, at + ${mib}, () => go((at + ${mib}) % ${16 * mib}));
      for (let index = 0; index < 20; index++) go(index * 1000);
      setInterval(() => {}, 1000);
      parentPort.postMessage('begun');`;
    const native = prebuiltPath('preallocate');
    for (let round = 0; round < 10; round++) {
      const workerData = { native, file: join(directory, `file-${round}`) };
      const worker = new Worker(source, { eval: true, workerData });
      await new Promise((resolve) => worker.once('message', resolve));
      await sleep(round % 3);
      assert.equal(await worker.terminate(), 1);
    }
  });
});
