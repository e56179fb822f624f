import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryHealth, directoryCondition } from '#engine/base/directory-health.ts';
import { OperationWatch } from '#engine/base/operation-watch.ts';
import { DirectoryMonitor, defaultReserveBytes } from '#engine/coordinator/directory-monitor.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const [mib, gib, tib] = [2 ** 20, 2 ** 30, 2 ** 40];

function monitored(overrides: { reserveBytes?: number; timeoutMs?: number; logCount?: () => number } = {}) {
  const clock = new SteppedClock();
  const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(2)));
  const volume = { totalBytes: 20 * tib, usableBytes: 20 * tib, inodes: { total: 1e9, free: 1e9 } };
  const changes: string[] = [];
  const startMs = clock.monotonicMs();
  new DirectoryMonitor({
    path: '/d',
    health,
    clock,
    logger: new MemoryLogger(),
    reserveBytes: -1,
    timeoutMs: 5000,
    measure: (done) => {
      const space = { ...volume };
      clock.schedule(300, () => done(space));
    },
    changed: () =>
      changes.push(`${Object.keys(directoryCondition)[health.condition]} ${(clock.monotonicMs() - startMs) / 1000}`),
    ...overrides,
  }).start();
  return { clock, health, volume, changes, watch: new OperationWatch(health.cellsOf(1)) };
}

test('the default reserve suits small volumes, laptops and servers', () => {
  assert.deepEqual([64 * mib, 500 * gib, 2 * tib, 20 * tib].map(defaultReserveBytes), [
    4 * mib,
    256 * mib,
    512 * mib,
    gib,
  ]);
});

test('a directory is full before new logs can use up its inodes, and recovers when they are deleted', () => {
  let logCount = 0;
  const { clock, health, volume } = monitored({ logCount: () => logCount });
  volume.inodes = { total: 512, free: 500 };
  clock.advance(1300);
  for (; !health.isFull; logCount++) health.take(0, 100);
  assert.ok(logCount > 50 && 7 * logCount < 500 - 32, `${logCount} logs`);
  // The logs have created only some of their files.
  logCount = 70;
  volume.inodes = { total: 512, free: 500 - 3 * logCount };
  clock.advance(2000);
  assert.deepEqual([health.condition, health.fits(100)], [directoryCondition.full, false]);
  logCount = 0;
  clock.advance(2000);
  assert.equal(health.isFull, false);
});

test('a directory becomes full at the reserve for any write rate, and recovers slightly above it', () => {
  const { clock, health, volume } = monitored();
  const random = new SeededRandom(1);
  clock.advance(300);
  while (!health.isFull) {
    const bytes = (1 + random.below(200)) * mib;
    health.take(0, bytes);
    volume.usableBytes -= bytes;
    clock.advance(random.below(5));
  }
  assert.ok(volume.usableBytes <= gib && volume.usableBytes > gib - 200 * mib, `${volume.usableBytes} bytes are left`);
  assert.deepEqual([health.fits(300 * mib), health.tryTake(0, 513 * mib)], [true, false]);
  const isFullWith = (usableBytes: number): boolean => {
    volume.usableBytes = usableBytes;
    clock.advance(2000);
    return health.isFull;
  };
  assert.deepEqual([1.1 * gib, 1.3 * gib, 1.1 * gib, 0].map(isFullWith), [true, false, false, true]);
});

test('one stuck write marks a directory as hung, and a second hang doubles the recovery time', () => {
  const { clock, watch, changes } = monitored();
  for (let round = 0; round < 2; round++) {
    const ended = watch.begin('write');
    for (let second = 0; second < 100; second++) {
      if (second === 10) ended();
      const other = watch.begin('write');
      clock.advance(1000);
      other();
    }
  }
  const first = ['slow 2', 'hung 6', 'slow 11', 'recovering 15', 'healthy 41'];
  assert.deepEqual(changes, [...first, 'slow 102', 'hung 106', 'slow 111', 'recovering 115', 'healthy 171']);
});

test('fsync has a longer hang timeout than writes, and process suspensions do not count towards it', () => {
  const { clock, watch, health } = monitored();
  watch.begin('other');
  clock.advance(20_000);
  clock.stall(600_000);
  clock.advance(2000);
  assert.ok(!health.isHung);
  clock.advance(10_000);
  assert.deepEqual([health.isHung, health.areWritesHung], [true, false]);
  const ended = watch.begin('write');
  clock.advance(7000);
  assert.ok(health.areWritesHung);
  ended();
  clock.advance(1000);
  assert.ok(!health.areWritesHung);
});

test('compaction never fills a directory, but may use the reserve of a full one', () => {
  const { clock, health, volume, changes } = monitored();
  volume.usableBytes = 2 * gib;
  clock.advance(2000);
  while (health.tryTake(0, mib)) volume.usableBytes -= mib;
  clock.advance(2000);
  assert.deepEqual([changes, volume.usableBytes], [[], gib + 64 * mib]);
  volume.usableBytes = gib;
  clock.advance(2000);
  assert.ok(health.tryTake(0, 500 * mib));
});

test('a stale free space measurement does not mark a directory as full', () => {
  const { clock, health, volume } = monitored();
  volume.usableBytes = 2 * gib;
  clock.advance(2000);
  volume.totalBytes = 0;
  clock.advance(2000);
  health.take(0, 3 * gib);
  assert.ok(!health.isFull);
});

test('both checks can be disabled', () => {
  const { clock, watch, volume, health, changes } = monitored({ reserveBytes: 0, timeoutMs: 0 });
  volume.usableBytes = 0;
  watch.enterCall();
  clock.advance(100_000);
  assert.deepEqual([changes, health.isFull, health.fits(tib)], [[], false, true]);
});

test('slow measurements of the free space are followed by a pause', () => {
  const clock = new SteppedClock();
  const beganMs: number[] = [];
  const startMs = clock.monotonicMs();
  const measure = (done: (space: undefined) => void): void => {
    beganMs.push(clock.monotonicMs() - startMs);
    clock.schedule(900, () => done(undefined));
  };
  const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(1)));
  const options = { path: '/d', health, clock, logger: new MemoryLogger(), reserveBytes: -1, timeoutMs: 5000 };
  new DirectoryMonitor({ ...options, measure, changed() {} }).start();
  clock.advance(10_500);
  assert.deepEqual(beganMs, [0, 3000, 6000, 9000]);
});

test('a failed search for preallocated blocks is logged once, and the reserve stays in force', () => {
  const [clock, logger] = [new SteppedClock(), new MemoryLogger()];
  const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(1)));
  const space = { totalBytes: tib, usableBytes: mib, searchError: new Error('EMFILE') };
  const options = { path: '/d', health, clock, logger, reserveBytes: -1, timeoutMs: 5000 };
  new DirectoryMonitor({ ...options, measure: (done) => done(space), changed() {} }).start();
  clock.advance(5000);
  assert.deepEqual(
    [logger.lines.filter(({ message }) => /preallocated/.test(message)).length, health.isFull],
    [1, true],
  );
});
