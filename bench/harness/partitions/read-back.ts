/** Reads the records of `millrace bench partitions --written` back. */

import pMap from 'p-map';
import { byTopic } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { readRecords } from '#client/read-records.ts';
import { withRetries } from '#client/with-retries.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { BenchTarget } from '../cluster/target.ts';
import type { Verification } from '../results/report.ts';

/** Later versions name topics by their IDs. */
const lastFetchWithNames = 12;
const topicsAtOnce = 2;

export interface WrittenPartition extends TopicPartition {
  /** The offset and the key of each acknowledged record. */
  readonly keys: ReadonlyMap<number, string>;
}

/** A partition's records that are still to be found, and the offset from which it is read next. */
interface Reading {
  readonly missing: Map<number, string>;
  offset: number;
}

/**
 * A record is lost unless its offset has its key. A write whose response never came is repeated with another key, so
 * there are no duplicates. Throws KafkaError or NoResponse.
 */
export async function readBack(
  target: BenchTarget,
  written: readonly WrittenPartition[],
  signal: AbortSignal,
): Promise<Verification> {
  let lost = 0;
  await pMap(
    byTopic(written),
    async ([topic, partitions]) => {
      const all = partitions.map(({ partition, keys }) => [partition, { missing: new Map(keys), offset: 0 }] as const);
      const left = new Map<number, Reading>(all);
      while (left.size > 0) await withRetries(() => fetchOnce(target, topic, left), { signal });
      for (const [, { missing }] of all) lost += missing.size;
    },
    { concurrency: topicsAtOnce },
  );
  return { records: written.reduce((sum, { keys }) => sum + keys.size, 0), lost, duplicates: 0 };
}

/** Removes the partitions from `left` that were read to their end. */
async function fetchOnce({ client }: BenchTarget, topic: string, left: Map<number, Reading>): Promise<void> {
  const asked = { topics: [{ name: topic, topicId: zeroUuid }], allowAutoTopicCreation: false };
  const [found] = (await client.call(apiKey.Metadata, asked)).topics;
  throwIfError(found.errorCode, `the metadata of ${topic}`);
  const leaders = new Map(found.partitions.map(({ partitionIndex, leaderId }) => [partitionIndex, leaderId]));
  for (const [node, own] of Map.groupBy(left, ([partition]) => leaders.get(partition) ?? -1)) {
    if (node < 0) throwIfError(errorCode.LEADER_NOT_AVAILABLE, `fetching from ${topic}`);
    const partitions = own.map(([partition, { offset }]) => {
      return { partition, fetchOffset: BigInt(offset), partitionMaxBytes: 1 << 20 };
    });
    const request = { maxWaitMs: 500, minBytes: 1, topics: [{ topic, partitions }] };
    const response = await client.call(apiKey.Fetch, request, { node, newestVersion: lastFetchWithNames });
    throwIfError(response.errorCode, `fetching from ${topic}`);
    for (const data of response.responses.flatMap((each) => each.partitions)) {
      const { partitionIndex: partition } = data;
      throwIfError(data.errorCode, `fetching from ${topic}-${partition}`);
      const reading = left.get(partition)!;
      const { records, nextOffset } = readRecords(
        { topic, partition },
        data.records ?? new Uint8Array(0),
        reading.offset,
        null,
      );
      for (const { offset, key } of records) {
        if (key !== null && reading.missing.get(offset) === Buffer.from(key).toString()) reading.missing.delete(offset);
      }
      reading.offset = nextOffset;
      if (nextOffset >= data.highWatermark) left.delete(partition);
    }
  }
}
