/** Leader hints (KIP-951) must match Apache Kafka's, and work with its clients. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { tryCreateTopic } from '../../support/clients/calls.ts';
import { callOnce } from '../../support/clients/test-connection.ts';
import { ClusterNode, freeNodePorts, type Place, startAll, startQuorum } from '../../support/nodes/cluster.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually } from '../../support/nodes/until.ts';
import { testBatch } from '../../support/worlds/log-fixture.ts';

interface Topic {
  readonly name: string;
  readonly topicId: string;
}

function produce(to: Place, version: number, { name, topicId }: Topic, index: number): Promise<ProduceResponse> {
  const partitionData = [{ index, records: testBatch({ timestampMs: Date.now() }) }];
  const topic = version >= 13 ? { topicId, partitionData } : { name, partitionData };
  return callOnce(to.port, apiKey.Produce, version, { acks: -1, timeoutMs: 5000, topicData: [topic] });
}

function fetch(
  from: Place,
  version: number,
  { topicId }: Topic,
  partition: number,
  currentLeaderEpoch = -1,
): Promise<FetchResponse> {
  const partitions = [{ partition, currentLeaderEpoch, fetchOffset: 0n, partitionMaxBytes: 1 << 20 }];
  const request = {
    maxWaitMs: 100,
    minBytes: 1,
    maxBytes: 1 << 20,
    sessionEpoch: -1,
    topics: [{ topicId, partitions }],
  };
  return callOnce(from.port, apiKey.Fetch, version, request);
}

test('a non-leader returns the same leader hint as Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  const places = await freeNodePorts(3);
  const [ours, other, apache] = places as [Place, Place, Place];
  const properties = { 'auto.leader.rebalance.enable': 'false' };
  const members = [
    new ClusterNode(ours, places, { properties: { ...properties, 'broker.rack': 'shelf' } }),
    new ClusterNode(other, places, { properties }),
    new ClusterNode(apache, places, { of: 'apache', properties: { ...properties, 'broker.rack': 'attic' } }),
  ];
  await startAll(t, members);
  // After broker 2 has been down, brokers 1 and 3 lead these partitions in a later epoch.
  const replicas = [
    [2, 1, 3],
    [2, 3, 1],
  ];
  await eventually(() => tryCreateTopic(ours.port, 'led', 2, { replicas }), 'a topic on all');
  await eventually(() => tryCreateTopic(ours.port, 'far', 1, { replicas: [[1]] }), 'a topic on one');
  await members[1]!.stop();
  await members[1]!.start();
  const named = new Map<string, Topic>();
  for (const place of places) {
    await eventually(async () => {
      const found = await callOnce<MetadataResponse>(place.port, apiKey.Metadata, 12, {
        topics: [{ name: 'led' }, { name: 'far' }],
      });
      for (const { name, topicId } of found.topics) named.set(name!, { name: name!, topicId });
      const isDone = ({ leaderId, isrNodes, replicaNodes }: MetadataResponse['topics'][number]['partitions'][number]) =>
        leaderId >= 0 && leaderId !== 2 && isrNodes.length === replicaNodes.length;
      return found.topics.length === 2 && found.topics.every(({ partitions }) => partitions.every(isDone))
        ? true
        : null;
    }, 'everybody in sync');
  }
  const [led, far] = [named.get('led')!, named.get('far')!];

  for (const topic of [led, far]) {
    for (const version of [9, 10, 11, 12, 13]) {
      const told = await produce(other, version, topic, 0);
      assert.deepEqual(told, await produce(apache, version, topic, 0), `Produce ${version} of ${topic.name}`);
      const { currentLeader } = told.responses[0]!.partitionResponses[0]!;
      assert.equal(told.responses[0]!.partitionResponses[0]!.errorCode, errorCode.NOT_LEADER_OR_FOLLOWER);
      assert.equal(currentLeader.leaderId, version >= 10 ? 1 : -1);
      assert.deepEqual(
        told.nodeEndpoints.map(({ nodeId, port, rack }) => [nodeId, port, rack]),
        version >= 10 ? [[1, ours.port, 'shelf']] : [],
      );
    }
    for (const version of [15, 16, 17, 18]) {
      // A follower would serve a fetch without a leader epoch, so use a partition that neither broker has.
      const told = await fetch(other, version, far, 0);
      assert.deepEqual(told, await fetch(apache, version, far, 0), `Fetch ${version}`);
      assert.equal(told.responses[0]!.partitions[0]!.errorCode, errorCode.NOT_LEADER_OR_FOLLOWER);
      assert.equal(told.nodeEndpoints.length, version >= 16 ? 1 : 0);
    }
  }

  for (const version of [15, 16, 17, 18]) {
    const [told, expected] = [await fetch(ours, version, led, 0, 0), await fetch(apache, version, led, 1, 0)];
    const leader = told.responses[0]!.partitions[0]!.currentLeader;
    assert.equal(told.responses[0]!.partitions[0]!.errorCode, errorCode.FENCED_LEADER_EPOCH);
    assert.equal(leader.leaderId, version >= 16 ? 1 : -1);
    assert.equal(leader.leaderEpoch, version >= 16 ? 1 : -1);
    assert.deepEqual(shapeOf(told, ours.id), shapeOf(expected, apache.id), `Fetch ${version} of an old epoch`);
  }
});

/** A leader's response without its own ID, so that two leaders can be compared. */
function shapeOf({ responses, nodeEndpoints }: FetchResponse, id: number): unknown {
  const [response] = responses[0]!.partitions;
  const { leaderId, leaderEpoch } = response!.currentLeader;
  return {
    ...response,
    partitionIndex: 0,
    currentLeader: { isSelf: leaderId === id, leaderEpoch },
    nodes: nodeEndpoints.map(({ nodeId, host }) => [nodeId === id, host]),
  };
}

