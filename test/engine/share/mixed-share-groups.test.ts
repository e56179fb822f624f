/** Tests a share group whose coordinators move between an Apache Kafka and a Millrace broker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { AlterShareGroupOffsetsResponse } from '#engine/protocol/generated/alter-share-group-offsets-response.js';
import type { DeleteGroupsResponse } from '#engine/protocol/generated/delete-groups-response.js';
import type { DescribeShareGroupOffsetsResponse } from '#engine/protocol/generated/describe-share-group-offsets-response.js';
import type { ShareAcknowledgeResponse } from '#engine/protocol/generated/share-acknowledge-response.js';
import type { ShareFetchResponse } from '#engine/protocol/generated/share-fetch-response.js';
import type { ShareGroupDescribeResponse } from '#engine/protocol/generated/share-group-describe-response.js';
import type { ShareGroupHeartbeatResponse } from '#engine/protocol/generated/share-group-heartbeat-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { NodeClient, tryCreateTopic } from '../../support/clients/calls.ts';
import { callOnce } from '../../support/clients/test-connection.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { eventually, until } from '../../support/nodes/until.ts';

const [apache, ours] = [1, 2];
const groupId = 'workers';
const memberId = 'AAAAAAAAAAAAAAAAAAAAYw';
const [offsetsTopic, stateTopic, topicName] = ['__consumer_offsets', '__share_group_state', 'jobs'];

/** Joins, and waits for this many partitions. */
async function join(port: number, partitions: number): Promise<void> {
  await eventually(async () => {
    const request = { groupId, memberId, memberEpoch: 0, subscribedTopicNames: [topicName] };
    const { assignment } = await callOnce<ShareGroupHeartbeatResponse>(port, apiKey.ShareGroupHeartbeat, 1, request);
    return assignment?.topicPartitions[0]?.partitions.length === partitions;
  }, `${partitions} partitions are assigned`);
}

/** Acquires all records of a partition, and accepts a range of them. The rest are released when the session closes. */
async function accept(
  client: NodeClient,
  topicId: string,
  partitionIndex: number,
  first: bigint,
  last: bigint,
): Promise<void> {
  await eventually(async () => {
    const topics = [{ topicId, partitions: [{ partitionIndex }] }];
    const request = {
      groupId,
      memberId,
      shareSessionEpoch: 0,
      maxWaitMs: 5000,
      maxRecords: 100,
      batchSize: 100,
      topics,
    };
    const { responses } = await client.wire.call<ShareFetchResponse>(apiKey.ShareFetch, 1, request);
    return responses[0]?.partitions[0]?.acquiredRecords[0];
  }, `records of partition ${partitionIndex}`);
  const acknowledgementBatches = [{ firstOffset: first, lastOffset: last, acknowledgeTypes: [1] }];
  const topics = [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches }] }];
  const request = { groupId, memberId, shareSessionEpoch: -1, topics };
  const { responses } = await client.wire.call<ShareAcknowledgeResponse>(apiKey.ShareAcknowledge, 1, request);
  assert.equal(responses[0].partitions[0].errorCode, 0);
}

/** `start offset/lag` of each partition, once the broker knows them all. */
function progress(port: number, partitions: readonly number[]): Promise<string[]> {
  return eventually(async () => {
    const request = { groups: [{ groupId, topics: [{ topicName, partitions }] }] };
    const { groups } = await callOnce<DescribeShareGroupOffsetsResponse>(
      port,
      apiKey.DescribeShareGroupOffsets,
      1,
      request,
    );
    const found = groups[0].topics[0]?.partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex);
    return (
      found?.every(({ errorCode }) => errorCode === 0) && found.map(({ startOffset, lag }) => `${startOffset}/${lag}`)
    );
  });
}

function describe(port: number) {
  return eventually(async () => {
    const { groups } = await callOnce<ShareGroupDescribeResponse>(port, apiKey.ShareGroupDescribe, 1, {
      groupIds: [groupId],
    });
    return groups[0].errorCode === 0 && groups[0];
  });
}

