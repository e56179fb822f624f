/** Groups survive moving the data directory from Apache Kafka to Millrace, a kill, and the move back. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type {
  ConsumerGroupDescribeResponse,
  DescribedGroup,
} from '#engine/protocol/generated/consumer-group-describe-response.js';
import type { ConsumerGroupHeartbeatResponse } from '#engine/protocol/generated/consumer-group-heartbeat-response.js';
import type { DescribeGroupsResponse } from '#engine/protocol/generated/describe-groups-response.js';
import type { HeartbeatResponse } from '#engine/protocol/generated/heartbeat-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import type { SyncGroupResponse } from '#engine/protocol/generated/sync-group-response.js';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { awaitCoordinator, bytes, joining, RecordingClient } from '../../support/apache/group-listener.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { scrubBroker } from '../../support/nodes/scrub.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

/** The offsets topic is compressed, to test loading compressed batches too. */
const properties = {
  'offsets.topic.num.partitions': '3',
  'offsets.topic.replication.factor': '1',
  'offsets.topic.compression.codec': '4',
  'group.initial.rebalance.delay.ms': '0',
  'group.consumer.assignment.interval.ms': '0',
};

interface WithErrorCode {
  readonly errorCode: number;
}

/** The top-level error code, or that of the first partition. */
function codeOf(response: object): number {
  const { errorCode: code, topics } = response as Partial<WithErrorCode & OffsetCommitResponse>;
  return code ?? topics?.[0]?.partitions[0]?.errorCode ?? 0;
}

/** Retries until the coordinator has finished loading. */
async function callWithRetries<T extends object>(
  node: RecordingClient,
  key: number,
  version: number,
  message: object,
): Promise<T> {
  const passing: number[] = [
    errorCode.COORDINATOR_NOT_AVAILABLE,
    errorCode.COORDINATOR_LOAD_IN_PROGRESS,
    errorCode.NOT_COORDINATOR,
    errorCode.CONCURRENT_TRANSACTIONS,
  ];
  for (;;) {
    const response = (await node.ask(key, version, message)) as T;
    if (!passing.includes(codeOf(response))) return response;
    await delay(50);
  }
}

const topicsOf = (partition: number, offset: bigint) => [
  {
    name: 'a',
    partitions: [{ partitionIndex: partition, committedOffset: offset, committedMetadata: `of ${offset}` }],
  },
];

/** Commits an offset in a transaction, and then ends the transaction or leaves it open. */
async function transact(node: RecordingClient, id: string, partition: number, offset: bigint, end: boolean | 'open') {
  const groupId = 'transacted';
  const request = { transactionalId: id, transactionTimeoutMs: 600_000 };
  const { producerId, producerEpoch } = await callWithRetries<InitProducerIdResponse>(
    node,
    apiKey.InitProducerId,
    4,
    request,
  );
  const producer = { transactionalId: id, producerId, producerEpoch };
  const ask = async (key: number, more: object): Promise<void> => {
    assert.equal(codeOf(await callWithRetries(node, key, 3, { ...producer, ...more })), 0);
  };
  await ask(apiKey.AddOffsetsToTxn, { groupId });
  await ask(apiKey.TxnOffsetCommit, { groupId, topics: topicsOf(partition, offset) });
  if (end !== 'open') await ask(apiKey.EndTxn, { committed: end });
}

/** The partitions' error codes for an OffsetFetch that requires stable offsets. */
async function stability(node: RecordingClient, partitionIndexes: readonly number[]): Promise<number[]> {
  const groups = [{ groupId: 'transacted', topics: [{ name: 'a', partitionIndexes }] }];
  const fetched = (await node.ask(apiKey.OffsetFetch, 8, { groups, requireStable: true })) as OffsetFetchResponse;
  return fetched.groups[0]!.topics[0]!.partitions.map((one) => one.errorCode);
}

