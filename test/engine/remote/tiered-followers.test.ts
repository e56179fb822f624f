import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { batchBaseOffset } from '#engine/protocol/records/batch-view.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { requireJars } from '../../support/apache/maven-jars.ts';
import { NodeClient } from '../../support/clients/calls.ts';
import { batchesBetween, eagerTier, lookUp, untilOnlyTiered } from '../../support/clients/tier-calls.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';

const topic = 'old';
const startMs = Date.now();

/** Three batches fill a segment. Each has its own producer, which a new follower can learn only from a snapshot. */
function batchAt(at: number): Uint8Array {
  const producer = { producerId: BigInt(5000 + at), producerEpoch: 0, baseSequence: 0 };
  return testBatch({ count: 5, valueBytes: 200, timestampMs: startMs + 10 * at, timestampStepMs: 1, ...producer });
}

test('a new follower starts after the last tiered offset in a cluster with Apache Kafka', async (t) => {
  const artifacts = ['', ':test-fixtures'].map((kind) => `org.apache.kafka:kafka-storage:4.4.0${kind}`);
  const classpath = requireApacheKafka(t) ? requireJars(t, 'kafka-storage-4.4.0', artifacts) : null;
  if (classpath === null) return;
  const fixtures = readdirSync(dirname(classpath)).find((name) => name.includes('test-fixtures'))!;
  const properties = {
    ...eagerTier,
    'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
    'remote.log.storage.manager.class.path': join(dirname(classpath), fixtures),
    'remote.log.metadata.manager.listener.name': 'PLAINTEXT',
    'rsm.config.dir': tempDirFor(t),
    'replica.fetch.backoff.ms': '100',
  };
  const skipping = { ...properties, 'follower.fetch.last.tiered.offset.enable': 'true' };
  const cluster = await TestCluster.start(
    [
      { id: 1, properties },
      { id: 2, of: 'apache', roles: 'broker', properties: skipping },
      { id: 3, roles: 'broker', properties: skipping },
    ],
    t,
  );
  const clients = await Promise.all([1, 2, 3].map((id) => NodeClient.connect(cluster.portOf(id), t)));
  const [admin] = clients;
  await until(async () => (await admin.metadata()).brokers.length === 3);
  const configs = {
    'remote.storage.enable': 'true',
    'internal.segment.bytes': '4000',
    'local.retention.bytes': '5000',
  };
  await admin.createTopic(topic, 1, { configs, replicas: [[1]] });
  let count = 0;
  const fill = async (leader: NodeClient): Promise<void> => {
    for (const end = count + 12; count < end; count++) {
      assert.equal((await leader.produce(topic, 0, batchAt(count))).baseOffset, BigInt(5 * count));
    }
    await untilOnlyTiered(leader.wire, topic, 0, 5 * (count - 6));
    await until(async () => (await lookUp(leader.wire, topic, 0, -6)).offset === 5 * (count - 3));
  };
  const responsesOf = ({ wire }: NodeClient) =>
    Promise.all([-2, -3, 0, startMs + 12, startMs + 125, startMs + 9000].map((at) => lookUp(wire, topic, 0, at)));
  /** With `skips`, the new replica fetches only the records that are not tiered. */
  const handOver = async (from: number, to: number, skips: boolean): Promise<void> => {
    const [earlier, leader] = [clients[from - 1], clients[to - 1]];
    await fill(earlier);
    const responses = await responsesOf(earlier);
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, replicas: [to] }] }];
    await admin.wire.call(apiKey.AlterPartitionReassignments, 0, { timeoutMs: 100_000, topics });
    await until(async () => (await lookUp(leader.wire, topic, 0, -1)).offset === 5 * count, `${to} leads`);
    assert.equal(
      (await lookUp(leader.wire, topic, 0, -4)).offset,
      5 * (count - (skips ? 3 : 6)),
      `local start of ${to}`,
    );
    await until(async () => (await lookUp(leader.wire, topic, 0, -5)).offset === 5 * (count - 3) - 1);
    assert.deepEqual(await responsesOf(leader), responses, `ListOffsets of ${to}`);
    const batches = await Array.fromAsync(batchesBetween(leader.wire, topic, [0, 5 * count]));
    assert.deepEqual(
      batches.map((batch) => [batchBaseOffset(batch, 0), Buffer.from(batch.subarray(16))]),
      Array.from({ length: count }, (_, at) => [5 * at, Buffer.from(batchAt(at).subarray(16))]),
    );
    // Apache Kafka 4.4.0 loses this producer state, even when it follows another Apache Kafka broker.
    if (to === 2) return;
    const { baseOffset } = await leader.produce(topic, 0, batchAt(count - 11));
    assert.equal(baseOffset, BigInt(5 * (count - 11)), `${to} knows the producers`);
  };
  await until(async () => (await lookUp(admin.wire, topic, 0, -1)).errorCode === 0);
  await handOver(1, 2, true);
  await handOver(2, 1, false);
  await handOver(1, 2, true);
  await handOver(2, 3, true);
});
