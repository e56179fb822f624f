/** The states in which a long life can leave a partition, and what clients see of each. */
import assert from 'node:assert/strict';
import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { commitOffsets, groupOffsets } from '#client/groups.ts';
import type { OffsetSpec } from '#client/list-offsets.ts';
import { readStored } from '#client/read-stored.ts';
import { withRetries } from '#client/with-retries.ts';
import { createTopic } from '../../support/clients/calls.ts';
import { type Identity, RawProducer } from '../../support/clients/raw-producer.ts';
import { tieredAtOnce } from '../../support/nodes/tiered-topic.ts';
import { until } from '../../support/nodes/until.ts';

interface PartitionState {
  readonly configs?: Readonly<Record<string, string>>;
  readonly startOffset: number;
  /** The last stable offset, which the partition's group has committed. */
  readonly stableOffset: number;
  /** The offsets of the records that can be read. */
  readonly records: readonly number[];
  /** An open transaction has one more record. */
  readonly isOpen?: boolean;
  reach(partition: AgedPartition): Promise<unknown>;
}

const written = { startOffset: 0, stableOffset: 4, records: [0, 1, 2, 3] };
const emptied = { startOffset: 4, stableOffset: 4, records: [] };
const shortened = { startOffset: 2, stableOffset: 4, records: [2, 3] };

export const partitionStates: Readonly<Record<string, PartitionState>> = {
  'never-written': { startOffset: 0, stableOffset: 0, records: [], reach: async () => {} },
  asleep: { ...written, reach: (partition) => partition.write(4) },
  deleted: { ...emptied, reach: (partition) => partition.write(4).then(() => partition.deleteBefore(4)) },
  'inside-a-batch': { ...shortened, reach: (partition) => partition.write(4).then(() => partition.deleteBefore(2)) },
  expired: {
    ...emptied,
    configs: { 'retention.ms': '1' },
    async reach(partition) {
      await partition.write(4);
      await until(async () => (await partition.offset('earliest')) === 4);
      await partition.set({ 'retention.ms': '-1' });
    },
  },
  compacted: {
    startOffset: 0,
    stableOffset: 2,
    records: [],
    configs: { 'min.cleanable.dirty.ratio': '0', 'internal.segment.bytes': '100' },
    async reach(partition) {
      // The active segment is never compacted, so it gets an abort marker instead of a record.
      await partition.writeInTransaction();
      await partition.endTransaction(false);
      await partition.set({ 'cleanup.policy': 'compact' });
      await until(
        async () => (await partition.offset({ timestampMs: 0 })) !== 0,
        'a search by time no longer finds the record',
      );
    },
  },
  'only-in-the-tier': {
    ...shortened,
    configs: tieredAtOnce,
    async reach(partition) {
      await partition.write(4);
      await until(async () => (await partition.offset('earliest-local')) === 4);
      await partition.deleteBefore(2);
    },
  },
  'open-transaction': {
    ...written,
    isOpen: true,
    async reach(partition) {
      await partition.write(4);
      await partition.writeInTransaction();
    },
  },
};

/** The only partition of a topic. Its group and its transactional ID have the topic's name. */
export class AgedPartition {
  readonly topic: string;
  readonly place: { readonly topic: string; readonly partition: 0 };
  readonly state: PartitionState;
  private readonly transactional: RawProducer;
  private readonly client: Client;
  /** Undefined in a mirrored or restored copy, whose open transaction was aborted. */
  private identity: Identity | undefined;

  /** One partition in each state. */
  static all(client: Client, prefix: string): AgedPartition[] {
    return Object.entries(partitionStates).map(
      ([name, state]) => new AgedPartition(client, `${prefix}.${name}`, state),
    );
  }

  private constructor(client: Client, topic: string, state: PartitionState) {
    this.client = client;
    this.topic = topic;
    this.place = { topic, partition: 0 };
    this.state = state;
    this.transactional = new RawProducer(client, topic, topic);
  }

  async create(port: number, replicas: readonly number[]): Promise<void> {
    const { client, topic, state, place } = this;
    await createTopic(port, topic, 1, { replicas: [replicas], configs: state.configs ?? {} });
    await state.reach(this);
    await withRetries(() =>
      commitOffsets(client, topic, [{ ...place, offset: state.stableOffset, leaderEpoch: -1, metadata: '' }]),
    );
  }

  /** Checks the offsets and records, and that the group gets exactly the records that are new to it. */
  async assertContinues(): Promise<void> {
    const { startOffset, stableOffset, records, isOpen = false } = this.state;
    const isStillOpen = isOpen && this.identity !== undefined;
    assert.equal(await this.offset('earliest'), startOffset, 'the log start offset');
    if (isStillOpen) {
      await until(async () => (await this.offset('latest')) > stableOffset, 'the open transaction has its record');
      assert.equal(await this.offset('latest', 'read_committed'), stableOffset, 'the last stable offset');
      await this.endTransaction(true);
    }
    const endOffset = stableOffset + (isOpen ? 2 : 0);
    if (isOpen) await until(async () => (await this.offset('latest', 'read_committed')) === endOffset, 'the marker');
    await this.write(1);
    const unread = isStillOpen ? [stableOffset, endOffset] : [endOffset];
    assert.deepEqual(await this.read(), [...records, ...unread]);
    assert.equal(await this.committed(), stableOffset, 'the committed offset');
    assert.deepEqual(await this.read(stableOffset), unread);
  }

  async write(count: number): Promise<void> {
    await using producer = this.client.producer();
    await Promise.all(
      Array.from({ length: count }, () => producer.send({ ...this.place, key: 'key', value: 'value' })),
    );
  }

  read(fromOffset = 0): Promise<number[]> {
    return Array.fromAsync(readStored(this.client, this.place, fromOffset), ({ offset }) => offset);
  }

  async offset(at: OffsetSpec, isolation?: 'read_committed'): Promise<number> {
    return (await this.client.admin.offsets([{ ...this.place, at }], isolation))[0].offset;
  }

  async committed(): Promise<number | undefined> {
    return (await withRetries(() => groupOffsets(this.client, this.topic)))[0]?.offset;
  }

  async deleteBefore(offset: number): Promise<void> {
    await this.client.admin.deleteRecords([{ ...this.place, offset }]);
  }

  set(configs: Readonly<Record<string, string>>): Promise<void> {
    const resource = { type: resourceType.topic, name: this.topic };
    return alterConfigs(this.client, resource, { set: new Map(Object.entries(configs)) });
  }

  async writeInTransaction(): Promise<void> {
    const identity = await this.transactional.init({}, 900_000);
    this.identity = identity;
    await until(async () => (await this.transactional.add(identity, [0]))[0] === 0, 'the coordinator knows the topic');
    assert.equal(await this.transactional.write(identity, 0, 0, 11), 0);
  }

  async endTransaction(commits: boolean): Promise<void> {
    assert.equal((await this.transactional.end(this.identity!, commits, 4)).errorCode, 0);
  }
}
