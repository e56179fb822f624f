import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DiskError } from '#engine/base/disk.ts';
import { diskLimits } from '#engine/base/io-limits.ts';
import { DescriptorCache } from '#engine/io/disk/descriptor-cache.ts';
import { DescriptorWait } from '#engine/io/disk/descriptor-wait.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const skip = process.platform !== 'linux';

test('every operation waits for a descriptor, in its order, and the log says once what to raise', { skip }, (t) => {
  const script = join(import.meta.dirname, 'disk-without-descriptors.ts');
  const command = ['-c', 'ulimit -n 200 && exec "$0" "$1" "$2"', process.execPath, script, tempDirFor(t)];
  assert.deepEqual(JSON.parse(execFileSync('bash', command, { encoding: 'utf8' })), {
    endedEarlyCount: 0,
    isOnline: true,
    names: 'cut journal made read renamed replaced synced written',
    contents: ['lastt', 'a', 'new'],
    messages: [true],
  });
});

test('files that are written, flushed and closed all at once stay within the budget', async (t) => {
  const maxOpen = 8;
  const calls = new DiskCalls(realDisk(tempDirFor(t), { maxOpen }));
  const counts = { open: 0, max: 0 };
  const { open, close } = fs;
  t.mock.method(fs, 'open', (...args: Parameters<typeof open>) => {
    counts.max = Math.max(counts.max, ++counts.open);
    open(...args);
  });
  t.mock.method(fs, 'close', (fd: number, done: (error: Error | null) => void) =>
    close(fd, (error) => {
      counts.open -= 1;
      done(error);
    }),
  );
  t.mock.method(fs, 'fdatasync', (_: number, done: (error: null) => void) => setImmediate(done, null));
  const files = Array.from({ length: 300 }, (_, index) => calls.disk.file(`${index}`));
  await Promise.all(files.map((file) => calls.write(file, 0, Uint8Array.of(1))));
  await Promise.all(files.map((file) => calls.sync(file).then(() => calls.close(file))));
  assert.ok(counts.max > maxOpen && counts.max <= maxOpen + 2 * diskLimits.operationsInFlight, `${counts.max}`);
});

test('every waiting operation gets its turn, even if the earlier ones end without a descriptor', () => {
  const clock = new SteppedClock();
  const descriptors = new DescriptorCache(1);
  const wait = new DescriptorWait({ root: '/data', clock, logger: new MemoryLogger(), descriptors, health: undefined });
  const retried: number[] = [];
  for (const index of [0, 1, 2]) wait.add(new DiskError('EMFILE', 'open', 'file'), () => retried.push(index));
  for (let count = 0; count < 3; count++) clock.advance(diskLimits.descriptorRetryMs);
  assert.deepEqual(retried, [0, 1, 2]);
});
