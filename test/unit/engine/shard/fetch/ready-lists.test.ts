import assert from 'node:assert/strict';
import { test } from 'node:test';
import { turnLimits } from '#engine/base/turn-limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import { aclOperation, aclResource } from '#engine/security/acl-codes.ts';
import type { DelayedFetchesOptions } from '#engine/shard/fetch/delayed-fetches.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../../../support/samples/seeds.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { privateField } from '../../../../support/worlds/private-field.ts';
import { allowAll, clusterTopic, ReplicaCluster, withAcls } from '../../../../support/worlds/replica-cluster.ts';
import { SessionConsumer } from '../../../../support/worlds/session-consumer.ts';

const all = [0, 1, 2, 3, 4, 5];
const partitions = all.length;
const replicaOf = (cluster: ReplicaCluster, node: number, index: number) =>
  cluster.nodes.get(node)!.partition(clusterTopic, index);

async function produce(cluster: ReplicaCluster, index: number): Promise<void> {
  assert.equal((await cluster.produceAndWait(1, index, testBatch()))?.errorCode, 0);
}

test('deleting or restoring an ACL takes effect immediately for idle partitions', async () => {
  for (const usesSession of [true, false]) {
    const acls = [allowAll(aclResource.Topic, aclOperation.Read)];
    const cluster = await ReplicaCluster.start({ nodes: 1, partitions, properties: withAcls, acls });
    const consumer = Object.assign(new SessionConsumer(cluster, 1, all), { usesSession });
    for (const [set, code] of [
      [acls, 0],
      [[], errorCode.TOPIC_AUTHORIZATION_FAILED],
      [acls, 0],
    ] as const) {
      for (const { access } of cluster.nodes.get(1)!.shards) access.authorizer!.apply({ all: true, set, removed: [] });
      await cluster.run(250);
      assert.deepEqual(
        all.map((index) => consumer.latest.get(index)?.errorCode),
        all.map(() => code),
      );
    }
  }
});

test('partitions are served round-robin when max_bytes allows only one batch', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, partitions });
  const order = [...all, ...all, ...all];
  for (const index of order) await produce(cluster, index);
  const consumer = new SessionConsumer(cluster, 1, all);
  consumer.request = { ...consumer.request, maxBytes: 1 };
  await cluster.run(200);
  assert.deepEqual(consumer.served, order);
});

test('an oversized first batch is returned even if earlier partitions are out of range', async () => {
  for (const shards of [1, 3]) {
    for (const usesSession of [true, false]) {
      const topicConfigs = new Map([['max.message.bytes', `${2 << 20}`]]);
      const cluster = await ReplicaCluster.start({ nodes: 1, shards, partitions, topicConfigs });
      // These partitions have unread records, but the consumer's fetch offset is out of range.
      for (const index of all.slice(0, -1)) {
        await produce(cluster, index);
        deleteRecordsBefore(replicaOf(cluster, 1, index), 1, 100, () => {});
      }
      assert.equal((await cluster.produceAndWait(1, 5, testBatch({ valueBytes: 1 << 20 })))?.errorCode, 0);
      const consumer = Object.assign(new SessionConsumer(cluster, 1, all), { usesSession });
      await cluster.until(() => consumer.responseCount >= 2, 'two responses');
      assert.equal(consumer.latest.get(0)?.errorCode, errorCode.OFFSET_OUT_OF_RANGE);
      assert.deepEqual(consumer.served, [5], `${shards} shards`);
    }
  }
});

test('min_bytes adds up the records of partitions that become ready one after the other', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 1, partitions });
  const consumer = new SessionConsumer(cluster, 1, all);
  await cluster.run(50);
  consumer.request = { ...consumer.request, minBytes: 3 * testBatch().length, maxWaitMs: 60_000 };
  for (const index of [4, 1, 2]) {
    await cluster.run(100);
    assert.deepEqual(consumer.served, []);
    await produce(cluster, index);
  }
  await cluster.run(10);
  assert.deepEqual(consumer.served, [1, 2, 4]);
});

test("follower lag is measured from the session's last fetch, for partitions on any shard", async () => {
  const properties = new Map([
    ['replica.lag.time.max.ms', '1000'],
    ['replica.fetch.wait.max.ms', '100'],
  ]);
  for (const shards of [1, 3]) {
    const cluster = await ReplicaCluster.start({ nodes: 2, shards, partitions, leader: 1, properties });
    for (const index of all) await produce(cluster, index);
    await cluster.run(3000);
    cluster.kill(2);
    for (const index of all) cluster.produce(1, index, testBatch(), () => {}, { acks: 1 });
    for (const [afterMs, isr] of [
      [750, [1, 2]],
      [300, [1]],
    ] as const) {
      await cluster.run(afterMs);
      for (const index of all) replicaOf(cluster, 1, index).replication.shrinkIsr();
      await cluster.run(30);
      for (const index of all) assert.deepEqual(cluster.state(index).isr, isr);
    }
  }
});

