import { trim } from '../../metadata/config/types.ts';
import type { Access } from '../access.ts';

export interface ConfigEntry {
  readonly name: string;
  readonly value: string | null;
}

const key = 'errors.deadletterqueue.topic.name';

export const deadLetterRefusal = `To set ${key}, a client needs Read on the topic and Write on its dead-letter topic.`;

/**
 * Brokers copy the records of a retry topic to its dead-letter topic with their own permissions. So only a client that
 * could copy them itself may name that topic.
 */
export function mayNameDeadLetterTopic(access: Access, topic: string, configs: readonly ConfigEntry[]): boolean {
  return configs.every(({ name, value }) => {
    const target = name === key ? trim(value ?? '') : '';
    return target === '' || (access.allows('Read', 'Topic', topic) && access.allows('Write', 'Topic', target));
  });
}
