/** A three-process cluster whose partitions go to sleep quickly. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readAll, tryCreateTopic } from '../support/clients/calls.ts';
import { retryingProducer } from '../support/clients/loads.ts';
import { viewTopic } from '../support/clients/view-topic.ts';
import { ClusterNode, freeNodePorts, startAll } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { untilAllClosed } from '../support/nodes/idle-topics.ts';
import { scrape } from '../support/nodes/read-metrics.ts';
import { eventually, until } from '../support/nodes/until.ts';

const topic = 'quiet';
const partitions = 200;

test('sleeping partitions lose no records when their leader is killed or loses its files', async (t) => {
  const places = await freeNodePorts(3);
  const ports = await freePorts(3);
  const nodes = places.map((place, at) => {
    const properties = {
      'millrace.partition.idle.ms': '500',
      'millrace.metrics.listener': `http://127.0.0.1:${ports[at]}`,
      // A single-shard follower receives calls from several shards.
      'num.io.threads': at === 1 ? '2' : '1',
    };
    return new ClusterNode(place, places, { properties });
  });
  await startAll(t, nodes);
  const replicas = Array.from({ length: partitions }, () => [1, 2, 3]);
  const options = { replicas, configs: { 'min.insync.replicas': '2' } };
  await eventually(() => tryCreateTopic(places[0]!.port, topic, partitions, options), 'the topic is made');
  const producers = [0, 1].map((partition) => retryingProducer(nodes, topic, partition));
  const produce = async (): Promise<void> => {
    for (const producer of producers) {
      await producer.send();
      producer.close();
    }
  };
  const untilAsleep = async (): Promise<void> => {
    const isInSync = async () => (await viewTopic(nodes, topic)).filter(({ isr }) => isr.length === 3).length;
    await until(async () => (await isInSync()) === partitions, 'all replicas are in sync');
    await Promise.all(ports.map(untilAllClosed));
  };
  await produce();
  await untilAsleep();
  await nodes[0]!.kill();
  await produce();
  await nodes[0]!.start();
  await untilAsleep();
  await produce();
  await untilAsleep();
  const damaged = (await viewTopic(nodes, topic))[0]!.leader - 1;
  rmSync(join(nodes[damaged]!.directory, `${topic}-0`), { recursive: true });
  await produce();
  await untilAsleep();
  const { samples } = await scrape(ports[damaged]!);
  assert.equal(samples.find(({ name }) => name === 'millrace_damaged_logs_total')?.value, 1);
  for (const [partition, { acknowledged }] of producers.entries()) {
    const { leader } = (await viewTopic(nodes, topic))[partition]!;
    const values = (await readAll(places[leader - 1]!.port, topic, partition)).map(String);
    assert.deepEqual([...new Set(values)], acknowledged);
  }
});
