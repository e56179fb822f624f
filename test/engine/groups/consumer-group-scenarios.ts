/** Request scenarios for consumer protocol groups (KIP-848). Each runs in full against one node. */

import { setTimeout as delay } from 'node:timers/promises';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { ConsumerGroupDescribeResponse } from '#engine/protocol/generated/consumer-group-describe-response.js';
import type { ConsumerGroupHeartbeatResponse } from '#engine/protocol/generated/consumer-group-heartbeat-response.js';
import { encodeConsumerProtocolAssignment } from '#engine/protocol/generated/consumer-protocol-assignment.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import { Writer } from '#engine/protocol/writer.ts';
import { commitOf, deletion, joining, type RecordingClient, states } from '../../support/apache/group-listener.ts';
import { until } from '../../support/nodes/until.ts';

interface HeartbeatFields {
  readonly memberEpoch?: number;
  readonly instanceId?: string;
  readonly rackId?: string;
  readonly rebalanceTimeoutMs?: number;
  readonly subscribedTopicNames?: readonly string[];
  readonly subscribedTopicRegex?: string;
  readonly serverAssignor?: string;
  readonly topicPartitions?: readonly { readonly topicId: string; readonly partitions: readonly number[] }[];
}

/** A member that chooses its id, and remembers its epoch. */
export class Member {
  epoch = 0;
  private readonly node: RecordingClient;
  private readonly groupId: string;
  readonly id: string;

  constructor(node: RecordingClient, groupId: string, id: string) {
    this.node = node;
    this.groupId = groupId;
    this.id = id;
  }

  /** Sends all fields, as members do when they join. */
  async join(topics: readonly string[], more: HeartbeatFields = {}): Promise<ConsumerGroupHeartbeatResponse> {
    const all = { memberEpoch: 0, rebalanceTimeoutMs: 60_000, subscribedTopicNames: topics, topicPartitions: [] };
    return this.beat(`${this.id} joins`, { ...all, ...more });
  }

  async beat(label: string, more: HeartbeatFields = {}): Promise<ConsumerGroupHeartbeatResponse> {
    const message = { groupId: this.groupId, memberId: this.id, memberEpoch: this.epoch, ...more };
    const response = (await this.node.say(label, apiKey.ConsumerGroupHeartbeat, 1, message)) as unknown;
    const { errorCode, memberEpoch } = response as ConsumerGroupHeartbeatResponse;
    if (errorCode === 0) this.epoch = memberEpoch;
    return response as ConsumerGroupHeartbeatResponse;
  }

  /** Reports the member's owned partitions, keyed by topic name. */
  async owns(label: string, partitions: Readonly<Record<string, readonly number[]>>): Promise<void> {
    const topicPartitions = Object.entries(partitions).map(([name, list]) => {
      return { topicId: this.node.topicId(name), partitions: list };
    });
    await this.beat(label, { topicPartitions });
  }

  async leave(): Promise<void> {
    await this.beat(`${this.id} leaves`, { memberEpoch: -1 });
  }
}

export const membersOf = (node: RecordingClient, group: string) =>
  ['one', 'two', 'three'].map((id) => new Member(node, group, id)) as [Member, Member, Member];

export async function describeGroup(node: RecordingClient, groupId: string): Promise<void> {
  for (const version of [0, 1]) {
    await node.say(`${groupId} described by version ${version}`, apiKey.ConsumerGroupDescribe, version, {
      groupIds: [groupId],
      includeAuthorizedOperations: version === 1,
    });
  }
}

/**
 * Waits until this much time has passed on the broker, whose earlier timers of that length have then fired. A member of
 * another group is asked to give up a partition, and is removed at its rebalance timeout.
 */
export async function untilBrokerTimePasses(node: RecordingClient, group: string, durationMs: number): Promise<void> {
  const groupIds = [`the timer of ${group}`];
  const [one, two] = membersOf(node, groupIds[0]!);
  await one.join(['a'], { rebalanceTimeoutMs: durationMs });
  await two.join(['a']);
  await one.beat('one is told to give up, and never does');
  await until(async () => {
    const { groups } = (await node.ask(apiKey.ConsumerGroupDescribe, 1, { groupIds })) as ConsumerGroupDescribeResponse;
    return groups[0]!.members.length === 1;
  }, 'the rebalance timeout expires');
  await two.leave();
}

const fetchOf = (groupId: string, more: object = {}): object => ({
  groups: [{ groupId, topics: [{ name: 'a', partitionIndexes: [0, 1] }], ...more }],
});

