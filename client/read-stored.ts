/** Reads a partition's current contents without waiting for new records. Aborted records are skipped. */

import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { partitionName } from './call-leaders.ts';
import type { Client } from './client.ts';
import type { TopicPartition } from './cluster.ts';
import { KafkaError, throwIfError } from './errors.ts';
import { isolationLevels } from './list-offsets.ts';
import { type ConsumerRecord, type DecodedRecords, readRecords } from './read-records.ts';
import { sleep } from './timers.ts';

/** Later versions name topics by their ids. */
const lastVersionWithNames = 12;
const fetchBytes = 1024 * 1024;

/** Sends one Fetch. Returns null if the offset is out of range. Throws KafkaError or NoResponse. */
export async function fetchStored(
  client: Client,
  from: TopicPartition,
  offset: number,
): Promise<DecodedRecords | null> {
  const partitions = [{ partition: from.partition, fetchOffset: BigInt(offset), partitionMaxBytes: fetchBytes }];
  const request = {
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: fetchBytes,
    isolationLevel: isolationLevels.read_committed,
    topics: [{ topic: from.topic, partitions }],
  };
  const response = await client.call(apiKey.Fetch, request, { leaderOf: from, newestVersion: lastVersionWithNames });
  const about = `partition ${partitionName(from)} at offset ${offset}`;
  throwIfError(response.errorCode, about);
  const data = response.responses[0]?.partitions[0];
  // A broker that throttles a client responds without partitions.
  if (data === undefined) return { records: [], nextOffset: offset };
  if (data.errorCode === errorCode.OFFSET_OUT_OF_RANGE) return null;
  throwIfError(data.errorCode, about);
  return readRecords(from, data.records ?? new Uint8Array(0), offset, data.abortedTransactions ?? []);
}

/** The limit on empty fetches below the end offset, which a leader change or a quota can cause briefly. */
const maxEmptyFetches = 300;
const pauseMs = 100;

/** The records from `fromOffset`, or the start, up to the present end. Throws KafkaError, NoResponse. */
export async function* readStored(
  client: Client,
  from: TopicPartition,
  fromOffset = 0,
): AsyncGenerator<ConsumerRecord> {
  const { topic, partition } = from;
  const find = async (at: 'earliest' | 'latest'): Promise<number> =>
    (await client.admin.offsets([{ topic, partition, at }], 'read_committed'))[0]!.offset;
  const end = await find('latest');
  let offset = Math.max(fromOffset, await find('earliest'));
  for (let empty = 0; offset < end; ) {
    const fetched = await fetchStored(client, from, offset);
    const next = fetched?.nextOffset ?? (await find('earliest'));
    yield* (fetched?.records ?? []).filter((record) => record.offset < end);
    empty = next > offset ? 0 : empty + 1;
    if (empty > maxEmptyFetches) throw new KafkaError(errorCode.REQUEST_TIMED_OUT, `partition ${partitionName(from)}`);
    if (empty > 0) await sleep(pauseMs);
    offset = Math.max(offset, next);
  }
}
