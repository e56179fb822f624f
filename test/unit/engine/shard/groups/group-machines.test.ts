/** Groups on several shards: routing calls to the owning shard, waiting, cancellation, and reloading partitions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import { completed } from '#engine/base/promised.ts';
import { encodeGroupRecord } from '#engine/groups/group-records.ts';
import { RequiredCapacity } from '#engine/metadata/columns/required-capacity.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { DescribeGroupsResponse } from '#engine/protocol/generated/describe-groups-response.js';
import type { HeartbeatResponse } from '#engine/protocol/generated/heartbeat-response.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import type { ListGroupsResponse } from '#engine/protocol/generated/list-groups-response.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { shardDelta } from '../../../../support/nodes/configure-shard.ts';
import { type OldRecord, oldBatch, oldWrapper } from '../../../../support/samples/old-batches.ts';
import { partitionState } from '../../../../support/worlds/partition-state.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import {
  call,
  commitOf,
  frame,
  joinRequest,
  offsets,
  ownerOf,
  partitions,
  reloadPartition,
  responseOf,
  shards,
  topic,
} from './sharded-groups.ts';

test('a group maps to the same partition as in Apache Kafka', () => {
  // The results of Apache Kafka 4.3.1 with 50 partitions.
  const known = new Map([
    ['', 0],
    ['abc', 4],
    ['grüße', 23],
    ['consumer-group-\u{1f600}', 4],
    ['payments-service', 43],
    // These have negative Java hash codes, including the minimum integer.
    ['orders', 31],
    ['my-group', 12],
    ['polygenelubricants', 0],
  ]);
  for (const [id, partition] of known) assert.equal(partitionOfGroup(id, 50), partition, id);
});

test('members on different shards form one group, and a waiting member blocks no other', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const clients = [0, 1, 2].map((shard) => group.connect(shard));
  for (const client of clients) client.send(await frame(apiKey.JoinGroup, 3, joinRequest('g')));
  await group.settle();
  const others = [0, 1, 2].map((shard) => group.connect(shard));
  for (const client of others) {
    const listed = await call<ListGroupsResponse>(group, client, apiKey.ListGroups, 4, {});
    assert.deepEqual(
      listed.groups.map(({ groupId, groupState }) => [groupId, groupState]),
      [['g', 'PreparingRebalance']],
    );
  }
  // The initial delay, and once more for members that joined meanwhile.
  group.clock.advance(3000);
  group.clock.advance(3000);
  await group.settle();
  const joined = await Promise.all(clients.map((client) => responseOf<JoinGroupResponse>(client, apiKey.JoinGroup, 3)));
  assert.deepEqual(
    joined.map((one) => [one?.errorCode, one?.generationId]),
    [
      [0, 1],
      [0, 1],
      [0, 1],
    ],
  );
  assert.deepEqual(joined.map((one) => one?.members.length).sort(), [0, 0, 3]);
  assert.equal(new Set(joined.map((one) => one?.memberId)).size, 3);
});

test('pending joins do not block other requests, and closing a connection cancels its join', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const waiting = Array.from({ length: 1200 }, (_, index) => group.connect(index % shards));
  for (const client of waiting) client.send(await frame(apiKey.JoinGroup, 3, joinRequest('g')));
  await group.settle();
  const other = group.connect(0);
  const described = await call<DescribeGroupsResponse>(group, other, apiKey.DescribeGroups, 4, { groups: ['g'] });
  assert.equal(described.groups[0]!.members.length, 1200);
  for (const client of waiting.slice(1)) client.close();
  await group.settle();
  group.clock.advance(3000);
  group.clock.advance(3000);
  await group.settle();
  const joined = await responseOf<JoinGroupResponse>(waiting[0]!, apiKey.JoinGroup, 3);
  assert.equal(joined?.errorCode, 0);
  for (const shard of group.shards) {
    const stats = shard.stats();
    assert.equal(stats.requestsInFlight, 0);
    assert.ok(stats.links.every(({ controlQueued }) => controlQueued === 0));
  }
});

test('a message larger than any chunk still crosses shards', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const client = group.connect((owner + 1) % shards);
  const metadata = 'x'.repeat(4000);
  for (let from = 0; from < 3000; from += 200) {
    const indexes = Array.from({ length: 200 }, (_, index) => from + index);
    const response = await call<OffsetCommitResponse>(
      group,
      client,
      apiKey.OffsetCommit,
      8,
      commitOf('g', indexes, metadata),
    );
    assert.ok(response.topics[0]!.partitions.every((partition) => partition.errorCode === 0));
  }
  const request = { groups: [{ groupId: 'g', topics: null }] };
  const fetched = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
  const found = fetched.groups[0]!.topics[0]!.partitions;
  assert.equal(found.length, 3000);
  assert.ok(found.every((one) => one.committedOffset === BigInt(one.partitionIndex) && one.metadata === metadata));
});

test('pipelined commits are written in order, and are visible to later requests', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const client = group.connect((owner + 1) % shards);
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [1], 'first'));
  await call(group, client, apiKey.OffsetFetch, 8, { groups: [{ groupId: 'g', topics: null }] });
  const commits = [];
  for (let i = 0; i < 5; i++) commits.push(await frame(apiKey.OffsetCommit, 8, commitOf('g', [1], `commit ${i}`)));
  const fetch = await frame(apiKey.OffsetFetch, 8, { groups: [{ groupId: 'g', topics: null }] });
  client.send(Buffer.concat([...commits, fetch]));
  const sizes: number[] = [];
  const fetched: Uint8Array[] = [];
  for (let idle = 0; idle < 3; idle++) {
    while (group.turn()) {
      idle = 0;
      const responses = client.respondsTo();
      if (responses.length > 0) sizes.push(responses.length);
      fetched.push(...responses.slice(-1));
    }
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.deepEqual(sizes, [5, 1]);
  const reader = new Reader(fetched.at(-1)!.slice(), 4);
  reader.skipTags();
  const { groups } = (await apiRow(apiKey.OffsetFetch)!.loadResponse()).decode(reader, 8) as OffsetFetchResponse;
  assert.equal(groups[0]!.topics[0]!.partitions[0]!.metadata, 'commit 4');
});

test('a coordinator change fails waiting calls, and the reload returns COORDINATOR_LOAD_IN_PROGRESS', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const shard = group.shards[owner]!;
  const client = group.connect(owner);
  for (let round = 0; round < 20; round++) {
    const indexes = Array.from({ length: 200 }, (_, index) => round * 100 + index);
    await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', indexes, `${round}`));
  }
  const waiting = group.connect((owner + 1) % shards);
  waiting.send(await frame(apiKey.JoinGroup, 3, joinRequest('g')));
  await group.settle();
  const { topics } = group.metadata;
  const row = topics.partitionRow(topics.findByNameString(offsets.name), partitionOfGroup('g', partitions));
  shard.apply(shardDelta({ follow: [row] }));
  await group.settle();
  const refused = await responseOf<JoinGroupResponse>(waiting, apiKey.JoinGroup, 3);
  assert.equal(refused?.errorCode, errorCode.NOT_COORDINATOR);
  shard.apply(shardDelta({ lead: [row] }));
  await group.settle();
  const request = { groups: [{ groupId: 'g', topics: null }] };
  const early = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
  assert.equal(early.groups[0]!.errorCode, errorCode.COORDINATOR_LOAD_IN_PROGRESS);
  const beat = { groupId: 'g', generationId: 1, memberId: 'm' };
  assert.equal((await call<HeartbeatResponse>(group, client, apiKey.Heartbeat, 4, beat)).errorCode, 0);
  for (let slice = 0; slice < 100; slice++) {
    group.clock.advance(1);
    await group.settle();
  }
  const late = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
  assert.equal(late.groups[0]!.errorCode, 0);
  const found = late.groups[0]!.topics[0]!.partitions;
  assert.equal(found.length, 2100);
  assert.equal(found.find(({ partitionIndex }) => partitionIndex === 150)?.metadata, '1');
  assert.equal(found.find(({ partitionIndex }) => partitionIndex === 2099)?.metadata, '19');
});

test('invalid records are skipped, and the others are loaded, including compressed ones', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const client = group.connect(owner);
  const partition = partitionOfGroup('g', partitions);
  const { topics } = group.metadata;
  const row = topics.partitionRow(topics.findByNameString(offsets.name), partition);
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [1], 'before'));
  const produce = async (records: Uint8Array): Promise<void> => {
    const topicData = [{ name: offsets.name, partitionData: [{ index: partition, records }] }];
    const response = await call<ProduceResponse>(group, client, apiKey.Produce, 9, {
      acks: -1,
      timeoutMs: 1000,
      topicData,
    });
    assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
  };
  const nonsense = new BatchBuilder();
  for (const key of [[], [0], [0, 1], [0, 1, 0, 9, 1], [0, 2, 0, 1, 103], [0, 9, 1], [255, 255], [0, 3, 0, 1, 103]]) {
    nonsense.append(group.clock.wallMs(), Uint8Array.from(key), Uint8Array.of(9, 9, 9));
  }
  await produce(nonsense.build(checksum));
  const value = { offset: 7n, leaderEpoch: -1, metadata: 'zipped', commitTimestampMs: 1, expireTimestampMs: -1 };
  const record = {
    kind: 'offset',
    groupId: 'g',
    topic: 't',
    partition: 2,
    value: { ...value, topicId: topic.id },
  } as const;
  const encoded = encodeGroupRecord(record);
  const zipped = new BatchBuilder().append(group.clock.wallMs(), encoded.key, encoded.value);
  await produce(await zipped.buildCompressed(checksum, compression, compressionCodec.zstd));
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [3], 'after'));
  await reloadPartition(group, owner, row);
  const request = { groups: [{ groupId: 'g', topics: null }] };
  const fetched = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
  const found = fetched.groups[0]!.topics[0]!.partitions.map((one) => [one.partitionIndex, one.metadata]);
  assert.deepEqual(found.sort(), [
    [1, 'before'],
    [2, 'zipped'],
    [3, 'after'],
  ]);
  const warned = group.logger.lines.filter(({ message }) => /skipping a malformed record/.test(message));
  assert.equal(warned.length, 7);
});

test('offsets that were committed in records of magic 0 and 1 are read, compressed ones too', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const client = group.connect(owner);
  const { topics } = group.metadata;
  const row = topics.partitionRow(topics.findByNameString(offsets.name), partitionOfGroup('g', partitions));
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [0, 1], 'before'));
  const { log } = [...group.shards[owner]!.replicas.table.live()].find(({ identity }) => identity.row === row)!;
  const committed = (partition: number, metadata: string | null): OldRecord => {
    const place = { kind: 'offset', groupId: 'g', topic: 't', partition } as const;
    const times = { commitTimestampMs: 1, expireTimestampMs: -1 };
    const value = { offset: 7n, leaderEpoch: -1, metadata: metadata ?? '', ...times, topicId: topic.id };
    const encoded = encodeGroupRecord({ ...place, value: metadata === null ? null : value });
    // The next call reuses the bytes.
    return { offset: log.nextOffset, timestampMs: 1, key: encoded.key.slice(), value: encoded.value?.slice() ?? null };
  };
  for (const magic of [0, 1] as const) {
    const stage = (batch: Uint8Array): void => log.stage(batch, 0, batch.length);
    stage(oldBatch(magic, committed(2 + magic, `magic ${magic}`)));
    const first = committed(4 + magic, `magic ${magic}, compressed`);
    const tombstone = { ...committed(magic, null), offset: first.offset + 1 };
    stage(await oldWrapper(magic, compressionCodec.gzip, [first, tombstone]));
  }
  await completed((done) => log.submit(done));
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [6], 'after'));
  await reloadPartition(group, owner, row);
  const request = { groups: [{ groupId: 'g', topics: null }] };
  const fetched = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
  const found = fetched.groups[0]!.topics[0]!.partitions.map((one) => [
    one.partitionIndex,
    one.committedOffset,
    one.metadata,
  ]);
  assert.deepEqual(found.sort(), [
    [2, 7n, 'magic 0'],
    [3, 7n, 'magic 1'],
    [4, 7n, 'magic 0, compressed'],
    [5, 7n, 'magic 1, compressed'],
    [6, 6n, 'after'],
  ]);
});

test('groups become unavailable when their directory goes offline', async () => {
  const disk = new SimulatedDisk();
  const group = new ShardGroup(shards, [offsets, topic], disk);
  const owner = ownerOf(group, 'g');
  const client = group.connect(owner);
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [1], ''));
  const waiting = group.connect((owner + 1) % shards);
  waiting.send(await frame(apiKey.JoinGroup, 3, joinRequest('g')));
  await group.settle();
  disk.fail('for the test');
  const beat = { groupId: 'g', generationId: 1, memberId: 'm' };
  const response = await call<HeartbeatResponse>(group, client, apiKey.Heartbeat, 4, beat);
  assert.equal(response.errorCode, errorCode.NOT_COORDINATOR);
  const refused = await responseOf<JoinGroupResponse>(waiting, apiKey.JoinGroup, 3);
  assert.equal(refused?.errorCode, errorCode.NOT_COORDINATOR);
});

test('a log directory failure aborts the offsets load, and clients get NOT_COORDINATOR (KAFKA-16030)', async () => {
  const disk = new SimulatedDisk();
  const group = new ShardGroup(shards, [offsets, topic], disk);
  const owner = ownerOf(group, 'g');
  const client = group.connect(owner);
  const indexes = Array.from({ length: 2000 }, (_, index) => index);
  for (let round = 0; round < 3; round++) {
    await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', indexes, `${round}`));
  }
  const { topics } = group.metadata;
  const row = topics.partitionRow(topics.findByNameString(offsets.name), partitionOfGroup('g', partitions));
  group.shards[owner]!.apply(shardDelta({ follow: [row] }));
  await group.settle();
  group.shards[owner]!.apply(shardDelta({ lead: [row] }));
  await group.settle();
  const fetchOffsets = async (): Promise<number> => {
    const request = { groups: [{ groupId: 'g', topics: null }] };
    return (await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request)).groups[0]!.errorCode;
  };
  assert.equal(await fetchOffsets(), errorCode.COORDINATOR_LOAD_IN_PROGRESS);
  disk.fail('for the test');
  for (let slice = 0; slice < 20; slice++) {
    group.clock.advance(1);
    await group.settle();
  }
  assert.equal(await fetchOffsets(), errorCode.NOT_COORDINATOR);
});

test("offsets committed after their group's tombstone are loaded (KAFKA-4704)", async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const client = group.connect(owner);
  const partition = partitionOfGroup('g', partitions);
  const { topics } = group.metadata;
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [1], 'before'));
  const { key } = encodeGroupRecord({ kind: 'group', groupId: 'g', value: null });
  const records = new BatchBuilder().append(group.clock.wallMs(), key, null).build(checksum);
  const topicData = [{ name: offsets.name, partitionData: [{ index: partition, records }] }];
  const request = { acks: -1, timeoutMs: 1000, topicData };
  const response = await call<ProduceResponse>(group, client, apiKey.Produce, 9, request);
  assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [2], 'after'));
  await reloadPartition(group, owner, topics.partitionRow(topics.findByNameString(offsets.name), partition));
  const asked = { groups: [{ groupId: 'g', topics: null }] };
  const fetched = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, asked);
  const found = fetched.groups[0]!.topics[0]!.partitions.map((one) => [one.partitionIndex, one.metadata]);
  assert.deepEqual([fetched.groups[0]!.errorCode, found.at(-1)], [0, [2, 'after']]);
});

test('deleting a topic deletes its offsets in all groups', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const client = group.connect(0);
  const ids = ['a', 'b', 'c', 'd', 'e'];
  for (const id of ids) await call(group, client, apiKey.OffsetCommit, 8, commitOf(id, [1, 2], ''));
  for (const shard of group.shards) shard.apply(shardDelta({ removedTopics: [{ name: 't', id: topic.id }] }));
  await group.settle();
  const request = { groups: ids.map((groupId) => ({ groupId, topics: null })) };
  const fetched = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
  assert.deepEqual(
    fetched.groups.map(({ errorCode: code, topics }) => [code, topics.length]),
    ids.map(() => [0, 0]),
  );
});

test('a request by name does not get the offsets of an earlier topic whose deletion was not seen', async () => {
  const asked = { groups: [{ groupId: 'g', topics: [{ name: 't', partitionIndexes: [0] }] }] };
  const fetchFrom = async (group: ShardGroup) => {
    const { groups } = await call<OffsetFetchResponse>(group, group.connect(0), apiKey.OffsetFetch, 8, asked);
    return [groups[0]!.errorCode, groups[0]!.topics[0]?.partitions[0].committedOffset];
  };
  const group = new ShardGroup(1, [offsets, topic]);
  await call(group, group.connect(0), apiKey.OffsetCommit, 8, commitOf('g', [0], ''));
  assert.deepEqual(await fetchFrom(group), [0, 0n]);
  group.metadata.removeTopic(group.metadata.topics.findByNameString('t'), 1);
  const [again, states] = [
    { ...topic, id: 'AAAAAAAAAAAAAAAAAAAACQ', isInternal: false, config: new Uint8Array(0) },
    [partitionState({})],
  ];
  const needs = new RequiredCapacity();
  needs.addTopic(again, states);
  group.shards[0]!.addSegments(group.metadata.reserve(needs));
  group.metadata.createTopic(again, states);
  assert.deepEqual(await fetchFrom(group), [0, -1n]);
});

test('the offsets of a recreated topic are kept', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const client = group.connect(0);
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [1, 2], ''));
  const before = { name: 't', id: 'AAAAAAAAAAAAAAAAAAAACQ' };
  for (const shard of group.shards) shard.apply(shardDelta({ removedTopics: [before] }));
  await group.settle();
  const request = { groups: [{ groupId: 'g', topics: null }] };
  const { groups } = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
  assert.deepEqual(
    groups[0]!.topics.map(({ name, partitions: told }) => [name, told.map((one) => one.committedOffset)]),
    [['t', [1n, 2n]]],
  );
});

test("a topic's offsets are deleted even while the offsets partitions are waiting to load", async () => {
  const group = new ShardGroup(1, [offsets, topic]);
  const client = group.connect(0);
  const ids = Array.from({ length: 30 }, (_, index) => `g${index}`);
  for (const id of ids) await call(group, client, apiKey.OffsetCommit, 8, commitOf(id, [1, 2], ''));
  const { topics } = group.metadata;
  const topicRow = topics.findByNameString(offsets.name);
  const rows = Array.from({ length: partitions }, (_, partition) => topics.partitionRow(topicRow, partition));
  group.shards[0]!.apply(shardDelta({ follow: rows }));
  group.shards[0]!.apply(shardDelta({ lead: rows }));
  group.shards[0]!.apply(shardDelta({ removedTopics: [{ name: 't', id: topic.id }] }));
  for (let slice = 0; slice < 100; slice++) {
    await group.settle();
    group.clock.advance(1);
  }
  const request = { groups: ids.map((groupId) => ({ groupId, topics: null })) };
  const fetched = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
  assert.deepEqual(
    fetched.groups.map(({ errorCode: code, topics: told }) => [code, told.length]),
    ids.map(() => [0, 0]),
  );
});

test('a broker pause does not expire member sessions, but missed heartbeats do', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const client = group.connect(0);
  client.send(await frame(apiKey.JoinGroup, 3, joinRequest('g')));
  await group.settle();
  group.clock.advance(3000);
  await group.settle();
  const joined = (await responseOf<JoinGroupResponse>(client, apiKey.JoinGroup, 3))!;
  const member = { groupId: 'g', generationId: joined.generationId, memberId: joined.memberId };
  await call(group, client, apiKey.SyncGroup, 2, { ...member, assignments: [] });
  const beat = async () => (await call<HeartbeatResponse>(group, client, apiKey.Heartbeat, 3, member)).errorCode;
  group.clock.stall(60_000);
  // After a stall, timers fire before requests are read.
  group.clock.advance(0);
  assert.equal(await beat(), 0);
  group.clock.advance(9000);
  assert.equal(await beat(), 0);
  group.clock.advance(11_000);
  assert.equal(await beat(), errorCode.UNKNOWN_MEMBER_ID);
});

test('there is no coordinator while there is no offsets topic', async () => {
  const group = new ShardGroup(shards, [topic]);
  const client = group.connect(0);
  const beat = { groupId: 'g', generationId: 1, memberId: 'm' };
  const response = await call<HeartbeatResponse>(group, client, apiKey.Heartbeat, 4, beat);
  assert.equal(response.errorCode, errorCode.NOT_COORDINATOR);
  assert.deepEqual((await call<ListGroupsResponse>(group, client, apiKey.ListGroups, 5, {})).groups, []);
});