/** One member joins, gets partitions, commits, is described, and leaves. */
async function singleMember(node: RecordingClient): Promise<void> {
  const group = 'consumer alone';
  const one = new Member(node, group, 'one');
  await one.beat('a stranger beats', { memberEpoch: 5 });
  await one.beat('a stranger leaves', { memberEpoch: -1 });
  await describeGroup(node, group);
  await one.join(['a']);
  await describeGroup(node, group);
  await states(node, group);
  await one.beat('beats');
  await one.beat('beats with a greater epoch', { memberEpoch: 99 });
  await one.beat('beats with a smaller epoch', { memberEpoch: 1 });
  await one.owns('tells what it has', { a: [0, 1, 2] });
  await one.beat('tells all', {
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: ['a'],
    topicPartitions: [{ topicId: node.topicId('a'), partitions: [0, 1, 2] }],
  });
  await offsets(node, group, one);
  await one.beat('subscribes to more', { subscribedTopicNames: ['b', 'a', 'b', 'no such topic'] });
  await one.beat('beats after that');
  await describeGroup(node, group);
  await one.beat('subscribes to less', { subscribedTopicNames: ['b'] });
  await one.owns('has given up a', { b: [0, 1, 2] });
  await describeGroup(node, group);
  await one.beat('subscribes to nothing', { subscribedTopicNames: [] });
  await one.owns('has nothing', {});
  await one.beat('chooses an assignor', { serverAssignor: 'range' });
  await one.beat('has another rack', { rackId: 'r' });
  await describeGroup(node, group);
  await node.say('group deleted with a member', apiKey.DeleteGroups, 2, { groupsNames: [group] });
  await one.leave();
  await describeGroup(node, group);
  await one.beat('beats after leaving');
  await node.say('list', apiKey.ListGroups, 5, {});
  await node.say('list consumers', apiKey.ListGroups, 5, { typesFilter: ['Consumer'], statesFilter: ['EMPTY'] });
  await node.say('group deleted', apiKey.DeleteGroups, 2, { groupsNames: [group] });
  await describeGroup(node, group);
  await node.say('its offsets', apiKey.OffsetFetch, 9, fetchOf(group));
}

/** Commits and fetches offsets with member epochs. */
async function offsets(node: RecordingClient, group: string, { id: memberId, epoch }: Member): Promise<void> {
  const commit = (label: string, version: number, more: object): Promise<unknown> =>
    node.say(label, apiKey.OffsetCommit, version, commitOf(group, more));
  await commit('commits', 9, { memberId, generationIdOrMemberEpoch: epoch });
  await commit('commits by version 8', 8, { memberId, generationIdOrMemberEpoch: epoch });
  await commit('commits with an older epoch', 9, { memberId, generationIdOrMemberEpoch: epoch - 1 });
  await commit('commits with a later epoch', 9, { memberId, generationIdOrMemberEpoch: epoch + 1 });
  await commit('a stranger commits', 9, { memberId: 'x', generationIdOrMemberEpoch: epoch });
  await commit('no member commits', 9, {});
  const fetched = (label: string, more: object): Promise<unknown> =>
    node.say(label, apiKey.OffsetFetch, 9, fetchOf(group, more));
  await fetched('fetches', { memberId, memberEpoch: epoch });
  await fetched('fetches with another epoch', { memberId, memberEpoch: epoch + 1 });
  await fetched('a stranger fetches', { memberId: 'x', memberEpoch: epoch });
  await fetched('no member fetches', {});
  await node.say('offsets deleted', apiKey.OffsetDelete, 0, deletion(group, ['a', 'b', 'nope']));
}

/** A second member takes over partitions after the first has revoked them. */
async function severalMembers(node: RecordingClient): Promise<void> {
  const group = 'consumers together';
  const [one, two, three] = membersOf(node, group);
  await one.join(['a']);
  await two.join(['a']);
  await describeGroup(node, group);
  await two.beat('two waits');
  await one.beat('one is told to give up');
  await one.beat('one has not given up');
  await describeGroup(node, group);
  await two.beat('two still waits');
  await one.owns('one still has all', { a: [0, 1, 2] });
  await one.owns('one has given up', { a: [0, 1] });
  await two.beat('two gets partitions');
  await two.owns('two has them', { a: [2] });
  await one.beat('one goes on');
  await describeGroup(node, group);
  await three.join(['a', 'b']);
  await one.beat('one after three');
  await one.owns('one has one', { a: [0] });
  await two.beat('two after three');
  await three.beat('three after that');
  await describeGroup(node, group);
  await two.leave();
  await one.beat('one after two');
  await one.owns('one has what it had', { a: [0] });
  await three.beat('three after two');
  await one.beat('one after three');
  await describeGroup(node, group);
  await one.beat('a member joins again', {
    memberEpoch: 0,
    rebalanceTimeoutMs: 1000,
    subscribedTopicNames: ['a'],
    topicPartitions: [],
  });
  await describeGroup(node, group);
  await one.leave();
  await three.leave();
}

