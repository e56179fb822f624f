import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { decodeOffsetCommitKey } from '#engine/protocol/generated/offset-commit-key.js';
import { decodeOffsetCommitValue } from '#engine/protocol/generated/offset-commit-value.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { readCoordinatorPrefix } from '#engine/protocol/record-frame.ts';
import { scan } from '../scan.ts';

const offsetsTopic = '__consumer_offsets';
/** The key types of offset commit records. */
const offsetKeys: ReadonlySet<number> = new Set([0, 1]);

interface Commit extends TopicPartition {
  readonly group: string;
  readonly offset: number;
  readonly atMs: number;
}

/** A record, and a group that has committed an offset beyond it. */
export interface GroupRecord extends TopicPartition {
  readonly group: string;
  /** The record's offset. */
  readonly offset: number;
}

export const groupRecordName = (groupRecord: GroupRecord): string =>
  `${partitionName(groupRecord)} ${groupRecord.offset} ${groupRecord.group}`;

/**
 * When each group first committed past a record, keyed by `groupRecordName`. Only commits still in the log are found.
 * Null if the caller may not read them.
 */
export async function commitTimes(
  client: Client,
  groupRecords: readonly GroupRecord[],
  sinceMs: number,
): Promise<ReadonlyMap<string, number> | null> {
  const times = new Map<string, number>();
  const wanted = Map.groupBy(groupRecords, ({ group, topic, partition }) => JSON.stringify([group, topic, partition]));
  const take = async (record: ConsumerRecord): Promise<boolean> => {
    const commit = commitIn(record);
    const name = commit && JSON.stringify([commit.group, commit.topic, commit.partition]);
    for (const groupRecord of wanted.get(name ?? '') ?? []) {
      const isFirst = commit!.offset > groupRecord.offset && !times.has(groupRecordName(groupRecord));
      if (isFirst) times.set(groupRecordName(groupRecord), commit!.atMs);
    }
    return times.size < groupRecords.length;
  };
  try {
    const { partitions } = await client.admin.topic(offsetsTopic);
    const groups = new Set(groupRecords.map(({ group }) => group));
    const own = new Set([...groups].map((group) => partitionOfGroup(group, partitions.length)));
    const places = [...own].map((partition) => ({ topic: offsetsTopic, partition }));
    const [starts, ends] = await Promise.all([
      client.admin.offsets(places.map((place) => ({ ...place, at: { timestampMs: sinceMs } }))),
      client.admin.offsets(places.map((place) => ({ ...place, at: 'latest' }))),
    ]);
    const stretches = places.map((place, index) => {
      const end = ends[index]!.offset;
      return { ...place, from: starts[index]!.offset < 0 ? end : starts[index]!.offset, end };
    });
    await scan(client, stretches, take);
    return times;
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.TOPIC_AUTHORIZATION_FAILED) return null;
    throw error;
  }
}

function commitIn({ key, value }: ConsumerRecord): Commit | undefined {
  if (key === null || value === null) return undefined;
  try {
    const keyReader = new Reader(key);
    if (!offsetKeys.has(readCoordinatorPrefix(keyReader))) return undefined;
    const { group, topic, partition } = decodeOffsetCommitKey(keyReader, 0);
    const valueReader = new Reader(value);
    const { offset, commitTimestamp } = decodeOffsetCommitValue(valueReader, readCoordinatorPrefix(valueReader));
    return { group, topic, partition, offset: Number(offset), atMs: Number(commitTimestamp) };
  } catch (error) {
    // Newer releases may write records that this one cannot decode.
    if (!(error instanceof ProtocolError)) throw error;
    return undefined;
  }
}
