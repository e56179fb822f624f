/** The client against a scripted broker that has the versions of Apache Kafka 2.1. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { groupOffsets } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { plainClient } from '#engine/security/sasl/plain.ts';
import { type Script, ScriptedBroker } from '../../support/clients/scripted-broker.ts';

const maxVersions = {
  ListOffsets: 4,
  Metadata: 7,
  OffsetFetch: 5,
  FindCoordinator: 2,
  LeaveGroup: 2,
  SaslHandshake: 1,
  DeleteTopics: 3,
  SaslAuthenticate: 0,
} as const;
const apiKeys = Object.entries(maxVersions).map(([name, maxVersion]) => {
  return { apiKey: apiKey[name as keyof typeof maxVersions], minVersion: 0, maxVersion };
});

async function startOldBroker(script: Script, partition = () => ({ leaderId: 1, leaderEpoch: 0 })) {
  const broker: ScriptedBroker = await ScriptedBroker.listen((request) => {
    const node = { nodeId: 1, host: '127.0.0.1', port: broker.port };
    if (request.key === apiKey.ApiVersions) return { apiKeys };
    if (request.key === apiKey.FindCoordinator) return node;
    if (request.key !== apiKey.Metadata) return script(request);
    return { brokers: [node], controllerId: 1, topics: [{ name: 't', partitions: [partition()] }] };
  });
  return broker;
}

const sentTo = ({ requests }: ScriptedBroker, key: number) => requests.filter((request) => request.key === key);

test('coordinators and offsets are requested for one group at a time', async () => {
  await using broker = await startOldBroker(({ message }) => {
    const isDenied = (message as { groupId: string }).groupId === 'denied';
    if (isDenied) return { errorCode: errorCode.GROUP_AUTHORIZATION_FAILED };
    return { topics: [{ name: 't', partitions: [{ committedOffset: 7n, committedLeaderEpoch: 2, metadata: 'm' }] }] };
  });
  await using client = await connect({ bootstrap: broker.bootstrap });
  const offset = { topic: 't', partition: 0, offset: 7, leaderEpoch: 2, metadata: 'm' };
  assert.deepEqual(await groupOffsets(client, 'g'), [offset]);
  assert.partialDeepStrictEqual(sentTo(broker, apiKey.FindCoordinator), [{ message: { key: 'g' } }]);
  assert.partialDeepStrictEqual(sentTo(broker, apiKey.OffsetFetch), [{ message: { groupId: 'g', topics: null } }]);
  await assert.rejects(groupOffsets(client, 'denied'), { code: errorCode.GROUP_AUTHORIZATION_FAILED });

  const request = { groups: [{ groupId: 'denied' }, { groupId: 'g' }], requireStable: true };
  assert.partialDeepStrictEqual((await client.call(apiKey.OffsetFetch, request)).groups, [
    { groupId: 'denied', errorCode: errorCode.GROUP_AUTHORIZATION_FAILED },
    { groupId: 'g', errorCode: errorCode.NONE, topics: [{ name: 't' }] },
  ]);
});

test('a topic is deleted, and a member leaves, with the old fields', async () => {
  await using broker = await startOldBroker(() => ({}));
  await using client = await connect({ bootstrap: broker.bootstrap });
  await client.admin.deleteTopic('t');
  await client.call(apiKey.LeaveGroup, { groupId: 'g', members: [{ memberId: 'm' }] });
  assert.partialDeepStrictEqual(sentTo(broker, apiKey.DeleteTopics), [{ message: { topicNames: ['t'] } }]);
  assert.partialDeepStrictEqual(sentTo(broker, apiKey.LeaveGroup), [{ message: { groupId: 'g', memberId: 'm' } }]);
  const members = [{ memberId: 'm' }, { memberId: 'n' }];
  await assert.rejects(client.call(apiKey.LeaveGroup, { groupId: 'g', members }), /members/);
});

test('SASL authentication uses version 0', async () => {
  await using broker = await startOldBroker(() => ({}));
  await using _client = await connect({ bootstrap: broker.bootstrap, authenticate: async () => plainClient('a', 'b') });
  assert.partialDeepStrictEqual(sentTo(broker, apiKey.SaslAuthenticate), [{ version: 0 }]);
});

test('an offset lookup that the broker does not support fails instead of returning the first record', async () => {
  await using broker = await startOldBroker(() => ({ topics: [{ name: 't', partitions: [{ offset: 3n }] }] }));
  await using client = await connect({ bootstrap: broker.bootstrap });
  const partition = { topic: 't', partition: 0 };
  assert.equal((await client.admin.offsets([{ ...partition, at: 'earliest' }]))[0]!.offset, 3);
  for (const at of ['max-timestamp', 'earliest-local', 'latest-tiered', 'earliest-pending-upload'] as const) {
    await assert.rejects(client.admin.offsets([{ ...partition, at }]), { code: errorCode.UNSUPPORTED_VERSION });
  }
});

test('the leader of a recreated topic is accepted, although its epoch is lower and topics have no ids', async () => {
  let partition = { leaderId: 2, leaderEpoch: 5 };
  await using broker = await startOldBroker(
    () => null,
    () => partition,
  );
  await using client = await connect({ bootstrap: broker.bootstrap });
  assert.equal((await client.admin.topic('t')).partitions[0]!.leader, 2);
  partition = { leaderId: 1, leaderEpoch: 0 };
  assert.equal((await client.admin.topic('t')).partitions[0]!.leader, 1);
});