/** Static members get their partitions back when they rejoin. */
async function staticMembers(node: RecordingClient): Promise<void> {
  const group = 'consumer instances';
  const one = new Member(node, group, 'one');
  const again = new Member(node, group, 'one again');
  await one.join(['a'], { instanceId: 'i' });
  await again.join(['a'], { instanceId: 'i' });
  await one.beat('beats without the instance');
  await one.beat('beats with another instance', { instanceId: 'j' });
  await one.beat('beats with the instance', { instanceId: 'i' });
  await again.beat('another member with the instance', { instanceId: 'i', memberEpoch: one.epoch });
  await one.beat('goes away', { instanceId: 'i', memberEpoch: -2 });
  await describeGroup(node, group);
  await again.join(['a'], { instanceId: 'i' });
  await describeGroup(node, group);
  await one.beat('its former self beats', { instanceId: 'i', memberEpoch: again.epoch });
  await one.beat('its former self leaves', { instanceId: 'i', memberEpoch: -1 });
  await again.beat('goes away again', { instanceId: 'i', memberEpoch: -2 });
  const changed = new Member(node, group, 'one changed');
  await changed.join(['b'], { instanceId: 'i', serverAssignor: 'range' });
  await describeGroup(node, group);
  await changed.beat('an unknown instance leaves', { instanceId: 'j', memberEpoch: -1 });
  await changed.beat('leaves for good', { instanceId: 'i', memberEpoch: -1 });
  await describeGroup(node, group);
}

/** Requests that are invalid regardless of the group's state. */
async function invalidRequests(node: RecordingClient): Promise<void> {
  const good = {
    groupId: 'consumer faults',
    memberId: 'm',
    memberEpoch: 0,
    rebalanceTimeoutMs: 1000,
    subscribedTopicNames: ['a'],
    topicPartitions: [],
  };
  const wrong: readonly (readonly [string, object])[] = [
    ['no group id', { groupId: '' }],
    ['no member id', { memberId: '' }],
    ['an empty instance id', { instanceId: '' }],
    ['an empty rack', { rackId: '' }],
    ['no rebalance timeout', { rebalanceTimeoutMs: -1 }],
    ['partitions of before', { topicPartitions: [{ topicId: node.topicId('a'), partitions: [0] }] }],
    ['no partitions', { topicPartitions: null }],
    ['no subscription', { subscribedTopicNames: null }],
    ['an epoch that does not exist', { memberEpoch: -3 }],
    ['going away without an instance', { memberEpoch: -2 }],
    ['an unknown assignor', { serverAssignor: 'x' }],
    ['an invalid expression', { subscribedTopicRegex: '[' }],
    ['leaving without an id', { memberId: '', memberEpoch: -1 }],
  ];
  for (const [label, more] of wrong) {
    await node.say(label, apiKey.ConsumerGroupHeartbeat, 1, { ...good, ...more });
  }
  await node.say('several described', apiKey.ConsumerGroupDescribe, 1, { groupIds: ['x', '', 'x', good.groupId] });
}

/** An offsets-only group and an empty group are converted to the consumer protocol. */
async function successors(node: RecordingClient): Promise<void> {
  const group = 'consumer successor';
  await node.say('offsets of a tool', apiKey.OffsetCommit, 9, commitOf(group, {}));
  const one = new Member(node, group, 'one');
  await one.join(['a']);
  await node.say('the offsets', apiKey.OffsetFetch, 9, fetchOf(group));
  await one.leave();
  await node.say('offsets of a tool again', apiKey.OffsetCommit, 9, commitOf(group, {}));
  await one.join(['a']);
  await describeGroup(node, group);
  await one.leave();
}

/** A member stops sending heartbeats. */
async function memberTimeouts(node: RecordingClient): Promise<void> {
  const group = 'consumer silence';
  const [one, two] = ['a', 'b'].map((id) => new Member(node, group, id)) as [Member, Member];
  const configs = [
    { name: 'consumer.heartbeat.interval.ms', configOperation: 0, value: '200' },
    { name: 'consumer.session.timeout.ms', configOperation: 0, value: '600' },
  ];
  await node.say('shorter sessions', apiKey.IncrementalAlterConfigs, 1, {
    resources: [{ resourceType: 32, resourceName: group, configs }],
    validateOnly: false,
  });
  await one.join(['a']);
  await two.join(['a']);
  for (let i = 0; i < 12; i++) {
    await delay(100);
    await node.ask(apiKey.ConsumerGroupHeartbeat, 1, { groupId: group, memberId: two.id, memberEpoch: two.epoch });
  }
  await two.beat('two gets all');
  await one.beat('one is gone');
  await two.leave();
}

