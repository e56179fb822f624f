import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Mesh } from '#engine/threads/mesh.ts';
import { privateField } from '../../../support/worlds/private-field.ts';
import { fetchFrame } from '../../../support/worlds/request-frames.ts';
import { ShardGroup } from '../../../support/worlds/shard-group.ts';

test('a fetch that loses its credit within a round goes on in the turn that frees one, without a timer', async (t) => {
  // Each shard owns one partition.
  const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 2 };
  const partitions = [0, 1].map((partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1000 }));
  const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 1000, topics: [{ topic: topic.name, partitions }] };
  const group = new ShardGroup(2, [topic]);
  const [first, second] = [group.connect(0), group.connect(0)];
  // There is a credit when the round begins, but none when its request is to be sent.
  let checkCount = 0;
  const link = privateField<Mesh>(group.shards[0], 'mesh').link(1);
  const credit = t.mock.getter(link, 'canSendFetch', () => checkCount++ === 0);
  first.send(fetchFrame(request, 12));
  await group.settle();
  assert.deepEqual([first.respondsTo().length, group.shards[0].stats().waiting], [0, 1]);
  credit.mock.restore();
  second.send(fetchFrame(request, 12));
  await group.settle();
  assert.deepEqual([first.respondsTo().length, group.shards[0].stats().waiting], [1, 0]);
});