/** Fetches the offsets of every group, retrying while the coordinator is loading. */
async function offsetsOf(node: RecordingClient): Promise<Record<string, string[]>> {
  for (;;) {
    const asked = ['orders', 'members', 'transacted', 'ours'].map((groupId) => ({ groupId, topics: null }));
    const { groups } = (await node.ask(apiKey.OffsetFetch, 8, { groups: asked })) as OffsetFetchResponse;
    if (groups.every((group) => group.errorCode === 0)) {
      const told = groups.map(({ groupId, topics }): [string, string[]] => {
        const partitions = topics.flatMap((topic) => topic.partitions);
        const texts = partitions.map((one) => `${one.partitionIndex}=${one.committedOffset} ${one.metadata}`);
        return [groupId, texts.sort()];
      });
      return Object.fromEntries(told);
    }
    await delay(50);
  }
}

async function joinAsStatic(node: RecordingClient): Promise<JoinGroupResponse> {
  const more = { groupInstanceId: 'i', sessionTimeoutMs: 600_000 };
  const joined = await callWithRetries<JoinGroupResponse>(node, apiKey.JoinGroup, 9, joining('members', more));
  assert.equal(joined.errorCode, 0);
  const { memberId, generationId } = joined;
  const synced = { groupId: 'members', memberId, generationId, groupInstanceId: 'i' };
  const protocol = { protocolType: 'consumer', protocolName: 'range' };
  const assignments = [{ memberId, assignment: bytes('everything') }];
  await node.ask(apiKey.SyncGroup, 5, { ...synced, ...protocol, assignments });
  const commit = { groupId: 'members', memberId, groupInstanceId: 'i', generationIdOrMemberEpoch: generationId };
  await node.ask(apiKey.OffsetCommit, 8, { ...commit, topics: topicsOf(0, 11n) });
  return joined;
}

/** Checks that the member is still in the group, in the same generation. */
async function assertStillMember(node: RecordingClient, { memberId, generationId }: JoinGroupResponse): Promise<void> {
  const member = { groupId: 'members', memberId, generationId, groupInstanceId: 'i' };
  const beat = await callWithRetries<HeartbeatResponse>(node, apiKey.Heartbeat, 4, member);
  assert.equal(beat.errorCode, 0);
  const protocol = { protocolType: 'consumer', protocolName: 'range' };
  const synced = await callWithRetries<SyncGroupResponse>(node, apiKey.SyncGroup, 5, { ...member, ...protocol });
  assert.deepEqual([synced.errorCode, Buffer.from(synced.assignment).toString()], [0, 'everything']);
  const { groups } = (await node.ask(apiKey.DescribeGroups, 5, { groups: ['members'] })) as DescribeGroupsResponse;
  assert.deepEqual([groups[0]!.groupState, groups[0]!.members.length], ['Stable', 1]);
}

/** A member of the consumer protocol. */
interface Consumer {
  readonly memberId: string;
  memberEpoch: number;
  topicPartitions: readonly object[];
}

const consumers = (...ids: string[]): Consumer[] =>
  ids.map((memberId) => ({ memberId, memberEpoch: 0, topicPartitions: [] }));

const consumersGroup = 'consumers';

async function describeConsumers(node: RecordingClient): Promise<DescribedGroup> {
  const request = { groupIds: [consumersGroup], includeAuthorizedOperations: false };
  const { groups } = (await node.ask(apiKey.ConsumerGroupDescribe, 1, request)) as ConsumerGroupDescribeResponse;
  const members = groups[0]!.members.toSorted((one, other) => (one.memberId < other.memberId ? -1 : 1));
  return { ...groups[0]!, members };
}

/**
 * Members join, or send heartbeats, until each has its partitions. Every second member subscribes by a regular
 * expression.
 */
async function share(node: RecordingClient, members: readonly Consumer[]): Promise<DescribedGroup> {
  for (;;) {
    for (const [index, member] of members.entries()) {
      const subscription = index % 2 === 0 ? { subscribedTopicNames: ['a'] } : { subscribedTopicRegex: 'a.*' };
      const joining = member.memberEpoch === 0 ? { rebalanceTimeoutMs: 60_000, ...subscription } : {};
      const request = { groupId: consumersGroup, ...member, ...joining };
      const response = await callWithRetries<ConsumerGroupHeartbeatResponse>(
        node,
        apiKey.ConsumerGroupHeartbeat,
        1,
        request,
      );
      assert.equal(response.errorCode, 0, response.errorMessage ?? '');
      member.memberEpoch = response.memberEpoch;
      member.topicPartitions = response.assignment?.topicPartitions ?? member.topicPartitions;
    }
    const group = await describeConsumers(node);
    const counts = group.members.map(({ assignment }) => assignment.topicPartitions[0]?.partitions.length);
    if (group.groupState === 'Stable' && counts.every((count) => count === 6 / members.length)) return group;
    await delay(20);
  }
}

