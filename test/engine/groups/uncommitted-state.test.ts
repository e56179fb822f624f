/** A new Apache Kafka or Millrace coordinator has uncommitted records, and too few replicas to commit them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import type { AddPartitionsToTxnResponse } from '#engine/protocol/generated/add-partitions-to-txn-response.js';
import type { DescribeLogDirsResponse } from '#engine/protocol/generated/describe-log-dirs-response.js';
import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { bytes, joining } from '../../support/apache/group-listener.ts';
import { tryCreateTopic } from '../../support/clients/calls.ts';
import { callOnce } from '../../support/clients/test-connection.ts';
import { type Member, TestCluster } from '../../support/nodes/cluster.ts';
import { suspend } from '../../support/nodes/suspend.ts';
import { eventually } from '../../support/nodes/until.ts';

const [coordinator, follower, survivor] = [2, 3, 4];

/** These timeouts keep a paused follower unfenced and in the ISR. */
const properties = {
  'transaction.state.log.num.partitions': '3',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': '2',
  'min.insync.replicas': '2',
  'offsets.commit.timeout.ms': '1000',
  'broker.session.timeout.ms': '600000',
  'replica.lag.time.max.ms': '600000',
};

/** Sends the same request each time, and returns the error code of its response. */
type Request = (port: number) => Promise<number>;

/** Returns the group IDs (`keyType` 0) or transactional IDs (1) that belong to the first coordinator. */
function idsAt(port: number, keyType: number): Promise<string[]> {
  const request = { keyType, coordinatorKeys: Array.from({ length: 30 }, (_, index) => `id-${index}`) };
  return eventually(async () => {
    const { coordinators } = await callOnce<FindCoordinatorResponse>(port, apiKey.FindCoordinator, 4, request);
    const ids = coordinators.filter(({ nodeId }) => nodeId === coordinator).map(({ key }) => key);
    return ids.length > 1 ? ids : undefined;
  }, 'ids with their coordinator');
}

function succeeding<T extends { errorCode: number }>(port: number, key: number, version: number, message: object) {
  return eventually(async () => {
    const response = await callOnce<T>(port, key, version, message);
    return response.errorCode === 0 ? response : undefined;
  }, `a response from API ${key} without an error`);
}

function requestOf(key: number, version: number, message: object): Request {
  return async (port) => (await callOnce<{ errorCode: number }>(port, key, version, message)).errorCode;
}

async function syncOf(port: number, groupId: string): Promise<Request> {
  const join = joining(groupId, { sessionTimeoutMs: 300_000 });
  const { memberId, generationId } = await succeeding<JoinGroupResponse>(port, apiKey.JoinGroup, 3, join);
  const assignments = [{ memberId, assignment: bytes('all') }];
  return requestOf(apiKey.SyncGroup, 3, { groupId, memberId, generationId, assignments });
}

/** The member joins, and then subscribes to the topic without ever learning its next epoch. */
async function heartbeatOf(port: number, groupId: string): Promise<Request> {
  const member = { groupId, memberId: 'one', rebalanceTimeoutMs: 60_000, topicPartitions: [] };
  const first = { ...member, memberEpoch: 0, subscribedTopicNames: ['none'] };
  const key = apiKey.ConsumerGroupHeartbeat;
  const { memberEpoch } = await succeeding<{ errorCode: number; memberEpoch: number }>(port, key, 1, first);
  return requestOf(key, 1, { ...member, memberEpoch, subscribedTopicNames: ['t'] });
}

async function additionOf(port: number, transactionalId: string): Promise<Request> {
  const init = { transactionalId, transactionTimeoutMs: 600_000 };
  const { producerId, producerEpoch } = await succeeding<InitProducerIdResponse>(port, apiKey.InitProducerId, 4, init);
  const message = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: 't', partitions: [0] }],
  };
  return async (to) => {
    const response = await callOnce<AddPartitionsToTxnResponse>(to, apiKey.AddPartitionsToTxn, 3, message);
    return response.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode;
  };
}

