import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';

const pauseMs = 200;

export interface TopicWait {
  readonly stderr: Writable;
  readonly signal: AbortSignal;
  readonly endMs: number;
}

/**
 * Waits for a topic to exist, allowing auto-creation, as Apache Kafka's consumers do. Returns `late` if it appeared
 * during the wait, and `never` on timeout or abort. Throws KafkaError.
 */
export async function waitForTopic(
  client: Client,
  name: string,
  { stderr, signal, endMs }: TopicWait,
): Promise<'there' | 'late' | 'never'> {
  for (let isFirst = true; ; isFirst = false) {
    const request = { topics: [{ name, topicId: zeroUuid }], allowAutoTopicCreation: true };
    const [topic] = (await client.call(apiKey.Metadata, request)).topics;
    const code = topic?.errorCode ?? errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (code === errorCode.NONE) return isFirst ? 'there' : 'late';
    const error = new KafkaError(code, `topic ${name}`);
    if (!error.isRetriable) throw error;
    if (isFirst && code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      stderr.write(`Topic ${name} does not exist; waiting for it\n`);
    }
    if (signal.aborted || performance.now() + pauseMs > endMs) return 'never';
    await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
  }
}
