/**
 * The mirroring definitions shared by commands, the controller, the shards and the mirror thread (docs/decisions/0054).
 */
import * as v from 'valibot';
import * as shape from './json-shapes.ts';
import { restoreEpochStep } from './restore.ts';

/** While a topic has this config, only the mirror that it names may append. */
export const mirrorNameKey = 'millrace.mirror.name';
/** The ID of the source's topic, if it has one. It remains after a promotion, so that a failback finds the topic. */
export const sourceTopicIdKey = 'millrace.mirror.source.topic.id';
/** When the mirror created the topic. */
export const mirrorStartKey = 'millrace.mirror.start.ms';
/** The source's highest leader epoch. When it changes, the controller raises the topic's epochs above it. */
export const sourceEpochKey = 'millrace.mirror.source.leader.epoch';

/** The compacted topic in which brokers store the progress and the failures of mirrors (docs/decisions/0054). */
export const mirrorStateTopic = '__millrace_mirror_state';

/** The metadata of a committed offset that was lowered because its records were truncated. */
export const truncatedOffsetMetadata = 'millrace.mirror.truncated';

/** The format of definitions. Commands and nodes of 0.9.0 use all of it only if definitions and brokers name it. */
export const mirrorLevel = 2;

/** Cluster-wide broker configs, each followed by the name of a mirror: its definition and its client properties. */
export const definitionPrefix = 'millrace.mirror.definition.';
export const clientPrefix = 'millrace.mirror.client.';

/** A mirrored partition's first leader epoch is this far above the source's. */
export const mirrorEpochLead = 2 * restoreEpochStep;

/** The leader epoch for a failover's abort markers. Mirrored batches have lower epochs. */
export function markerEpochOf(leaderEpoch: number): number {
  return leaderEpoch - restoreEpochStep;
}

export const mirrorNamePattern = /^[a-zA-Z0-9][a-zA-Z0-9_-]{0,63}$/;

/** `STOPPED` is final: the mirror was promoted or failed over. */
export type MirrorState = 'MIRRORING' | 'PAUSED' | 'STOPPED';

/** Patterns are lists of Java regular expressions, each for a whole name. An empty list matches nothing. */
export interface MirrorDefinition {
  /** Starts at 1 and increases with each change. */
  readonly version: number;
  readonly state: MirrorState;
  readonly bootstrapServers: string;
  /** Another cluster at the same address is not mirrored. */
  readonly sourceClusterId: string;
  readonly topicsInclude: readonly string[];
  readonly topicsExclude: readonly string[];
  readonly groupsInclude: readonly string[];
  readonly groupsExclude: readonly string[];
  /** Topic configs that are not copied, in addition to those that never are. */
  readonly topicPropertiesExclude: readonly string[];
  readonly copiesAcls: boolean;
  /** The source's schema registry, without credentials. */
  readonly schemaRegistryUrl: string | null;
  /** Bytes per second that each broker fetches. */
  readonly throttledRate: number | null;
  /** The replication factor for new topics. Null uses the source's, capped at the number of brokers. */
  readonly replicationFactor: number | null;
  /** How often topics, configs, groups, ACLs and schemas are copied, and failed partitions are checked again. */
  readonly refreshIntervalMs: number;
  /** Set for a failback, in which the mirror adopts existing topics whose promoted copies are on the source. */
  readonly isReverse: boolean;
  /** A definition that release 0.4.0 stored has none. It is read with `mirrorLevel`, and its next change stores that. */
  readonly level: number;
  /** Records from before this time are not needed, except in compacted topics. */
  readonly startTimeMs?: number | null | undefined;
  /** New topics that are not compacted use tiered storage, with this `local.retention.bytes`. */
  readonly localRetentionBytes?: number | null | undefined;
  /** The names of the topics that were promoted or failed over while the mirror kept running. */
  readonly stoppedTopics?: readonly string[] | undefined;
  /** The names of promoted topics that the mirror may adopt again. */
  readonly resumedTopics?: readonly string[] | undefined;
  /** The topics and groups that a promotion has waived, and that are therefore not watched at the source. */
  readonly waivedTopics?: readonly string[] | undefined;
  readonly waivedGroups?: readonly string[] | undefined;
  /** The command that stored the state STOPPED. */
  readonly stoppedBy?: 'promote' | 'failover' | 'delete' | undefined;
}

/** Whether the topic's cutover has begun. The topics of a mirror that does not exist are stopped too. */
export function isTopicStopped(definition: MirrorDefinition | undefined, topic: string): boolean {
  return (
    definition === undefined || definition.state === 'STOPPED' || definition.stoppedTopics?.includes(topic) === true
  );
}

/** How long a topic must be absent to count as deleted. A restarting ZooKeeper cluster lists none for a moment. */
export function deletionGraceMs({ refreshIntervalMs }: MirrorDefinition): number {
  return Math.min(3 * refreshIntervalMs, 30_000);
}

const patterns = v.array(v.string());

export const mirrorDefinitionShape = shape.fields<MirrorDefinition>({
  version: shape.whole(1),
  state: shape.oneOf('MIRRORING', 'PAUSED', 'STOPPED'),
  bootstrapServers: v.string(),
  sourceClusterId: v.string(),
  topicsInclude: patterns,
  topicsExclude: patterns,
  groupsInclude: patterns,
  groupsExclude: patterns,
  topicPropertiesExclude: patterns,
  copiesAcls: v.boolean(),
  schemaRegistryUrl: v.nullable(v.string()),
  throttledRate: v.nullable(shape.whole(1)),
  replicationFactor: v.nullable(shape.whole(1, 32_767)),
  refreshIntervalMs: shape.whole(100, 3_600_000),
  isReverse: v.boolean(),
  level: v.optional(shape.whole(mirrorLevel), mirrorLevel),
  startTimeMs: v.optional(v.nullable(shape.whole(0))),
  localRetentionBytes: v.optional(v.nullable(shape.whole(1))),
  stoppedTopics: v.optional(v.array(v.string())),
  resumedTopics: v.optional(v.array(v.string())),
  waivedTopics: v.optional(v.array(v.string())),
  waivedGroups: v.optional(v.array(v.string())),
  stoppedBy: v.optional(shape.oneOf('promote', 'failover', 'delete')),
});

/** Apache Kafka's client properties for the source, such as `security.protocol`. */
export type ClientProperties = Readonly<Record<string, string>>;

export const clientPropertiesShape: shape.Shape<ClientProperties> = shape.mapOf(v.string());

/** Returns the parsed JSON or an error message. The message never quotes the text, which may be a secret. */
export function parseStored<T extends object>(text: string, valueShape: shape.Shape<T>): T | string {
  try {
    return shape.readShape(valueShape, JSON.parse(text));
  } catch (error) {
    if (error instanceof shape.ShapeError) return `${error.path || 'the value'} ${error.message}`;
    if (error instanceof SyntaxError) return 'the value must be JSON';
    throw error;
  }
}

export function isMirrorConfig(key: string): boolean {
  return key.startsWith(definitionPrefix) || key.startsWith(clientPrefix);
}

/** The mirrors in the cluster-wide broker configs, by name. Only Apache Kafka's controller stores an invalid definition. */
export function mirrorsIn(configs: ReadonlyMap<string, string>): Map<string, MirrorDefinition> {
  const mirrors = new Map<string, MirrorDefinition>();
  for (const [key, text] of configs) {
    if (!key.startsWith(definitionPrefix)) continue;
    const definition = parseStored(text, mirrorDefinitionShape);
    if (typeof definition !== 'string') mirrors.set(key.slice(definitionPrefix.length), definition);
  }
  return mirrors;
}
