/** All replicas of a partition die in turn. The last leader brings it back online with every acknowledged record. */

import assert from 'node:assert/strict';
import { rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runningMarkerName } from '#engine/coordinator/running-marker.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type {
  DescribeTopicPartitionsResponse,
  DescribeTopicPartitionsResponsePartition,
} from '#engine/protocol/generated/describe-topic-partitions-response.js';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { tryCreateTopic } from '../support/clients/calls.ts';
import { batchOf, fetchMessage, produceMessage, recordsIn, versions } from '../support/clients/messages.ts';
import { callOnce } from '../support/clients/test-connection.ts';
import { ClusterNode, freeNodePorts, reached, startAll } from '../support/nodes/cluster.ts';
import { readMetadataRecords } from '../support/nodes/metadata-records.ts';
import { eventually } from '../support/nodes/until.ts';

const topic = 'kept';
const partitionChange = 5;

/** Waits until the node's description of the partition satisfies `isSo`. */
function partitionAt(
  { place }: ClusterNode,
  what: string,
  isSo: (partition: DescribeTopicPartitionsResponsePartition) => boolean,
): Promise<DescribeTopicPartitionsResponsePartition> {
  const request = { topics: [{ name: topic }], responsePartitionLimit: 1, cursor: null };
  return eventually(async () => {
    const { topics } = await callOnce<DescribeTopicPartitionsResponse>(
      place.port,
      apiKey.DescribeTopicPartitions,
      0,
      request,
    );
    const partition = topics[0]?.partitions[0];
    return partition !== undefined && isSo(partition) ? partition : null;
  }, what);
}

/** Produces with acks=all. Retries may cause duplicates. */
async function produce({ place }: ClusterNode, values: readonly string[]): Promise<void> {
  for (const value of values) {
    const records = batchOf([Buffer.from(value)]);
    await eventually(async () => {
      const request = produceMessage([{ topic, partition: 0, records }]);
      const { responses } = await callOnce<ProduceResponse>(place.port, apiKey.Produce, versions.produce, request);
      return responses[0]!.partitionResponses[0]!.errorCode === 0 ? true : null;
    }, `${value} is acknowledged`);
  }
}

async function valuesAt({ place }: ClusterNode): Promise<Set<string>> {
  const values = new Set<string>();
  for (let offset = 0; ; ) {
    const request = fetchMessage(topic, new Map([[0, offset]]), { maxWaitMs: 0 });
    const { responses } = await callOnce<FetchResponse>(place.port, apiKey.Fetch, versions.fetch, request);
    const { errorCode, records, highWatermark } = responses[0]!.partitions[0]!;
    assert.equal(errorCode, 0);
    for (const record of recordsIn(records ?? new Uint8Array())) {
      values.add(record.value.toString());
      offset++;
    }
    if (BigInt(offset) >= highWatermark) return values;
  }
}

test('after kill -9 of every replica in turn, only the last leader is re-elected', async (t) => {
  const controllers = await freeNodePorts(1);
  // Slow brokers never time out here. Dead ones are detected by their closed connections.
  const properties = { 'broker.session.timeout.ms': '600000', 'replica.lag.time.max.ms': '600000' };
  const controller = new ClusterNode(controllers[0]!, controllers, { roles: 'controller', properties });
  const brokers = (await freeNodePorts(3, 11)).map(
    (place) => new ClusterNode(place, controllers, { roles: 'broker', properties }),
  );
  await startAll(t, [controller, ...brokers]);
  const [first, second, last] = brokers as [ClusterNode, ClusterNode, ClusterNode];
  await eventually(
    () =>
      tryCreateTopic(first.place.port, topic, 1, { replicas: [[11, 12, 13]], configs: { 'min.insync.replicas': '1' } }),
    'the topic is made',
  );

  const acknowledged: string[] = [];
  for (const [at, broker] of brokers.entries()) {
    await partitionAt(broker, `${broker.place.id} leads`, ({ leaderId }) => leaderId === broker.place.id);
    const values = Array.from({ length: 20 }, (_, n) => `${at}/${n}`);
    await produce(broker, values);
    acknowledged.push(...values);
    await reached(controller, broker);
    await broker.running.kill();
  }

  // A replica that lacks acknowledged records is not elected.
  await first.running.restart();
  const waiting = await partitionAt(
    first,
    'the first is there',
    ({ offlineReplicas }) => !offlineReplicas.includes(11),
  );
  assert.deepEqual([waiting.leaderId, waiting.isrNodes, waiting.lastKnownElr], [-1, [], [13]]);
  await reached(controller, first, 2);
  await first.running.kill();

  // Without this marker, the node assumes that the machine crashed and may have lost unsynced data.
  rmSync(join(last.running.directory, runningMarkerName));
  await last.running.restart();
  const recovered = await partitionAt(last, 'the last leads', ({ leaderId }) => leaderId === 13);
  assert.deepEqual([recovered.isrNodes, recovered.lastKnownElr], [[13], []]);
  await produce(last, ['alone']);
  acknowledged.push('alone');
  const kept = await valuesAt(last);
  assert.deepEqual(
    acknowledged.filter((value) => !kept.has(value)),
    [],
  );

  await Promise.all([first, second].map(({ running }) => running.restart()));
  await partitionAt(last, 'all are in sync', ({ isrNodes }) => isrNodes.length === 3);
  const changes = (await readMetadataRecords(controller.running.directory))
    .filter(({ apiKey: kind }) => kind === partitionChange)
    .map(({ message }) => message.leaderRecoveryState as number);
  assert.deepEqual(
    changes.filter((state) => state !== -1),
    [1, 0],
    'recovering, then recovered',
  );
  await reached(controller, last, 2);
  await last.running.kill();
  const next = await partitionAt(first, 'another leads', ({ leaderId }) => leaderId === 11 || leaderId === 12);
  const copied = await valuesAt(next.leaderId === 11 ? first : second);
  assert.deepEqual(
    acknowledged.filter((value) => !copied.has(value)),
    [],
  );
});

test('a leader copies its lost records from Apache Kafka, also those above its high watermark', async (t) => {
  if (!requireApacheKafka(t)) return;
  const places = await freeNodePorts(3);
  const voters = [places[0]];
  const controller = new ClusterNode(places[0], voters, { roles: 'controller' });
  const ours = new ClusterNode(places[1], voters, { roles: 'broker' });
  const properties = { 'replica.high.watermark.checkpoint.interval.ms': '3600000' };
  const apache = new ClusterNode(places[2], voters, { roles: 'broker', of: 'apache', properties });
  await startAll(t, [controller, ours, apache]);
  await eventually(() => tryCreateTopic(ours.place.port, topic, 1, { replicas: [[2, 3]] }), 'the topic is made');
  await partitionAt(ours, 'both are in sync', ({ isrNodes }) => isrNodes.length === 2);
  const values = ['a', 'b', 'c', 'd'];
  await produce(ours, values);
  await apache.kill();
  await partitionAt(ours, 'the leader is alone', ({ isrNodes }) => isrNodes.length === 1);
  await ours.kill();
  truncateSync(join(ours.directory, `${topic}-0`, `${'0'.repeat(20)}.log`), 100);
  await apache.start();
  await ours.start();
  await partitionAt(ours, 'both are in sync again', ({ isrNodes }) => isrNodes.length === 2);
  assert.deepEqual(await eventually(() => valuesAt(ours)), new Set(values));
});
