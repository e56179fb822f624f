/** Sends the same requests to Millrace's and Apache Kafka's share coordinators, and compares responses and records. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { ShareGroupHeartbeatResponse } from '#engine/protocol/generated/share-group-heartbeat-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ShareRecorder, unknownTopicId } from '../../support/apache/share-recorder.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../support/samples/seeds.ts';
import { nodes } from './pair.ts';

async function compare(
  t: TestContext,
  groupId: string,
  scenario: (witness: ShareRecorder) => Promise<void>,
): Promise<void> {
  const [theirs, ours] = await Promise.all(
    [nodes.theirs, nodes.ours].map(async ({ port }) => {
      const witness = await ShareRecorder.start(port, groupId, t);
      await scenario(witness);
      return witness.notes;
    }),
  );
  const differences = theirs.flatMap((note, index) => {
    const [our, their] = [JSON.stringify(ours[index]?.[1]), JSON.stringify(note[1])];
    return isDeepStrictEqual(ours[index], note)
      ? []
      : [`step ${index >> 1}, ${note[0]}\nours   ${our}\ntheirs ${their}`];
  });
  if (differences.length > 0) assert.fail(differences.slice(0, 4).join('\n'));
  assert.equal(ours.length, theirs.length);
}

function sendHeartbeat(witness: ShareRecorder, fields: object): Promise<ShareGroupHeartbeatResponse> {
  return witness.ask('ShareGroupHeartbeat', { groupId: witness.groupId, memberId: 'm', memberEpoch: 0, ...fields });
}

test('malformed share group requests are rejected as in Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  await compare(t, 'malformed', async (witness) => {
    const { groupId } = witness;
    const subscribedTopicNames = ['none'];
    for (const fields of [
      { memberId: '' },
      { memberId: ' ' },
      { memberId: 'm'.repeat(37) },
      { groupId: '' },
      { rackId: '' },
    ]) {
      await sendHeartbeat(witness, { subscribedTopicNames, ...fields });
    }
    for (const memberEpoch of [-2, -1, 0, 1]) await sendHeartbeat(witness, { memberEpoch, subscribedTopicNames: [] });
    await witness.ask('ShareGroupDescribe', { groupIds: ['', groupId], includeAuthorizedOperations: true });
    for (const id of ['', groupId]) {
      await witness.ask('AlterShareGroupOffsets', { groupId: id, topics: [] });
      await witness.ask('DeleteShareGroupOffsets', { groupId: id, topics: [] });
      for (const topics of [
        [],
        [{ topicId: unknownTopicId, partitions: [] }],
        [{ topicId: unknownTopicId, partitions: [{}] }],
      ]) {
        for (const api of stateApis) await witness.ask(api, { groupId: id, topics });
      }
    }
    const keys = [
      '',
      'g',
      `:${unknownTopicId}:0`,
      'g:topic:0',
      `g:${unknownTopicId}:x`,
      `g:${unknownTopicId}:2147483648`,
    ];
    await witness.ask('FindCoordinator', { keyType: 2, coordinatorKeys: keys });
    await witness.ask('FindCoordinator', { keyType: 2, coordinatorKeys: [`g:${unknownTopicId}:0`] }, 5);
  });
});

test('requests for the wrong group type are rejected as in Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  await compare(t, 'of-two-kinds', async (witness) => {
    const { groupId } = witness;
    const name = 'for-two-kinds';
    await witness.setTopic(name, 1);
    const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset: 1n }] }];
    const commit = () => witness.ask('OffsetCommit', { groupId, generationIdOrMemberEpoch: -1, topics }, 9);
    const asConsumer = {
      groupId,
      memberId: 'c',
      rebalanceTimeoutMs: 1000,
      subscribedTopicNames: [name],
      topicPartitions: [],
    };
    for (const memberEpoch of [0, -1]) {
      await sendHeartbeat(witness, { memberEpoch, subscribedTopicNames: [name] });
      await commit();
      await witness.ask('OffsetFetch', { groups: [{ groupId, topics: [{ name, partitionIndexes: [0] }] }] }, 9);
      await witness.ask('OffsetDelete', { groupId, topics: [{ name, partitions: [{ partitionIndex: 0 }] }] });
      const protocols = [{ name: 'range', metadata: new Uint8Array(0) }];
      await witness.ask('JoinGroup', { groupId, sessionTimeoutMs: 30_000, protocolType: 'consumer', protocols });
      for (const api of ['Heartbeat', 'SyncGroup'] as const) await witness.ask(api, { groupId, memberId: 'm' }, 4);
      await witness.ask('LeaveGroup', { groupId, members: [{ memberId: 'm' }] });
      for (const version of [5, 6]) await witness.ask('DescribeGroups', { groups: [groupId] }, version);
      await witness.ask('ConsumerGroupDescribe', { groupIds: [groupId] });
      for (const epoch of [0, 1, -1])
        await witness.ask('ConsumerGroupHeartbeat', { ...asConsumer, memberEpoch: epoch });
      await witness.ask('DeleteGroups', { groupsNames: [groupId] });
    }
    await commit();
    for (const memberEpoch of [0, 1, -1]) await sendHeartbeat(witness, { memberEpoch, subscribedTopicNames: [name] });
    await witness.ask('ShareGroupDescribe', { groupIds: [groupId] });
    await witness.ask('DescribeShareGroupOffsets', { groups: [{ groupId, topics: null }] });
    await witness.ask('AlterShareGroupOffsets', { groupId, topics: [] });
    await witness.ask('DeleteShareGroupOffsets', { groupId, topics: [] });
  });
});

const stateApis = [
  'InitializeShareGroupState',
  'ReadShareGroupState',
  'WriteShareGroupState',
  'DeleteShareGroupState',
  'ReadShareGroupStateSummary',
] as const;

function randomWrite(random: SeededRandom, from: number): object {
  const stateBatches = Array.from({ length: random.below(4) }, () => {
    const first = from + random.below(30);
    const [firstOffset, lastOffset] = [BigInt(first), BigInt(first + random.below(8))];
    return { firstOffset, lastOffset, deliveryState: [0, 2, 3, 4][random.below(4)], deliveryCount: random.below(4) };
  });
  const startOffset = BigInt(random.oneIn(3) ? -1 : from + random.below(6));
  return { startOffset, stateBatches, deliveryCompleteCount: random.below(9) - 1 };
}

test('random share coordinator requests match Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const seed of freshSeeds(3)) {
    await compare(t, `state-${seed}`, async (witness) => {
      const { groupId } = witness;
      const random = new SeededRandom(seed);
      await witness.setTopic(groupId, 2);
      const { topicId } = witness.topics.get(groupId)!;
      for (let step = 0; step < 120; step++) {
        const api = stateApis[[0, 1, 1, 2, 2, 2, 2, 2, 2, 4, 4, random.below(5)][random.below(12)]!]!;
        const epoch = (): number => (step >> 4) + (random.oneIn(5) ? random.below(3) - 1 : 0);
        const partition = random.oneIn(10) ? random.below(4) - 1 : random.below(2);
        const partitions = [
          { partition, stateEpoch: epoch(), leaderEpoch: epoch(), ...randomWrite(random, step >> 2) },
        ];
        await witness.ask(api, {
          groupId,
          topics: [{ topicId: random.oneIn(30) ? unknownTopicId : topicId, partitions }],
        });
      }
      // One request with enough writes to trigger a snapshot partway through.
      const named = { partition: 0, stateEpoch: 99, leaderEpoch: 99 };
      await witness.ask('InitializeShareGroupState', { groupId, topics: [{ topicId, partitions: [named] }] });
      const partitions = Array.from({ length: 510 }, (_, at) => ({ ...named, ...randomWrite(random, at) }));
      await witness.ask('WriteShareGroupState', { groupId, topics: [{ topicId, partitions }] });
      await witness.ask('ReadShareGroupState', { groupId, topics: [{ topicId, partitions: [named] }] });
    });
  }
});

/** Members join and leave, topics change, and an administrator runs resets and deletions. */
async function groupScenario(witness: ShareRecorder, random: SeededRandom, memberCount: number): Promise<void> {
  const { groupId } = witness;
  witness.hidesAssignments = memberCount > 1;
  const names = ['a', 'b', 'c'].map((name) => `${groupId}-${name}`);
  const anyName = (): string => names[random.below(names.length)]!;
  const someNames = (): string[] => [...new Set([anyName(), anyName()])];
  await witness.setTopic(names[0]!, 2);
  await witness.client.produce(names[0]!, 0, { count: 20 });
  const epochs = new Map<string, number>();
  const member = async (fieldsOf: (epoch: number) => object): Promise<void> => {
    const memberId = `m${random.below(memberCount)}`;
    const epoch = epochs.get(memberId);
    const fields =
      epoch === undefined && !random.oneIn(8) ? { subscribedTopicNames: someNames() } : fieldsOf(epoch ?? 1);
    const { errorCode, memberEpoch } = await sendHeartbeat(witness, { memberId, ...fields });
    if (errorCode === 0 && memberEpoch > 0) epochs.set(memberId, memberEpoch);
    else if (errorCode === 0) epochs.delete(memberId);
  };
  const empty = async (): Promise<void> => {
    if (random.oneIn(4)) return;
    for (const memberId of epochs.keys()) await sendHeartbeat(witness, { memberId, memberEpoch: -1 });
    epochs.clear();
  };
  const partitions = (): number[] => [...new Set([random.below(2), random.below(4)])];
  const stay = () => member((memberEpoch) => ({ memberEpoch }));
  const steps: (() => Promise<unknown>)[] = [
    ...[stay, stay, stay, stay, stay],
    () => member((epoch) => ({ memberEpoch: Math.max(epoch + random.below(4) - 2, 1) })),
    () => member((memberEpoch) => ({ memberEpoch, subscribedTopicNames: random.oneIn(6) ? [] : someNames() })),
    () => member((memberEpoch) => ({ memberEpoch, rackId: `r${random.below(2)}` })),
    () => member(() => ({ subscribedTopicNames: someNames() })),
    () => member(() => ({ memberEpoch: -1 })),
    () => witness.ask('ShareGroupDescribe', { groupIds: [groupId], includeAuthorizedOperations: true }),
    () => {
      // For an unknown partition, Apache Kafka gives the same response, but only after half a minute.
      const known = (name: string) =>
        partitions().filter((index) => index < (witness.topics.get(name)?.partitions ?? 9));
      const named = someNames().map((topicName) => ({ topicName, partitions: [...new Set([0, ...known(topicName)])] }));
      const topics = random.oneIn(2) ? null : named;
      return witness.ask('DescribeShareGroupOffsets', { groups: [{ groupId, topics }] }, random.below(2));
    },
    () => {
      const name = anyName();
      const count = witness.topics.get(name)?.partitions ?? 0;
      return witness.setTopic(name, count > 0 && random.oneIn(3) ? 0 : count + 1);
    },
    async () => {
      await empty();
      // Apache Kafka leaves a topic in the initializing state forever if none of the requested partitions exists.
      const starts = () =>
        [...new Set([0, ...partitions()])].map((partitionIndex) => ({
          partitionIndex,
          startOffset: BigInt(random.below(9)),
        }));
      const topics = someNames().map((topicName) => ({ topicName, partitions: starts() }));
      const choice = random.below(4);
      if (choice === 0) await witness.ask('DeleteGroups', { groupsNames: [groupId] });
      else await witness.ask(choice === 1 ? 'DeleteShareGroupOffsets' : 'AlterShareGroupOffsets', { groupId, topics });
    },
  ];
  for (let step = 0; step < 70; step++) await steps[random.below(steps.length)]!();
}

test('random share group scenarios match Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const seed of freshSeeds(6)) {
    await compare(t, `scenario-${seed}`, (witness) =>
      groupScenario(witness, new SeededRandom(seed), seed % 2 === 0 ? 4 : 1),
    );
  }
});
