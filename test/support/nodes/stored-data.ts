/** Small data directories written by earlier commits, and their expected contents. */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { NodeClient } from '../clients/calls.ts';
import { type KeyedRecord, readKeyed } from '../clients/read-partition.ts';
import { TestConnection } from '../clients/test-connection.ts';
import { until } from './until.ts';

export const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
export const storedTopics = [...codecs.map((codec) => `codec-${codec}`), 'compacted', 'deleted'];
export const storedGroups = ['group-a', 'group-b', 'another-group'];

export interface StoredContents {
  readonly topics: Readonly<Record<string, { readonly start: number; readonly records: readonly KeyedRecord[] }>>;
  /** Each group's committed offset in `codec-none`. */
  readonly groups: Readonly<Record<string, number>>;
}

/** Reads every topic from its start, and the offset of every group. */
export async function readStored(port: number, t?: { after(run: () => void): void }): Promise<StoredContents> {
  const client = await TestConnection.connect(port);
  const storage = await NodeClient.connect(port, t ?? { after: () => {} });
  try {
    const topics: Record<string, { start: number; records: readonly KeyedRecord[] }> = {};
    for (const topic of storedTopics) {
      const start = await storage.offset(topic, 0, -2);
      topics[topic] = { start, records: await readKeyed(client, topic, 0, start) };
    }
    return { topics, groups: await groupOffsets(client) };
  } finally {
    client.close();
  }
}

async function groupOffsets(client: TestConnection): Promise<Record<string, number>> {
  const groups = storedGroups.map((groupId) => ({ groupId, topics: [{ name: 'codec-none', partitionIndexes: [0] }] }));
  const offsets: Record<string, number> = {};
  await until(async () => {
    const response = (await client.call(apiKey.OffsetFetch, 8, { groups })) as OffsetFetchResponse;
    if (response.groups.some((group) => group.errorCode !== errorCode.NONE)) return false;
    for (const { groupId, topics } of response.groups) {
      offsets[groupId] = Number(topics[0]!.partitions[0]!.committedOffset);
    }
    return true;
  }, 'the groups are loaded');
  return offsets;
}
