import { deadLetterHeader } from '#engine/protocol/dead-letter-headers.ts';
import type { ProducerRecord } from './producer.ts';
import type { ConsumerRecord } from './read-records.ts';

export interface Retry {
  /** The retry topic of the group. */
  readonly topic: string;
  readonly group: string;
  /** The error that the application caught. */
  readonly error: unknown;
}

/**
 * Builds the retry record for `failed`, which may itself come from the retry topic. The broker keeps the first source
 * and the last message in the headers.
 */
export function retryOf(failed: ConsumerRecord, { topic, group, error }: Retry): ProducerRecord {
  const headers = [
    ...failed.headers,
    { key: deadLetterHeader.topic, value: failed.topic },
    { key: deadLetterHeader.partition, value: String(failed.partition) },
    { key: deadLetterHeader.offset, value: String(failed.offset) },
    { key: deadLetterHeader.group, value: group },
    { key: deadLetterHeader.message, value: error instanceof Error ? error.message : String(error) },
  ];
  return { topic, key: failed.key, value: failed.value, headers };
}
