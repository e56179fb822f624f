/** A static member has an id that is in no record yet when its coordinator is killed: Apache Kafka's, and ours. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { bytes, joining } from '../support/apache/group-listener.ts';
import { callOnce } from '../support/clients/test-connection.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { eventually } from '../support/nodes/until.ts';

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

function answerOf<T extends { errorCode: number }>(port: number, key: number, version: number, message: object) {
  return eventually(async () => {
    await callOnce(port, apiKey.FindCoordinator, 3, { key: member.groupId });
    const answer = await callOnce<T>(port, key, version, { ...message, ...member });
    return isEarly.has(answer.errorCode) ? undefined : answer;
  }, `an answer of the coordinator to API ${key}`);
}

/** The member that was replaced, and the one without a record. docs/compatibility.md says why the second differs. */
const expected = {
  millrace: ['FENCED_INSTANCE_ID', 'UNKNOWN_MEMBER_ID'],
  apache: ['FENCED_INSTANCE_ID', 'FENCED_INSTANCE_ID'],
};

for (const program of ['millrace', 'apache'] as const) {
  test(`a coordinator restarts between JoinGroup and SyncGroup of a restarted static member (${program})`, async (t) => {
    if (program === 'apache' && !requireApacheKafka(t)) return;
    const cluster = await TestCluster.start(
      [
        { id: 1, of: 'millrace', roles: 'controller', properties },
        { id: 2, of: program, roles: 'broker', properties },
      ],
      t,
    );
    const port = cluster.portOf(2);
    const join = (memberId = '') =>
      answerOf<JoinGroupResponse>(port, apiKey.JoinGroup, 9, joining('g', { memberId, sessionTimeoutMs: 300_000 }));
    const sync = async ({ memberId, generationId }: JoinGroupResponse): Promise<void> => {
      const assignments = [{ memberId, assignment: bytes('all') }];
      assert.equal((await answerOf(port, apiKey.SyncGroup, 3, { memberId, generationId, assignments })).errorCode, 0);
    };
    const replaced = await join();
    await sync(replaced);
    const recorded = await join();
    // During a rebalance, a new id is recorded only with the assignment.
    await join(recorded.memberId);
    const unrecorded = await join();
    await cluster.node(2).kill();
    await cluster.node(2).start();

    const answers = [await join(replaced.memberId), await join(unrecorded.memberId)];
    assert.deepEqual(
      answers.map((answer) => errorName(answer.errorCode)),
      expected[program],
    );
    await sync(await join());
    for (const { memberId } of [recorded, unrecorded]) {
      assert.equal((await join(memberId)).errorCode, errorCode.FENCED_INSTANCE_ID);
    }
  });
}