async function lead(client: NodeClient, name: string, replicas: readonly number[]): Promise<void> {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  await client.wire.call(apiKey.AlterPartitionReassignments, 0, { timeoutMs: 60_000, topics });
  await until(async () => {
    const topicPartitions = [{ topic: name, partitions: [0] }];
    await client.wire.call(apiKey.ElectLeaders, 2, { electionType: 0, topicPartitions, timeoutMs: 60_000 });
    return (await client.leader(name, 0)) === replicas[0];
  });
}

test("Apache Kafka and Millrace use each other's share coordinator, and take over its state", async (t) => {
  if (!requireApacheKafka(t)) return;
  const properties = {
    'group.share.session.timeout.ms': '600000',
    'group.share.max.session.timeout.ms': '600000',
    'group.share.record.lock.duration.ms': '60000',
    'auto.leader.rebalance.enable': 'false',
  };
  const cluster = await TestCluster.start(
    [
      { id: apache, of: 'apache', roles: 'broker,controller', properties },
      { id: ours, of: 'millrace', roles: 'broker', properties: { ...properties, 'num.io.threads': '2' } },
    ],
    t,
  );
  const [theirPort, ourPort] = [cluster.portOf(apache), cluster.portOf(ours)];
  const placed = { [offsetsTopic]: [[ours, apache]], [stateTopic]: [[apache, ours]], [topicName]: [[apache], [ours]] };
  for (const [name, replicas] of Object.entries(placed))
    await eventually(() => tryCreateTopic(theirPort, name, 1, { replicas }), name);
  await cluster.informed();
  const clients = [await NodeClient.connect(theirPort, t), await NodeClient.connect(ourPort, t)];
  const { topicId } = (await clients[1].metadata(topicName)).topics[0];
  for (const [partition, client] of clients.entries()) {
    await until(async () => (await client.produce(topicName, partition, { count: 10 })).errorCode === 0);
  }

  // Millrace is the group coordinator, and Apache Kafka is the share coordinator.
  await until(async () => {
    const topics = [{ topicName, partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, startOffset: 0n })) }];
    const response = await callOnce<AlterShareGroupOffsetsResponse>(ourPort, apiKey.AlterShareGroupOffsets, 0, {
      groupId,
      topics,
    });
    return response.responses[0]?.partitions.every(({ errorCode }) => errorCode === 0) === true;
  });
  await join(ourPort, 2);
  await accept(clients[1], topicId, 1, 2n, 4n);
  for (const port of [ourPort, theirPort]) assert.deepEqual(await progress(port, [0, 1]), ['0/10', '0/7']);
  const described = await describe(ourPort);

  await lead(clients[0], offsetsTopic, [apache, ours]);
  await lead(clients[0], stateTopic, [ours, apache]);
  await cluster.informed();
  assert.deepEqual(await describe(theirPort), described);
  await accept(clients[0], topicId, 0, 0n, 3n);
  await accept(clients[1], topicId, 1, 0n, 1n);
  const more = [{ name: topicName, count: 3, assignments: [{ brokerIds: [ours] }] }];
  await clients[0].wire.call(apiKey.CreatePartitions, 3, { topics: more, timeoutMs: 60_000 });
  await join(theirPort, 3);
  await cluster.informed();
  for (const port of [ourPort, theirPort]) assert.deepEqual(await progress(port, [0, 1, 2]), ['4/6', '5/5', '0/0']);
  const later = await describe(theirPort);

  await lead(clients[0], offsetsTopic, [ours, apache]);
  await lead(clients[0], stateTopic, [apache, ours]);
  await cluster.informed();
  assert.deepEqual(await describe(ourPort), later);
  assert.deepEqual(await progress(ourPort, [0, 1, 2]), ['4/6', '5/5', '0/0']);
  await callOnce(ourPort, apiKey.ShareGroupHeartbeat, 1, { groupId, memberId, memberEpoch: -1 });
  const { results } = await callOnce<DeleteGroupsResponse>(ourPort, apiKey.DeleteGroups, 2, { groupsNames: [groupId] });
  assert.equal(results[0].errorCode, 0);
  assert.deepEqual(await progress(theirPort, [0, 1, 2]), ['-1/-1', '-1/-1', '-1/-1']);
});