async function sizeOf(port: number, topic: string): Promise<bigint> {
  const { results } = await callOnce<DescribeLogDirsResponse>(port, apiKey.DescribeLogDirs, 4, { topics: null });
  const topics = results.flatMap((directory) => directory.topics).filter(({ name }) => name === topic);
  return topics.flatMap(({ partitions }) => partitions).reduce((sum, { partitionSize }) => sum + partitionSize, 0n);
}

/** The number of `__transaction_state` partitions that report no end offset to consumers. */
async function unknownEnds(port: number): Promise<number> {
  const partitions = [0, 1, 2].map((partitionIndex) => ({ partitionIndex, timestamp: -1n }));
  const request = { replicaId: -1, topics: [{ name: '__transaction_state', partitions }] };
  const { topics } = await callOnce<ListOffsetsResponse>(port, apiKey.ListOffsets, 7, request);
  return topics[0]!.partitions.filter((each) => each.errorCode === errorCode.OFFSET_NOT_AVAILABLE).length;
}

function grownFrom(before: bigint, port: number, topic: string): Promise<bigint> {
  return eventually(async () => {
    const size = await sizeOf(port, topic);
    return size > before ? size : undefined;
  }, `a record in ${topic}`);
}

function respondOnceLoaded(request: Request, port: number): Promise<string> {
  return eventually(async () => {
    const code = await request(port);
    const isEarly = code === errorCode.NOT_COORDINATOR || code === errorCode.COORDINATOR_LOAD_IN_PROGRESS;
    return isEarly ? undefined : errorName(code);
  }, 'a response from the new coordinator');
}

/**
 * The errors for the heartbeat, AddPartitionsToTxn and SyncGroup. docs/reference/compatibility.md explains why the last
 * two differ.
 */
const expected = {
  millrace: ['COORDINATOR_NOT_AVAILABLE', 'CONCURRENT_TRANSACTIONS', 'COORDINATOR_NOT_AVAILABLE'],
  apache: ['COORDINATOR_NOT_AVAILABLE', 'NONE', 'NONE'],
};

/** The round with Apache Kafka's brokers confirms the expectations. */
const programs = ['millrace', 'apache'] as const;

for (const program of programs) {
  test(`a new coordinator responds correctly while its records are uncommitted (${program})`, async (t) => {
    if (program === 'apache' && !requireApacheKafka(t)) return;
    const broker = (id: number): Member => ({ id, of: program, roles: 'broker', properties });
    const controller: Member = { id: 1, of: 'millrace', roles: 'controller', properties };
    const cluster = await TestCluster.start([controller, ...[coordinator, follower, survivor].map(broker)], t);
    const [port, portAfter] = [cluster.portOf(coordinator), cluster.portOf(survivor)];
    await eventually(() => tryCreateTopic(port, 't'), 'the topic');
    const [[classicId, consumerId], [transactionalId]] = [await idsAt(port, 0), await idsAt(port, 1)];
    const requests = [
      ['__consumer_offsets', await heartbeatOf(port, consumerId!)],
      ['__transaction_state', await additionOf(port, transactionalId!)],
      ['__consumer_offsets', await syncOf(port, classicId!)],
    ] as const;

    await suspend(cluster.node(follower).pid);
    const pending: Promise<unknown>[] = [];
    for (const [topic, request] of requests) {
      const before = await sizeOf(port, topic);
      pending.push(Promise.allSettled([request(port)]));
      const size = await grownFrom(before, port, topic);
      await grownFrom(size - 1n, portAfter, topic);
    }
    await Promise.all([cluster.node(coordinator).kill(), cluster.node(follower).kill(), ...pending]);

    const responses: string[] = [];
    for (const [, request] of requests) responses.push(await respondOnceLoaded(request, portAfter));
    assert.deepEqual(responses, expected[program]);
    assert.equal(await unknownEnds(portAfter), 1);
    await cluster.node(follower).start();
    for (const [, request] of requests) {
      await eventually(async () => ((await request(portAfter)) === 0 ? true : undefined), 'success with two replicas');
    }
  });
}
