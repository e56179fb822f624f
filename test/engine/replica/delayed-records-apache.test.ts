/** Apache Kafka as a follower of a partition with delayed records. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { readStored } from '#client/read-stored.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { until } from '../../support/nodes/until.ts';

const [ours, apache] = [1, 2];

test('an Apache Kafka follower replicates delayed records byte for byte', async (t) => {
  if (!requireApacheKafka(t)) return;
  const members = [{ id: ours }, { id: apache, of: 'apache', roles: 'broker' }] as const;
  const cluster = await TestCluster.start(members, t);
  await using client = await connect({ bootstrap: cluster.bootstrap(ours) });
  await until(async () => (await client.admin.nodes()).length === 2, 'both brokers are there');
  const place = { topic: 'delayed', partition: 0 };
  const assignments = [{ partitionIndex: 0, brokerIds: [ours, apache] }];
  const configs = [{ name: 'millrace.delayed.delivery', value: 'true' }];
  const topics = [{ name: place.topic, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  const created = await client.call(apiKey.CreateTopics, { topics, timeoutMs: 60_000 }, { node: ours });
  assert.equal(created.topics[0]!.errorCode, 0);
  const spread = { name: 'spread', partitions: 4, configs: { 'millrace.delayed.delivery': 'true' } };
  await assert.rejects(client.admin.createTopic({ ...spread, replicationFactor: 2 }), /runs Apache Kafka/);
  await using producer = client.producer({ compression: 'lz4' });
  const sent: string[] = [];
  const file = (id: number) => readFileSync(join(cluster.node(id).directory, 'delayed-0', `${'0'.repeat(20)}.log`));
  const sendAndCompare = async (): Promise<void> => {
    const sends = Array.from({ length: 200 }, (_, index) => {
      const headers = index % 3 === 0 ? [] : [{ key: 'millrace.deliver-after', value: String(5 * index) }];
      return producer.send({ ...place, value: sent[sent.push(`v${sent.length}`) - 1]!, headers });
    });
    await Promise.all(sends);
    const read = async () =>
      (await Array.fromAsync(readStored(client, place))).map(({ value }) => `${Buffer.from(value!)}`);
    await until(async () => (await read()).length >= sent.length, 'all are delivered');
    assert.deepEqual((await read()).sort(), sent.toSorted());
    await until(() => file(apache).length === file(ours).length, 'the follower has all');
    assert.ok(file(apache).equals(file(ours)));
  };
  await sendAndCompare();
  // Apache Kafka's log recovery validates every batch.
  await cluster.node(apache).kill();
  await cluster.node(apache).start();
  await sendAndCompare();
});
