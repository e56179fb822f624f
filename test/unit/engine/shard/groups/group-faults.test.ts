/** Bad requests and failures of one client harm neither other groups of a partition nor the shard. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { messageLimits } from '#engine/base/limits.ts';
import { encodeGroupRecord, type GroupRecord } from '#engine/groups/group-records.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { DeleteGroupsResponse } from '#engine/protocol/generated/delete-groups-response.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import type { ListGroupsResponse } from '#engine/protocol/generated/list-groups-response.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { OffsetDeleteResponse } from '#engine/protocol/generated/offset-delete-response.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';
import {
  call,
  commitOf,
  frame,
  groupIn,
  joinRequest,
  offsets,
  ownerOf,
  partitions,
  reloadPartition,
  responseOf,
  shards,
  topic,
} from './sharded-groups.ts';

/** Each invalid byte decodes to the three-byte U+FFFD, so this many overflow a record's string. */
const brokenBytes = 12_000;
const noBytes = new Uint8Array(0);
const placeholder = 'A'.repeat(brokenBytes);
const broken = '\ufffd'.repeat(brokenBytes);
const partition = partitionOfGroup(broken, partitions);
/** Another group in the same partition. */
const neighbour = groupIn(partition);

function withBrokenText(bytes: Uint8Array): Uint8Array {
  const text = Buffer.from(bytes);
  const at = text.indexOf(placeholder);
  return at === -1 ? text : text.fill(0xff, at, at + brokenBytes);
}

test('a group id that does not fit into a record is refused on every shard, and other groups are served', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, broken);
  for (const shard of [owner, (owner + 1) % shards]) {
    const client = group.connect(shard);
    const commit = commitOf(placeholder, [1], '');
    const refused = await call<OffsetCommitResponse>(group, client, apiKey.OffsetCommit, 8, commit, withBrokenText);
    assert.equal(refused.topics[0]!.partitions[0]!.errorCode, errorCode.INVALID_GROUP_ID);
    const join = joinRequest(placeholder);
    const alone = await call<JoinGroupResponse>(group, client, apiKey.JoinGroup, 3, join, withBrokenText);
    assert.equal(alone.errorCode, errorCode.INVALID_GROUP_ID);
    const taken = await call<OffsetCommitResponse>(group, client, apiKey.OffsetCommit, 8, commitOf(neighbour, [1], ''));
    assert.equal(taken.topics[0]!.partitions[0]!.errorCode, 0);
  }
});

test('JoinGroup is rejected if one of its strings is too long for a group record', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const client = group.connect(0);
  const wanted = joinRequest('g') as { protocols: object[] };
  const odd = [
    { ...wanted, protocolType: placeholder },
    { ...wanted, groupInstanceId: placeholder },
    { ...wanted, protocols: [...wanted.protocols, { name: placeholder, metadata: new Uint8Array(0) }] },
  ];
  for (const request of odd) {
    const { errorCode: code } = await call<JoinGroupResponse>(
      group,
      client,
      apiKey.JoinGroup,
      5,
      request,
      withBrokenText,
    );
    assert.equal(code, errorCode.INVALID_REQUEST);
  }
  // The member ID includes the client ID, so the longest client ID makes it too long.
  const longest = await frame(apiKey.JoinGroup, 4, wanted, 'x'.repeat(32_767));
  client.send(longest);
  await group.settle();
  const unnamed = await responseOf<JoinGroupResponse>(client, apiKey.JoinGroup, 4);
  assert.equal(unnamed?.errorCode, errorCode.INVALID_REQUEST);
  assert.deepEqual((await call<ListGroupsResponse>(group, client, apiKey.ListGroups, 4, {})).groups, []);
});

test('stored records with invalid UTF-8 are skipped, and all other groups are listed', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, broken);
  const client = group.connect(owner);
  const { topics } = group.metadata;
  await call<OffsetCommitResponse>(group, client, apiKey.OffsetCommit, 8, commitOf(neighbour, [1], ''));
  const value = { offset: 7n, leaderEpoch: -1, commitTimestampMs: 1, expireTimestampMs: -1, topicId: topic.id };
  const member = { memberId: placeholder, clientId: '', clientHost: '', subscription: noBytes, assignment: noBytes };
  const state = { protocolType: 'other', generation: 1, protocol: 'p', leader: null, currentStateTimestamp: 1n };
  const records: GroupRecord[] = [
    { kind: 'offset', groupId: placeholder, topic: 't', partition: 1, value: { ...value, metadata: '' } },
    { kind: 'offset', groupId: neighbour, topic: 't', partition: 2, value: { ...value, metadata: placeholder } },
    { kind: 'group', groupId: placeholder, value: { ...state, members: [] } },
    { kind: 'group', groupId: neighbour, value: { ...state, members: [member] } },
  ];
  const batch = new BatchBuilder();
  for (const record of records) {
    const encoded = encodeGroupRecord(record);
    batch.append(group.clock.wallMs(), withBrokenText(encoded.key), withBrokenText(encoded.value!));
  }
  const topicData = [{ name: offsets.name, partitionData: [{ index: partition, records: batch.build(checksum) }] }];
  await call<ProduceResponse>(group, client, apiKey.Produce, 9, { acks: -1, timeoutMs: 1000, topicData });
  await reloadPartition(group, owner, topics.partitionRow(topics.findByNameString(offsets.name), partition));
  const listed = await call<ListGroupsResponse>(group, client, apiKey.ListGroups, 4, {});
  assert.deepEqual(
    listed.groups.map(({ groupId, groupState }) => [groupId, groupState]),
    [[neighbour, 'Empty']],
  );
  const asked = { groups: [{ groupId: neighbour, topics: null }] };
  const fetched = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, asked);
  assert.equal(fetched.groups[0]!.topics[0]!.partitions.length, 1);
});

