/** A replica is reassigned to another broker, and its shard dies before or while it removes the log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { RequiredCapacity } from '#engine/metadata/columns/required-capacity.ts';
import { identityOf } from '#engine/replica/common/partition-identity.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { appendTo, logFixture, openTestLog, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { firstDirectory, partitionState } from '../../../../support/worlds/partition-state.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

/** A shard that has not started yet, and the log of one record that its predecessor has left. */
async function successor() {
  const disk = new SimulatedDisk();
  const log = await openTestLog(disk, logFixture());
  await appendTo(log);
  await completed((done) => log.flush(done));
  const group = new ShardGroup(1, [{ name: 'topic', id: testTopicId, partitions: 1 }], disk);
  const shard = group.shards[0]!;
  const { topics, partitions, runtime } = shard.metadata;
  const row = topics.partitionRow(topics.findByNameString('topic'), 0);
  const offsets = { logStartOffset: 0, logEndOffset: 1, highWatermark: 1, recoveryPoint: 0, sizeBytes: log.sizeBytes };
  const open = async (): Promise<Partition> => {
    const partition = shard.replicas.find(row, partitions.topicGeneration(row));
    assert.ok(typeof partition !== 'number');
    await group.settle();
    return partition;
  };
  const publishLog = (): void => runtime.open(row, { ...offsets, logDirectory: 0 });
  const files = (): string[] => Object.keys(disk.contents()).filter((path) => path.startsWith('topic-0/'));
  return { group, disk, shard, runtime, row, open, publishLog, files };
}

test('a restarted shard marks the log of a replica that this node no longer has as stray', async () => {
  const { group, disk, shard, runtime, row, publishLog, files } = await successor();
  publishLog();
  const elsewhere = partitionState({ leader: 2, replicas: [2], isr: [2], directories: [firstDirectory] });
  const needs = new RequiredCapacity();
  needs.addUpdate(elsewhere);
  shard.addSegments(group.metadata.reserve(needs));
  group.metadata.updatePartition(row, elsewhere, 1);
  assert.notDeepEqual(files(), []);
  shard.recover();
  await group.settle();
  assert.deepEqual([files(), runtime.logDirectory(row), shard.replicas.table.liveCount], [[], -1, 0]);
  assert.ok(Object.keys(disk.contents()).some((path) => /^topic-0\.\w+-stray\/0+\.log$/.test(path)));
});

test('a re-added replica is not marked as damaged if the creation of its new log was interrupted', async () => {
  const { group, shard, runtime, row, open, publishLog } = await successor();
  publishLog();
  shard.replicas.remove({ ...identityOf(shard.metadata, row), topicDeleted: false, isSeen: true });
  await group.settle();
  runtime.setLogDirectory(row, 0);
  const { isOnline, isDamaged } = await open();
  assert.deepEqual({ isOnline, isDamaged }, { isOnline: true, isDamaged: false });
});
