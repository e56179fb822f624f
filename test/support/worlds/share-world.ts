/** Complete in-memory shards with a queue topic, a share coordinator and a group, on a manual clock. */
import assert from 'node:assert/strict';
import { SharedMetadata } from '#engine/metadata/columns/shared-metadata.ts';
import { configResourceType } from '#engine/metadata/config/codes.ts';
import type { ShardDelta } from '#engine/metadata/delta.ts';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { apiKey, apiRow } from '#engine/protocol/api-table.ts';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import type { ShareAcknowledgeResponse } from '#engine/protocol/generated/share-acknowledge-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import type { ShareProgress } from '#engine/protocol/share-progress.ts';
import { type StateSummary, shareStateTopic } from '#engine/protocol/share-state.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { fetchMessage, produceMessage, versions } from '../clients/messages.ts';
import { type Call, ShareMember } from '../clients/share-member.ts';
import { requestFrame } from '../clients/test-connection.ts';
import { testBatch } from './log-fixture.ts';
import { firstDirectory, partitionState } from './partition-state.ts';
import { type FakeClient, ShardGroup } from './shard-group.ts';

type Configs = Readonly<Record<string, string>>;

export const queue = { name: 'jobs', id: 'AAAAAAAAAAAAAAAAAAAAAQ' };
export const groupId = 'workers';
const stateTopic = { name: shareStateTopic, id: 'AAAAAAAAAAAAAAAAAAAAAg', partitions: 1 };
const unchanged: ShardDelta = {
  imageOffset: 1,
  imageEpoch: 1,
  full: false,
  lead: [],
  altered: [],
  follow: [],
  remove: [],
  removedTopics: [],
  hasNewTopics: false,
  topicConfigs: [],
  brokerConfigs: null,
  resourceConfigs: [],
  credentials: [],
  acls: null,
  quotas: null,
  cluster: null,
};

const codecs = new Map(
  await Promise.all(
    [apiKey.Produce, apiKey.Fetch, apiKey.DeleteRecords, apiKey.ShareFetch, apiKey.ShareAcknowledge].map(
      async (key) => {
        const row = apiRow(key)!;
        return [key as number, { request: await row.loadRequest(), response: await row.loadResponse() }] as const;
      },
    ),
  ),
);

export class ShareWorld {
  readonly group: ShardGroup;
  readonly call: Call;
  private readonly partitions: number[];
  private readonly columns: SharedMetadata;
  private readonly waiting = new Map<FakeClient, (frame: Uint8Array) => void>();
  private newCalls = 0;
  private stateEpoch = 0;
  private topicCount = 0;

  private constructor(shards: number, partitions: number, topicConfigs: Configs) {
    this.group = new ShardGroup(shards, [
      { ...queue, partitions, configs: new Map(Object.entries(topicConfigs)) },
      stateTopic,
    ]);
    this.columns = new SharedMetadata(this.group.metadata.describe());
    this.partitions = Array.from({ length: partitions }, (_, index) => index);
    this.call = this.callOver(this.group.connect(0));
  }

  /** The group begins at offset 0, unless `startOffset` says otherwise. */
  static async start({
    shards = 1,
    partitions = 1,
    configs = {} as Configs,
    topicConfigs = {} as Configs,
    startOffset = 0,
    shareVersion = 2,
  } = {}): Promise<ShareWorld> {
    const world = new ShareWorld(shards, partitions, topicConfigs);
    const cluster = {
      clusterId: 'test',
      brokers: [],
      features: [{ name: 'share.version', level: shareVersion }],
      featuresEpoch: 1,
    };
    for (const shard of world.group.shards) shard.recover();
    await world.apply({ cluster });
    await world.lead(shareStateTopic, 1, 0);
    await world.configure(configs);
    await world.reset(startOffset);
    return world;
  }

  /** Sets all configs of the group. */
  configure(configs: Configs): Promise<void> {
    const changed = { type: configResourceType.group, name: groupId, values: Object.entries(configs) };
    return this.apply({ resourceConfigs: [changed] });
  }

  /** Sets the group's offsets, as an administrator does. */
  async reset(startOffset: number, stateEpoch = this.stateEpoch + 1): Promise<void> {
    const { client } = this.group.shards[0]!.shareState;
    this.stateEpoch = stateEpoch;
    for (const partition of this.partitions) {
      const key = { groupId, topicId: queue.id, partition };
      const { errorCode } = await this.until<{ errorCode: number }>((done) => {
        client.initialize(key, this.stateEpoch, startOffset, done);
      });
      assert.equal(errorCode, 0);
    }
  }

  /** Deletes the group's state in partition 0. */
  async deleteState(): Promise<void> {
    const { client } = this.group.shards[0]!.shareState;
    const key = { groupId, topicId: queue.id, partition: 0 };
    assert.equal((await this.until<{ errorCode: number }>((done) => client.delete(key, done))).errorCode, 0);
  }

  stored(): Promise<StateSummary> {
    const { client } = this.group.shards[0]!.shareState;
    return this.until((done) => client.summary({ groupId, topicId: queue.id, partition: 0 }, done));
  }

