/** The controller's rules for the configs of mirrors and their topics (docs/decisions/0054). */
import {
  clientPrefix,
  clientPropertiesShape,
  definitionPrefix,
  isMirrorConfig,
  isTopicStopped,
  type MirrorDefinition,
  mirrorDefinitionShape,
  mirrorEpochLead,
  mirrorNameKey,
  mirrorNamePattern,
  mirrorsIn,
  parseStored,
  sourceEpochKey,
  sourceTopicIdKey,
} from '../base/mirror.ts';
import { controlsConfig } from '../base/mirror-selection.ts';
import { restoreKey } from '../base/restore.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { internalTopics } from '../metadata/image/states.ts';
import { partitionRecordVersion } from '../metadata/record-versions.ts';
import { errorCode } from '../protocol/errors.ts';
import { metadataVersionFeature } from '../protocol/features.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { type ApiError, apiError } from './api-error.ts';
import type { DecisionContext } from './decision.ts';
import { partitionStateRecord } from './records.ts';

type Configs = ReadonlyMap<string, string>;

interface Resource {
  readonly type: number;
  readonly name: string;
}

/** Null if the resource's configs may change from `before` to `after`, by a request that names `keys`. */
export function mirrorChangeProblem(
  context: DecisionContext,
  { type, name }: Resource,
  before: Configs,
  after: Configs,
  keys: readonly string[],
): ApiError | null {
  let problem: string | null = null;
  if (type === configResourceType.topic)
    problem = topicProblem(context, name, before, after) ?? copiedConfigProblem(context, before, after, keys);
  else if (type === configResourceType.broker) {
    for (const key of keys.filter(isMirrorConfig)) {
      if (before.get(key) === after.get(key)) continue;
      problem ??=
        name === '' ? definitionProblem(context, key, before, after, keys) : `${key} can only be set for all brokers.`;
    }
  }
  return problem === null ? null : apiError(errorCode.INVALID_CONFIG, problem);
}

function definitionProblem(
  context: DecisionContext,
  key: string,
  before: Configs,
  after: Configs,
  keys: readonly string[],
): string | null {
  const name = key.slice((key.startsWith(definitionPrefix) ? definitionPrefix : clientPrefix).length);
  const old = mirrorsIn(before).get(name);
  const [text, client] = [after.get(definitionPrefix + name), after.get(clientPrefix + name)];
  if (text === undefined) {
    return (
      removalProblem(context, name, old) ??
      (client === undefined ? null : `${clientPrefix}${name} belongs to no mirror.`)
    );
  }
  if (!mirrorNamePattern.test(name))
    return 'The name of a mirror must have 1 to 64 letters, digits, hyphens or underscores.';
  const definition = parseStored(text, mirrorDefinitionShape);
  if (typeof definition === 'string') return `The definition of the mirror ${name} is invalid: ${definition}.`;
  const properties = client === undefined ? 'they are missing' : parseStored(client, clientPropertiesShape);
  if (typeof properties === 'string') return `The client properties of the mirror ${name} are invalid: ${properties}.`;
  if (old?.state === 'STOPPED') return `The mirror ${name} is stopped, and can only be removed.`;
  const addresses = ['bootstrapServers', 'schemaRegistryUrl'] as const;
  const isMoved = addresses.some((each) => definition[each] !== null && definition[each] !== old?.[each]);
  // Otherwise a user who does not know the stored credentials could have them sent to a host of their choice.
  if (isMoved && client !== '{}' && !keys.includes(clientPrefix + name)) {
    return `The addresses of the mirror ${name} can change only together with its client properties.`;
  }
  const version = (old?.version ?? 0) + 1;
  if (definition.version !== version) return `The next version of the mirror ${name} must be ${version}.`;
  return old === undefined || definition.state === 'STOPPED' ? null : transitionProblem(context, name, old, definition);
}

/** A topic is mirrored, then stopped, then writable. Only a writable one can be mirrored again. */
function transitionProblem({ image }: DecisionContext, name: string, old: MirrorDefinition, next: MirrorDefinition) {
  const unfinished = [...new Set(old.stoppedTopics).difference(new Set(next.stoppedTopics))].find(
    (topic) => image.configs(configResourceType.topic, topic).get(mirrorNameKey) === name,
  );
  return unfinished === undefined ? null : `The cutover of the topic ${unfinished} must be finished first.`;
}

