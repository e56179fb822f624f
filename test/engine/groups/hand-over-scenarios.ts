/** Consumer protocol scenarios in which partitions are reassigned while a member leaves, rejoins or commits. */
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { commitOf, type RecordingClient } from '../../support/apache/group-listener.ts';
import {
  assignment,
  ClassicMember,
  describeGroup,
  Member,
  membersOf,
  untilBrokerTimePasses,
} from './consumer-group-scenarios.ts';

/** The other member leaves before the first has revoked its partition. */
async function returnedPartition(node: RecordingClient): Promise<void> {
  const group = 'a partition that comes back';
  const [one, two] = membersOf(node, group);
  await one.join(['a']);
  await two.join(['a']);
  await one.beat('one is told to give up');
  await two.leave();
  await one.owns('one gives up, and gets it back at once', { a: [0, 1] });
  await describeGroup(node, group);
  await one.leave();
}

/** The target changes during a revocation. The member must revoke more, and keeps its epoch until it has. */
async function furtherRevocation(node: RecordingClient): Promise<void> {
  const group = 'more to give up';
  const [one, two, three] = membersOf(node, group);
  await one.join(['a']);
  await two.join(['a']);
  await one.beat('one is told to give up');
  await three.join(['a']);
  await one.owns('one must give up more', { a: [0, 1] });
  await describeGroup(node, group);
  await one.owns('one has given up all', { a: [0] });
  await two.beat('two after one');
  await three.beat('three after one');
  await describeGroup(node, group);
  for (const member of [one, two, three]) await member.leave();
}

/** The rebalance timeout expires while the member restarts, but its session does not. */
async function restarted(node: RecordingClient): Promise<void> {
  const group = 'a restart while partitions are given up';
  const [one, two] = membersOf(node, group);
  await one.join(['a'], { instanceId: 'i', rebalanceTimeoutMs: 3000 });
  await two.join(['a']);
  await one.beat('one is told to give up', { instanceId: 'i' });
  await one.beat('one goes away', { instanceId: 'i', memberEpoch: -2 });
  await two.beat('two gets what was given up');
  await untilBrokerTimePasses(node, group, 3000);
  await describeGroup(node, group);
  const again = new Member(node, group, 'one again');
  await again.join(['a'], { instanceId: 'i' });
  await describeGroup(node, group);
  await again.beat('leaves', { instanceId: 'i', memberEpoch: -1 });
  await two.leave();
}

/** A classic protocol member commits with its previous generation (KIP-1251). */
async function lateCommits(node: RecordingClient): Promise<void> {
  const group = 'commits across a rebalance';
  const classic = new ClassicMember(node, group);
  await classic.join('joins a classic group');
  await classic.sync('syncs', [{ memberId: classic.memberId, assignment: assignment('a', [0, 1, 2]) }]);
  const before = classic.claim;
  const [one] = membersOf(node, group);
  await one.join(['a']);
  await classic.join('joins again');
  const commit = async (label: string, claim: object): Promise<void> => {
    for (const partitionIndex of [0, 1, 2]) {
      const topics = [{ name: 'a', partitions: [{ partitionIndex, committedOffset: 7n, committedMetadata: 'm' }] }];
      for (const version of [8, 9]) {
        await node.say(`${label} for ${partitionIndex}`, apiKey.OffsetCommit, version, commitOf(group, claim, topics));
      }
    }
  };
  await commit('commits with the generation before', before);
  await commit('commits with its generation', classic.claim);
  await commit('commits with a later generation', { ...classic.claim, generationIdOrMemberEpoch: 99 });
  await commit('commits with no generation', { ...classic.claim, generationIdOrMemberEpoch: -1 });
  await classic.leave('leaves');
  await one.leave();
}

/** A subscription change between two assignments revokes partitions without bumping the member epoch. */
async function changedSubscription(node: RecordingClient): Promise<void> {
  const group = 'a subscription between assignments';
  const [one] = membersOf(node, group);
  const configs = [{ name: 'consumer.assignment.interval.ms', configOperation: 0, value: '15000' }];
  await node.ask(apiKey.IncrementalAlterConfigs, 1, {
    resources: [{ resourceType: 32, resourceName: group, configs }],
    validateOnly: false,
  });
  await one.join(['a', 'b']);
  await one.beat('subscribes to less', { subscribedTopicNames: ['b'] });
  await one.owns('still has all', { a: [0, 1, 2], b: [0, 1, 2] });
  await one.owns('has given up a', { b: [0, 1, 2] });
  await one.beat('subscribes to nothing', { subscribedTopicNames: [], topicPartitions: [] });
  await one.beat('beats with the epoch before', { memberEpoch: one.epoch - 1, topicPartitions: [] });
  await describeGroup(node, group);
  await one.leave();
}

export const handOverScenarios: Readonly<Record<string, (node: RecordingClient) => Promise<void>>> = {
  'a partition that is assigned back during its revocation': returnedPartition,
  'a second revocation during a pending revocation': furtherRevocation,
  'a member that restarts during a revocation': restarted,
  'commits across a rebalance of a migrating group': lateCommits,
  'a subscription that changes between two assignments': changedSubscription,
};
