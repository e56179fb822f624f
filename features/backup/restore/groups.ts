/** The offsets and configurations of groups. */

import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { commitOffsets } from '#client/groups.ts';
import { setShareGroupOffsets } from '#client/share-groups.ts';
import { withRetries } from '#client/with-retries.ts';
import { setRestoredConfigs } from '../../dead-letters/restores.ts';
import type { GroupOffset } from '../format/manifest.ts';
import type { Position } from './commits.ts';

export type PlannedOffset = Pick<GroupOffset, 'topic' | 'partition' | 'offset' | 'leaderEpoch' | 'metadata'>;

export interface PlannedGroup {
  readonly name: string;
  isShare: boolean;
  configs: Readonly<Record<string, string>>;
  readonly offsets: PlannedOffset[];
}

/** Adds a group's position in the restored topic of this name, whose partition ends at `endOffset`. Pure. */
export function addOffset(planned: Map<string, PlannedGroup>, position: Position, topic: string, endOffset: number) {
  const { commit, partition } = position;
  if (commit === null) return;
  const { offset, leaderEpoch, metadata } =
    commit.offset <= endOffset ? commit : { offset: endOffset, leaderEpoch: -1, metadata: '' };
  const group = groupIn(planned, position.group);
  group.isShare = position.isShare;
  group.offsets.push({ topic, partition, offset, leaderEpoch, metadata });
}

export function groupIn(planned: Map<string, PlannedGroup>, name: string): PlannedGroup {
  const group = planned.get(name) ?? { name, isShare: false, configs: {}, offsets: [] };
  planned.set(name, group);
  return group;
}

/** The groups that have offsets to restore but currently have members. */
export async function activeGroups(client: Client, groups: readonly PlannedGroup[]): Promise<string[]> {
  const wanted = new Set(groups.filter(({ offsets }) => offsets.length > 0).map(({ name }) => name));
  if (wanted.size === 0) return [];
  const active = (await client.admin.listGroups()).visible.filter(
    ({ groupState }) => !['Empty', 'Dead'].includes(groupState),
  );
  return [...wanted.intersection(new Set(active.map(({ groupId }) => groupId)))].sort();
}

/** Returns what was left out, or null. The coordinator refuses offsets if the group has members. */
export async function restoreGroup(client: Client, group: PlannedGroup): Promise<string | null> {
  const { name, isShare, offsets } = group;
  const warning = await restoreConfigs(client, group);
  if (offsets.length > 0)
    await withRetries(() => (isShare ? setShareGroupOffsets : commitOffsets)(client, name, offsets));
  return warning;
}

/** Existing group configs are left unchanged. */
async function restoreConfigs(client: Client, { name, configs }: PlannedGroup): Promise<string | null> {
  const set = new Map(Object.entries(configs));
  if (set.size === 0) return null;
  const resource = { type: resourceType.group, name };
  const [present] = await describeConfigs(client, [resource]);
  for (const each of present!) if (each.configSource === configSource.group) set.delete(each.name);
  return setRestoredConfigs(client, name, set);
}
