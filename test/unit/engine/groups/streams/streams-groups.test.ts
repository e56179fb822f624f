/**
 * Tests behaviour that depends on time, limits or restarts. test/engine/groups compares responses and records with Apache
 * Kafka.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupLimits } from '#engine/base/coordinator-limits.ts';
import { streamsLimits } from '#engine/groups/streams/limits.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import * as descriptionCodec from '#engine/protocol/generated/streams-group-topology-description-update-request.js';
import { descriptionStatus, nodeType, statusCode } from '#engine/protocol/streams-calls.ts';
import { reading } from '../../../../support/clients/streams-threads.ts';
import { StreamsWorld, shown, withDefaults } from './streams-world.ts';

const all = '0_0 0_1 0_2 0_3 1_0 1_1';
const codes = ({ status }: ReturnType<StreamsWorld['beat']>) => status?.map((each) => each.statusCode);

test('the first members wait for the initial delay, and later ones for the assignment interval', () => {
  const world = new StreamsWorld();
  world.configs.clear();
  const [a, b, c] = [world.thread('a'), world.thread('b'), world.thread('c')];
  assert.deepEqual(codes(world.beat(a)), [statusCode.assignmentDelayed]);
  world.pass(2999);
  world.rounds(a, b);
  assert.equal(shown(a), '');
  world.pass(1);
  assert.equal(world.describe().groupState, 'Reconciling');
  world.rounds(a, b);
  assert.deepEqual([a.tasks.size, b.tasks.size], [3, 3]);
  assert.deepEqual(codes(world.beat(c)), [statusCode.assignmentDelayed]);
  world.pass(1000);
  world.rounds(a, b, c);
  assert.equal(c.tasks.size, 2);
});

test('a member is removed when its session expires, or when it does not revoke tasks in time', () => {
  for (const isSilent of [true, false]) {
    const world = new StreamsWorld();
    const [a, b] = [world.thread('a'), world.thread('b')];
    world.beat(a, { rebalanceTimeoutMs: 60_000 });
    const stubborn = a.heartbeat();
    for (let second = 0; second < (isSilent ? 45 : 60); second += 5) {
      world.beat(b);
      assert.equal(shown(b), '');
      if (!isSilent) world.call(world.heartbeatOf(stubborn));
      world.pass(5000);
    }
    world.beat(b);
    assert.equal(shown(b), all);
    assert.match(
      world.machine.rebalances.of('g').at(-1)!.reason,
      isSilent ? /no heartbeat/ : /did not revoke its tasks/,
    );
  }
});

test('a rejoining static member keeps its tasks, and another member with the same instance ID is rejected', () => {
  const world = new StreamsWorld();
  const join = (name: string) => world.call(world.heartbeatOf(world.thread(name, 'i').heartbeat())).response;
  const [first, again] = [join('a'), join('a')];
  assert.equal(first.activeTasks?.length, 2);
  assert.deepEqual([again.memberEpoch, again.activeTasks], [first.memberEpoch, first.activeTasks]);
  assert.equal(join('b').errorCode, errorCode.UNRELEASED_INSTANCE_ID);
});

test('a member that has missed a response gets its tasks again', () => {
  const world = new StreamsWorld();
  const [a, b] = [world.thread('a'), world.thread('b')];
  const missResponse = (thread: typeof a) => world.call(world.heartbeatOf(thread.heartbeat())).response.activeTasks;
  world.rounds(a);
  world.beat(b);
  assert.ok(missResponse(a), 'it is told to give tasks up');
  world.rounds(a);
  assert.equal(a.tasks.size, 3);
  assert.ok(missResponse(b), 'it is given these');
  world.rounds(b);
  assert.equal(b.tasks.size, 3);
  assert.equal(missResponse(b), undefined);
});

test('a group gets no tasks while its topics are missing or incorrectly partitioned', () => {
  const world = new StreamsWorld();
  const a = world.thread('a');
  for (const name of ['in', 'changes']) world.topics.delete(name);
  assert.deepEqual(codes(world.beat(a)), [statusCode.missingSourceTopics]);
  const listed = (state: string) => world.call({ api: 'listGroups', statesFilter: [state], typesFilter: [] }).length;
  assert.deepEqual(['NotReady', 'not_ready', 'Stable'].map(listed), [1, 1, 0]);
  world.topics.set('in', 4);
  const { missing } = world.call(world.heartbeatOf(a.heartbeat()));
  assert.deepEqual(
    missing?.map(({ name, partitions }) => [name, partitions]),
    [['changes', 4]],
  );
  world.topics.set('changes', 4);
  world.rounds(a);
  assert.equal(shown(a), all);
  world.topics.set('in', 5);
  assert.deepEqual(codes(world.beat(a)), [statusCode.incorrectlyPartitionedTopics]);
  assert.equal(shown(a), '');
});

test('a large assignment is computed on another thread, and retried on failure', () => {
  const world = new StreamsWorld(6000, 1);
  const a = world.thread('a', 'instance');
  world.beat(a);
  world.release(errorCode.UNKNOWN_SERVER_ERROR);
  world.rounds(a);
  assert.deepEqual([world.describe().groupState, world.held.length], ['Assigning', 1]);
  world.beat(a, { memberEpoch: -2 });
  const again = world.thread('a-again', 'instance');
  world.beat(again);
  world.release();
  world.beat(again);
  assert.equal(again.tasks.size, 6001);
});

test('oversized or invalid topologies are rejected without creating a group', () => {
  const part = reading('0', ['in']);
  const many = (count: number) => Array.from({ length: count }, (_, index) => reading(String(index), ['in']));
  const faults = [
    [many(streamsLimits.subtopologies + 1), /1000 subtopologies/],
    [many(501), /50000 tasks/],
    [[reading('0', Array(streamsLimits.topicMentions + 1).fill('in'))], /20000 topics/],
    [[reading('0'.repeat(101), ['in'])], /100 characters/],
    [[part, part], /twice/],
    [[{ ...part, copartitionGroups: [{ sourceTopics: [1] }] }], /does not read/],
    [[{ ...part, repartitionSourceTopics: [{ name: 'r', partitions: -1 }] }], /cannot have -1/],
  ] as const;
  const world = new StreamsWorld(100);
  for (const [subtopologies, reason] of faults) {
    const response = world.beat(world.thread('a'), { topology: { subtopologies } });
    assert.equal(response.errorCode, errorCode.STREAMS_INVALID_TOPOLOGY);
    assert.match(response.errorMessage!, reason);
  }
  assert.deepEqual([world.machine.batched.size, world.machine.usage.bytes], [0, 0]);
});

test('the topology description is requested from one member at a time, and survives a coordinator change', () => {
  const world = new StreamsWorld();
  const [a, b] = [world.thread('a'), world.thread('b')];
  const isAsked = (thread = a) => world.beat(thread).topologyDescriptionRequired;
  assert.deepEqual([isAsked(a), isAsked(b)], [true, false]);
  world.pass(30_000);
  assert.deepEqual([isAsked(b), isAsked(a)], [true, false]);
  const send = (name: string, type: number = nodeType.source, count = 1) => {
    const nodes = Array.from({ length: count }, () => ({ name, nodeType: type, sourceTopics: ['in'] }));
    const given = {
      groupId: 'g',
      memberId: 'b',
      topologyDescription: { subtopologies: [{ subtopologyId: '0', nodes }] },
    };
    return world.call({ api: 'streamsDescription', request: withDefaults(descriptionCodec, given, 0) }).errorCode;
  };
  assert.equal(send('source', 9), errorCode.INVALID_REQUEST);
  assert.equal(send('x'.repeat(30_000), nodeType.source, 20), errorCode.STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED);
  assert.equal(world.describe().topologyDescriptionStatus, descriptionStatus.notStored);
  assert.equal(send('source'), undefined);
  world.restart(true);
  assert.equal(world.describe().topologyDescription?.subtopologies?.[0]?.nodes?.[0]?.name, 'source');
  assert.equal(isAsked(), false);
});

test('a shutdown request reaches all members, and is cleared when the last one leaves', () => {
  const world = new StreamsWorld();
  const [a, b] = [world.thread('a'), world.thread('b')];
  world.rounds(a, b);
  world.beat(a, { memberEpoch: -1, shutdownApplication: true });
  assert.deepEqual(codes(world.beat(b)), [statusCode.shutdownApplication]);
  world.pass(45_000);
  assert.deepEqual(codes(world.beat(world.thread('c'))), []);
});

test('a shutdown request is cleared once a sole static member has restarted and received it', () => {
  const world = new StreamsWorld();
  const [a, b, c] = ['a', 'b', 'c'].map((id) => world.thread(id, 'instance'));
  world.rounds(a!);
  world.beat(a!, { memberEpoch: -2, shutdownApplication: true });
  assert.deepEqual(codes(world.beat(b!)), [statusCode.shutdownApplication]);
  world.beat(b!, { memberEpoch: -2 });
  assert.deepEqual(codes(world.beat(c!)), []);
});

test('a group without members expires with its offsets', () => {
  const world = new StreamsWorld();
  const a = world.thread('a');
  world.rounds(a);
  world.commit(a, 5n);
  world.beat(a, { memberEpoch: -1 });
  assert.equal(world.machine.offsets.size, 4);
  for (let day = 0; day < 3; day++) world.pass(86_400_000);
  assert.deepEqual([world.machine.offsets.size, world.machine.usage.bytes], [0, 0]);
  world.restart();
  assert.equal(world.describe().errorCode, errorCode.GROUP_ID_NOT_FOUND);
});

test('a string that became too long when it was decoded is rejected before it reaches a record', () => {
  const world = new StreamsWorld();
  const grown = '\ufffd'.repeat(20_000);
  const call = world.heartbeatOf(world.thread('a').heartbeat());
  const tags = [{ key: 'k', value: grown, unknownTaggedFields: [] }];
  for (const change of [{ processId: grown }, { groupId: grown }, { clientTags: tags }]) {
    const { response } = world.call({ ...call, request: { ...call.request, ...change } });
    assert.deepEqual(
      [response.errorCode, response.errorMessage],
      [errorCode.INVALID_REQUEST, 'A string in the request is too long.'],
    );
  }
});

test('a member is not removed if its session expires while its heartbeat is queued behind a write', () => {
  const world = new StreamsWorld();
  const a = world.thread('a');
  world.rounds(a);
  world.pass(44_000);
  world.isHolding = true;
  for (const thread of [world.thread('b'), a]) world.send(world.heartbeatOf(thread.heartbeat()), () => {});
  world.pass(1000);
  while (world.held.length > 0) world.release();
  assert.equal(world.describe().members?.length, 2);
});

test('long subtopology IDs are rejected before they are used in task names', () => {
  const world = new StreamsWorld();
  const a = world.thread('a');
  world.rounds(a);
  const subtopologyId = 'x'.repeat(streamsLimits.subtopologyIdLength + 1);
  const claims = { activeTasks: [{ subtopologyId, partitions: [0] }], standbyTasks: [], warmupTasks: [] };
  for (const fields of [claims, { taskOffsets: [{ subtopologyId, partition: 0, offset: 0n }] }]) {
    const { response } = world.call(world.heartbeatOf({ ...a.heartbeat(), ...fields }));
    assert.match(response.errorMessage!, /The id of a subtopology may have/);
  }
});

test('a shutdown request is repeated to a sole member that has not restarted', () => {
  const world = new StreamsWorld();
  const a = world.thread('a', 'i');
  world.rounds(a);
  world.beat(a, { shutdownApplication: true });
  assert.deepEqual(codes(world.beat(a)), [statusCode.shutdownApplication]);
});

test('the endpoints are sent again only after one has changed', () => {
  const world = new StreamsWorld();
  const [a, b] = [world.thread('a'), world.thread('b')];
  world.beat(a, { userEndpoint: { host: 'a', port: 1 } });
  world.rounds(a, b);
  const { endpointInformationEpoch } = world.beat(a);
  assert.partialDeepStrictEqual(world.beat(b), { endpointInformationEpoch, partitionsByUserEndpoint: null });
  world.beat(a, { userEndpoint: { host: 'a', port: 2 } });
  assert.partialDeepStrictEqual(world.beat(b).partitionsByUserEndpoint, [{ userEndpoint: { port: 2 } }]);
});

test('standby tasks count towards the size from which another thread computes the assignment', () => {
  const count = Math.ceil(groupLimits.assignedAtOnce / 6);
  const jobCounts = [new StreamsWorld(count, 1), new StreamsWorld(1, count)].map((world) => {
    world.configs.set('streams.num.standby.replicas', '1');
    world.beat(world.thread('a'));
    return world.held.length;
  });
  assert.deepEqual(jobCounts, [1, 0]);
});

test('joined repartition topics get the only fixed partition count of the topology, or else their largest', () => {
  const partitionsWith = (...fixedCounts: number[]) => {
    const world = new StreamsWorld();
    const fixed = fixedCounts.map((partitions) => ({ name: `fixed-${partitions}`, partitions }));
    const subtopologies = [
      { ...reading('0', ['in']), repartitionSinkTopics: ['left', ...fixed.map(({ name }) => name)] },
      { ...reading('1', ['other']), repartitionSinkTopics: ['right'] },
      {
        subtopologyId: '2',
        repartitionSourceTopics: [{ name: 'left' }, { name: 'right' }, ...fixed],
        copartitionGroups: [{ repartitionSourceTopics: [0, 1] }],
      },
    ];
    const { missing } = world.call(
      world.heartbeatOf({ ...world.thread('a').heartbeat(), topology: { subtopologies } }),
    );
    return ['left', 'right'].map((name) => missing!.find((topic) => topic.name === name)?.partitions);
  };
  assert.deepEqual(partitionsWith(), [4, 4]);
  assert.deepEqual(partitionsWith(3), [3, 3]);
  assert.deepEqual(partitionsWith(3, 7), [4, 4]);
});

test('a repartition topic with a fixed partition count can be joined only with a source topic of that count', () => {
  const statusWith = (partitions: number) => {
    const world = new StreamsWorld();
    const subtopologies = [
      { ...reading('0', ['other']), repartitionSinkTopics: ['fixed'] },
      {
        ...reading('1', ['in']),
        repartitionSourceTopics: [{ name: 'fixed', partitions }],
        copartitionGroups: [{ sourceTopics: [0], repartitionSourceTopics: [0] }],
      },
    ];
    world.topics.set('fixed', partitions);
    const a = world.thread('a');
    return [codes(world.beat(a, { topology: { subtopologies } })), a.tasks.size];
  };
  assert.deepEqual(statusWith(4), [[], 6]);
  assert.deepEqual(statusWith(3), [[statusCode.incorrectlyPartitionedTopics], 0]);
});

test("a restarted static member may keep its member ID, but not take another member's", () => {
  const world = new StreamsWorld();
  const [a, b] = [world.thread('a', 'i'), world.thread('b')];
  world.rounds(a, b);
  const before = [shown(a), shown(b)];
  world.beat(a, { memberEpoch: -2 });
  assert.equal(world.beat(world.thread('b', 'i')).errorCode, errorCode.INVALID_REQUEST);
  const again = world.thread('a', 'i');
  world.rounds(again, b);
  assert.deepEqual([shown(again), shown(b), again.tasks.size], [...before, 3]);
});
