/** Nodes of a running cluster are replaced, one by one, by nodes of another program on the same directories. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { untilInSync } from '../chaos/faults.ts';
import { Load } from '../chaos/load.ts';
import { readReplicaLog } from '../chaos/replica-logs.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { listTopics, tryCreateTopic } from '../support/clients/calls.ts';
import { ClusterClient } from '../support/clients/cluster-client.ts';
import { ClusterNode, freeNodePorts } from '../support/nodes/cluster.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually, waitTimeoutMs } from '../support/nodes/until.ts';

const topic = 'through';
const partitions = 2;

test('three nodes of Apache Kafka are replaced by ours one by one, and back again, under load', async (t) => {
  if (!requireApacheKafka(t)) return;
  const home = tempDirFor(t);
  const places = await freeNodePorts(3);
  /** Each node keeps its directory, whichever program runs on it. */
  const members = places.map((place) => {
    const properties = { 'log.dirs': join(home, `node-${place.id}`), 'offsets.topic.num.partitions': '3' };
    return {
      apache: new ClusterNode(place, places, { of: 'apache', properties }),
      ours: new ClusterNode(place, places, { properties }),
    };
  });
  t.after(() => Promise.all(members.flatMap(({ apache, ours }) => [apache.end(), ours.end()])));
  await Promise.all(members.map(({ apache }) => apache.start()));
  const replicated = { replicas: 3, configs: { 'min.insync.replicas': '2' } };
  await eventually(() => tryCreateTopic(places[0].port, topic, partitions, replicated), 'three brokers, and a topic');
  const ports = new Map(places.map(({ id, port }) => [id, port]));
  const client = new ClusterClient(ports);
  t.after(() => client.close());
  const load = new Load({ ports, topic, partitions, intervalMs: 10 });
  load.begin();
  t.after(() => load.abandon());
  assert.deepEqual(await load.progressed(waitTimeoutMs), []);

  const made: string[] = [];
  const replace = async (before: ClusterNode, next: ClusterNode, name: string): Promise<void> => {
    await before.stop();
    assert.deepEqual(await load.progressed(waitTimeoutMs), [], `without node ${before.place.id}`);
    await next.start();
    assert.ok(await untilInSync(client, topic, 3, waitTimeoutMs), `node ${next.place.id} is in sync`);
    assert.deepEqual(await load.progressed(waitTimeoutMs), []);
    await eventually(() => tryCreateTopic(next.place.port, name), name);
    made.push(name);
  };
  for (const { apache, ours } of members) await replace(apache, ours, `by-ours-${ours.place.id}`);
  for (const { apache, ours } of members) await replace(ours, apache, `by-apache-${ours.place.id}`);
  await load.end();
  const read = await load.readAll(waitTimeoutMs);
  for (const { port } of places) {
    const topics = await listTopics(port);
    assert.deepEqual(
      made.filter((name) => !topics.includes(name)),
      [],
    );
  }
  assert.ok(await untilInSync(client, topic, 3, waitTimeoutMs));
  await Promise.all(members.map(({ apache }) => apache.kill()));
  const replicas = members.flatMap(({ apache }) =>
    Array.from({ length: partitions }, (_, partition) =>
      readReplicaLog(apache.directory, apache.place.id, topic, partition),
    ).filter((log) => log !== null),
  );
  assert.equal(replicas.length, 3 * partitions);
  assert.deepEqual(load.findings(read, replicas), []);
});