/** Checks that the group is unchanged, and that its members keep their epochs. */
async function assertStillConsumers(
  node: RecordingClient,
  members: readonly Consumer[],
  group: DescribedGroup,
): Promise<void> {
  assert.deepEqual(await share(node, members), group);
  assert.ok(members.every(({ memberEpoch }) => memberEpoch === group.groupEpoch));
}

test('groups, offsets and transactional offsets survive a move from Apache Kafka, a kill, and the move back', async (t) => {
  if (!requireApacheKafka(t)) return;
  const logDirectory = join(tempDirFor(t), 'data');
  const listen = (port: number): RecordingClient => {
    const listener = new RecordingClient(port, new Map());
    t.after(() => listener.close());
    return listener;
  };
  const apache = await startApacheKafka({ logDirectory, properties });
  t.after(() => apache.kill());
  const theirs = listen(apache.port);
  const topics = [{ name: 'a', numPartitions: 6, replicationFactor: 1 }];
  await theirs.ask(apiKey.CreateTopics, 7, { topics, timeoutMs: 30_000 });
  await awaitCoordinator(theirs);
  await theirs.ask(apiKey.FindCoordinator, 4, { keyType: 1, coordinatorKeys: ['x'] });
  const committed = await callWithRetries(theirs, apiKey.OffsetCommit, 8, {
    groupId: 'orders',
    topics: topicsOf(2, 5n),
  });
  assert.equal(codeOf(committed), 0);
  const member = await joinAsStatic(theirs);
  const members = consumers('one', 'two');
  const shared = await share(theirs, members);
  await transact(theirs, 'committed', 0, 77n, true);
  await transact(theirs, 'aborted', 1, 99n, false);
  await transact(theirs, 'open', 2, 55n, 'open');
  // The EndTxn response is sent before the groups learn the outcome.
  await until(async () => (await stability(theirs, [0, 1])).every((code) => code === 0), 'two transactions are over');
  const expected = { orders: ['2=5 of 5'], members: ['0=11 of 11'], transacted: ['0=77 of 77'], ours: [] as string[] };
  assert.deepEqual(await offsetsOf(theirs), expected);
  await apache.stop();

  const node = await startMillrace({ directory: logDirectory, properties }, t);
  const ours = listen(node.port);
  assert.deepEqual(await offsetsOf(ours), expected);
  await assertStillMember(ours, member);
  await assertStillConsumers(ours, members, shared);
  assert.deepEqual(await scrubBroker(node.port), []);
  members.push(...consumers('three'));
  const sharedAgain = await share(ours, members);
  assert.deepEqual(await stability(ours, [0, 2]), [0, errorCode.UNSTABLE_OFFSET_COMMIT]);
  await ours.ask(apiKey.OffsetCommit, 10, {
    groupId: 'ours',
    topics: [{ topicId: await idOf(ours), partitions: topicsOf(3, 8n)[0]!.partitions }],
  });
  const later = { ...expected, ours: ['3=8 of 8'] };
  assert.deepEqual(await offsetsOf(ours), later);
  await node.kill();
  await node.restart();
  const again = listen(node.port);
  assert.deepEqual(await offsetsOf(again), later);
  await assertStillMember(again, member);
  await assertStillConsumers(again, members, sharedAgain);
  await node.stop();

  const back = await startApacheKafka({ logDirectory, format: false, properties });
  t.after(() => back.kill());
  const last = listen(back.port);
  assert.deepEqual(await offsetsOf(last), later);
  await assertStillMember(last, member);
  await assertStillConsumers(last, members, sharedAgain);
  await back.stop();
});

async function idOf(node: RecordingClient): Promise<string> {
  const asked = { topics: [{ name: 'a' }], allowAutoTopicCreation: false };
  const { topics } = (await node.ask(apiKey.Metadata, 12, asked)) as { topics: { topicId: string }[] };
  return topics[0]!.topicId;
}
