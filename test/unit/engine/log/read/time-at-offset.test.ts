import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { unreadTime } from '#engine/protocol/unread-times.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { appendTo, logFixture, openTestLog, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

test('the timestamp at an offset comes from the next data batch, skipping markers', async () => {
  const random = new SeededRandom(40);
  const log = await openTestLog(new SimulatedDisk(), logFixture(), {
    config: { segmentBytes: 400, indexIntervalBytes: 100 },
  });
  /** Timestamps by offset, with null for a marker. */
  const times: (number | null)[] = [];
  const bounds = [0];
  for (let batch = 0; batch < 60; batch++) {
    if (random.oneIn(2)) {
      const marker = testMarker('commit', 0, {
        baseOffset: log.nextOffset,
        producerId: 1n,
        producerEpoch: 0,
        partitionLeaderEpoch: 0,
      });
      log.stage(marker, 0, marker.length);
      await completed((done) => log.submit(done));
      times.push(null);
    } else {
      const [count, timestampMs] = [1 + random.below(3), 1_000_000 + random.below(1000)];
      await appendTo(log, { count, timestampMs, timestampStepMs: 1 });
      times.push(...Array.from({ length: count }, () => timestampMs + count - 1));
    }
    bounds.push(times.length);
  }
  for (const bound of bounds) {
    for (let offset = -1; offset <= times.length + 1; offset++) {
      const expected = times.slice(Math.max(0, offset), bound).find((time) => time !== null) ?? unreadTime.none;
      assert.equal(
        await promised((done) => log.lookup.timeAtOffset(offset, bound, done)),
        expected,
        `${offset} to ${bound}`,
      );
    }
  }
});

test('a batch without a timestamp has an unknown time', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  await appendTo(log, { timestampMs: -1 });
  assert.equal(await promised((done) => log.lookup.timeAtOffset(0, 1, done)), unreadTime.unknown);
});

test('aborted records yield no timestamp, but committed records between them do', async () => {
  const log = await openTestLog(new SimulatedDisk(), logFixture());
  const send = (producerId: bigint, baseSequence: number, timestampMs: number) =>
    appendTo(log, { count: 1, timestampMs, producerId, producerEpoch: 0, baseSequence, isTransactional: true });
  const end = (kind: 'abort' | 'commit', producerId: bigint) => {
    const marker = testMarker(kind, 0, {
      baseOffset: log.nextOffset,
      producerId,
      producerEpoch: 0,
      partitionLeaderEpoch: 0,
    });
    log.stage(marker, 0, marker.length);
    return completed((done) => log.submit(done));
  };
  await send(1n, 0, 1000);
  await send(2n, 0, 2000);
  await send(1n, 1, 3000);
  await end('commit', 2n);
  await end('abort', 1n);
  const timeAt = (offset: number) => promised((done) => log.lookup.timeAtOffset(offset, log.nextOffset, done));
  assert.deepEqual([await timeAt(0), await timeAt(1), await timeAt(2)], [2000, 2000, unreadTime.none]);
  await send(1n, 2, 4000);
  await end('commit', 1n);
  assert.equal(await timeAt(2), 4000);
});