/** Only the commands of its mirror can abort a read-only topic's open transactions and make it writable. */
function removalProblem({ image }: DecisionContext, mirror: string, old: MirrorDefinition | undefined): string | null {
  if (old !== undefined && old.state !== 'STOPPED')
    return `The mirror ${mirror} cannot be removed before it is stopped.`;
  const isInUse = Iterator.from(image.allConfigs()).some(([, { values }]) => values.get(mirrorNameKey) === mirror);
  return isInUse ? `The mirror ${mirror} cannot be removed while some of its topics are read-only.` : null;
}

function topicProblem({ image }: DecisionContext, topic: string, before: Configs, after: Configs): string | null {
  const [old, name] = [before.get(mirrorNameKey) ?? '', after.get(mirrorNameKey) ?? ''];
  if (old === '' && name === '') return null;
  const mirrors = mirrorsIn(image.configs(configResourceType.broker, ''));
  const isRunning = (each: string): boolean => !isTopicStopped(mirrors.get(each), topic);
  if (old !== '' && name === '') {
    return isRunning(old) ? `The topic ${topic} stays read-only until the mirror ${old} is promoted.` : null;
  }
  if (after.get(restoreKey)) return 'A topic cannot be restored and mirrored at once.';
  if (old !== '') {
    const isSame = old === name && before.get(sourceTopicIdKey) === after.get(sourceTopicIdKey);
    return isSame ? null : `The source of the mirrored topic ${topic} cannot change.`;
  }
  if (!isRunning(name)) return `There is no running mirror ${name}.`;
  if (internalTopics.has(topic)) return `The internal topic ${topic} cannot be mirrored.`;
  const isExisting = image.topicByName(topic) !== undefined;
  const { isReverse, resumedTopics } = mirrors.get(name)!;
  return isExisting && !isReverse && !resumedTopics?.includes(topic)
    ? 'Only a reverse mirror can adopt an existing topic.'
    : null;
}

/**
 * Rejects changes to configs that the mirror copies. The mirror would revert them, but they might destroy records
 * first. The mirror's coordinator marks its own requests by repeating the source topic's ID.
 */
function copiedConfigProblem({ image }: DecisionContext, before: Configs, after: Configs, keys: readonly string[]) {
  const name = before.get(mirrorNameKey);
  if (!name || keys.includes(sourceTopicIdKey)) return null;
  const mirror = mirrorsIn(image.configs(configResourceType.broker, '')).get(name);
  const key = keys.find((each) => before.get(each) !== after.get(each) && controlsConfig(mirror, each));
  if (key === undefined) return null;
  return `The mirror ${name} copies ${key} from its source. Change it there, or add it to the mirror's --exclude-configs.`;
}

/**
 * A mirrored topic's leader epochs must be `mirrorEpochLead` above the source's. An adopted topic's epochs rise by
 * twice that, because its promoted copy is usually that far ahead already. If the source is further ahead, the mirror
 * supplies its epoch.
 */
export function adoptionRecords(
  { image }: DecisionContext,
  { type, name }: Resource,
  before: Configs,
  after: Configs,
): MetadataRecord[] {
  if (type !== configResourceType.topic || !after.get(mirrorNameKey)) return [];
  const isAdopted = !before.get(mirrorNameKey);
  const topic =
    isAdopted || before.get(sourceEpochKey) !== after.get(sourceEpochKey) ? image.topicByName(name) : undefined;
  if (topic === undefined) return [];
  const version = partitionRecordVersion(image.featureLevel(metadataVersionFeature));
  const states = Array.from(
    { length: image.partitionCount(topic.id) },
    (_, index) => image.partition(topic.id, index)!,
  );
  const ownEpoch = states.reduce((max, state) => Math.max(max, state.leaderEpoch), 0);
  const aboveSource = Number(after.get(sourceEpochKey) ?? -1) + mirrorEpochLead;
  const leaderEpoch = Math.max(isAdopted ? ownEpoch + 2 * mirrorEpochLead : 0, aboveSource);
  if (leaderEpoch <= ownEpoch) return [];
  return states.map((state, index) =>
    partitionStateRecord(topic.id, index, { ...state, leaderEpoch, partitionEpoch: state.partitionEpoch + 1 }, version),
  );
}