  /** Sets the leader of a topic's partition 0. The local node has ID 1. */
  lead(topic: string, leader: number, leaderEpoch: number): Promise<void> {
    const { topics } = this.columns;
    const row = topics.partitionRow(topics.findByNameString(topic), 0);
    const replicas = leader === 1 ? [1] : [1, leader];
    const directories = replicas.map(() => firstDirectory);
    const state = partitionState({ leader, leaderEpoch, replicas, isr: replicas, directories });
    this.group.metadata.updatePartition(row, state, 1);
    for (const shard of this.group.shards) {
      if (shard.replicas.table.owns(row)) shard.apply({ ...unchanged, [leader === 1 ? 'lead' : 'follow']: [row] });
    }
    return this.group.settle();
  }

  createTopic(name: string, configs: Configs, partitions = 1): void {
    const id = `AAAAAAAAAAAAAAAAAAAB${this.topicCount++}A`;
    const config = encodeTopicConfig(new Map(Object.entries(configs)));
    const state = partitionState({ leader: 1, replicas: [1], isr: [1], directories: [firstDirectory] });
    this.group.metadata.createTopic({ name, id, isInternal: false, config }, new Array(partitions).fill(state));
  }

  /** Sets all configs of a topic. */
  configureTopic(name: string, configs: Configs): Promise<void> {
    const row = this.columns.topics.findByNameString(name);
    this.group.metadata.setConfig(row, encodeTopicConfig(new Map(Object.entries(configs))), 1);
    return this.apply({ topicConfigs: [row] });
  }

  /** Partition 0 of the queue, in a world with one shard. */
  partition(): Partition {
    const { topics } = this.columns;
    const topicRow = topics.findByNameString(queue.name);
    const found = this.group.shards[0]!.replicas.find(topics.partitionRow(topicRow, 0), topics.generationOf(topicRow));
    assert.ok(typeof found !== 'number');
    return found;
  }

  member(memberId: string, shard = 0): ShareMember & { readonly client: FakeClient } {
    const client = this.group.connect(shard);
    return Object.assign(new ShareMember(this.callOver(client), groupId, memberId, queue.id, this.partitions), {
      client,
    });
  }

  /** Produces the given batch, or a batch with the given number of small records. */
  async produce(batch: number | Uint8Array, partition = 0): Promise<void> {
    const timestampMs = this.group.clock.wallMs();
    const records = typeof batch === 'number' ? testBatch({ count: batch, timestampMs }) : batch;
    const message = produceMessage([{ topic: queue.name, partition, records }]);
    const { responses } = await this.call<ProduceResponse>(apiKey.Produce, versions.produce, message);
    assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0);
  }

  /** The batches of a partition. */
  async read(topic: string, partition = 0): Promise<Uint8Array> {
    const message = fetchMessage(topic, new Map([[partition, 0]]), { maxWaitMs: 0, partitionMaxBytes: 1 << 22 });
    const { responses } = await this.call<FetchResponse>(apiKey.Fetch, versions.fetch, message);
    return responses[0]!.partitions[0]!.records!;
  }

  async progress(): Promise<ShareProgress | null> {
    const topics = [{ topicId: queue.id, partitions: [{ partitionIndex: 0 }] }];
    const request = { groupId, memberId: '', topics, describeProgress: true };
    const { responses } = await this.call<ShareAcknowledgeResponse>(apiKey.ShareAcknowledge, 2, request);
    return responses[0]!.partitions[0]!.progress ?? null;
  }

  /** Advances the clock, and collects the resulting responses. */
  async pass(ms: number): Promise<void> {
    await this.group.settle();
    this.group.clock.advance(ms);
    for (const shard of this.group.shards) shard.shares.tick();
    await this.group.settle();
    this.takeResponses();
  }

  apply(changes: Partial<ShardDelta>): Promise<void> {
    for (const shard of this.group.shards) shard.apply({ ...unchanged, ...changes });
    return this.group.settle();
  }

  private async until<Result>(ask: (done: (result: Result) => void) => void): Promise<Result> {
    const results: Result[] = [];
    ask((result) => results.push(result));
    for (await this.group.settle(); results.length === 0; ) await this.pass(10);
    return results[0]!;
  }

  private callOver(client: FakeClient): Call {
    return <Response>(key: number, version: number, message: object) => {
      const { request, response } = codecs.get(key)!;
      const writer = new Writer();
      request.encode(writer, message, version);
      client.send(requestFrame(key, version, 1, writer.toBytes()));
      const responded = new Promise<Uint8Array>((resolve) => this.waiting.set(client, resolve));
      void this.turn();
      const headerBytes = apiRow(key)!.responseHeaderVersion(version) === 0 ? 4 : 5;
      return responded.then((frame) => response.decode(new Reader(frame.subarray(headerBytes)), version) as Response);
    };
  }

  /** Runs turns until the shards are idle, without advancing the clock. */
  private async turn(): Promise<void> {
    if (this.newCalls++ > 0) return;
    do {
      this.newCalls = 1;
      await this.group.settle();
    } while (this.group.clock.fireDue() || this.newCalls > 1);
    this.newCalls = 0;
    this.takeResponses();
  }

  private takeResponses(): void {
    for (const [client, onResponse] of this.waiting) {
      const [frame] = client.respondsTo();
      if (frame === undefined) continue;
      this.waiting.delete(client);
      onResponse(frame);
    }
  }
}
