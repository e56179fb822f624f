/** More consumer protocol scenarios: delays, regular expressions, transactions and mixed protocols. */
import { setTimeout as delay } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { ConsumerGroupDescribeResponse } from '#engine/protocol/generated/consumer-group-describe-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { commitOf, type RecordingClient, states } from '../../support/apache/group-listener.ts';
import {
  assignment,
  ClassicMember,
  describeGroup,
  Member,
  membersOf,
  untilBrokerTimePasses,
} from './consumer-group-scenarios.ts';

/** With an assignment interval, a member that joins soon after another waits for its partitions. */
async function pauses(node: RecordingClient): Promise<void> {
  const group = 'consumer pauses';
  const [one, two, three] = membersOf(node, group);
  await node.say('a pause', apiKey.IncrementalAlterConfigs, 1, {
    resources: [
      {
        resourceType: 32,
        resourceName: group,
        configs: [{ name: 'consumer.assignment.interval.ms', configOperation: 0, value: '3000' }],
      },
    ],
    validateOnly: false,
  });
  await one.join(['a']);
  await two.join(['a']);
  await three.join(['b']);
  await one.beat('one beats in between');
  await describeGroup(node, group);
  // The compared responses come after the pause, however slow the nodes are.
  await untilBrokerTimePasses(node, group, 3100);
  await one.beat('one gives up');
  await one.owns('one has given up', { a: [0, 1] });
  await two.beat('two gets the rest');
  await three.beat('three gets b');
  await describeGroup(node, group);
  await two.leave();
  await one.beat('one has to wait again');
  for (const member of [one, three]) await member.leave();
}

/** Waits for this group epoch, which is reached once the members' subscriptions have been resolved. */
async function untilEpoch(node: RecordingClient, groupId: string, epoch: number): Promise<void> {
  for (;;) {
    const request = { groupIds: [groupId], includeAuthorizedOperations: false };
    const { groups } = (await node.ask(apiKey.ConsumerGroupDescribe, 1, request)) as ConsumerGroupDescribeResponse;
    if (groups[0]!.groupEpoch === epoch) return;
    await delay(20);
  }
}

/** Members subscribe by regular expressions, which the coordinator resolves. */
async function patterns(node: RecordingClient): Promise<void> {
  const group = 'consumer patterns';
  const [one, two] = membersOf(node, group);
  await one.beat('an invalid expression', {
    memberEpoch: 0,
    rebalanceTimeoutMs: 1000,
    subscribedTopicRegex: '(',
    topicPartitions: [],
  });
  await one.join([], { subscribedTopicRegex: '[a]' });
  await untilEpoch(node, group, 2);
  await one.beat('one gets what matches');
  await describeGroup(node, group);
  await two.join(['b'], { subscribedTopicRegex: '[a]' });
  await describeGroup(node, group);
  await two.leave();
  await one.beat('one is alone');
  await one.beat('one has names instead', { subscribedTopicNames: ['b'], subscribedTopicRegex: '' });
  await one.owns('one has given up a', {});
  await describeGroup(node, group);
  await one.leave();
}

/** Commits offsets in a transaction, with member epochs. */
async function transactions(node: RecordingClient): Promise<void> {
  const group = 'consumer transactions';
  const one = new Member(node, group, 'one');
  await one.join(['a']);
  await one.beat('another epoch', { subscribedTopicNames: ['a', 'b'] });
  const transactionalId = 't';
  const begin = async (): Promise<InitProducerIdResponse> => {
    await node.ask(apiKey.FindCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] });
    const request = { transactionalId, transactionTimeoutMs: 60_000, producerId: -1n, producerEpoch: -1 };
    const response = (await node.ask(apiKey.InitProducerId, 4, request)) as InitProducerIdResponse;
    if (response.errorCode === 0) return response;
    await delay(50);
    return begin();
  };
  const { producerId, producerEpoch } = await begin();
  const producer = { transactionalId, producerId, producerEpoch };
  await node.ask(apiKey.AddOffsetsToTxn, 3, { ...producer, groupId: group });
  const claims: readonly (readonly [string, object])[] = [
    ['a stranger commits', { memberId: 'x', generationIdOrMemberEpoch: one.epoch }],
    ['an older epoch commits', { memberId: 'one', generationIdOrMemberEpoch: one.epoch - 1 }],
    ['a later epoch commits', { memberId: 'one', generationIdOrMemberEpoch: one.epoch + 1 }],
    ['the member commits', { memberId: 'one', generationIdOrMemberEpoch: one.epoch }],
    ['no member commits', {}],
  ];
  for (const [label, claim] of claims) {
    const partitions = [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: 'm' }];
    const topics = [{ topicId: node.topicId('a'), partitions }];
    await node.say(label, apiKey.TxnOffsetCommit, 4, { ...commitOf(group, claim), ...producer });
    await node.say(`${label} by version 6`, apiKey.TxnOffsetCommit, 6, {
      ...commitOf(group, claim, topics),
      ...producer,
    });
  }
  for (const groupId of ['no such group', '']) {
    for (const version of [4, 6]) {
      const partitions = [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: 'm' }];
      const topics = [version < 6 ? { name: 'a', partitions } : { topicId: node.topicId('a'), partitions }];
      const commit = { ...commitOf(groupId, { memberId: 'x', generationIdOrMemberEpoch: 3 }, topics), ...producer };
      await node.say(
        `a commit to the group "${groupId}" by version ${version}`,
        apiKey.TxnOffsetCommit,
        version,
        commit,
      );
    }
  }
  const fetch = { groups: [{ groupId: group, topics: null }], requireStable: true };
  await node.say('offsets in doubt', apiKey.OffsetFetch, 9, fetch);
  await node.ask(apiKey.EndTxn, 3, { ...producer, committed: true });
  for (let isInDoubt = true; isInDoubt; ) {
    const { groups } = (await node.ask(apiKey.OffsetFetch, 9, fetch)) as OffsetFetchResponse;
    isInDoubt = groups[0]!.topics.length === 0 || groups[0]!.topics[0]!.partitions[0]!.errorCode !== 0;
    if (isInDoubt) await delay(20);
  }
  await node.say('offsets that are committed', apiKey.OffsetFetch, 9, fetch);
  await one.leave();
}

/** A static member rejoins with the other protocol, which converts the group. */
async function changers(node: RecordingClient): Promise<void> {
  const group = 'consumer changers';
  const one = new Member(node, group, 'one');
  const classic = new ClassicMember(node, group);
  await one.join(['a'], { instanceId: 'i' });
  await classic.join('comes back while its former self is there', '', 'i');
  await one.beat('goes away', { instanceId: 'i', memberEpoch: -2 });
  await classic.join('comes back with the classic protocol', '', 'i');
  await states(node, group);
  await describeGroup(node, group);
  await classic.sync('gets its partitions', [{ memberId: classic.memberId, assignment: assignment('a', [0, 1, 2]) }]);
  const again = new Member(node, group, 'again');
  await again.join(['a'], { instanceId: 'i' });
  await describeGroup(node, group);
  await again.beat('leaves', { instanceId: 'i', memberEpoch: -1 });
}

export const consumerScenarioScenarios: Readonly<Record<string, (node: RecordingClient) => Promise<void>>> = {
  'consumers with an assignment interval': pauses,
  'consumers with regular expressions': patterns,
  'consumers in transactions': transactions,
  'consumers that change their protocol': changers,
};
