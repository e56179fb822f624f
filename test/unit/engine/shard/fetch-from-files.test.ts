import assert from 'node:assert/strict';
import { readSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import type { FileRange } from '#engine/base/transport.ts';
import { decodeFetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { batchBaseOffset } from '#engine/protocol/records/batch-view.ts';
import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import { arenaClass } from '#engine/ring/arena.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { quickDirectory } from '../../../support/worlds/quick-directory.ts';
import { realDisk } from '../../../support/worlds/real-disk.ts';
import { fetchFrame, produceFrame } from '../../../support/worlds/request-frames.ts';
import { FakeClient, type GroupTopic, ShardGroup } from '../../../support/worlds/shard-group.ts';

const topic: GroupTopic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 6 };
const versions = { produce: 9, fetch: 12 };

/** A client whose connection accepts file regions, and reads them when the kernel would. */
class FileClient extends FakeClient {
  fileBytes = 0;

  writeFile({ fd, positionBytes, lengthBytes }: FileRange, done?: (failed: boolean) => void): void {
    const bytes = Buffer.alloc(lengthBytes);
    this.fileBytes += lengthBytes;
    const take = () => assert.equal(readSync(fd, bytes, 0, lengthBytes, positionBytes), lengthBytes);
    this.queue(bytes, take, done);
  }
}

function produce(value: number, acks = -1): Uint8Array {
  const records = (index: number) => testBatch({ valueBytes: 48 * 1024 + 1000 * index + value });
  const partitionData = Array.from({ length: topic.partitions }, (_, index) => ({ index, records: records(index) }));
  const request = { acks, timeoutMs: 1000, topicData: [{ name: topic.name, partitionData }] };
  return produceFrame(request, versions.produce);
}

function fetch(offset: number, replicaId = -1, partitionMaxBytes = 200_000): Uint8Array {
  const partition = (index: number) => ({ partition: index, fetchOffset: BigInt(offset), partitionMaxBytes });
  const partitions = Array.from({ length: topic.partitions }, (_, index) => partition(index));
  const request = {
    replicaId,
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: 50 << 20,
    topics: [{ topic: topic.name, partitions }],
  };
  return fetchFrame(request, versions.fetch);
}

async function filledGroup(t: TestContext, shards: number, replicas = [1]): Promise<ShardGroup> {
  const disk = realDisk(tempDirFor(t), { policy: quickDirectory() });
  const group = new ShardGroup(shards, [{ ...topic, replicas }], disk);
  const producer = group.connect(0);
  for (let value = 0; value < 10; value++) {
    producer.send(produce(value, replicas.length === 1 ? -1 : 1));
    await responseTo(group, producer);
  }
  return group;
}

/** Polls, because real file I/O is asynchronous. */
async function responseTo(group: ShardGroup, client: FakeClient): Promise<Uint8Array> {
  for (;;) {
    await group.settle();
    const [response] = client.respondsTo();
    if (response !== undefined) return response;
  }
}

const recordsIn = (response: Uint8Array): (Uint8Array | null)[] =>
  decodeFetchResponse(new Reader(response, 5), versions.fetch).responses[0]!.partitions.map(({ records }) => records);

test('records sent from files equal those sent from memory, even within one response', async (t) => {
  for (const shards of [1, 2]) {
    const group = await filledGroup(t, shards);
    const plain = group.connect(0);
    const client = group.connect(0, new FileClient());
    for (const offset of [0, 3, 8, 9]) {
      plain.send(fetch(offset));
      const expected = await responseTo(group, plain);
      const before = client.fileBytes;
      client.send(fetch(offset));
      const response = await responseTo(group, client);
      assert.deepEqual(response, expected);
      const records = recordsIn(response).reduce((sum, one) => sum + one!.length, 0);
      const fromFiles = client.fileBytes - before;
      assert.equal(fromFiles, records);
    }
  }
});

test('a slow consumer holds no fetch memory, and its response is unaffected by later appends', async (t) => {
  const group = await filledGroup(t, 1);
  const client = group.connect(0, new FileClient());
  client.send(fetch(0));
  const expected = await responseTo(group, client);
  const heldBytes = () => group.shards[0]!.stats().arena.usedBytesByClass[arenaClass.fetch];
  const before = heldBytes();
  client.holdsWrites = true;
  client.send(fetch(0));
  while (client.heldWrites === 0) await group.settle();
  assert.equal(heldBytes(), before);
  const producer = group.connect(0);
  producer.send(produce(50));
  await responseTo(group, producer);
  client.release();
  assert.deepEqual(recordsIn(await responseTo(group, client)), recordsIn(expected));
});

test('shards keep files pinned until the response is sent or the client disconnects', async (t) => {
  const group = await filledGroup(t, 2);
  const pinnedCounts = (): number[] => group.shards.map((shard) => shard.stats().fetchGuests);
  for (const end of ['release', 'close'] as const) {
    const client = group.connect(0, new FileClient());
    client.holdsWrites = true;
    client.send(fetch(0));
    while (client.heldWrites === 0) await group.settle();
    assert.deepEqual(pinnedCounts(), [3, 3]);
    client[end]();
    await group.settle();
    assert.deepEqual(pinnedCounts(), [0, 0]);
  }
});

test('a lagging follower gets committed records from files, and everything else from memory', async (t) => {
  const group = await filledGroup(t, 1, [1, 2]);
  const follower = group.connect(0, new FileClient());
  const copy = async (offset: number): Promise<{ readonly offsets: number[]; readonly isFromFiles: boolean }> => {
    const before = follower.fileBytes;
    follower.send(fetch(offset, 2));
    const walk = new BatchWalk(recordsIn(await responseTo(group, follower))[0]!);
    const offsets: number[] = [];
    while (walk.next()) offsets.push(batchBaseOffset(walk.bytes, walk.at));
    return { offsets, isFromFiles: follower.fileBytes > before };
  };
  assert.deepEqual(await copy(0), { offsets: [0, 1, 2, 3], isFromFiles: false });
  // Fetching at this offset acknowledges the earlier records, which commits them.
  assert.deepEqual(await copy(7), { offsets: [7, 8, 9], isFromFiles: false });
  assert.deepEqual(await copy(0), { offsets: [0, 1, 2, 3], isFromFiles: true });
  assert.deepEqual(await copy(5), { offsets: [5, 6, 7, 8], isFromFiles: false });
});

test('a follower with a limit of zero bytes gets the first batch, committed or not', async (t) => {
  const group = await filledGroup(t, 1, [1, 2]);
  const follower = group.connect(0, new FileClient());
  for (const offset of [0, 1]) {
    follower.send(fetch(offset, 2, 0));
    const walk = new BatchWalk(recordsIn(await responseTo(group, follower))[0]!);
    assert.ok(walk.next());
    assert.equal(batchBaseOffset(walk.bytes, walk.at), offset);
  }
});
