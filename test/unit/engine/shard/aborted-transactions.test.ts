import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { decodeFetchResponse, type PartitionData } from '#engine/protocol/generated/fetch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { arenaClass } from '#engine/ring/arena.ts';
import { appendTo, logFixture, openTestLog, testMarker } from '../../../support/worlds/log-fixture.ts';
import { fetchFrame } from '../../../support/worlds/request-frames.ts';
import { type FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';

const version = 12;
const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 4 };

/** Writes three single-record transactions, aborted in producer order, and one non-transactional record. */
async function fill(disk: SimulatedDisk, partition: number): Promise<void> {
  const log = await openTestLog(disk, logFixture(), { topic: topic.name, partition, topicId: topic.id });
  for (const producerId of [7n, 8n, 9n]) {
    await appendTo(log, { isTransactional: true, producerId, producerEpoch: 0, baseSequence: 0, valueBytes: 100 });
  }
  for (const producerId of [7n, 8n, 9n]) {
    const marker = testMarker('abort', 0, { baseOffset: log.nextOffset, producerId, producerEpoch: 0 });
    log.stage(marker, 0, marker.length);
    await completed((done) => log.submit(done));
  }
  await appendTo(log);
  await completed((done) => log.close(done));
}

function fetch(partition: number, offset: number, isolationLevel: number, partitionMaxBytes: number): Uint8Array {
  const partitions = [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes }];
  const topics = [{ topic: topic.name, partitions }];
  return fetchFrame({ maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 20, isolationLevel, topics }, version);
}

async function fetched(group: ShardGroup, client: FakeClient, request: Uint8Array): Promise<PartitionData> {
  client.send(request);
  await group.settle();
  return decodeFetchResponse(new Reader(client.respondsTo()[0]!, 5), version).responses[0]!.partitions[0]!;
}

test('a read_committed fetch gets the aborted transactions in its range, on each shard', async () => {
  const disk = new SimulatedDisk();
  for (let partition = 0; partition < topic.partitions; partition++) await fill(disk, partition);
  const group = new ShardGroup(2, [topic], disk);
  const client = group.connect(0);
  const heldBytes = () => group.shards.map((shard) => shard.stats().arena.usedBytesByClass[arenaClass.fetch]);
  for (let partition = 0; partition < topic.partitions; partition++) {
    const told = async (offset: number, isolationLevel: number, maxBytes = 1 << 20) => {
      const data = await fetched(group, client, fetch(partition, offset, isolationLevel, maxBytes));
      assert.ok(data.errorCode === 0 && data.records !== null && data.records.length > 0);
      return data.abortedTransactions?.map(({ producerId, firstOffset }) => [producerId, firstOffset]) ?? null;
    };
    const [first, second, third] = [
      [7n, 0n],
      [8n, 1n],
      [9n, 2n],
    ];
    assert.deepEqual(await told(0, 0), null);
    assert.deepEqual(await told(0, 1), [first, second, third]);
    assert.deepEqual(await told(0, 1, 200), [first], 'of a first record only its own');
    assert.deepEqual(await told(4, 1), [second, third], 'whose markers are still to come');
    assert.deepEqual(await told(6, 1), []);
  }
  assert.deepEqual(heldBytes(), [0, 0]);
});
