/** A broker restarts with an empty log directory, having lost the records that it acknowledged (KAFKA-14139). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ElectLeadersResponse } from '#engine/protocol/generated/elect-leaders-response.js';
import { createTopic, readAll } from '../support/clients/calls.ts';
import { retryingProducer } from '../support/clients/loads.ts';
import { callOnce } from '../support/clients/test-connection.ts';
import { viewTopic } from '../support/clients/view-topic.ts';
import { ClusterNode, freeNodePorts, reached, startAll } from '../support/nodes/cluster.ts';
import { until } from '../support/nodes/until.ts';

/** Slow brokers never time out here. Dead ones are detected by their closed connections. */
const properties = { 'broker.session.timeout.ms': '600000', 'replica.lag.time.max.ms': '600000' };
const unclean = 1;

test('a broker with a replaced disk does not lead until it has caught up, even if it was the last in the ISR', async (t) => {
  const controllers = await freeNodePorts(1);
  const controller = new ClusterNode(controllers[0]!, controllers, { roles: 'controller', properties });
  const places = await freeNodePorts(2, 11);
  const brokers = places.map((place) => new ClusterNode(place, controllers, { roles: 'broker', properties }));
  const [replaced, other] = brokers as [ClusterNode, ClusterNode];
  await startAll(t, [controller, ...brokers]);
  const becomes = (topic: string, leader: number, inSync: number) =>
    until(async () => {
      const [partition] = await viewTopic(brokers, topic);
      return partition?.leader === leader && partition.isr.length === inSync;
    }, `${leader} leads ${topic}, with ${inSync} in sync`);
  await createTopic(replaced.place.port, 'kept', 1, { replicas: [[11, 12]], configs: { 'min.insync.replicas': '1' } });
  await createTopic(replaced.place.port, 'single', 1, { replicas: [[11]] });
  const producer = retryingProducer(brokers, 'kept');
  t.after(() => producer.close());
  for (let i = 0; i < 20; i++) await producer.send();
  const onBoth = [...producer.acknowledged];
  await other.running.stop();
  await becomes('kept', 11, 1);
  await producer.send();
  await replaced.running.stop();

  await replaced.replaceDisk();
  await Promise.all(brokers.map(({ running }) => running.restart()));
  // The controller now knows the directories of the new logs, so every possible leader has been elected.
  await becomes('single', 11, 1);
  const topicPartitions = [{ topic: 'kept', partitions: [0] }];
  const request = { electionType: unclean, topicPartitions, timeoutMs: 30_000 };
  const response = await callOnce<ElectLeadersResponse>(other.place.port, apiKey.ElectLeaders, 2, request);
  assert.equal(response.replicaElectionResults[0]!.partitionResult[0]!.errorCode, errorCode.NONE, 'nobody led');
  await becomes('kept', 12, 2);

  await reached(controller, other, 2);
  await other.running.kill();
  await becomes('kept', 11, 1);
  assert.deepEqual((await readAll(replaced.place.port, 'kept', 0)).map(String), onBoth);
});