/** Members of both protocols in one group, which changes its protocol twice. */
async function mixed(node: RecordingClient): Promise<void> {
  const group = 'consumers mixed';
  const classic = new ClassicMember(node, group);
  await classic.join('joins a classic group');
  await classic.sync('syncs', [{ memberId: classic.memberId, assignment: assignment('a', [0, 1, 2]) }]);
  const one = new Member(node, group, 'one');
  await one.join(['a']);
  await describeGroup(node, group);
  await states(node, group);
  await node.say('list', apiKey.ListGroups, 5, { typesFilter: ['consumer'] });
  await classic.beat('the classic member beats');
  await classic.sync('syncs in between');
  await node.say('the classic member commits', apiKey.OffsetCommit, 8, commitOf(group, classic.claim));
  await classic.join('the classic member joins again');
  await classic.beat('beats before it syncs');
  await classic.sync('and syncs');
  await classic.beat('beats after it has given up');
  await classic.join('joins once more');
  await classic.sync('and syncs once more');
  await one.beat('one gets partitions');
  await classic.beat('all is settled');
  await describeGroup(node, group);
  const other = new ClassicMember(node, group);
  await other.join('another classic member joins');
  await other.sync('and gets its partitions');
  await other.beat('beats');
  await other.leave('and leaves');
  await describeGroup(node, group);
  await one.leave();
  await states(node, group);
  await describeGroup(node, group);
  await classic.beat('beats in a classic group');
  await classic.join('joins the classic group');
  await classic.sync('syncs there', [{ memberId: classic.memberId, assignment: assignment('a', [0]) }]);
  await classic.leave('leaves');
  await one.join(['a']);
  await describeGroup(node, group);
  await one.leave();
  await classic.join('joins a group that consumers have left', '');
  await states(node, group);
  await classic.leave('leaves at last');
}

/** A member of the classic protocol. */
export class ClassicMember {
  memberId = '';
  private generationId = -1;
  private readonly node: RecordingClient;
  private readonly groupId: string;

  constructor(node: RecordingClient, groupId: string) {
    this.node = node;
    this.groupId = groupId;
  }

  get claim(): object {
    return { memberId: this.memberId, generationIdOrMemberEpoch: this.generationId };
  }

  async join(label: string, memberId = this.memberId, groupInstanceId: string | null = null): Promise<void> {
    const request = joining(this.groupId, { memberId, groupInstanceId });
    let response = (await this.node.ask(apiKey.JoinGroup, 9, request)) as JoinGroupResponse;
    if (response.errorCode === errorCode.MEMBER_ID_REQUIRED) {
      this.node.name(response.memberId, `<classic ${label}>`);
      this.node.keep(`${label}: gets an id`, response);
      const again = joining(this.groupId, { memberId: response.memberId });
      response = (await this.node.ask(apiKey.JoinGroup, 9, again)) as JoinGroupResponse;
    }
    if (memberId === '') this.node.name(response.memberId, `<classic ${label}>`);
    this.node.keep(label, response);
    if (response.errorCode !== 0) return;
    this.memberId = response.memberId;
    this.generationId = response.generationId;
  }

  async sync(label: string, assignments: object[] = []): Promise<void> {
    const { groupId, memberId, generationId } = this;
    const message = { groupId, memberId, generationId, protocolType: 'consumer', protocolName: 'range', assignments };
    await this.node.say(label, apiKey.SyncGroup, 5, message);
  }

  async beat(label: string): Promise<void> {
    const { groupId, memberId, generationId } = this;
    await this.node.say(label, apiKey.Heartbeat, 4, { groupId, memberId, generationId });
  }

  async leave(label: string): Promise<void> {
    const members = [{ memberId: this.memberId }];
    await this.node.say(label, apiKey.LeaveGroup, 5, { groupId: this.groupId, members });
  }
}

/** Encodes a version 0 assignment, as a group leader would. */
export function assignment(topic: string, partitions: readonly number[]): Uint8Array {
  const writer = new Writer();
  writer.int16(0);
  encodeConsumerProtocolAssignment(writer, { assignedPartitions: [{ topic, partitions }], userData: null }, 0);
  return writer.toBytes().slice();
}

export const consumerGroupScenarios: Readonly<Record<string, (node: RecordingClient) => Promise<void>>> = {
  'a single consumer': singleMember,
  'consumers together': severalMembers,
  'static consumers': staticMembers,
  'invalid consumer requests': invalidRequests,
  'groups that consumers take over': successors,
  'consumer timeouts': memberTimeouts,
  'members of both protocols': mixed,
};
