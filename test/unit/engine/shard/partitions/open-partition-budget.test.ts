import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maintenanceLimits, openPartitionBudget } from '#engine/base/partition-limits.ts';
import { PartitionMaintenance } from '#engine/shard/partitions/partition-maintenance.ts';
import { testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';

const gib = 2 ** 30;

test("the budget of open partitions follows a shard's share of the memory, within its bounds", () => {
  assert.equal(openPartitionBudget(gib / 8, 1), 4096);
  assert.equal(openPartitionBudget(4 * gib, 1), 16_384);
  assert.equal(openPartitionBudget(64 * gib, 8), 32_768);
  assert.equal(openPartitionBudget(1024 * gib, 8), 65_536);
});

test('a shard closes idle partitions early only while it exceeds its budget', async () => {
  const budget = 4096;
  const group = new ShardGroup(1, [{ name: 'many', id: testTopicId, partitions: budget + 1 }]);
  const [{ replicas, maintenance }] = group.shards;
  const { topics } = group.metadata;
  const topicRow = topics.findByNameString('many');
  const open = (index: number) => replicas.find(topics.partitionRow(topicRow, index), topics.generationOf(topicRow));
  const openAfter = async (ms: number): Promise<number> => {
    await group.settle();
    group.clock.advance(ms);
    maintenance.tick();
    await group.settle();
    return replicas.table.liveCount;
  };
  for (let index = 0; index < budget; index++) open(index);
  assert.equal(await openAfter(maintenanceLimits.crowdedIdleMs + 1), budget);
  open(budget);
  assert.ok((await openAfter(maintenanceLimits.idleCheckMs)) < budget);
});

test("a shard's budget follows the number of active shards", async (t) => {
  const partitions = 4097;
  const group = new ShardGroup(1, [{ name: 'many', id: testTopicId, partitions }]);
  const [{ replicas, config, slices }] = group.shards;
  const { topics, placement } = replicas.metadata;
  const topicRow = topics.findByNameString('many');
  for (let index = 0; index < partitions; index++) {
    replicas.find(topics.partitionRow(topicRow, index), topics.generationOf(topicRow));
  }
  await group.settle();
  const maintenance = new PartitionMaintenance(replicas, config, group.clock, group.logger, 1, slices, 2 * gib);
  const shardsInUse = t.mock.getter(placement, 'shardsInUse');
  const idleMsWith = (shards: number): number => {
    shardsInUse.mock.mockImplementation(() => shards);
    maintenance.tick();
    return replicas.table.idleMs;
  };
  assert.deepEqual([1, 2, 1].map(idleMsWith), [300_000, maintenanceLimits.crowdedIdleMs, 300_000]);
});
