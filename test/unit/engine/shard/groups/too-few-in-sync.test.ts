/** Groups whose coordinator has lost its other replicas, so the high watermark stays below the log end offset. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { topicMachineLimits } from '#engine/base/coordinator-limits.ts';
import { encodeGroupRecord } from '#engine/groups/group-records.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { HeartbeatResponse } from '#engine/protocol/generated/heartbeat-response.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { checksum } from '#native/checksum.ts';
import { shardDelta } from '../../../../support/nodes/configure-shard.ts';
import { firstDirectory, partitionState } from '../../../../support/worlds/partition-state.ts';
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
  responseOf,
  topic,
} from './sharded-groups.ts';

const replicas = [1, 2];
const replicated = { ...offsets, replicas, configs: new Map([['min.insync.replicas', '2']]) };
const partition = partitionOfGroup('g', partitions);
/** Another group that maps to the same partition. */
const other = groupIn(partition);

class Replicated {
  readonly group = new ShardGroup(1, [replicated, topic]);
  readonly row: number;
  private epoch = 0;

  constructor() {
    const { topics } = this.group.metadata;
    this.row = topics.partitionRow(topics.findByNameString(offsets.name), partition);
    assert.equal(ownerOf(this.group, 'g'), 0);
  }

  get partition(): Partition {
    const { metadata, shards } = this.group;
    const found = shards[0]!.replicas.find(this.row, metadata.partitions.topicGeneration(this.row));
    assert.ok(typeof found !== 'number');
    return found;
  }

  /** Lets the other replica catch up. */
  async copied(): Promise<void> {
    const { replication, log, host } = this.partition;
    const report = { endOffset: log.logEndOffset, flushedOffset: log.logEndOffset, logStartOffset: 0, brokerEpoch: -1 };
    replication.followerFetched(2, report, host.clock.monotonicMs());
    await this.group.settle();
  }

  /** Re-elects this node with the given ISR. */
  async elect(isr: readonly number[]): Promise<void> {
    const { metadata, shards } = this.group;
    this.epoch += 2;
    const epochs = { leaderEpoch: this.epoch, partitionEpoch: this.epoch };
    const state = { ...epochs, replicas, isr, directories: replicas.map(() => firstDirectory) };
    metadata.updatePartition(this.row, partitionState({ ...state, leader: 2 }), this.epoch);
    shards[0]!.apply(shardDelta({ follow: [this.row] }));
    await this.group.settle();
    metadata.updatePartition(this.row, partitionState(state), this.epoch);
    shards[0]!.apply(shardDelta({ lead: [this.row] }));
    await this.pass(2000);
  }

  /** Lets the other replica catch up and rejoin the ISR. */
  async rejoined(): Promise<void> {
    const { metadata, shards } = this.group;
    const epochs = { leaderEpoch: this.epoch, partitionEpoch: this.epoch + 1 };
    const state = { ...epochs, replicas, isr: replicas, directories: replicas.map(() => firstDirectory) };
    metadata.updatePartition(this.row, partitionState(state), this.epoch + 1);
    shards[0]!.apply(shardDelta({ altered: [this.row] }));
    await this.copied();
  }

  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += 10) {
      this.group.clock.advance(10);
      await this.group.settle();
    }
  }

  /** Fetches the other group's last committed offset, or returns the error. */
  async told(): Promise<string | number | null> {
    const request = { groups: [{ groupId: other, topics: null }] };
    const client = this.group.connect(0);
    const { groups } = await call<OffsetFetchResponse>(this.group, client, apiKey.OffsetFetch, 8, request);
    return groups[0]!.errorCode || groups[0]!.topics[0]!.partitions[0]!.metadata;
  }
}

test('under min ISR, heartbeats and fetches of committed offsets succeed, but new offset commits fail', async () => {
  const replicated = new Replicated();
  const { group } = replicated;
  const send = async (key: number, version: number, message: object) => {
    const client = group.connect(0);
    client.send(await frame(key, version, message));
    await group.settle();
    return client;
  };
  await send(apiKey.OffsetCommit, 8, commitOf(other, [1], 'before'));
  await replicated.copied();
  await send(apiKey.OffsetCommit, 8, commitOf(other, [1], 'after'));
  const joins = await send(apiKey.JoinGroup, 3, joinRequest('g'));
  await replicated.pass(3000);
  const joined = (await responseOf<JoinGroupResponse>(joins, apiKey.JoinGroup, 3))!;
  const member = { groupId: 'g', generationId: joined.generationId, memberId: joined.memberId };
  await send(apiKey.SyncGroup, 2, { ...member, assignments: [] });

  await replicated.elect([1]);
  assert.equal(await replicated.told(), 'before');
  const beat = await call<HeartbeatResponse>(group, group.connect(0), apiKey.Heartbeat, 3, member);
  assert.equal(beat.errorCode, 0);
  const commit = { ...commitOf(other, [1], 'refused') };
  const refused = await call<OffsetCommitResponse>(group, group.connect(0), apiKey.OffsetCommit, 8, commit);
  assert.equal(refused.topics[0]!.partitions[0]!.errorCode, errorCode.COORDINATOR_NOT_AVAILABLE);
  const stable = { groups: [{ groupId: other, topics: null }], requireStable: true };
  const waits = await send(apiKey.OffsetFetch, 8, stable);
  assert.equal(await responseOf(waits, apiKey.OffsetFetch, 8), undefined);

  await replicated.rejoined();
  const { groups } = (await responseOf<OffsetFetchResponse>(waits, apiKey.OffsetFetch, 8))!;
  assert.equal(groups[0]!.topics[0]!.partitions[0]!.metadata, 'after');
  assert.equal(await replicated.told(), 'after');
});

test('loading waits if the uncommitted tail is too large to keep in memory', async () => {
  const replicated = new Replicated();
  const { group } = replicated;
  const perBatch = 5000;
  // One read may go beyond the limit.
  const last = 2 * topicMachineLimits.uncommittedRecords;
  for (let from = 0; from <= last; from += perBatch) {
    const batch = new BatchBuilder();
    const value = { offset: 1n, leaderEpoch: -1, commitTimestampMs: 1, expireTimestampMs: -1, topicId: topic.id };
    const metadata = `${from}`;
    const record = { kind: 'offset', groupId: other, topic: 't', partition: 1, value: { ...value, metadata } } as const;
    const encoded = encodeGroupRecord(record);
    for (let index = 0; index < perBatch; index++) batch.append(group.clock.wallMs(), encoded.key, encoded.value);
    const topicData = [{ name: offsets.name, partitionData: [{ index: partition, records: batch.build(checksum) }] }];
    const client = group.connect(0);
    const request = { acks: 1, timeoutMs: 1000, topicData };
    const response = await call<ProduceResponse>(group, client, apiKey.Produce, 9, request);
    assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, 0);
  }
  await replicated.elect([1]);
  assert.equal(await replicated.told(), errorCode.COORDINATOR_LOAD_IN_PROGRESS);
  await replicated.rejoined();
  await replicated.pass(100);
  assert.equal(await replicated.told(), `${last}`);
});
