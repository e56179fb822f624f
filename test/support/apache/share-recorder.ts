/** Sends share group requests to one broker, and captures its responses and log records in a comparable form. */
import assert from 'node:assert/strict';
import { metadataHash } from '#engine/groups/consumer/metadata-hash.ts';
import { decodeGroupRecord, encodeGroupRecord, isKindRecord } from '#engine/groups/group-records.ts';
import type { ShareRecord } from '#engine/groups/share/records.ts';
import { apiKey, apiRow } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import type { ReadShareGroupStateSummaryResponse } from '#engine/protocol/generated/read-share-group-state-summary-response.js';
import type { ShareGroupDescribeResponse } from '#engine/protocol/generated/share-group-describe-response.js';
import { shareStateTopic } from '#engine/protocol/share-state.ts';
import { decodeStateRecord, encodeStateRecord } from '#engine/share/coordinator/records.ts';
import { NodeClient } from '../clients/calls.ts';
import { informed } from '../clients/quorum-calls.ts';
import { readKeyed } from '../clients/read-partition.ts';
import { eventually, until } from '../nodes/until.ts';

const offsetsTopic = '__consumer_offsets';
export const unknownTopicId = 'AAAAAAAAAAAAAAAAAAAAYw';

export class ShareRecorder {
  readonly notes: (readonly [string, unknown])[] = [];
  readonly groupId: string;
  readonly client: NodeClient;
  /** Different assignors may give equivalent assignments to different members. */
  hidesAssignments = false;
  /** The topics that exist, by name. */
  readonly topics = new Map<string, { topicId: string; partitions: number }>();
  private readonly port: number;
  private readonly names = new Map<string, string>();
  private readonly next = new Map<string, number>();
  private lastPartitions: Extract<ShareRecord, { part: 'partitions' }>['value'] = null;

  private constructor(client: NodeClient, port: number, groupId: string) {
    this.client = client;
    this.port = port;
    this.groupId = groupId;
  }

  /**
   * Both internal topics have one partition. The group has no assignment interval, so results do not depend on timing.
   */
  static async start(port: number, groupId: string, t: { after(run: () => void): void }): Promise<ShareRecorder> {
    const witness = new ShareRecorder(await NodeClient.connect(port, t), port, groupId);
    await awaitCoordinators(witness.client);
    const configs = [{ name: 'share.assignment.interval.ms', configOperation: 0, value: '0' }];
    await witness.call('IncrementalAlterConfigs', {
      resources: [{ resourceType: 32, resourceName: groupId, configs }],
    });
    for (const topic of [offsetsTopic, shareStateTopic])
      witness.next.set(topic, await witness.client.offset(topic, 0, -1));
    await informed([port]);
    return witness;
  }

  call<Response>(
    api: keyof typeof apiKey,
    request: object,
    version = apiRow(apiKey[api])!.maxVersion,
  ): Promise<Response> {
    return this.client.wire.call<Response>(apiKey[api], version, request);
  }

  /** Captures the response and the log records that the request produces. */
  async ask<Response>(api: keyof typeof apiKey, request: object, version?: number): Promise<Response> {
    const label = `${api} ${JSON.stringify(this.normalize(request))}`;
    const response = await this.call<Response>(api, request, version).catch((cause: unknown) => {
      throw new Error(`no response to ${label}`, { cause });
    });
    this.notes.push([label, this.normalize(response)]);
    await this.noteRecords(label);
    return response;
  }

  /** Creates or expands a topic, or deletes it if `partitions` is 0. */
  async setTopic(name: string, partitions: number): Promise<void> {
    const known = this.topics.get(name);
    if (partitions === 0) await this.client.deleteTopics([name]);
    else if (known === undefined) await this.client.createTopic(name, partitions);
    else
      await this.call('CreatePartitions', {
        topics: [{ name, count: partitions, assignments: null }],
        timeoutMs: 60_000,
      });
    // Apache Kafka's coordinators get each image after the rest of the broker, but before the next image arrives.
    const configs = [
      { name: 'consumer.heartbeat.interval.ms', configOperation: 0, value: `${6000 + this.notes.length}` },
    ];
    await informed([this.port]);
    await this.call('IncrementalAlterConfigs', {
      resources: [{ resourceType: 32, resourceName: this.groupId, configs }],
    });
    await informed([this.port]);
    if (partitions === 0) this.topics.delete(name);
    else {
      const { topicId } = (await this.client.metadata(name)).topics[0];
      this.topics.set(name, { topicId, partitions });
      this.names.set(topicId, `id of ${name}`);
      for (let partition = 0; partition < partitions; partition++) {
        await until(async () => (await this.client.fetchError(name, partition)) === 0);
      }
    }
    await this.noteRecords(`${name} has ${partitions} partitions`);
  }

  /** Waits until the group has no operations in progress. */
  private async noteRecords(label: string): Promise<void> {
    const ofGroup: unknown[] = [];
    await until(async () => {
      for (const record of await this.newRecords(offsetsTopic, decodeGroupRecord, encodeGroupRecord)) {
        if (record.groupId !== this.groupId) continue;
        ofGroup.push(...(isKindRecord(record) ? this.normalizeRecord(record as ShareRecord) : [record.kind]));
      }
      const { initializing, initialized } = this.lastPartitions ?? {};
      const isCurrent = [...(initialized?.values() ?? [])].every(({ topicName }) => this.topics.has(topicName));
      return isCurrent && (initializing?.size ?? 0) === 0;
    }, `after ${label}, the group has nothing under way`);
    const states = await this.newRecords(shareStateTopic, decodeStateRecord, encodeStateRecord);
    // Ignore periodic snapshots, which only repeat the state.
    const ofState = states.filter(({ key, kind, value }) => {
      return key.groupId === this.groupId && (kind === 'update' || value?.createTimestamp === value?.writeTimestamp);
    });
    this.notes.push([`records after ${label}`, [...inCanonicalOrder(ofGroup), this.normalize(ofState)]]);
  }

