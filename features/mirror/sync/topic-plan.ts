/** Decides what to do with a source topic that matches the mirror's patterns but is not mirrored yet. Pure. */

import { replaysTopic } from '#engine/base/feature-topics.ts';
import { type MirrorDefinition, mirrorNameKey, mirrorStartKey, sourceTopicIdKey } from '#engine/base/mirror.ts';
import { restoreKey } from '#engine/base/restore.ts';
import type { DescribedValue } from '../../common/copied-configs.ts';
import { configValue, type ListedTopic } from './described-topics.ts';

export interface TopicWithConfigs extends ListedTopic {
  readonly configs: readonly DescribedValue[];
}

export interface PlanningMirror extends Pick<MirrorDefinition, 'isReverse' | 'stoppedTopics' | 'resumedTopics'> {
  readonly name: string;
  /** The source's mirrors that copy from this cluster; null if the source does not report them. */
  readonly opposingMirrors: ReadonlySet<string> | null;
}

/**
 * The actions with a reason are the methods of `Findings`. A `promoted` topic must be compared with the source's. The
 * source has replaced a `recreated` one after its cutover.
 */
export type TopicPlan =
  | { readonly action: 'create' | 'adopt' | 'promoted' | 'recreated' }
  | { readonly action: 'skip' | 'wait' | 'block' | 'refuse'; readonly reason: string };

/** Whether `copy` was mirrored or restored from `original`. */
function isCopyOf(copy: TopicWithConfigs, original: TopicWithConfigs): boolean {
  return original.id !== null && [copy.id, configValue(copy.configs, sourceTopicIdKey)].includes(original.id);
}

/** Without topic IDs, only the alignment can show that an earlier mirror has copied another topic of this name. */
function wasMirroredFrom({ configs }: TopicWithConfigs, source: TopicWithConfigs): boolean {
  if (configValue(configs, sourceTopicIdKey) !== source.id) return false;
  return source.id !== null || Number(configValue(configs, mirrorStartKey) ?? -1) >= 0;
}

/** `local` is the topic of the same name in this cluster. */
export function planTopic(mirror: PlanningMirror, source: TopicWithConfigs, local: TopicWithConfigs | null): TopicPlan {
  const omitTopic = (action: 'skip' | 'block' | 'refuse', why: string): TopicPlan => {
    return { action, reason: `Topic ${source.name} is not mirrored, because ${why}.` };
  };
  const owner = local && configValue(local.configs, mirrorNameKey);
  const isStopped = mirror.stoppedTopics?.includes(source.name) === true;
  if (owner === mirror.name && isStopped) return { action: 'promoted' };
  if (owner === mirror.name) return { action: 'wait', reason: `Topic ${source.name} was added just now.` };
  if (owner !== null) {
    const copiedId = configValue(local!.configs, sourceTopicIdKey);
    if (copiedId === source.id || isCopyOf(local!, source) || isCopyOf(source, local!))
      return omitTopic('skip', `it belongs to mirror ${owner}`);
    return omitTopic('refuse', `mirror ${owner} copies another topic of that name. Exclude it from one of the mirrors`);
  }
  if (configValue(source.configs, restoreKey) !== null) return omitTopic('block', 'the source is restoring it');

  const sourceOwner = configValue(source.configs, mirrorNameKey);
  if (sourceOwner !== null) {
    const isLoop = mirror.opposingMirrors?.has(sourceOwner) ?? (local !== null && isCopyOf(source, local));
    if (isLoop) return omitTopic('skip', 'the source mirrors it from this cluster');
    if (mirror.opposingMirrors === null) {
      return omitTopic('block', "the source mirrors it too, and the mirror's user may not describe from where");
    }
  }
  if (local === null && isStopped)
    return omitTopic('refuse', 'it was deleted here after its cutover. Exclude it, or resume it');
  if (local === null) return { action: 'create' };

  if (configValue(local.configs, restoreKey) !== null) return omitTopic('block', 'it is being restored here');
  const mayAdopt = !isStopped && (mirror.isReverse || mirror.resumedTopics?.includes(source.name));
  if (mayAdopt && (isCopyOf(source, local) || wasMirroredFrom(local, source))) {
    if (local.partitionCount <= source.partitionCount) return { action: 'adopt' };
    return omitTopic(
      'refuse',
      `it has ${local.partitionCount} partitions here, and only ${source.partitionCount} there`,
    );
  }
  if (wasMirroredFrom(local, source) && (source.id !== null || isStopped)) return { action: 'promoted' };
  const wasCopied = configValue(local.configs, sourceTopicIdKey) !== null;
  if (isStopped && wasCopied && !isCopyOf(source, local)) return { action: 'recreated' };
  // A mirror with narrower patterns may have created it, and goes on copying entries into it.
  if (source.name === replaysTopic) return omitTopic('skip', "its entries are added to this cluster's own");
  const advice =
    isCopyOf(source, local) || wasMirroredFrom(local, source)
      ? 'Only a reverse mirror adopts it'
      : 'Delete it, or exclude it from the mirror';
  return omitTopic('refuse', `this cluster has a topic of that name. ${advice}`);
}
