/** Which setting decides whether a topic commits records that are only in the page cache. */
import { isFeatureTopic } from '../base/feature-topics.ts';
import { ownValue } from './config/topic-config.ts';
import { isSystemTopic } from './image/states.ts';

export const cachingKey = 'millrace.write.caching';
export const internalCachingKey = 'millrace.write.caching.internal.topics';

/**
 * The broker config that gives a topic its default. A durable record depends on its transaction, its group's offsets, its
 * schema and its dead letter, so the topics that hold those ignore the setting for ordinary topics.
 */
export function brokerCachingKeyOf(name: string, overrides: ReadonlyMap<string, string>): string {
  const isInternal =
    isSystemTopic(name) || isFeatureTopic(name) || ownValue(overrides, 'errors.deadletterqueue.group.enable') === true;
  return isInternal ? internalCachingKey : cachingKey;
}
