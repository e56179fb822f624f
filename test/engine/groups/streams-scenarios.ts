/** Streams group requests that are sent to both Apache Kafka and Millrace, whose responses must match. */

import assert from 'node:assert/strict';
import { eachTask, isSameMap, partitionOf, subtopologyOf, type TaskLists } from '#engine/groups/streams/tasks.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { ListGroupsResponse } from '#engine/protocol/generated/list-groups-response.js';
import type { StreamsGroupDescribeResponse } from '#engine/protocol/generated/streams-group-describe-response.js';
import type { Subtopology } from '#engine/protocol/generated/streams-group-heartbeat-request.js';
import type { StreamsGroupHeartbeatResponse } from '#engine/protocol/generated/streams-group-heartbeat-response.js';
import { statusCode } from '#engine/protocol/streams-calls.ts';
import type { Init } from '#engine/protocol/types.ts';
import { readKeyed } from '../../support/clients/read-partition.ts';
import { reading, type StreamsHeartbeat, StreamsThread } from '../../support/clients/streams-threads.ts';
import type { TestConnection } from '../../support/clients/test-connection.ts';
import { until } from '../../support/nodes/until.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';

export const streamsProperties = {
  'group.streams.initial.rebalance.delay.ms': '0',
  'group.streams.assignment.interval.ms': '0',
  'group.streams.max.size': '7',
  // With warm-up tasks allowed, Apache Kafka takes all tasks from a static member whose instance id another one claims.
  'group.streams.num.warmup.replicas': '0',
  'group.streams.session.timeout.ms': '3600000',
  'group.streams.max.session.timeout.ms': '3600000',
};

const sources = { s3: 3, s5: 5, t5: 5, s2: 2 };
const parts = [reading('0', ['s3', 's5'], 'c5'), reading('1', ['s2']), reading('2', ['t5'], 'd5')];
const topology = { epoch: 0, subtopologies: parts };
const json = (value: unknown): string =>
  JSON.stringify(value, (_, each) => (typeof each === 'bigint' ? `${each}` : each));

/** Sorts lists, because Apache Kafka returns some of them in hash order. */
function inCanonicalOrder(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (!Array.isArray(value))
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, inCanonicalOrder(each)]));
  const all = value.map(inCanonicalOrder);
  return typeof all[0] === 'object' ? all.sort((one, other) => (json(one) < json(other) ? -1 : 1)) : all;
}

export class BrokerPair {
  readonly connections: readonly TestConnection[];
  private readonly transcript: string[] = [];

  constructor(apache: TestConnection, ours: TestConnection) {
    this.connections = [apache, ours];
  }

  each<T>(key: number, version: number, request: object): Promise<T[]> {
    return Promise.all(this.connections.map((each) => each.call(key, version, request) as Promise<T>));
  }

  async same<T>(key: number, version: number, request: object, plain = (response: T): unknown => response): Promise<T> {
    const [theirs, ours] = await this.each<T>(key, version, request);
    this.transcript.push(`${key} ${json(request)}`);
    this.compare(plain(ours!), plain(theirs!));
    return ours!;
  }

  private compare(ours: unknown, theirs: unknown): void {
    assert.deepEqual(
      inCanonicalOrder(ours),
      inCanonicalOrder(theirs),
      `after\n${this.transcript.slice(-12).join('\n')}\nours   ${json(inCanonicalOrder(ours))}\ntheirs ${json(inCanonicalOrder(theirs))}`,
    );
  }

  /** Only Millrace resends the assignment to a member that reports different tasks. It must match Apache Kafka's. */
  async beat(request: StreamsHeartbeat, version = 1): Promise<StreamsGroupHeartbeatResponse> {
    const [theirs, ours] = await this.each<StreamsGroupHeartbeatResponse>(
      apiKey.StreamsGroupHeartbeat,
      version,
      request,
    );
    this.transcript.push(`${apiKey.StreamsGroupHeartbeat} ${json(request)}`);
    let repeated = {};
    if (theirs!.errorCode === 0 && theirs!.memberEpoch > 0 && theirs!.activeTasks === null && request.activeTasks) {
      const { members } = (await this.describe(request.groupId!)).groups[0]!;
      const { assignment } = members.find(({ memberId }) => memberId === request.memberId)!;
      const { activeTasks, standbyTasks, warmupTasks } = assignment;
      const owned = new Map(eachTask(request as TaskLists));
      if (!isSameMap(owned, new Map(eachTask(assignment)))) repeated = { activeTasks, standbyTasks, warmupTasks };
    }
    this.compare(ours, { ...theirs, ...repeated });
    return ours!;
  }