  /** Also checks that our codecs re-encode each record to the bytes in the log. */
  private async newRecords<Rec>(
    topic: string,
    decode: (key: Uint8Array, value: Uint8Array | null) => Rec | null,
    encode: (record: Rec) => { key: Uint8Array; value: Uint8Array | null },
  ): Promise<Rec[]> {
    const read = await readKeyed(this.client.wire, topic, 0, this.next.get(topic), 'hex');
    return read.flatMap(({ offset, key, value }) => {
      this.next.set(topic, offset + 1);
      const record = decode(Buffer.from(key!, 'hex'), value === null ? null : Buffer.from(value, 'hex'));
      if (record === null || !key!.includes(Buffer.from(this.groupId).toString('hex'))) return [];
      const hex = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString('hex');
      const { key: keyAgain, value: valueAgain } = encode(record);
      // Topics without partitions are dropped from assignments.
      const mayDiffer = /^000[de]/.test(key!) && valueAgain !== null && 2 * valueAgain.length < value!.length;
      if (!mayDiffer) assert.deepEqual([hex(keyAgain), hex(valueAgain)], [key, value]);
      return [record];
    });
  }

  private normalizeRecord(record: ShareRecord): unknown[] {
    if (record.part === 'partitions') this.lastPartitions = record.value;
    if (record.part === 'target' && record.value !== null && this.hidesAssignments) return [];
    if (record.part !== 'groupEpoch' || record.value === null) return [this.normalize(record)];
    return [{ epoch: record.value.epoch, hashOf: this.hashedTopics(record.value.metadataHash) }];
  }

  /** Returns the set of topics that produces this hash. */
  private hashedTopics(hash: bigint): string[] {
    const find = (name: string) => ({ ...this.topics.get(name)!, name, replicaRacks: () => [] });
    let subsets: string[][] = [[]];
    for (const name of [...this.topics.keys()].sort()) subsets = subsets.flatMap((some) => [some, [...some, name]]);
    return subsets.find((some) => metadataHash(some, find) === hash) ?? ['unknown'];
  }

  /** Normalizes IDs, times, wording and the order of lists, which in Apache Kafka is hash table order. */
  private normalize(value: unknown, field = ''): unknown {
    if (this.hidesAssignments && /^(assignment|assigned)$/.test(field)) return 'hidden';
    if (/^(atMs|createTimestamp|writeTimestamp)$/.test(field)) return Number(value) > 0;
    if (typeof value === 'bigint') return String(value);
    if (typeof value === 'string') return this.names.get(value) ?? value;
    if (value instanceof Map) return this.normalize(Array.from(value, ([key, entry]) => ({ key, entry })));
    if (Array.isArray(value)) {
      const items = value.map((item) => this.normalize(item));
      if (field === 'stateBatches') return items;
      // Apache Kafka also lists topics in which a member no longer has any partitions.
      return sorted(field === 'topicPartitions' ? items.filter((_, at) => value[at].partitions.length > 0) : items);
    }
    if (value === null || typeof value !== 'object') return value;
    const fields = Object.entries(value).filter(
      ([name]) => !/^(unknownTaggedFields|heartbeatIntervalMs|errorMessage)$/.test(name),
    );
    return Object.fromEntries(fields.map(([name, entry]) => [name, this.normalize(entry, name)]));
  }
}

function sorted(items: readonly unknown[]): unknown[] {
  return items.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)));
}

/** The order of a group's records matters, except among the target records of one assignment. */
function inCanonicalOrder(records: readonly unknown[]): unknown[] {
  const isTarget = (record: unknown): boolean => (record as { part?: string }).part === 'target';
  const targets = sorted(records.filter(isTarget)).values();
  return records.map((record) => (isTarget(record) ? targets.next().value : record));
}

/** Waits until the broker serves the single partition of both internal topics. */
async function awaitCoordinators({ wire }: NodeClient): Promise<void> {
  for (const [keyType, key] of [
    [0, 'g'],
    [2, `g:${unknownTopicId}:0`],
  ] as const) {
    await eventually(async () => {
      const found = await wire.call<FindCoordinatorResponse>(apiKey.FindCoordinator, 6, {
        keyType,
        coordinatorKeys: [key],
      });
      return found.coordinators[0].errorCode === 0;
    });
  }
  await until(async () => {
    const topics = [{ topicId: unknownTopicId, partitions: [{ partition: -1 }] }];
    const { results } = await wire.call<ReadShareGroupStateSummaryResponse>(apiKey.ReadShareGroupStateSummary, 1, {
      groupId: 'g',
      topics,
    });
    const { groups } = await wire.call<ShareGroupDescribeResponse>(apiKey.ShareGroupDescribe, 1, {
      groupIds: ['nobody'],
    });
    return (
      results[0].partitions[0].errorCode === errorCode.INVALID_REQUEST &&
      groups[0].errorCode === errorCode.GROUP_ID_NOT_FOUND
    );
  });
}
