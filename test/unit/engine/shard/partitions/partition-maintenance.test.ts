import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maintenanceLimits } from '#engine/base/partition-limits.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { shardDelta } from '../../../../support/nodes/configure-shard.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { testBatch, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';

const routineTicks = 5;
const partitions = routineTicks * maintenanceLimits.routineChecksPerTick - 1;

/** A shard with so many open partitions that it checks all of them only at every fifth tick, which has just passed. */
async function crowdedShard() {
  const cached = ['millrace.write.caching', 'true'] as const;
  const group = new ShardGroup(1, [
    { name: 'plain', id: testTopicId, partitions, configs: new Map([cached]) },
    { name: 'timed', id: 'AAAAAAAAAAAAAAAAAAAAAw', partitions: 1, configs: new Map([cached, ['flush.ms', '100']]) },
  ]);
  const [shard] = group.shards;
  const { topics } = group.metadata;
  const open = (topic: string, index: number) => {
    const topicRow = topics.findByNameString(topic);
    const found = shard.replicas.find(topics.partitionRow(topicRow, index), topics.generationOf(topicRow));
    assert.ok(typeof found !== 'number');
    return found;
  };
  const tick = async (): Promise<void> => {
    await group.settle();
    group.clock.advance(1000);
    shard.maintenance.tick();
    await group.settle();
  };
  const flushedAfterTick = async (topic: string): Promise<number> => {
    const batch = testBatch({ timestampMs: group.clock.wallMs() });
    const sink = appendSink((_tag, code) => assert.equal(code, 0));
    const partition = open(topic, 0);
    partition.append(new Append(batch, 0, batch.length, 1, sink, 0));
    await tick();
    return partition.log.flushedOffset;
  };
  for (let index = 0; index < partitions; index++) open('plain', index);
  await tick();
  return { shard, tick, open, flushedAfterTick };
}

test('a tick between routine checks visits no partition without timed work', async (t) => {
  const { shard, tick } = await crowdedShard();
  const live = t.mock.method(shard.replicas.table, 'live');
  for (let ticks = 0; ticks < 3; ticks++) await tick();
  assert.equal(live.mock.callCount(), 0);
});

test('flush.ms applies at the next tick to a partition that has just been opened', async () => {
  const { flushedAfterTick } = await crowdedShard();
  assert.ok((await flushedAfterTick('timed')) > 0);
});

test('flush.ms applies at the next tick after a config change', async () => {
  const { shard, flushedAfterTick } = await crowdedShard();
  assert.equal(await flushedAfterTick('plain'), 0);
  shard.apply(shardDelta({ brokerConfigs: { cluster: [['log.flush.interval.ms', '100']], broker: [] } }));
  assert.ok((await flushedAfterTick('plain')) > 0);
});

test('closed partitions with timed work are forgotten even if no partition remains open', async (t) => {
  const { shard, tick, open } = await crowdedShard();
  const timed = open('timed', 0);
  await tick();
  for (const partition of [...shard.replicas.table.live()]) assert.ok(shard.replicas.dropIdle(partition, () => {}));
  await tick();
  const peek = t.mock.method(shard.replicas.table, 'peek');
  await tick();
  assert.ok(peek.mock.calls.every((call) => call.arguments[0] !== timed.identity.row));
});
