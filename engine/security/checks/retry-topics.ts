import { trim } from '../../metadata/config/types.ts';
import type { Access } from '../access.ts';

export interface ConfigEntry {
  readonly name: string;
  readonly value: string | null;
}

const key = 'errors.deadletterqueue.topic.name';

export const deadLetterError = `To set ${key}, a client needs Read on the topic and Write on its dead-letter topic.`;
export const groupDeadLetterError = `To set ${key} for a group, a client needs Write on that topic.`;

/**
 * Brokers copy the records of a retry topic to its dead-letter topic with their own permissions. So only a client that
 * could copy them itself may name that topic.
 */
export function mayNameDeadLetterTopic(access: Access, topic: string, configs: readonly ConfigEntry[]): boolean {
  const mayRead = deadLetterTopicsIn(configs).length === 0 || access.allows('Read', 'Topic', topic);
  return mayRead && mayWriteDeadLetterTopic(access, configs);
}

/**
 * Naming a dead-letter topic requires permission to write to it, because a share group's members choose which records
 * brokers copy there.
 */
export function mayWriteDeadLetterTopic(access: Access, configs: readonly ConfigEntry[]): boolean {
  return deadLetterTopicsIn(configs).every((target) => access.allows('Write', 'Topic', target));
}

function deadLetterTopicsIn(configs: readonly ConfigEntry[]): string[] {
  return configs.flatMap(({ name, value }) => (name === key && trim(value ?? '')) || []);
}
