import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { dirtyBytesOf } from '#engine/io/disk/file-system-flush.ts';
import { type FlushingOperation, SharedFlushes } from '#engine/io/disk/shared-flushes.ts';
import { durableNames } from '#native/durable-names.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const skip = durableNames === null || process.platform !== 'linux';

test('a directory that has vanished gets no shared flush, so that each operation reports its own failure', (t) => {
  assert.equal(dirtyBytesOf(join(tempDirFor(t), 'gone'))(), Number.POSITIVE_INFINITY);
});

test('an operation that has flushed alone has freed its place, or later flushes would wait for ever', {
  skip,
}, async (t) => {
  const freed = new Set<FlushingOperation>();
  t.mock.method(SharedFlushes.prototype, 'run', (each: FlushingOperation) => each.runAlone(() => freed.add(each)));
  const calls = new DiskCalls(realDisk(tempDirFor(t)));
  await calls.makeDirectory('log');
  assert.equal(freed.size, 1);
  const file = calls.disk.file('log/segment');
  await calls.write(file, 0, Buffer.from('records'));
  await calls.sync(file);
  await calls.close(file);
  assert.equal(freed.size, 2);
});
