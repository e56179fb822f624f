/** Starts every kind of operation while the process has no file descriptor left, and prints what became of them. */
import assert from 'node:assert/strict';
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { completed } from '#engine/base/promised.ts';
import { systemClock } from '#engine/io/clock.ts';
import { DirectoryState } from '#engine/io/disk/directory-state.ts';
import { until } from '../../../../support/nodes/until.ts';
import { DiskCalls } from '../../../../support/worlds/disk-calls.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const root = process.argv[2]!;
for (const name of ['read', 'synced', 'cut', 'old']) writeFileSync(join(root, name), 'abc');
mkdirSync(join(root, 'gone'));
let retryCount = 0;
const clock = {
  ...systemClock,
  schedule(_: number, fire: () => void) {
    retryCount += 1;
    return systemClock.schedule(1, fire);
  },
};
const logger = new MemoryLogger();
const state = new DirectoryState(new Int32Array(DirectoryState.allocate(2)));
const [disk, other] = [0, 1].map(() => realDisk(root, { clock, logger, state }));
const calls = new DiskCalls(disk);
const { stdout } = process;
await calls.size('read');

const held: number[] = [];
assert.throws(() => {
  for (;;) held.push(openSync(import.meta.filename, 'r'));
}, /EMFILE/);
const [written, journal] = [disk.file('written'), disk.openSynchronous('journal')];
const operations = [
  calls.write(written, 0, Buffer.from('first')),
  calls.write(written, 0, Buffer.from('last')),
  calls.sync(written),
  calls.read(disk.file('read'), 0, 3),
  calls.sync(disk.file('synced')),
  calls.truncate(disk.file('cut'), 1),
  calls.list('.'),
  calls.readFile('read'),
  calls.replaceFile('replaced', Buffer.from('new')),
  calls.rename('old', 'renamed'),
  calls.makeDirectory('made'),
  calls.removeDirectory('gone'),
  calls.syncDirectory('.'),
  completed((done) => other.syncFile('synced', done)),
  completed((done) => journal.write(0, journal.allocate(4096), done)),
];
let endedCount = 0;
for (const operation of operations) void operation.finally(() => endedCount++);
await until(() => retryCount > 4 * operations.length);
const endedEarlyCount = endedCount;
for (const descriptor of held) closeSync(descriptor);
await Promise.all(operations);
stdout.write(
  JSON.stringify({
    endedEarlyCount,
    isOnline: disk.isOnline(),
    names: readdirSync(root).sort().join(' '),
    contents: ['written', 'cut', 'replaced'].map((name) => readFileSync(join(root, name), 'utf8')),
    messages: logger.lines.map(({ message }) => /ulimit -Hn/.test(message)),
  }),
);
