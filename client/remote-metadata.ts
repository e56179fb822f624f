/** Reads and writes `__remote_log_metadata`, which lists the segments in tiered storage. */

import { errorCode } from '#engine/protocol/errors.ts';
import { Catalog } from '#engine/remote/catalog.ts';
import {
  decodeRemoteEvent,
  encodeRemoteEvent,
  metadataPartitionOf,
  partitionOfEvent,
  type RemoteEvent,
  remoteMetadataTopic as topic,
} from '#engine/remote/metadata-records.ts';
import type { Client } from './client.ts';
import { KafkaError } from './errors.ts';
import { monotonicMs, sleep } from './timers.ts';

const creationWaitMs = 60_000;

/** The number of the topic's partitions; 0 if the cluster does not have it. */
export async function remoteMetadataPartitions(client: Client): Promise<number> {
  return (await client.admin.listTopics()).visible.find(({ name }) => name === topic)?.partitions.length ?? 0;
}

/**
 * Reads all current segments; none if tiering was never used. Throws KafkaError, NoResponse, or ProtocolError for an
 * invalid record.
 */
export async function readCatalog(client: Client): Promise<Catalog> {
  const catalog = new Catalog();
  const partitions = Array.from({ length: await remoteMetadataPartitions(client) }, (_, partition) => partition);
  if (partitions.length === 0) return catalog;
  const offsetsAt = (at: 'earliest' | 'latest') =>
    client.admin.offsets(partitions.map((partition) => ({ topic, partition, at })));
  const starts = await offsetsAt('earliest');
  const ends = new Map((await offsetsAt('latest')).map(({ partition, offset }) => [partition, offset]));
  const isUnread = ({ partition, offset }: { partition: number; offset: number }) => offset < ends.get(partition)!;
  const unread = starts.filter(isUnread).map(({ partition, offset }) => ({ topic, partition, from: offset }));
  if (unread.length === 0) return catalog;
  await using reader = client.reader({ partitions: unread, outOfRange: null, fetchWaitMs: 50 });
  do {
    for (const { value, offset } of await reader.read({ maxRecords: 10_000 })) {
      if (value !== null) catalog.replay(decodeRemoteEvent(value), offset);
    }
  } while (reader.positions.length < unread.length || reader.positions.some(isUnread));
  return catalog;
}

/**
 * Resolves when all in-sync replicas have the events. Those of one partition keep their order. Brokers create the topic
 * when the first tiered topic exists, so this waits a while for it.
 */
export async function writeRemoteEvents(client: Client, events: readonly RemoteEvent[]): Promise<void> {
  const endMs = monotonicMs() + creationWaitMs;
  let count = await remoteMetadataPartitions(client);
  for (; count === 0 && monotonicMs() < endMs; count = await remoteMetadataPartitions(client)) await sleep(100);
  if (count === 0) throw new KafkaError(errorCode.UNKNOWN_TOPIC_OR_PARTITION, `topic ${topic}`);
  await using producer = client.producer();
  await Promise.all(
    events.map((event) => {
      const partition = metadataPartitionOf(partitionOfEvent(event), count);
      return producer.send({ topic, partition, value: encodeRemoteEvent(event) });
    }),
  );
}
