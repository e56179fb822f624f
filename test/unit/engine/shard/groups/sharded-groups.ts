/** Helpers that send client requests to groups on several shards. */
import assert from 'node:assert/strict';
import { apiRow } from '#engine/protocol/api-table.ts';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { shardDelta } from '../../../../support/nodes/configure-shard.ts';
import { requestFrame } from '../../../../support/worlds/request-frames.ts';
import type { FakeClient, ShardGroup } from '../../../../support/worlds/shard-group.ts';

export const partitions = 8;
export const offsets = { name: '__consumer_offsets', id: 'AAAAAAAAAAAAAAAAAAAAAg', partitions };
export const topic = { name: 't', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 3000 };
export const shards = 3;

export async function frame(key: number, version: number, message: object, clientId = 'test'): Promise<Uint8Array> {
  const codec = await apiRow(key)!.loadRequest();
  return requestFrame(key, version, (writer) => codec.encode(writer, message, version), { clientId });
}

export async function responseOf<T>(client: FakeClient, key: number, version: number): Promise<T | undefined> {
  const [response] = client.respondsTo();
  if (response === undefined) return undefined;
  const row = apiRow(key)!;
  const reader = new Reader(response.slice(), 4);
  if (row.responseHeaderVersion(version) === 1) reader.skipTags();
  return (await row.loadResponse()).decode(reader, version) as T;
}

/** @param change rewrites the request before it is sent */
export async function call<T>(
  group: ShardGroup,
  client: FakeClient,
  key: number,
  version: number,
  message: object,
  change = (bytes: Uint8Array): Uint8Array => bytes,
): Promise<T> {
  client.send(change(await frame(key, version, message)));
  await group.settle();
  const response = await responseOf<T>(client, key, version);
  assert.ok(response !== undefined, 'no response');
  return response;
}

export function joinRequest(groupId: string, memberId = ''): object {
  const protocols = [{ name: 'range', metadata: new Uint8Array(0) }];
  const timeouts = { sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 60_000 };
  return { groupId, memberId, protocolType: 'other', protocols, ...timeouts };
}

export function commitOf(groupId: string, indexes: readonly number[], metadata: string): object {
  const committed = indexes.map((partitionIndex) => ({
    partitionIndex,
    committedOffset: BigInt(partitionIndex),
    committedMetadata: metadata,
  }));
  return { groupId, topics: [{ name: 't', partitions: committed }] };
}

/** Returns the shard that owns a group. */
export function ownerOf(group: ShardGroup, groupId: string): number {
  const { topics } = group.metadata;
  const row = topics.partitionRow(topics.findByNameString(offsets.name), partitionOfGroup(groupId, partitions));
  return group.shards.findIndex((shard) => shard.replicas.table.owns(row));
}

/** Reloads the partition completely. */
export async function reloadPartition(group: ShardGroup, owner: number, row: number): Promise<void> {
  group.shards[owner]!.apply(shardDelta({ follow: [row] }));
  await group.settle();
  group.shards[owner]!.apply(shardDelta({ lead: [row] }));
  for (let slice = 0; slice < 20; slice++) {
    await group.settle();
    group.clock.advance(1);
  }
}

/** Returns a group ID that maps to this partition. */
export function groupIn(partition: number): string {
  for (let index = 0; ; index++) if (partitionOfGroup(`g${index}`, partitions) === partition) return `g${index}`;
}