  describe(groupId: string): Promise<StreamsGroupDescribeResponse> {
    const request = { groupIds: [groupId], includeAuthorizedOperations: true, includeTopologyDescription: true };
    // Apache Kafka shows the partitions of internal topics only after a later record; `randomTopology` compares them.
    return this.same<StreamsGroupDescribeResponse>(apiKey.StreamsGroupDescribe, 1, request, (response) => {
      const parts = response.groups[0]!.topology?.subtopologies ?? [];
      for (const topic of parts.flatMap((part) => part.stateChangelogTopics)) topic.partitions = 0;
      return response;
    });
  }

  /** Rejoins until neither broker reports the topics being created as missing. */
  async settle(request: StreamsHeartbeat, missing: readonly number[]): Promise<StreamsGroupHeartbeatResponse[]> {
    let responses: StreamsGroupHeartbeatResponse[] = [];
    await until(async () => {
      responses = await this.each(apiKey.StreamsGroupHeartbeat, 1, request);
      return responses.every(({ status }) => !status?.some((each) => missing.includes(each.statusCode)));
    });
    return responses;
  }

  /** Configures each group's standby task count, and creates the topics of all scenarios. */
  async prepare(seeds: readonly number[]): Promise<void> {
    const resources = seeds.map((seed) => ({
      resourceType: 32,
      resourceName: `scenario${seed}`,
      configs: [
        { name: 'streams.num.standby.replicas', configOperation: 0, value: String(seed % 3) },
        { name: 'streams.rack.aware.assignment.tags', configOperation: 0, value: seed % 4 === 0 ? 'zone,row' : '' },
      ],
    }));
    await this.same(apiKey.IncrementalAlterConfigs, 1, { resources });
    const topics = Object.entries(sources).map(([name, numPartitions]) => ({
      name,
      numPartitions,
      replicationFactor: 1,
    }));
    await this.each(apiKey.CreateTopics, 7, { topics, timeoutMs: 60_000 });
    await this.settle(joinHeartbeat('prepare', parts), [
      statusCode.missingSourceTopics,
      statusCode.missingInternalTopics,
    ]);
  }
}

function joinHeartbeat(groupId: string, subtopologies: readonly Init<Subtopology>[]): StreamsHeartbeat {
  return new StreamsThread({ groupId, memberId: 'a' }, { topology: { subtopologies }, processId: 'p' }).heartbeat();
}

export async function errors(twins: BrokerPair): Promise<void> {
  const join = joinHeartbeat('rejections', parts);
  const later = { groupId: 'rejections', memberId: 'a', memberEpoch: 2 };
  const none = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
  const withPart = (part: Init<Subtopology>): StreamsHeartbeat =>
    joinHeartbeat('refused', [{ ...reading('0', ['s2']), ...part }]);
  const twice = { subtopologyId: '0', partition: 1, offset: 1n };
  const requests: StreamsHeartbeat[] = [
    ...[later, { ...later, memberEpoch: -1 }],
    ...['groupId', 'memberId', 'instanceId', 'rackId'].map((field) => ({ ...join, [field]: ' ' })),
    ...['activeTasks', 'standbyTasks', 'warmupTasks', 'topology'].map((field) => ({ ...join, [field]: null })),
    { ...join, rebalanceTimeoutMs: -1 },
    { ...join, standbyTasks: [{ subtopologyId: '0', partitions: [0] }] },
    withPart({ sourceTopicRegex: ['s.*'] }),
    withPart({ sourceTopics: [] }),
    withPart({ sourceTopics: ['__consumer_offsets', 'a b'] }),
    withPart({ repartitionSinkTopics: ['a b', '..'] }),
    withPart({ stateChangelogTopics: [{ name: 'c', partitions: 2 }] }),
    withPart({ repartitionSourceTopics: [{ name: 'unwritten' }] }),
    withPart({ sourceTopics: [], repartitionSourceTopics: [{ name: 'loop' }], repartitionSinkTopics: ['loop'] }),
    { ...join, topology: { ...topology, epoch: 3 } },
    { ...join, memberId: 'b', topology: { ...topology, epoch: 4 } },
    { ...join, memberId: 'b', topology: { epoch: 3, subtopologies: parts.slice(1) } },
    { ...join, memberId: 'b', topology: { epoch: 3, subtopologies: parts.toReversed() } },
    { ...join, memberId: 'c', topology: { epoch: 2, subtopologies: parts.slice(1) } },
    ...[-3, -2, 1, 99].map((memberEpoch) => ({ ...later, memberEpoch })),
    { ...later, topology },
    { ...later, activeTasks: [] },
    { ...later, instanceId: 'unknown' },
    { ...later, memberId: 'unknown' },
    { ...later, taskOffsets: [twice, twice] },
    { ...later, ...none, warmupTasks: [{ subtopologyId: '9', partitions: [0] }] },
    { ...later, ...none, activeTasks: [{ subtopologyId: '1', partitions: [2] }] },
  ];
  for (const request of requests) await twins.beat(request);
  for (const [name, value] of Object.entries({ 'assignor.name': 'other', 'rack.aware.assignment.tags': 'a, a' })) {
    const configs = [{ name: `streams.${name}`, configOperation: 0, value }];
    await twins.same(apiKey.IncrementalAlterConfigs, 1, {
      resources: [{ resourceType: 32, resourceName: 'rejections', configs }],
    });
  }
  for (const groupId of ['rejections', 'refused', '']) await twins.describe(groupId);
  await twins.same(apiKey.DescribeGroups, 6, { groups: ['rejections'] });
  await twins.same(apiKey.ConsumerGroupDescribe, 1, { groupIds: ['rejections'] });
  await twins.same(apiKey.ConsumerGroupHeartbeat, 1, later);
  await twins.same(apiKey.StreamsGroupTopologyDescriptionUpdate, 0, { ...later, topologyDescription: {} });
}

