/** The soak test's group tasks. Each visit uses a new group, and every fifth member disconnects without leaving. */
import { subscriptionBytes } from '#client/consumer-protocol.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { write } from './record-tasks.ts';
import { expectNoError, type SoakClient } from './soak-client.ts';
import { nodeIds } from './soak-environment.ts';

const topic = 'events';
const rebalanceTimeoutMs = 30_000;
const shouldLeaveGroup = (turn: number): boolean => turn % 5 !== 4;

async function commit(visitor: SoakClient, node: number, memberId: string, epoch: number): Promise<void> {
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: 1n }] }];
  const request = { groupId: visitor.name, memberId, generationIdOrMemberEpoch: epoch, topics };
  const response = await visitor.ask(node, apiKey.OffsetCommit, 9, request);
  expectNoError('OffsetCommit', response.topics[0]?.partitions[0]?.errorCode);
}

export async function classicGroup(visitor: SoakClient, turn: number): Promise<void> {
  const groupId = visitor.name;
  const node = await visitor.coordinator('group', groupId);
  const protocols = [{ name: 'range', metadata: subscriptionBytes([topic]) }];
  const join = { groupId, sessionTimeoutMs: 10_000, rebalanceTimeoutMs, protocolType: 'consumer', protocols };
  const { memberId } = await visitor.ask(node, apiKey.JoinGroup, 7, join);
  const { errorCode: code, generationId } = await visitor.ask(node, apiKey.JoinGroup, 7, { ...join, memberId });
  expectNoError('JoinGroup', code);
  const assignments = [{ memberId, assignment: new Uint8Array(0) }];
  const synced = await visitor.ask(node, apiKey.SyncGroup, 4, { groupId, memberId, generationId, assignments });
  expectNoError('SyncGroup', synced.errorCode);
  await commit(visitor, node, memberId, generationId);
  if (shouldLeaveGroup(turn)) await visitor.ask(node, apiKey.LeaveGroup, 4, { groupId, members: [{ memberId }] });
}

export async function consumerGroup(visitor: SoakClient, turn: number): Promise<void> {
  const member = { groupId: visitor.name, memberId: `member-${turn}` };
  const node = await visitor.coordinator('group', member.groupId);
  const isByPattern = visitor.stage.hasPatterns && turn % 2 === 1;
  const subscription = isByPattern ? { subscribedTopicRegex: `events|t${turn}` } : { subscribedTopicNames: [topic] };
  const join = { ...member, ...subscription, memberEpoch: 0, rebalanceTimeoutMs, topicPartitions: [] };
  const joined = await visitor.ask(node, apiKey.ConsumerGroupHeartbeat, 1, join);
  expectNoError('ConsumerGroupHeartbeat', joined.errorCode);
  await commit(visitor, node, member.memberId, joined.memberEpoch);
  if (shouldLeaveGroup(turn)) await visitor.ask(node, apiKey.ConsumerGroupHeartbeat, 1, { ...member, memberEpoch: -1 });
}

export async function streamsGroup(visitor: SoakClient, turn: number): Promise<void> {
  const member = { groupId: visitor.name, memberId: `member-${turn}` };
  const node = await visitor.coordinator('group', member.groupId);
  const topology = { epoch: 0, subtopologies: [{ subtopologyId: '0', sourceTopics: [topic] }] };
  const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
  const join = { ...member, ...tasks, topology, memberEpoch: 0, rebalanceTimeoutMs, processId: visitor.name };
  const joined = await visitor.ask(node, apiKey.StreamsGroupHeartbeat, 0, join);
  expectNoError('StreamsGroupHeartbeat', joined.errorCode);
  await commit(visitor, node, member.memberId, joined.memberEpoch);
  if (shouldLeaveGroup(turn)) await visitor.ask(node, apiKey.StreamsGroupHeartbeat, 0, { ...member, memberEpoch: -1 });
}

/** Every other visit uses the long-lived group `queue`. */
export async function shareGroup(visitor: SoakClient, turn: number): Promise<void> {
  await deleteEmptyShareGroups(visitor);
  const member = { groupId: turn % 2 === 0 ? 'queue' : visitor.name, memberId: `member-${turn}` };
  const node = await visitor.coordinator('group', member.groupId);
  let memberEpoch = 0;
  await visitor.until('assignment', async () => {
    const request = { ...member, memberEpoch, subscribedTopicNames: [topic] };
    const response = await visitor.ask(node, apiKey.ShareGroupHeartbeat, 1, request);
    expectNoError('ShareGroupHeartbeat', response.errorCode);
    memberEpoch = response.memberEpoch;
    return response.assignment?.topicPartitions[0];
  });
  const place = await visitor.place(topic);
  const { topicId, partition: partitionIndex, leader } = place;
  let shareSessionEpoch = 0;
  const { firstOffset, lastOffset } = await visitor.until('locked records', async () => {
    await write(visitor, place, [{}]);
    const limits = { maxWaitMs: 100, minBytes: 1, maxRecords: 500, batchSize: 500 };
    const topics = [{ topicId, partitions: [{ partitionIndex }] }];
    const request = { ...member, ...limits, shareSessionEpoch: shareSessionEpoch++, topics };
    const response = await visitor.ask(leader, apiKey.ShareFetch, 1, request);
    expectNoError('ShareFetch', response.errorCode);
    return response.responses[0]?.partitions[0]?.acquiredRecords[0];
  });
  if (!shouldLeaveGroup(turn)) return;
  const acknowledgementBatches = [{ firstOffset, lastOffset, acknowledgeTypes: [acknowledgeType.accept] }];
  const topics = [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches }] }];
  const response = await visitor.ask(leader, apiKey.ShareAcknowledge, 1, { ...member, shareSessionEpoch: -1, topics });
  expectNoError('ShareAcknowledge', response.responses[0]?.partitions[0]?.errorCode);
  await visitor.ask(node, apiKey.ShareGroupHeartbeat, 1, { ...member, memberEpoch: -1 });
}

/** As in Apache Kafka, share groups never expire, so an administrator has to delete them. */
async function deleteEmptyShareGroups(visitor: SoakClient): Promise<void> {
  for (const node of nodeIds) {
    const { groups } = await visitor.ask(node, apiKey.ListGroups, 5, {
      typesFilter: ['share'],
      statesFilter: ['Empty'],
    });
    const groupsNames = groups.map(({ groupId }) => groupId).filter((groupId) => groupId !== 'queue');
    if (groupsNames.length === 0) continue;
    const { results } = await visitor.ask(node, apiKey.DeleteGroups, 2, { groupsNames });
    const refused = results.find(({ errorCode: code }) => code !== 0 && code !== errorCode.GROUP_ID_NOT_FOUND);
    expectNoError('DeleteGroups', refused?.errorCode ?? 0);
  }
}
