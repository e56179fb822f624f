/** Offset commits whose replication is late or blocked by missing replicas, on Apache Kafka and on Millrace. */

import assert from 'node:assert/strict';
import { kill } from 'node:process';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribeLogDirsResponse } from '#engine/protocol/generated/describe-log-dirs-response.js';
import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { tryCreateTopic } from '../../support/clients/calls.ts';
import { callOnce } from '../../support/clients/test-connection.ts';
import { type Member, TestCluster } from '../../support/nodes/cluster.ts';
import { suspend } from '../../support/nodes/suspend.ts';
import { eventually } from '../../support/nodes/until.ts';

const coordinator = 2;
const follower = 3;
const survivor = 4;
const ids = Array.from({ length: 20 }, (_, index) => `group-${index}`);

/** These timeouts keep a paused follower unfenced and in the ISR. */
const properties = {
  'offsets.topic.replication.factor': '2',
  'offsets.commit.timeout.ms': '1000',
  'broker.session.timeout.ms': '600000',
  'replica.lag.time.max.ms': '600000',
};

/** Waits until the node coordinates one of the groups, and returns that group. */
function groupOf(cluster: TestCluster): Promise<string> {
  return eventually(async () => {
    const request = { keyType: 0, coordinatorKeys: ids };
    const port = cluster.portOf(coordinator);
    const { coordinators } = await callOnce<FindCoordinatorResponse>(port, apiKey.FindCoordinator, 4, request);
    return coordinators.find(({ nodeId }) => nodeId === coordinator)?.key;
  }, 'a group with its coordinator');
}

async function commit(port: number, groupId: string, committedOffset: bigint): Promise<number> {
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }];
  const response = await callOnce<OffsetCommitResponse>(port, apiKey.OffsetCommit, 8, { groupId, topics });
  return response.topics[0]!.partitions[0]!.errorCode;
}

async function fetched(port: number, groupId: string, requireStable: boolean) {
  const request = { groups: [{ groupId, topics: [{ name: 't', partitionIndexes: [0] }] }], requireStable };
  const { groups } = await callOnce<OffsetFetchResponse>(port, apiKey.OffsetFetch, 8, request);
  return groups[0];
}

async function committed(port: number, groupId: string): Promise<bigint | undefined> {
  return (await fetched(port, groupId, false))?.topics[0]?.partitions[0]?.committedOffset;
}

/** The round with Apache Kafka's brokers confirms the expectations. */
const programs = ['millrace', 'apache'] as const;

for (const program of programs) {
  test(`a commit blocked by a follower times out, and takes effect once it is replicated (${program})`, async (t) => {
    if (program === 'apache' && !requireApacheKafka(t)) return;
    const broker = (id: number): Member => ({ id, of: program, roles: 'broker', properties });
    const controller: Member = { id: 1, of: 'millrace', roles: 'controller', properties };
    const cluster = await TestCluster.start([controller, broker(coordinator), broker(follower)], t);
    const port = cluster.portOf(coordinator);
    await eventually(() => tryCreateTopic(port, 't'), 'the topic');
    const groupId = await groupOf(cluster);
    await eventually(async () => ((await commit(port, groupId, 1n)) === 0 ? true : undefined), 'a first commit');
    const { pid } = cluster.node(follower);
    await suspend(pid);
    try {
      assert.equal(await commit(port, groupId, 2n), errorCode.COORDINATOR_NOT_AVAILABLE);
      assert.equal(await committed(port, groupId), 1n);
      // A consumer that takes over must not get its predecessor's stale offset.
      assert.equal((await fetched(port, groupId, true))?.errorCode, errorCode.NOT_COORDINATOR);
    } finally {
      kill(pid, 'SIGCONT');
    }
    await eventually(async () => ((await committed(port, groupId)) === 2n ? true : undefined), 'the late commit');
  });
}

/** The size of a broker's replicas of the offsets topic. */
async function sizeOf(port: number): Promise<bigint> {
  const { results } = await callOnce<DescribeLogDirsResponse>(port, apiKey.DescribeLogDirs, 4, { topics: null });
  const topics = results.flatMap((directory) => directory.topics).filter(({ name }) => name === '__consumer_offsets');
  return topics.flatMap(({ partitions }) => partitions).reduce((sum, { partitionSize }) => sum + partitionSize, 0n);
}

for (const program of programs) {
  test(`a coordinator below min.insync.replicas returns only replicated offset commits (${program})`, async (t) => {
    if (program === 'apache' && !requireApacheKafka(t)) return;
    const replicated = { ...properties, 'offsets.topic.replication.factor': '3', 'min.insync.replicas': '2' };
    const broker = (id: number): Member => ({ id, of: program, roles: 'broker', properties: replicated });
    const controller: Member = { id: 1, of: 'millrace', roles: 'controller', properties: replicated };
    const cluster = await TestCluster.start([controller, ...[coordinator, follower, survivor].map(broker)], t);
    const [port, portAfter] = [cluster.portOf(coordinator), cluster.portOf(survivor)];
    await eventually(() => tryCreateTopic(port, 't'), 'the topic');
    const groupId = await groupOf(cluster);
    await eventually(async () => ((await commit(port, groupId, 1n)) === 0 ? true : undefined), 'a first commit');
    const before = await sizeOf(port);
    await suspend(cluster.node(follower).pid);
    assert.equal(await commit(port, groupId, 2n), errorCode.COORDINATOR_NOT_AVAILABLE);
    const size = await sizeOf(port);
    assert.ok(size > before);
    await eventually(async () => ((await sizeOf(portAfter)) === size ? true : undefined), 'the copy');
    await Promise.all([cluster.node(coordinator).kill(), cluster.node(follower).kill()]);
    const told = await eventually(() => committed(portAfter, groupId), 'a response from the new coordinator');
    assert.equal(told, 1n);
    assert.equal((await fetched(portAfter, groupId, true))?.errorCode, errorCode.NOT_COORDINATOR);
    const partitionOf = (id: string): number => partitionOfGroup(id, 3);
    const other = ids.find((id) => id !== groupId && partitionOf(id) === partitionOf(groupId))!;
    assert.equal(await commit(portAfter, other, 3n), errorCode.COORDINATOR_NOT_AVAILABLE);
    await cluster.node(follower).start();
    await eventually(async () => ((await committed(portAfter, groupId)) === 2n ? true : undefined), 'the late commit');
  });
}
