/** Work that a shard does on all its partitions in slices, interleaved with other events. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shardDelta } from '../../../support/nodes/configure-shard.ts';
import { firstDirectory, partitionState } from '../../../support/worlds/partition-state.ts';
import { ShardGroup } from '../../../support/worlds/shard-group.ts';

const topic = { name: 't', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 10, replicas: [1, 2] };

function startOne() {
  const group = new ShardGroup(1, [topic], undefined, undefined, { stepsPerSlice: () => 1 });
  const [shard] = group.shards as [ShardGroup['shards'][number]];
  const { topics } = group.metadata;
  const rows = Array.from({ length: topic.partitions }, (_, index) =>
    topics.partitionRow(topics.findByNameString(topic.name), index),
  );
  let offset = 1;
  /** Publishes a leader change. */
  const elect = (row: number, leader: number): void => {
    const directories = [firstDirectory, firstDirectory];
    const state = { leader, leaderEpoch: offset, partitionEpoch: offset, replicas: [1, 2], isr: [1, 2], directories };
    group.metadata.updatePartition(row, partitionState(state), offset++);
  };
  const roles = (): string[] => {
    const live = new Map([...shard.replicas.table.live()].map(({ identity, role }) => [identity.row, role]));
    return rows.map((row) => live.get(row) ?? 'none');
  };
  return { group, shard, rows, elect, roles };
}

test('metadata changes are applied in order, and acknowledged once applied', async () => {
  const { group, shard, rows, elect, roles } = startOne();
  shard.recover();
  await group.settle();
  assert.deepEqual(new Set(roles()), new Set(['leader']));
  const applied: string[] = [];
  for (const row of rows) elect(row, 2);
  shard.apply(shardDelta({ imageOffset: 2, follow: rows }), () => applied.push('first'));
  assert.deepEqual(new Set(roles()), new Set(['leader', 'follower']), 'only a part was changed at once');
  elect(rows[0]!, 1);
  shard.apply(shardDelta({ imageOffset: 3, lead: [rows[0]!] }), () => applied.push('second'));
  assert.deepEqual(applied, []);
  await group.settle();
  assert.deepEqual(applied, ['first', 'second']);
  assert.deepEqual(roles(), ['leader', ...rows.slice(1).map(() => 'follower')]);
});

test('thousands of changes may wait while one is applied', async () => {
  const { group, shard, rows } = startOne();
  let applied = 0;
  const count = (): void => {
    applied += 1;
  };
  shard.apply(shardDelta({ lead: rows }), count);
  for (let waiting = 0; waiting < 20_000; waiting++) shard.apply(shardDelta({}), count);
  assert.equal(applied, 0);
  await group.settle();
  assert.equal(applied, 20_001);
});

test('a leader change is not lost while a shard starts its partitions', async () => {
  const { group, shard, rows, elect, roles } = startOne();
  shard.recover();
  assert.ok(roles().includes('none'), 'only a part was started at once');
  const [first, last] = [rows[0]!, rows.at(-1)!];
  elect(first, 2);
  elect(last, 2);
  shard.apply(shardDelta({ follow: [first, last] }));
  await group.settle();
  assert.deepEqual(roles(), ['follower', ...rows.slice(2).map(() => 'leader'), 'follower']);
});

test('deleting a topic while a shard closes its logs does not block shutdown', async () => {
  const { group, shard, rows, roles } = startOne();
  shard.recover();
  await group.settle();
  let failed: ReadonlySet<number> | undefined;
  shard.close((directories) => {
    failed = directories;
  });
  const remove = rows.map((row, partition) => ({
    topic: topic.name,
    topicId: topic.id,
    partition,
    row,
    topicDeleted: true,
    isSeen: true,
  }));
  shard.apply(shardDelta({ remove, removedTopics: [topic] }));
  await group.settle();
  assert.deepEqual(failed, new Set());
  assert.deepEqual(new Set(roles()), new Set(['none']));
});
