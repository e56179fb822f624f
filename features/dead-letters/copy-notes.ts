/** Copies replay notes into another cluster, so that dead letters which have moved there are not replayed again. */

import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import type { ProducerRecord } from '#client/producer.ts';
import { readStored } from '#client/read-stored.ts';
import { replaysTopic } from '#engine/base/feature-topics.ts';
import { sourceTopicIdKey } from '#engine/base/mirror.ts';
import { makeReplaysTopic, topicIdIn } from './notes.ts';

const notesAtOnce = 500;
const decoder = new TextDecoder();

interface NoteCopy {
  readonly source: Client;
  /** Throws once the copying must stop. */
  readonly destination: () => Client;
  readonly fromOffset: number;
  /** The ID under which the notes of a source's topic belong at the destination; undefined leaves them out. */
  readonly idOf: (sourceId: string) => string | undefined;
}

/** Returns the offset to continue from. Copying a note twice changes nothing. Throws KafkaError or NoResponse. */
export async function copyNotes({ source, destination, fromOffset, idOf }: NoteCopy): Promise<number> {
  const pending: ProducerRecord[] = [];
  const flush = async (): Promise<void> => {
    if (pending.length === 0) return;
    await makeReplaysTopic(destination());
    await using producer = destination().producer();
    await Promise.all(pending.splice(0).map((record) => producer.send(record)));
  };
  const place = { topic: replaysTopic, partition: 0 };
  let nextOffset = fromOffset;
  for await (const { key: bytes, value, headers, timestampMs, offset } of readStored(source, place, fromOffset)) {
    const key = decoder.decode(bytes ?? undefined);
    const sourceId = topicIdIn(key);
    const id = bytes === null ? undefined : idOf(sourceId);
    if (id !== undefined) pending.push({ ...place, key: key.replace(sourceId, () => id), value, headers, timestampMs });
    if (pending.length >= notesAtOnce) await flush();
    nextOffset = offset + 1;
  }
  await flush();
  return nextOffset;
}

/** Whether the cluster has a topic of notes that no mirror has copied as a whole. Throws KafkaError or NoResponse. */
export async function hasOwnNotes(client: Client): Promise<boolean> {
  if (!(await client.admin.listTopics()).visible.some(({ name }) => name === replaysTopic)) return false;
  const [configs = []] = await describeConfigs(client, [{ type: resourceType.topic, name: replaysTopic }]);
  return !configs.some(({ name, value }) => name === sourceTopicIdKey && value);
}
