/** One broker of Apache Kafka with its LocalTieredStorage and one of Millrace share a tier, and take turns as leader. */

import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { alterReassignments } from '#client/reassignments.ts';
import { writeRemoteEvents } from '#client/remote-metadata.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import * as records from '#engine/remote/metadata-records.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { requireJars } from '../../support/apache/maven-jars.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { TieredTopic, tieredAtOnce, tieringProperties } from '../../support/nodes/tiered-topic.ts';
import { until } from '../../support/nodes/until.ts';

const [ours, apache] = [1, 2];
const { remoteMetadataTopic } = records;

/** The first replica leads. */
async function reassignTo(client: Client, topic: string, replicas: readonly number[]): Promise<void> {
  assert.deepEqual(await alterReassignments(client, [{ topic, partition: 0, replicas }], true), []);
  await until(async () => {
    const election = { electionType: 0, topicPartitions: [{ topic, partitions: [0] }], timeoutMs: 10_000 };
    await client.call(apiKey.ElectLeaders, election, { controller: true });
    const [{ leader, inSyncReplicas }] = (await client.admin.topic(topic)).partitions;
    return leader === replicas[0] && inSyncReplicas.toSorted().join() === replicas.toSorted().join();
  }, `${topic} is on ${replicas}`);
}

/**
 * Apache Kafka returns UNKNOWN_SERVER_ERROR until it has read the remote log metadata topic. Returns the error count.
 */
async function readAfterStart(topic: TieredTopic, first: number): Promise<number> {
  let errors = 0;
  await until(async () => {
    try {
      await topic.assertReadable(first);
      return true;
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== errorCode.UNKNOWN_SERVER_ERROR) throw error;
      errors++;
      return false;
    }
  }, 'Apache Kafka reads from the tier');
  return errors;
}

/** Checks each record against our codec and partitioner, and returns the writers. */
async function compareRecords(client: Client): Promise<Set<string>> {
  const ends = await client.admin.offsets(
    [0, 1, 2].map((partition) => ({ topic: remoteMetadataTopic, partition, at: 'latest' })),
  );
  await using reader = client.reader({ topics: [remoteMetadataTopic], from: 'earliest' });
  const seen = new Set<string>();
  for (let left = ends.reduce((sum, { offset }) => sum + offset, 0); left > 0; ) {
    for (const { partition, key, value } of await reader.read()) {
      const event = records.decodeRemoteEvent(value!);
      assert.equal(key, null);
      assert.deepEqual([...records.encodeRemoteEvent(event)], [...value!]);
      assert.equal(records.metadataPartitionOf(records.partitionOfEvent(event), 3), partition);
      const { brokerId, state } = event.kind === 'segment' ? event.segment : event;
      seen.add(`${brokerId}:${state}`);
      left--;
    }
  }
  return seen;
}

test("Apache Kafka and Millrace read, extend and delete each other's remote segments", async (t) => {
  if (!requireApacheKafka(t)) return;
  const artifacts = ['', ':test-fixtures'].map((kind) => `org.apache.kafka:kafka-storage:4.4.0${kind}`);
  const jars = requireJars(t, 'kafka-storage-4.4.0', artifacts);
  if (jars === null) return;
  const store = tempDirFor(t);
  const properties = {
    ...tieringProperties(store),
    'remote.log.storage.manager.class.path': join(dirname(jars), 'kafka-storage-4.4.0-test-fixtures.jar'),
    'remote.log.metadata.manager.listener.name': 'PLAINTEXT',
    'rlmm.config.remote.log.metadata.topic.replication.factor': '2',
    'rlmm.config.remote.log.metadata.topic.min.isr': '1',
  };
  const members = [
    { id: ours, properties },
    { id: apache, properties, of: 'apache', roles: 'broker' },
  ] as const;
  const cluster = await TestCluster.start(members, t);
  await using client = await connect({ bootstrap: cluster.bootstrap(ours) });
  await until(async () => (await client.admin.nodes()).length === 2);
  await client.admin.createTopic({ name: 'shared', partitions: 1, replicationFactor: 2, configs: tieredAtOnce });
  const topic = new TieredTopic(client, 'shared', store);
  // A broker that regains the partition must start from the segments that the other broker tiered.
  const turns = [[apache, ours], [ours, apache], [ours], [apache, ours], [apache], [ours, apache], [apache, ours]];
  for (const replicas of turns) {
    await reassignTo(client, 'shared', replicas);
    await topic.write(500);
    await topic.untilOnlyRemote();
    await topic.assertReadable();
    t.diagnostic(`${topic.writtenCount} records are read from the tier by broker ${replicas[0]}`);
  }
  const tiered = (await topic.segments()).map(({ startOffset, endOffset }) => `${startOffset}-${endOffset}`);
  t.diagnostic(`the tier has the offsets ${tiered.join(', ')}`);
  // If Millrace had not rolled its segment as a follower, it tiers offsets 0 to 999 as one and deletes the segment that
  // this covers. Apache Kafka is therefore only sure to have a segment to delete once the log starts after 999.
  for (const [leader, offset] of [
    [apache, 1200],
    [ours, 2200],
  ]) {
    await reassignTo(client, 'shared', [leader, 3 - leader]);
    await client.admin.deleteRecords([{ topic: 'shared', partition: 0, offset }]);
    await topic.tidy((segments) => segments[0].endOffset >= offset);
    await topic.assertReadable(offset);
  }
  const all = [ours, apache].flatMap((id) => [0, 1, 2, 3].map((state) => `${id}:${state}`));
  assert.deepEqual([...(await compareRecords(client))].sort(), all);

  // Mimic Millrace's cleanup of __remote_log_metadata: rewrite the segments' records, and delete the older records.
  const segments = await topic.segments();
  const home = { topic: remoteMetadataTopic, partition: records.metadataPartitionOf(segments[0], 3) };
  const [{ offset }] = await client.admin.offsets([{ ...home, at: 'latest' }]);
  await writeRemoteEvents(client, segments.flatMap(records.finishedEvents));
  await client.admin.deleteRecords([{ ...home, offset }]);
  await reassignTo(client, 'shared', [apache, ours]);
  await topic.assertReadable(2200);
  await cluster.node(apache).stop();
  await cluster.node(apache).start();
  await reassignTo(client, 'shared', [apache, ours]);
  const errors = await readAfterStart(topic, 2200);
  t.diagnostic(`Apache Kafka refused ${errors} reads after its start`);

  await reassignTo(client, 'shared', [ours, apache]);
  await topic.write(10);
  await topic.untilOnlyRemote();
  await client.admin.deleteTopic('shared');
  await topic.tidy((left) => left.length === 0);
});
