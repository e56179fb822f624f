/**
 * Cases in which Apache Kafka fences a static member's only process, and Millrace does not
 * (docs/reference/compatibility.md).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { bytes, joining } from '../../support/apache/group-listener.ts';
import { callOnce } from '../../support/clients/test-connection.ts';
import { type Member, TestCluster } from '../../support/nodes/cluster.ts';
import { eventually } from '../../support/nodes/until.ts';

const properties = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'group.initial.rebalance.delay.ms': '0',
  'broker.session.timeout.ms': '3000',
  'broker.heartbeat.interval.ms': '500',
};
const member = { groupId: 'g', groupInstanceId: 'one' };
const isEarly: ReadonlySet<number> = new Set([
  errorCode.NOT_COORDINATOR,
  errorCode.COORDINATOR_NOT_AVAILABLE,
  errorCode.COORDINATOR_LOAD_IN_PROGRESS,
]);

function responseOf<T extends { errorCode: number }>(port: number, key: number, version: number, message: object) {
  return eventually(async () => {
    await callOnce(port, apiKey.FindCoordinator, 3, { key: member.groupId });
    const response = await callOnce<T>(port, key, version, { ...member, ...message });
    return isEarly.has(response.errorCode) ? undefined : response;
  }, `a response from the coordinator to API ${key}`);
}

const expected = {
  millrace: { unrecorded: 'UNKNOWN_MEMBER_ID', repeated: 'NONE' },
  apache: { unrecorded: 'FENCED_INSTANCE_ID', repeated: 'UNRELEASED_INSTANCE_ID' },
};

async function joinAsConsumer(port: number, memberId: string): Promise<string | null> {
  const identity = { groupId: 'consumers', instanceId: 'one', memberId, memberEpoch: 0 };
  const message = { ...identity, rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['t'], topicPartitions: [] };
  return errorName((await responseOf(port, apiKey.ConsumerGroupHeartbeat, 1, message)).errorCode);
}

function join(port: number, memberId = ''): Promise<JoinGroupResponse> {
  const message = joining(member.groupId, { memberId, sessionTimeoutMs: 300_000 });
  return responseOf<JoinGroupResponse>(port, apiKey.JoinGroup, 9, message);
}

async function sync(port: number, { memberId, generationId }: JoinGroupResponse): Promise<void> {
  const assignments = [{ memberId, assignment: bytes('all') }];
  assert.equal((await responseOf(port, apiKey.SyncGroup, 3, { memberId, generationId, assignments })).errorCode, 0);
}

/** The round with Apache Kafka's brokers confirms the expectations. */
const programs = ['millrace', 'apache'] as const;

for (const program of programs) {
  test(`static members that no other process has replaced (${program})`, async (t) => {
    if (program === 'apache' && !requireApacheKafka(t)) return;
    const controller: Member = { id: 1, of: 'millrace', roles: 'controller', properties };
    const cluster = await TestCluster.start([controller, { id: 2, of: program, roles: 'broker', properties }], t);
    const port = cluster.portOf(2);

    await t.test('a member can repeat a join whose response was lost', async () => {
      assert.equal(await joinAsConsumer(port, 'first'), 'NONE');
      assert.equal(await joinAsConsumer(port, 'first'), expected[program].repeated);
      assert.equal(await joinAsConsumer(port, 'second'), 'UNRELEASED_INSTANCE_ID');
    });

    await t.test('replaced members stay fenced if the coordinator restarts before SyncGroup', async () => {
      const errorOf = async ({ memberId }: JoinGroupResponse) => errorName((await join(port, memberId)).errorCode);
      const replaced = await join(port);
      await sync(port, replaced);
      const recorded = await join(port);
      // During a rebalance, a new member ID is persisted only together with the assignment.
      await join(port, recorded.memberId);
      const unrecorded = await join(port);
      await cluster.node(2).kill();
      await cluster.node(2).start();
      assert.equal(await errorOf(replaced), 'FENCED_INSTANCE_ID');
      assert.equal(await errorOf(unrecorded), expected[program].unrecorded);
      await sync(port, await join(port));
      for (const earlier of [recorded, unrecorded]) assert.equal(await errorOf(earlier), 'FENCED_INSTANCE_ID');
    });
  });
}
