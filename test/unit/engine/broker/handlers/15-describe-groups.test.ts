import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GroupRequest, GroupResponse } from '#engine/broker/group-requests.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { DescribeGroupsResponse } from '#engine/protocol/generated/describe-groups-response.js';
import type { PastRebalance } from '#engine/protocol/group-calls.ts';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

const nobody = { count: 0, names: [] };
const rebalance: PastRebalance = {
  atMs: 1000,
  protocol: 'classic',
  epochOrGeneration: 7,
  reason: 'é left',
  joined: nobody,
  left: { count: 1, names: ['é'] },
  timedOut: nobody,
};

function brokerWith(codeOf: (groupId: string) => number): FakeBroker {
  const groups = (_owner: number, { call }: GroupRequest): GroupResponse => {
    if (call.api === 'describeRebalances') return { errorCode: 0, reply: [rebalance] };
    assert.equal(call.api, 'describeGroups');
    return { errorCode: 0, reply: call.groupIds.map((groupId) => ({ groupId, errorCode: codeOf(groupId) })) };
  };
  const broker = new FakeBroker({ groups });
  broker.addTopic('__consumer_offsets', { partitions: 3, isInternal: true });
  return broker;
}

async function describe(
  broker: FakeBroker,
  groups: readonly string[],
  extension: object = { includeRebalances: true },
) {
  const response = await broker.call(apiKey.DescribeGroups, 6, { groups, ...extension });
  return (response as DescribeGroupsResponse).groups.map((group) => group.rebalances ?? null);
}

test("a group's past rebalances are returned on request", async () => {
  const codes: Record<string, number> = {
    missing: errorCode.GROUP_ID_NOT_FOUND,
    foreign: errorCode.GROUP_AUTHORIZATION_FAILED,
  };
  const broker = brokerWith((groupId) => codes[groupId] ?? 0);
  assert.deepEqual(await describe(broker, ['g']), [[rebalance]]);
  assert.deepEqual(await describe(broker, ['missing']), [[rebalance]]);
  assert.deepEqual(await describe(broker, ['foreign']), [null]);
  assert.deepEqual(await describe(broker, ['g', 'h']), [null, null]);
  assert.deepEqual(await describe(broker, ['g'], {}), [null]);
});