/** Builds a chain of subtopologies with repartition topics, stores and joins. */
export async function randomTopology(twins: BrokerPair, seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const groupId = `topology${seed}`;
  const some = (names: string[]): string[] => names.filter(() => random.oneIn(3));
  const between = (index: number): string => `${groupId}-r${index}`;
  const count = 1 + random.below(3);
  const subtopologies = Array.from({ length: count }, (_, index): Init<Subtopology> => {
    const sourceTopics = [...new Set([...(index === 0 ? ['s5'] : []), ...some(Object.keys(sources))])];
    if (random.oneIn(15)) sourceTopics.push('absent');
    const partitions = random.oneIn(4) ? 5 : 0;
    const repartitionSourceTopics = index === 0 ? [] : [{ name: between(index), partitions }];
    const topicConfigs = [{ key: 'cleanup.policy', value: 'compact' }];
    const joined = {
      sourceTopics: [...sourceTopics.keys()].slice(0, 2),
      repartitionSourceTopics: [...repartitionSourceTopics.keys()],
    };
    return {
      subtopologyId: String(index),
      sourceTopics,
      repartitionSourceTopics,
      repartitionSinkTopics: index + 1 < count ? [between(index + 1)] : [],
      stateChangelogTopics: random.oneIn(2) ? [{ name: `${groupId}-c${index}`, topicConfigs }] : [],
      copartitionGroups: random.oneIn(2) ? [joined] : [],
    };
  });
  const request = joinHeartbeat(groupId, subtopologies);
  const codes = ({ status, ...rest }: StreamsGroupHeartbeatResponse) => ({
    ...rest,
    status: status?.map((each) =>
      each.statusCode === statusCode.missingInternalTopics ? each.statusDetail.length : each,
    ),
  });
  await twins.same(apiKey.StreamsGroupHeartbeat, 1, request, codes);
  const [theirs, ours] = await twins.settle(request, [statusCode.missingInternalTopics]);
  assert.deepEqual([ours!.status, ours!.activeTasks], [theirs!.status, theirs!.activeTasks], json(request));
  await twins.each(apiKey.StreamsGroupHeartbeat, 1, { ...request, memberId: 'b' });
  const topologyOf = ({ groups }: StreamsGroupDescribeResponse) => [groups[0]!.groupState, groups[0]!.topology];
  await twins.same(apiKey.StreamsGroupDescribe, 1, { groupIds: [groupId] }, topologyOf);
}

/** With these IDs, Java's hash tables order members and processes alphabetically, like our assignor. */
const processes = { N: 'abcde', O: 'fghij', '@': 'klmno' };

/** Members join, leave, restart, miss responses and commit. */
export class StreamsScenario {
  private readonly twins: BrokerPair;
  private readonly random: SeededRandom;
  private readonly groupId: string;
  private readonly threads = new Map<string, StreamsThread>();
  /** Ids that the group may still know. */
  private readonly used = new Set<string>();

  constructor(twins: BrokerPair, seed: number) {
    this.twins = twins;
    this.random = new SeededRandom(seed);
    this.groupId = `scenario${seed}`;
  }

  async run(steps: number): Promise<void> {
    const { twins, random, groupId } = this;
    for (let step = 0; step < steps; step++) {
      const thread = [...this.threads.values()][random.below(Math.max(this.threads.size, 1))];
      const what = random.below(24);
      if (thread === undefined || what < 2) await this.join();
      else if (what === 2) await this.leave(thread);
      else if (what < 6) await this.useOffsets(thread);
      else if (what === 6) await twins.describe(groupId);
      else await this.beat(thread);
    }
    const own = ({ groups }: ListGroupsResponse) => groups.filter((group) => group.groupId === groupId);
    await twins.same(apiKey.ListGroups, 5, { typesFilter: ['streams'] }, own);
    await twins.same(apiKey.OffsetDelete, 0, {
      groupId,
      topics: [{ name: 's2', partitions: [{ partitionIndex: 0 }] }],
    });
    await twins.same(apiKey.DeleteGroups, 2, { groupsNames: [groupId] });
    for (const { memberId } of (await twins.describe(groupId)).groups[0]!.members.toSorted((a, b) =>
      a.memberId < b.memberId ? -1 : 1,
    ))
      await twins.beat({ groupId, memberId, memberEpoch: -1 });
    await twins.same(apiKey.DeleteGroups, 2, { groupsNames: [groupId] });
    await twins.describe(groupId);
  }

