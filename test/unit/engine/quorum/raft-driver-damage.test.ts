import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import type { RaftResponse } from '#engine/raft/types.ts';
import { openNode, testVoter, until } from '../../../support/worlds/metadata-log-fixture.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

/** The position of the first record's length field. */
const firstRecordAt = 61;

/** The error of a leader whose disk flips a bit at position `at` during a read for a follower. */
async function failureWithTurnedBit(at: number): Promise<string> {
  const disk = new SimulatedDisk({ defer: (_, run) => void setImmediate(run) });
  const node = await openNode(disk, { staticVoters: [testVoter()] });
  await node.driver.start();
  await until(node, () => node.driver.isLeader());
  const read = disk.read.bind(disk);
  disk.read = (file, position, into, isPartial, done) =>
    read(file, position, into, isPartial, (error, count) => {
      if (file.path.endsWith('.log') && position === 0 && count > at) into[at]! ^= 0x40;
      done(error, count);
    });
  const replica = { id: 2, directoryId: 'DirectoryIdOfFollowerA' };
  const place = { epoch: node.driver.epoch(), offset: 0, lastEpoch: 0, highWatermark: -1, maxWaitMs: 0 };
  const responses: RaftResponse[] = [];
  node.driver.receive({ kind: 'fetch', replica, ...place }, (response) => responses.push(response));
  await until(node, () => node.failures.length > 0);
  assert.deepEqual(responses, []);
  return String(node.failures[0]);
}

test('a leader reports a metadata log failure if it reads corrupt records for a follower', async () => {
  assert.match(await failureWithTurnedBit(firstRecordAt), /MetadataCorruptError: .*malformed/);
});

test("a flipped bit in a batch's epoch is found, although no checksum covers it", async () => {
  const failure = await failureWithTurnedBit(batchLayout.partitionLeaderEpoch + 3);
  assert.match(failure, /the metadata log is corrupt at offset 0: a batch of epoch 1 has epoch 65$/);
});
