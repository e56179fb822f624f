/** Commands for scenarios about the consumer protocol. */
import type { OwnedPartitions } from '#engine/groups/consumer/partition-sets.ts';
import type { ConsumerGroupRecord } from '#engine/groups/consumer/records.ts';
import type { DescribedGroup } from '#engine/protocol/generated/consumer-group-describe-response.js';
import type { ConsumerGroupHeartbeatResponse } from '#engine/protocol/generated/consumer-group-heartbeat-response.js';
import type { ConsumerHeartbeatCall } from '#engine/protocol/group-calls.ts';
import { type FakeGroupTopics, idOf } from '../../../support/clients/fake-group-topics.ts';

const noTags = { unknownTaggedFields: [] };
const states = new Map([
  [0, 'stable'],
  [1, 'unrevoked'],
  [2, 'unreleased'],
]);

/** `a:0,1` for partitions 0 and 1 of topic a; `a:1000 partitions` for many; `-` for none. */
function partitionsText(listed: Iterable<readonly [string, Iterable<number>]>): string {
  const topics = Array.from(listed, ([topicId, partitions]) => {
    const numbers = [...partitions].sort((a, b) => a - b);
    return `${topicId.replace(/A+$/, '')}:${numbers.length > 100 ? `${numbers.length} partitions` : numbers.join(',')}`;
  });
  return topics.length === 0 ? '-' : topics.sort().join(' ');
}

function ownedText(owned: OwnedPartitions): string {
  return partitionsText(Array.from(owned, ([topicId, partitions]) => [topicId, partitions.keys()]));
}

export function consumerRecordText(record: ConsumerGroupRecord): string {
  const { groupId, kind, of, value } = record;
  const name = of === '' ? groupId : `${groupId}/${of}`;
  if (value === null) return `${name} ${kind} gone`;
  switch (record.kind) {
    case 'groupEpoch':
      return `${name} epoch ${record.value?.epoch}`;
    case 'targetEpoch':
      return `${name} targets of ${record.value?.epoch}`;
    case 'member':
      return `${name} subscribes to ${record.value?.topics.join(',')}${record.value?.pattern ?? ''}`;
    case 'target':
      return `${name} target ${partitionsText(record.value ?? [])}`;
    case 'current': {
      const { epoch, state, assigned, revoking } = record.value!;
      const givesUp = revoking.size === 0 ? '' : ` without ${ownedText(revoking)}`;
      return `${name} ${states.get(state)} in ${epoch} has ${ownedText(assigned)}${givesUp}`;
    }
    case 'pattern':
      return `${name} means ${[...(record.value?.topics ?? [])].join(',')}`;
    case 'oldTopics':
      return `${name} old topics`;
  }
}

export function heartbeatText({ memberEpoch, assignment }: ConsumerGroupHeartbeatResponse): string {
  const listed = assignment?.topicPartitions.map(({ topicId, partitions }) => [topicId, partitions] as const);
  return `in ${memberEpoch}${listed === undefined ? '' : ` gets ${partitionsText(listed)}`}`;
}

export function describedText({ groupId, groupState, groupEpoch, assignmentEpoch, members }: DescribedGroup): string {
  const told = members.map(({ memberId, memberEpoch }) => `${memberId}:${memberEpoch}`);
  return `${groupId} is ${groupState} in ${groupEpoch} with targets of ${assignmentEpoch} [${told.join(' ')}]`;
}

type Words = Readonly<Record<string, string | undefined>>;

/** `has=a:0,1/b:0`: partitions 0 and 1 of a and 0 of b; `has=-`: none. */
function owned(text: string | undefined) {
  if (text === undefined) return null;
  return (text === '-' ? [] : text.split('/')).map((part) => {
    const [topic, partitions] = part.split(':');
    return { topicId: idOf(topic!), partitions: partitions!.split(',').map(Number), ...noTags };
  });
}

/** A heartbeat: `topics=a,b`, `regex=a.*`, `epoch=0`, `instance=i`, `has=a:0`, `group=g`. */
export function heartbeatCall(name: string, epoch: number, words: Words): ConsumerHeartbeatCall {
  const memberEpoch = Number(words.epoch ?? epoch);
  const isJoining = memberEpoch === 0;
  const topics = words.topics === undefined ? null : words.topics.split(',').filter((topic) => topic !== '');
  return {
    api: 'consumerHeartbeat',
    request: {
      groupId: words.group ?? 'g',
      memberId: words.id ?? name,
      memberEpoch,
      instanceId: words.instance ?? null,
      rackId: null,
      rebalanceTimeoutMs: isJoining ? Number(words.rebalance ?? 60_000) : -1,
      subscribedTopicNames: topics ?? (isJoining && words.regex === undefined ? ['a'] : null),
      subscribedTopicRegex: words.regex ?? null,
      serverAssignor: null,
      topicPartitions: isJoining ? [] : owned(words.has),
      ...noTags,
    },
    caller: { clientId: name, clientHost: '/127.0.0.1', version: 1 },
    patternFault: null,
  };
}

/** Resolves the patterns to topics, as the state machine's host would. */
export function topicsOfPatterns(patterns: readonly string[], topics: FakeGroupTopics): Map<string, readonly string[]> {
  return new Map(
    patterns.map((pattern) => [pattern, topics.names.filter((name) => new RegExp(`^(${pattern})$`).test(name))]),
  );
}