test('a consumer keeps idle partitions open only while it fetches them', async () => {
  for (const usesSession of [true, false]) {
    const properties = new Map([['millrace.partition.idle.ms', '250']]);
    const cluster = await ReplicaCluster.start({ nodes: 1, partitions, properties });
    const consumer = Object.assign(new SessionConsumer(cluster, 1, all), { usesSession });
    const openSoon = async (): Promise<number[]> => {
      await cluster.run(1250, 10);
      return all.filter((index) => cluster.nodes.get(1)!.isOpen(clusterTopic, index));
    };
    assert.deepEqual(await openSoon(), all);
    for (const index of [0, 1, 2]) consumer.offsets.delete(index);
    assert.deepEqual(await openSoon(), [3, 4, 5]);
    consumer.close();
    assert.deepEqual(await openSoon(), []);
  }
});

function changeConsumer(consumer: SessionConsumer, index: number, logStartOffset: number, random: SeededRandom): void {
  const choice = random.below(6);
  if (choice === 0) consumer.offsets.delete(index);
  else if (choice === 1) consumer.usesSession = !random.oneIn(3);
  else if (choice > 2) consumer.offsets.set(index, logStartOffset);
  else {
    const [maxWaitMs, minBytes, maxBytes] = [
      [0, 20, 100],
      [0, 1, 1, 200],
      [1, 300, 50 << 20],
    ].map((values) => values[random.below(values.length)]);
    consumer.request = { maxWaitMs, minBytes, maxBytes, isolationLevel: random.below(2) };
  }
}

test('sessions agree with the full scan in random histories, and no wake-up is lost', async () => {
  let [comparedCount, tailReadCount] = [0, 0];
  for (const seed of freshSeeds(3)) {
    const random = new SeededRandom(seed);
    const cluster = await ReplicaCluster.start({ seed, partitions, shards: 1 + (seed % 3), diskMs: seed % 2 });
    const ids = [1, 2, 3];
    const consumers = ids.map((id) => new SessionConsumer(cluster, id, all));
    const starts = all.map(() => 0);
    for (let step = 0; step < 150; step++) {
      const [index, choice] = [random.below(partitions), random.below(50)];
      const { leader, isr } = cluster.state(index);
      if (choice < 25) cluster.produce(leader, index, testBatch(), () => {});
      else if (choice < 47) changeConsumer(consumers[random.below(3)], index, starts[index], random);
      else if (choice < 49) {
        const replica = replicaOf(cluster, leader, index);
        if (!replica.isOpen || replica.role !== 'leader') continue;
        starts[index] = Math.max(starts[index], replica.log.highWatermark);
        deleteRecordsBefore(replica, replica.log.highWatermark, 100, () => {});
      } else if (all.every((each) => cluster.state(each).isr.length === 3)) {
        const id = isr[random.below(3)];
        cluster.kill(id);
        cluster.fence(id);
        await cluster.restart(id);
      }
      await cluster.run(random.below(12));
    }
    // From here on, only a wake-up ends a fetch in time.
    await cluster.run(3000, 10);
    for (const consumer of consumers) {
      consumer.request = { maxWaitMs: 60_000, minBytes: 1, maxBytes: 50 << 20 };
      for (const index of all) consumer.offsets.set(index, starts[index]);
    }
    await cluster.run(200);
    for (const index of all) {
      const produced = await cluster.produceAndWait(cluster.state(index).leader, index, testBatch());
      const hasAll = (consumer: SessionConsumer): boolean => consumer.offsets.get(index) === produced!.baseOffset + 1;
      await cluster.until(() => consumers.every(hasAll), `seed ${seed}: all replicas serve partition ${index}`, 3000);
    }
    for (const { fullScan } of cluster.nodes.values()) {
      comparedCount += fullScan.comparedCount;
      tailReadCount += fullScan.tails.comparedCount;
    }
  }
  assert.ok(comparedCount > 1000, `only ${comparedCount} idle partitions were compared`);
  assert.ok(tailReadCount > 100, `only ${tailReadCount} reads from memory were compared`);
});

test('a large fetch yields between partitions, and still returns them all in one response', async (t) => {
  const cluster = await ReplicaCluster.start({ nodes: 1, shards: 1, partitions });
  t.mock.property(turnLimits, 'copiedBytes', 1);
  for (const index of all) await produce(cluster, index);
  const [shard] = cluster.nodes.get(1)!.shards;
  const { memory } = privateField<DelayedFetchesOptions>(privateField(shard, 'fetch'), 'options');
  const copyLater = t.mock.method(memory, 'copyLater');
  const consumer = new SessionConsumer(cluster, 1, all.slice(0, 3));
  await cluster.until(() => consumer.responseCount === 1, 'a response');
  assert.deepEqual([consumer.served, copyLater.mock.callCount()], [[0, 1, 2], 2]);
});
