import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskLimits } from '#engine/base/io-limits.ts';
import { LastWrite, RecentWrites } from '#engine/io/disk/recent-writes.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

const { maxWriteBytes, keptMs } = diskLimits.recentWrites;

test("a read returns the file's last write or a cache miss, however often the ring wraps", () => {
  const random = new SeededRandom(1);
  const recent = new RecentWrites();
  const source = new Uint8Array(4 * maxWriteBytes);
  random.fill(source);
  const files = Array.from({ length: 200 }, () => ({
    last: new LastWrite(),
    position: 0,
    bytes: source.subarray(0, 0),
  }));
  let hits = 0;
  for (let step = 0; step < 5000; step++) {
    const written = files[random.below(files.length)];
    written.position += written.bytes.length;
    written.bytes = source.subarray(random.below(maxWriteBytes)).subarray(0, 2 + random.below(1.25 * maxWriteBytes));
    recent.keep(
      written.last,
      written.position,
      [written.bytes.subarray(0, 1), written.bytes.subarray(1)],
      written.bytes.length,
      0,
    );
    const { last, position, bytes } = files[random.below(files.length)];
    const skip = random.below(10) - 1;
    const into = new Uint8Array(Math.max(1, bytes.length - random.below(20)));
    assert.equal(recent.read(last, position + skip, into, keptMs + 1), false);
    if (!recent.read(last, position + skip, into, 0)) continue;
    assert.deepEqual(into, bytes.subarray(skip, skip + into.length));
    hits += 1;
  }
  assert.ok(hits > 200, `${hits} hits`);
});
