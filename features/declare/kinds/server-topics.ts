/** Topics that brokers, the schema registry and Millrace's commands keep their state in. */

import type { KnownTopic } from '#client/cluster.ts';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { remoteMetadataTopic } from '#engine/metadata/image/states.ts';
import type { GivenSettings } from '../desired-state.ts';

const compacted = [schemasTopic, '__consumer_offsets', '__transaction_state'];
const neverCompacted = [remoteMetadataTopic, '__share_group_state'];
const ownPrefix = '_millrace_';
const unlimited = '-1';

/** The configs that make a topic delete records. */
export const retentionKeys: readonly string[] = ['cleanup.policy', 'retention.ms', 'retention.bytes'];

/** These are neither exported nor pruned. */
export function isServerTopic({ name, isInternal }: KnownTopic): boolean {
  return isInternal || name.startsWith('__') || mustKeepRecords(name);
}

export function mustKeepRecords(topic: string): boolean {
  return compacted.includes(topic) || neverCompacted.includes(topic) || topic.startsWith(ownPrefix);
}

/** The only values of `retentionKeys` that `apply` writes to such a topic. */
function safeValue(topic: string, key: string): string {
  if (key !== 'cleanup.policy') return unlimited;
  return neverCompacted.includes(topic) ? 'delete' : 'compact';
}

/**
 * The declared configs without retention limits. A new topic gets the safe values, because the broker defaults would
 * otherwise apply.
 */
export function withoutRetention(
  topic: string,
  configs: GivenSettings,
  isNew: boolean,
  note: (text: string) => void,
): GivenSettings {
  if (!mustKeepRecords(topic)) return configs;
  const safe = new Map(configs);
  for (const key of retentionKeys) {
    const given = configs.get(key);
    if (given !== undefined && given !== safeValue(topic, key)) {
      note(`${key} of topic ${topic} is left out: the cluster needs all records of this topic`);
      safe.delete(key);
    }
    if (isNew) safe.set(key, safeValue(topic, key));
  }
  return safe;
}
