/** The configuration of topics and groups. */
import type { Client } from '#client/client.ts';
import { configSource, resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { copiedConfigs } from '../common/copied-configs.ts';

const noExclusions = { topicPropertiesExclude: [] };
const namesPerRequest = 250;
/** Reassignments set these throttles temporarily. They contain node IDs, so they are meaningless in another cluster. */
const throttleConfigPattern = /^(leader|follower)\.replication\.throttled\./;

export interface SavedSettings {
  /** The resource's own config overrides. */
  readonly own: Readonly<Record<string, string>>;
  /** See `TopicEntry.inheritedConfigs`. Empty for a group. */
  readonly inherited: Readonly<Record<string, string>>;
  readonly isCompacted: boolean;
  readonly deleteRetentionMs: number;
  /** Both are negative if they set no limit. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly isTiered: boolean;
}

/** Omits deleted topics. Throws KafkaError. */
export async function readSettings(client: Client, owner: 'topic' | 'group', names: readonly string[]) {
  const found = new Map<string, SavedSettings>();
  for (let from = 0; from < names.length; from += namesPerRequest) {
    const resources = names
      .slice(from, from + namesPerRequest)
      .map((resourceName) => ({ resourceType: resourceType[owner], resourceName, configurationKeys: null }));
    for (const each of (await client.call(apiKey.DescribeConfigs, { resources })).results) {
      if (each.errorCode === errorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
      throwIfError(each.errorCode, `configuration of ${owner} ${each.resourceName}`, each.errorMessage);
      const setting = (key: string): string => each.configs.find(({ name }) => name === key)?.value ?? '';
      const limit = (key: string): number => (setting('cleanup.policy').includes('delete') ? Number(setting(key)) : -1);
      const own = each.configs.flatMap(({ name, value, configSource: source }) =>
        source === configSource[owner] && value !== null && !throttleConfigPattern.test(name)
          ? [[name, value] as const]
          : [],
      );
      const ofBrokers = each.configs.filter(
        (config) => owner === 'topic' && config.configSource !== configSource.topic,
      );
      found.set(each.resourceName, {
        own: Object.fromEntries(own),
        inherited: Object.fromEntries(copiedConfigs(noExclusions, ofBrokers).configs),
        isCompacted: setting('cleanup.policy').includes('compact'),
        deleteRetentionMs: Number(setting('delete.retention.ms')),
        retentionMs: limit('retention.ms'),
        retentionBytes: limit('retention.bytes'),
        isTiered: isTrue(setting('remote.storage.enable')),
      });
    }
  }
  return found;
}
