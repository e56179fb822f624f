/** Copies the configs of groups, which Kafka has since 4.0. */
import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { configSource, resourceType } from '#client/describe-configs.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ListedGroup } from '#engine/protocol/generated/list-groups-response.js';
import { inChunks } from '../../common/in-chunks.ts';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { deadLetterTopicIn } from '../../dead-letters/group-configs.ts';
import { configValue, describeEach, resourcesPerRequest } from './described-topics.ts';
import type { Findings } from './findings.ts';
import { groupSelection, topicSelection } from './selection.ts';
import type { SyncContext } from './sync-context.ts';

type Configs = ReadonlyMap<string, string>;

export class GroupConfigs {
  private readonly context: SyncContext;
  /**
   * The copied configs, by group. Only these are deleted when the source deletes them, which preserves local overrides.
   */
  private readonly copied = new Map<string, Map<string, string>>();

  constructor(context: SyncContext) {
    this.context = context;
  }

  /** `groups` are the source groups that the mirror selects. */
  async copy(groups: readonly ListedGroup[], findings: Findings): Promise<void> {
    const { context } = this;
    if (!context.isStoreRead) return;
    const located = context.locations.groups();
    const configured = await context.fromSource((source) => configuredGroups(source, groups));
    const names = new Set([...configured.filter(groupSelection(context.definition)), ...this.copied.keys()]);
    const localGroups = names.size === 0 ? [] : await context.local.admin.groups();
    const active = new Set(
      localGroups.filter(({ groupState }) => !/^(Empty|Dead)$/.test(groupState)).map(({ groupId }) => groupId),
    );
    for (const some of inChunks([...names], resourcesPerRequest)) {
      const described = await context.fromSource((source) => describeEach(source, resourceType.group, some));
      await inParallel(described, requestsAtOnce, async ([group, configs]) => {
        if (!(configs instanceof KafkaError)) {
          const own = configs.filter((each) => each.configSource === configSource.group);
          const wanted = new Map(own.map(({ name, value }) => [name, value ?? '']));
          const location = located.get(group)?.location ?? 'source';
          await this.noteDeadLetters(group, deadLetterTopicIn(wanted), findings);
          const obstacle = active.has(group) ? 'it has members here' : location === 'moving' ? 'it is moving' : null;
          if (location !== 'here') await this.apply(group, wanted, obstacle, findings);
        } else if (configs.code !== errorCode.INVALID_REQUEST) {
          // INVALID_REQUEST is expected from Kafka 3, which has no group configs.
          findings.skip(`The configs of group ${group} cannot be described at the source: ${configs.message}`);
        }
      });
    }
  }

  private async noteDeadLetters(group: string, topic: string | null, findings: Findings): Promise<void> {
    const { locations, definition } = this.context;
    const row = locations.groupRows.get(group);
    if (row === undefined) return;
    locations.groupRows.set(group, { ...row, deadLetterTopic: topic ?? undefined });
    if (topic === null || topicSelection(definition)(topic)) return;
    if ((await this.context.local.admin.findTopic(topic)) === null)
      findings.skip(`The dead-letter topic ${topic} of group ${group} is not mirrored, and does not exist here.`);
  }

  private async apply(group: string, wanted: Configs, obstacle: string | null, findings: Findings): Promise<void> {
    const copied = this.copied.get(group) ?? new Map<string, string>();
    const changed = [...new Set([...wanted.keys(), ...copied.keys()])].filter(
      (key) => wanted.get(key) !== copied.get(key),
    );
    if (changed.length === 0) return;
    if (obstacle !== null) {
      // After a restart, `copied` is empty although the configs may be here.
      const local = (await describeEach(this.context.local, resourceType.group, [group])).get(group)!;
      if (
        !(local instanceof KafkaError) &&
        changed.every((key) => configValue(local, key) === (wanted.get(key) || null))
      )
        return;
      return findings.skip(`The configs of group ${group} are not copied, because ${obstacle}.`);
    }
    const alter = async (keys: readonly string[]): Promise<KafkaError | null> => {
      const set = new Map([...wanted].filter(([key]) => keys.includes(key)));
      const remove = keys.filter((key) => !wanted.has(key));
      try {
        await alterConfigs(this.context.local, { type: resourceType.group, name: group }, { set, remove });
      } catch (error) {
        if (error instanceof KafkaError) return error;
        throw error;
      }
      for (const [key, value] of set) copied.set(key, value);
      for (const key of remove) copied.delete(key);
      if (copied.size === 0) this.copied.delete(group);
      else this.copied.set(group, copied);
      return null;
    };
    if ((await alter(changed)) === null) return;
    // A value that this cluster's limits do not allow must not hold back the others.
    for (const key of changed) {
      const error = await alter([key]);
      if (error === null) continue;
      findings
        .about({ group })
        [error.isRetriable ? 'block' : 'skip'](`The config ${key} of group ${group} is not copied: ${error.text}`);
    }
  }
}

/** The groups that may have configs. Since Kafka 4.1 they can be listed, including those that do not exist yet. */
async function configuredGroups(source: Client, groups: readonly ListedGroup[]): Promise<string[]> {
  const { apiKeys } = await source.call(apiKey.ApiVersions, {}, { newestVersion: 0 });
  if (apiKeys.some((api) => api.apiKey === apiKey.ListConfigResources && api.maxVersion > 0)) {
    const response = await source.call(apiKey.ListConfigResources, { resourceTypes: [resourceType.group] });
    if (response.errorCode !== errorCode.CLUSTER_AUTHORIZATION_FAILED) {
      throwIfError(response.errorCode, 'the configs of groups');
      return response.configResources.map(({ resourceName }) => resourceName);
    }
  }
  return groups.filter(({ groupType }) => !/^(classic)?$/i.test(groupType)).map(({ groupId }) => groupId);
}
