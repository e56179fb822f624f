import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ringLimitsFor } from '#engine/base/limits.ts';
import { fetchFrame } from '../../../support/worlds/request-frames.ts';
import { ShardGroup } from '../../../support/worlds/shard-group.ts';

test('fetches that find no credit go on as soon as credits return, without any time passing', async () => {
  const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 2 };
  const group = new ShardGroup(2, [topic]);
  // One of the two partitions belongs to the other shard.
  const partitions = [0, 1].map((partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1000 }));
  const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 1000, topics: [{ topic: topic.name, partitions }] };
  const consumers = Array.from({ length: ringLimitsFor(2).credits }, () => group.connect(0));
  // The first round loads the handler and opens the logs, so that the fetches of the second all start in one turn.
  for (let round = 0; round < 2; round++) {
    for (const consumer of consumers) consumer.send(fetchFrame(request, 12));
    await group.settle();
    assert.equal(consumers.filter((consumer) => consumer.respondsTo().length === 1).length, consumers.length);
  }
  assert.equal(group.shards[0].stats().waiting, 0);
});
