import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Append } from '#engine/replica/appending/append.ts';
import { appendSink } from '../../../support/worlds/append-sink.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { ShardGroup } from '../../../support/worlds/shard-group.ts';

const partitions = 4400;

interface Responses {
  readonly errors: number[];
  readonly offsets: number[];
}

async function touchAll(group: ShardGroup, from: number, to: number): Promise<Responses> {
  const responses: Responses = { errors: [], offsets: [] };
  const sink = appendSink((_tag, code, baseOffset) => {
    responses.errors.push(code);
    responses.offsets.push(baseOffset);
  });
  const { replicas } = group.shards[0]!;
  const { topics } = group.metadata;
  const topicRow = topics.findByNameString('idle');
  const generation = topics.generationOf(topicRow);
  for (let partition = from; partition < to; partition++) {
    const batch = testBatch({ timestampMs: group.clock.wallMs() });
    replicas.append(
      topics.partitionRow(topicRow, partition),
      generation,
      new Append(batch, 0, batch.length, -1, sink, 0),
    );
  }
  await group.settle();
  assert.deepEqual(new Set(responses.errors), new Set([0]));
  return responses;
}

async function advanceTime(group: ShardGroup, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 5000) {
    group.clock.advance(5000);
    group.shards[0]!.tick();
    await group.settle();
  }
}

test('idle partitions are closed after a while, and opened again by the next request', async () => {
  const group = new ShardGroup(1, [{ name: 'idle', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions }]);
  const { replicas } = group.shards[0]!;
  assert.equal((await touchAll(group, 0, partitions)).errors.length, partitions);
  assert.equal(replicas.table.liveCount, partitions);
  // The partitions exceed the shard's limit, so idle ones are closed early until the count is within it.
  await advanceTime(group, 180_000);
  assert.ok(replicas.table.liveCount <= 4096, `${replicas.table.liveCount} objects are left after three minutes`);
  await advanceTime(group, 300_000);
  assert.equal(replicas.table.liveCount, 0);
  const again = await touchAll(group, 0, 100);
  assert.deepEqual(new Set(again.offsets), new Set([1]));
  assert.equal(replicas.table.liveCount, 100);
});

test('a partition that is in use, or has an open transaction, stays open', async () => {
  const group = new ShardGroup(1, [{ name: 'idle', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 3 }]);
  const { replicas } = group.shards[0]!;
  await touchAll(group, 0, 3);
  const [first, second] = [...replicas.table.live()];
  const open = testBatch({ isTransactional: true, producerId: 7n, producerEpoch: 0, baseSequence: 0, baseOffset: 1 });
  first!.log.stage(open, 0, open.length);
  first!.log.submit(() => {});
  await group.settle();
  assert.equal(first!.log.producers.hasOpenTransaction, true);
  for (let minute = 0; minute < 7; minute++) {
    await touchAll(group, second!.identity.partition, second!.identity.partition + 1);
    await advanceTime(group, 60_000);
  }
  assert.deepEqual([...replicas.table.live()], [first, second]);
});
