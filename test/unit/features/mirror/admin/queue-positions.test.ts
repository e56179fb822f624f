import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import {
  countedPosition,
  queuePositions,
  redeliveryText,
  repeatedCount,
  withEarlierOffset,
  withRanges,
} from '#features/mirror/admin/queue-positions.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { freshRuns } from '../../../../support/samples/seeds.ts';

const at = (offset: number) => ({ topic: 'q', partition: 0, offset, metadata: '' });
const reported = (startOffset: number, lag: number | null, endOffset: number) =>
  countedPosition(at(startOffset), { startOffset, lag }, endOffset);

test('no unfinished record is skipped, and the repeated ones are counted, however stale the start offset is', () => {
  const queue = fc.array(fc.oneof({ weight: 4, arbitrary: fc.constant(true) }, fc.constant(false)), { maxLength: 30 });
  const property = fc.property(queue, fc.nat(), fc.nat(), fc.nat(35), (isFinished, stale, earlier, local) => {
    const first = isFinished.includes(false) ? isFinished.indexOf(false) : isFinished.length;
    const finishedFrom = (offset: number) => isFinished.slice(offset).filter(Boolean).length;
    const counted = reported(stale % (first + 1), isFinished.length - finishedFrom(0), isFinished.length);
    const estimated = withEarlierOffset(counted, earlier % (first + 1));
    assert.ok(estimated.offset <= first);
    assert.equal(repeatedCount(estimated, -1), finishedFrom(estimated.offset));
    const ranges = isFinished.flatMap((is, offset) => (is ? { firstOffset: offset, lastOffset: offset } : []));
    const exact = withRanges(counted, ranges);
    assert.equal(exact.offset, first);
    assert.equal(repeatedCount(exact, local), finishedFrom(Math.max(first, local)));
  });
  fc.assert(property, freshRuns(500));
});

test('a drained queue is at its end and stays there when jobs arrive, but follows a reset', () => {
  assert.equal(reported(0, 0, 20).offset, 20);
  assert.equal(withEarlierOffset(reported(0, 5, 25), 20).offset, 20);
  assert.equal(withEarlierOffset(reported(0, 25, 25), 20).offset, 0);
});

/** Reads a queue that was at offset 20 earlier, from a source that reports the start offset 0. Null is an error. */
async function readDrained(endOffsets: (number | null)[], lag: number | null) {
  const offline = new KafkaError(errorCode.LEADER_NOT_AVAILABLE, 'q-0');
  const state = { partitionIndex: 0, startOffset: 0n, leaderEpoch: 0, lag: BigInt(lag ?? -1) };
  const partitions = [{ ...state, errorCode: lag === null ? errorCode.COORDINATOR_LOAD_IN_PROGRESS : errorCode.NONE }];
  const ends = endOffsets.values().map((offset) => [offset === null ? offline : { offset }]);
  const source = {
    admin: { tryOffsets: async () => ends.next().value },
    call: async () => ({ groups: [{ errorCode: errorCode.NONE, topics: [{ topicName: 'q', partitions }] }] }),
  } as unknown as Client;
  const [position] = await queuePositions(source, 'g', [at(0)], { readsState: false, earlierOffset: () => 20 });
  return [position.offset, position.finishedCount];
}

test('jobs that arrive while a queue is read are not taken for a reset', async () => {
  for (const arrived of [1, 3, 20, 500]) {
    for (const lag of [0, 1, arrived]) assert.deepEqual(await readDrained([20, 20 + arrived], lag), [20, 0]);
    assert.deepEqual(await readDrained([20 + arrived, 20 + arrived], 20 + arrived), [0, 0], 'a reset');
  }
  assert.deepEqual(await readDrained([20, 23], 23), [0, 0], 'a reset while jobs arrive');
});

test('an end offset or a lag that cannot be read is not taken for a reset', async () => {
  assert.deepEqual(await readDrained([null, 23], 3), [20, 0]);
  assert.deepEqual(await readDrained([20, null], 3), [20, 0]);
  await assert.rejects(readDrained([23, 23], null), { name: 'KafkaError', message: /lag of g in q-0/ });
});

test('the failure says how many records would repeat, and clears once workers here have passed them', () => {
  assert.match(redeliveryText('g', [reported(0, 5, 25)], [at(0)])!, /get 20 finished records again.*ClusterAction/);
  assert.equal(redeliveryText('g', [reported(0, 5, 25)], [at(20)]), null);
  assert.match(
    redeliveryText('g', [reported(10, null, 25)], [])!,
    /up to 15 finished records.*does not report its lag/,
  );
  assert.equal(redeliveryText('g', [reported(25, null, 25)], []), null);
});