async function endOffset(place: Place, name: string): Promise<number> {
  const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: -1n }] }];
  const response = await callOnce<ListOffsetsResponse>(place.port, apiKey.ListOffsets, 7, { replicaId: -1, topics });
  return Number(response.topics[0]!.partitions[0]!.offset);
}

const count = 150;
const attempts = 4;
const stepMs = 30_000;

/** Whether the condition becomes true within `stepMs`. */
async function becomesTrue(isSo: () => Promise<boolean>): Promise<boolean> {
  for (const endMs = performance.now() + stepMs; performance.now() < endMs; await sleep(20))
    if (await isSo()) return true;
  return false;
}

/** Reorders the replicas and elects the preferred leader. */
async function moveLeader(via: Place, name: string, replicas: readonly number[]): Promise<void> {
  const partitions = [{ partitionIndex: 0, replicas }];
  await callOnce(via.port, apiKey.AlterPartitionReassignments, 0, { timeoutMs: 5000, topics: [{ name, partitions }] });
  const topicPartitions = [{ topic: name, partitions: [0] }];
  await callOnce(via.port, apiKey.ElectLeaders, 2, { electionType: 0, topicPartitions, timeoutMs: 5000 });
}

/** Whether a producer and a consumer that never refresh their metadata both finish while the leader moves. */
async function bothFinish(places: readonly Place[], topic: string, home: string): Promise<boolean> {
  const [first] = places as [Place];
  const [producing, consuming] = [new ApacheTools(), new ApacheTools()];
  const bootstrap = ['--bootstrap-server', places.map(({ port }) => `127.0.0.1:${port}`).join(',')];
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2, 3] }];
  const topics = [{ name: topic, numPartitions: -1, replicationFactor: -1, assignments }];
  await callOnce(first.port, apiKey.CreateTopics, 7, { topics, timeoutMs: 5000 });
  // The backoffs outlast the test, so only a leader hint can reveal the new leader.
  const longTimeouts = ['retry.backoff.ms=600000', 'retry.backoff.max.ms=600000', 'metadata.max.age.ms=600000'];
  const file = join(home, 'producer.properties');
  writeFileSync(
    file,
    [...longTimeouts, 'retries=100', 'delivery.timeout.ms=60000', 'request.timeout.ms=20000'].join('\n'),
  );
  const asked = [...bootstrap, '--topic', topic, '--max-messages', String(count)];
  const settings = longTimeouts.flatMap((one) => ['--command-property', one]);
  const both = Promise.allSettled([
    producing.output(tool.verifiableProducer, [...asked, '--throughput', '15', '--command-config', file]),
    consuming.output(tool.consoleConsumer, [...asked, '--partition', '0', '--offset', 'earliest', ...settings]),
  ]);
  try {
    await eventually(async () => ((await endOffset(first, topic)) >= 5 ? true : null), 'some records');
    for (const replicas of [
      [2, 1, 3],
      [3, 2, 1],
    ]) {
      await moveLeader(first, topic, replicas);
      const leader = places[replicas[0]! - 1]!;
      const before = await eventually(async () => {
        const end = await endOffset(leader, topic);
        return end >= 0 ? end : null;
      }, 'a new leader');
      if (!(await becomesTrue(async () => (await endOffset(leader, topic)) > before + 3))) return false;
    }
    const [produced, consumed] = await both;
    if (produced.status === 'rejected' || consumed.status === 'rejected') return false;
    const acknowledged = [...produced.value.matchAll(/"name":"producer_send_success"/g)].length;
    return acknowledged === count && consumed.value.split('\n').filter((line) => line !== '').length === count;
  } finally {
    producing.close();
    consuming.close();
    await both;
  }
}

test("Apache's producer and consumer go to a new leader without asking for metadata", async (t) => {
  if (!requireApacheKafka(t)) return;
  const home = makeTempDir('millrace-hints-');
  t.after(() => removeTempDir(home));
  const nodes = await startQuorum(t, 3, { 'auto.leader.rebalance.enable': 'false' });
  const places = nodes.map(({ place }) => place);
  // If the new leader has not yet learned of its election, it points the client to the old leader, and the client backs
  // off. This can happen in any cluster, and occasionally does on a busy machine.
  let attempt = 1;
  while (!(await bothFinish(places, `moving-${attempt}`, home))) assert.ok(++attempt <= attempts, 'they did not go on');
});
