import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { VolumeSpace } from '#engine/base/disk.ts';
import { reserveCopy, trackCopy } from '#engine/replica/compaction/copy-space.ts';
import type { Partition } from '#engine/replica/partition.ts';

/** Logs of 100 bytes on one disk. A copy needs a tenth more. */
function logsWith(usableBytes: number, shards = 1) {
  const space = { usableBytes } as VolumeSpace;
  const host = {
    runningShards: () => shards,
    volumeSpace: (_: string, done: (space: VolumeSpace) => void) => done(space),
  };
  const disk = { root: '/data' };
  const logs = [0, 1, 2].map(() => ({ sizeBytes: 100, oldCopies: [] as { sizeBytes: number }[] }));
  const partitions = logs.map((log) => ({ host, disk, log, isOnline: true }) as unknown as Partition);
  return { logs, partitions };
}

test('copies that do not fit together take turns, and one that has progressed needs less', async () => {
  const { logs, partitions } = logsWith(170);
  assert.deepEqual(await Promise.all(partitions.map(reserveCopy)), ['reserved', 'busy', 'busy']);
  Object.assign(logs[0], { sizeBytes: 0, oldCopies: [{ sizeBytes: 100 }] });
  trackCopy(partitions[0]);
  assert.equal(await reserveCopy(partitions[1]), 'busy');
  logs[0].sizeBytes = 60;
  assert.equal(await reserveCopy(partitions[1]), 'reserved');
});

test('a copy that has ended, or was not begun, needs nothing', async () => {
  const { logs, partitions } = logsWith(120);
  assert.equal(await reserveCopy(partitions[0]), 'reserved');
  trackCopy(partitions[0]);
  Object.assign(logs[1], { sizeBytes: 0, oldCopies: [{ sizeBytes: 100 }] });
  trackCopy(partitions[1]);
  assert.equal(await reserveCopy(partitions[2]), 'busy');
  logs[1].oldCopies = [];
  assert.equal(await reserveCopy(partitions[2]), 'reserved');
});

test("a shard's first copy may use the whole disk, and further ones only its share", async () => {
  assert.equal(await reserveCopy(logsWith(100).partitions[0]), 'lacking');
  assert.deepEqual(await Promise.all(logsWith(450, 2).partitions.map(reserveCopy)), ['reserved', 'reserved', 'busy']);
});
