import { decodeConsumerProtocolSubscription } from '../protocol/generated/consumer-protocol-subscription.js';
import { nullIfMalformed } from '../protocol/null-if-malformed.ts';
import { Reader } from '../protocol/reader.ts';

/** The protocol type of groups of consumers, the only one whose metadata brokers read. */
export const consumerProtocolType = 'consumer';

/** The topics of consumers' subscriptions; null if one of them cannot be read. */
export function subscribedTopics(subscriptions: readonly Uint8Array[]): ReadonlySet<string> | null {
  return nullIfMalformed(() => {
    const topics = new Set<string>();
    for (const subscription of subscriptions) {
      const reader = new Reader(subscription);
      // Every version begins with the same fields as the first, so brokers can read future ones too.
      if (reader.int16() < 0) return null;
      for (const topic of decodeConsumerProtocolSubscription(reader, 0).topics) topics.add(topic);
    }
    return topics;
  });
}
