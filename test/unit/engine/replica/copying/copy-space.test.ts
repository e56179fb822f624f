import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryHealth } from '#engine/base/directory-health.ts';
import type { VolumeSpace } from '#engine/base/disk.ts';
import { reservationOf, trackNewCopy } from '#engine/replica/copying/old-copies.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const page = 4096;
const reserveCopy = (partition: Partition, bytes: number) =>
  new Promise((done) => reservationOf(partition).reserve(bytes, done));
const reserve = (partition: Partition) => reserveCopy(partition, 100 * page);

/** Logs of 100 pages on one disk, which belong to these shards. A copy needs a tenth more. */
function logsWith(usablePages: number, shards = [0, 0, 0]) {
  const space = { usableBytes: usablePages * page } as VolumeSpace;
  const clock = new SteppedClock();
  const volumeSpace = (_: string, done: (space: VolumeSpace) => void) => done(space);
  const logger = new MemoryLogger();
  const hosts = [0, 1].map((shard) => ({ shard, clock, logger, volumeSpace }));
  const disk = { root: '/data', health: new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(2))) };
  const logs = shards.map(() => ({ sizeBytes: 100 * page, copies: { oldCopies: [] as { sizeBytes: number }[] } }));
  const partitions = logs.map(
    (log, at) => ({ host: hosts[shards[at]], disk, log, isOnline: true }) as unknown as Partition,
  );
  return { logs, partitions, clock, logger, space };
}

test('copies that do not fit together take turns, and one that has progressed needs less', async () => {
  const { logs, partitions } = logsWith(170);
  assert.deepEqual(await Promise.all(partitions.map(reserve)), ['reserved', 'busy', 'busy']);
  Object.assign(logs[0], { sizeBytes: 0, copies: { oldCopies: [{ sizeBytes: 100 * page }] } });
  trackNewCopy(partitions[0]);
  assert.equal(await reserve(partitions[1]), 'busy');
  logs[0].sizeBytes = 60 * page;
  assert.equal(await reserve(partitions[1]), 'reserved');
});

test('a copy that has ended, or was not begun, needs nothing', async () => {
  const { logs, partitions } = logsWith(120);
  assert.equal(await reserve(partitions[0]), 'reserved');
  trackNewCopy(partitions[0]);
  Object.assign(logs[1], { sizeBytes: 0, copies: { oldCopies: [{ sizeBytes: 100 * page }] } });
  trackNewCopy(partitions[1]);
  assert.equal(await reserve(partitions[2]), 'busy');
  logs[1].copies.oldCopies = [];
  assert.equal(await reserve(partitions[2]), 'reserved');
});

test('a copy that does not fit by itself lacks space', async () => {
  assert.equal(await reserve(logsWith(100).partitions[0]), 'lacking');
});

test('copies on different shards take turns', async () => {
  const { logs, partitions, clock } = logsWith(170, [0, 1]);
  assert.deepEqual(await Promise.all(partitions.map(reserve)), ['reserved', 'busy']);
  Object.assign(logs[0], { sizeBytes: 0, copies: { oldCopies: [{ sizeBytes: 100 * page }] } });
  trackNewCopy(partitions[0]);
  clock.advance(1000);
  assert.equal(await reserve(partitions[1]), 'busy');
  logs[0].copies.oldCopies = [];
  clock.advance(1000);
  assert.equal(await reserve(partitions[1]), 'reserved');
});

test('two partial copies that must start over do not wait for each other', async () => {
  const { logs, partitions } = logsWith(170, [0, 0]);
  for (const [at, log] of logs.entries()) {
    log.copies.oldCopies = [{ sizeBytes: 300 * page }];
    trackNewCopy(partitions[at]);
  }
  assert.deepEqual([await reserve(partitions[0]), await reserve(partitions[1])], ['busy', 'reserved']);
});

test('a copy needs room for its source, however large its own log is', async () => {
  const { logs, partitions } = logsWith(50);
  assert.equal(await reserveCopy(partitions[0], 30 * page), 'reserved');
  Object.assign(logs[0], { sizeBytes: 0, copies: { oldCopies: [{ sizeBytes: 100 * page }] } });
  trackNewCopy(partitions[0]);
  assert.equal(await reserveCopy(partitions[1], 10 * page), 'reserved');
  assert.equal(await reserveCopy(partitions[2], 10 * page), 'busy');
});

test('a copy logs a failed search for preallocated blocks', async () => {
  const { partitions, logger, space } = logsWith(100);
  Object.assign(space, { searchError: new Error('EMFILE') });
  assert.equal(await reserve(partitions[0]), 'lacking');
  assert.match(logger.lines[0].message, /preallocated/);
});

test('a copy asks only whether it fits, which spares a search for preallocated blocks', (t) => {
  const [partition] = logsWith(100).partitions;
  const volumeSpace = t.mock.fn();
  Object.assign(partition.host, { volumeSpace });
  reservationOf(partition).reserve(page, () => {});
  assert.equal(volumeSpace.mock.calls[0].arguments[3], true);
});