test('duplicate groups in OffsetFetch are answered up to a size limit, without affecting other groups', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const often = 1000;
  const indexes = Array.from({ length: 100 }, (_, index) => index);
  const metadata = 'x'.repeat(4000);
  for (const id of ['g', neighbour]) {
    await call(group, group.connect(owner), apiKey.OffsetCommit, 8, commitOf(id, indexes, metadata));
  }
  for (const shard of [owner, (owner + 1) % shards]) {
    const fetch = (groups: readonly object[]): Promise<OffsetFetchResponse> =>
      call<OffsetFetchResponse>(group, group.connect(shard), apiKey.OffsetFetch, 8, { groups });
    const all = { groupId: 'g', topics: null };
    const repeated = await fetch([...Array.from({ length: often }, () => all), { groupId: neighbour, topics: null }]);
    const told = repeated.groups.filter((one) => one.topics[0]?.partitions.length === 100);
    assert.equal(repeated.groups.length, often + 1);
    assert.equal(told.at(-1)?.groupId, neighbour);
    // Each of the two groups has half of the limit for repeated data.
    assert.equal(told.length, 2 + Math.floor(messageLimits.repeatedBytes / 2 / (100 * 4001)));
    assert.equal(repeated.groups.at(-2)!.errorCode, errorCode.INVALID_REQUEST);
    const partitionIndexes = Array.from({ length: 5 * often }, () => 1);
    const [one] = (await fetch([{ groupId: 'g', topics: [{ name: 't', partitionIndexes }] }])).groups;
    assert.deepEqual([one!.errorCode, one!.topics.length], [errorCode.INVALID_REQUEST, 0]);
  }
});

test('offsets can be committed and deleted for a group with a very long ID, in bounded batches', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const id = 'i'.repeat(32_000);
  const owner = ownerOf(group, id);
  const client = group.connect(owner);
  const { replicas } = group.shards[owner]!;
  const append = mock.method(replicas, 'append');
  const commit = async (indexes: readonly number[]): Promise<number> => {
    const request = commitOf(id, indexes, '');
    const response = await call<OffsetCommitResponse>(group, client, apiKey.OffsetCommit, 8, request);
    return response.topics[0]!.partitions[0]!.errorCode;
  };
  const indexes = Array.from({ length: 90 }, (_, index) => index);
  for (let from = 0; from < 90; from += 30) assert.equal(await commit(indexes.slice(from, from + 30)), 0);
  const again = Array.from({ length: 3000 }, () => 1);
  assert.equal(await commit(again), errorCode.UNKNOWN_SERVER_ERROR);
  const topics = [{ name: 't', partitions: again.map((partitionIndex) => ({ partitionIndex })) }];
  const some = await call<OffsetDeleteResponse>(group, client, apiKey.OffsetDelete, 0, { groupId: id, topics });
  assert.deepEqual([some.errorCode, some.topics[0]?.partitions.length], [0, again.length]);
  const gone = await call<DeleteGroupsResponse>(group, client, apiKey.DeleteGroups, 2, { groupsNames: [id] });
  assert.equal(gone.results[0]!.errorCode, 0);
  // Each offset was written once and deleted once; the group itself was written, too.
  const lengths = append.mock.calls.map(({ arguments: [, , { length }] }) => length);
  const written = lengths.reduce((sum, length) => sum + length, 0);
  assert.ok(written < (2 * indexes.length + 2) * 33_000, `${written} bytes were written`);
});

test('after a failure, an offsets partition is reloaded and its shard keeps running', async () => {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const { replicas } = group.shards[owner]!;
  const commit = async (shard: number, metadata: string): Promise<number> => {
    const request = commitOf('g', [1], metadata);
    const response = await call<OffsetCommitResponse>(group, group.connect(shard), apiKey.OffsetCommit, 8, request);
    return response.topics[0]!.partitions[0]!.errorCode;
  };
  for (const shard of [owner, (owner + 1) % shards]) {
    assert.equal(await commit(shard, `by ${shard}`), 0);
    const append = mock.method(replicas, 'append', () => assert.fail('for the test'));
    assert.equal(await commit(shard, 'never'), errorCode.NOT_COORDINATOR);
    append.mock.restore();
    assert.equal(await commit(shard, 'early'), errorCode.COORDINATOR_LOAD_IN_PROGRESS);
    for (let slice = 0; slice < 20; slice++) {
      group.clock.advance(1);
      await group.settle();
    }
    const asked = { groups: [{ groupId: 'g', topics: null }] };
    const fetched = await call<OffsetFetchResponse>(group, group.connect(shard), apiKey.OffsetFetch, 8, asked);
    assert.equal(fetched.groups[0]!.topics[0]!.partitions[0]!.metadata, `by ${shard}`);
  }
});