  private async join(): Promise<void> {
    const { random, groupId } = this;
    const [processId, ids] = Object.entries(processes)[random.below(3)]!;
    const memberId = [...ids].find((id) => !this.used.has(id));
    if (memberId === undefined) return;
    const instanceId = random.oneIn(3) ? `${processId}${random.below(2)}` : null;
    const thread = new StreamsThread(
      { groupId, memberId, instanceId },
      {
        topology,
        processId,
        rackId: random.oneIn(4) ? 'r' : null,
        userEndpoint: processId === 'O' ? null : { host: processId, port: 80 + random.below(2) },
        clientTags: random.oneIn(4) ? [{ key: 'zone', value: 'z' }] : [],
      },
    );
    const response = await this.twins.beat(thread.heartbeat(), random.below(2));
    if (response.errorCode !== 0) return;
    thread.hear(response);
    this.threads.set(memberId, thread);
    this.used.add(memberId);
  }

  private async leave({ identity }: StreamsThread): Promise<void> {
    const memberEpoch = identity.instanceId !== null && !this.random.oneIn(4) ? -2 : -1;
    await this.twins.beat({ ...identity, memberEpoch, shutdownApplication: this.random.oneIn(8) });
    this.threads.delete(identity.memberId);
    if (memberEpoch === -1) this.used.delete(identity.memberId);
  }

  private async beat(thread: StreamsThread): Promise<void> {
    const { random } = this;
    if (!random.oneIn(4)) thread.follow();
    if (random.oneIn(30)) thread.loseAll();
    const report = { subtopologyId: '2', partition: random.below(5), offset: BigInt(random.below(100)) };
    const extra: StreamsHeartbeat[] = [
      { activeTasks: null, standbyTasks: null, warmupTasks: null },
      { taskOffsets: [report] },
      { taskEndOffsets: [report] },
      { rackId: `r${random.below(2)}` },
    ];
    const beat = { ...thread.heartbeat(), ...extra[random.below(24)] };
    // Only Apache Kafka refuses a static member that joins again under its own id (docs/reference/compatibility.md).
    if (beat.memberEpoch === 0 && thread.identity.instanceId !== null) return this.leave(thread);
    const response = await this.twins.beat(beat);
    if (response.errorCode === errorCode.FENCED_MEMBER_EPOCH) thread.loseAll();
    else if (response.errorCode === 0 && !random.oneIn(15)) thread.hear(response);
  }

  private async useOffsets({ identity, epoch, tasks }: StreamsThread): Promise<void> {
    const { twins, random, groupId } = this;
    const task = [...tasks.keys()][random.below(tasks.size + 1)] ?? '1_0';
    const name = parts[Number(subtopologyOf(task))]!.sourceTopics!.at(-1);
    const memberEpoch = epoch + [0, -1, -1, -3, 1][random.below(5)]!;
    const topics = [{ name, partitions: [{ partitionIndex: partitionOf(task), committedOffset: 7n }] }];
    const { memberId } = identity;
    const commit = { groupId, memberId, generationIdOrMemberEpoch: memberEpoch, topics };
    await twins.same(apiKey.OffsetCommit, random.oneIn(8) ? 8 : 9, commit);
    await twins.same(apiKey.OffsetFetch, 9, { groups: [{ groupId, memberId, memberEpoch, topics: null }] });
  }
}

/** The bytes of the scenarios' records, in hexadecimal. Hashes of topic ids, and times, are left out. */
export async function recordsOfScenarios(connection: TestConnection): Promise<string[]> {
  const records = await readKeyed(connection, '__consumer_offsets', 0, 0, 'hex');
  return records.flatMap(({ key, value }) => {
    const bytes = Buffer.from(key!, 'hex');
    const type = bytes.readInt16BE();
    if (type < 17 || !bytes.toString('latin1', 4).startsWith('scenario')) return [];
    const chance = { 17: /(?<=^.{12}).{16}/, 20: /(?<=^.{12}010008).{16}$/ }[type] ?? /^$/;
    return [`${type} ${JSON.stringify(bytes.toString('latin1', 2))} ${value?.replace(chance, '*')}`];
  });
}
