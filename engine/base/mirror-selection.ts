/** The patterns of a mirror, and which topic configs it copies. */
import { JavaPattern } from './java-pattern/java-pattern.ts';
import { PatternError } from './java-pattern/nodes.ts';
import { PatternEffortError } from './java-pattern/run.ts';
import type { MirrorDefinition } from './mirror.ts';

/** Throws PatternEffortError if a pattern takes too many steps for the name. */
export type Selection = (name: string) => boolean;

export type ConfigExclusions = Pick<MirrorDefinition, 'topicPropertiesExclude'>;

const neverCopied: readonly (readonly [RegExp, string])[] = [
  [/^(min\.insync\.replicas|unclean\.leader\.election\.enable)$/, "it depends on the cluster's replicas"],
  [/\.replication\.throttled\.replicas$/, "it names the source's brokers"],
  [/^(remote|local\.retention|millrace\.remote)\./, 'each cluster has its own tiered storage'],
  [/^millrace\.(restore|mirror)\./, 'it describes a restore or a mirror of the source'],
];

/** The configs of delayed and retry topics. Without them, consumers would see pending records. */
const alwaysCopied = /^(millrace\.delayed\.|millrace\.retry\.|errors\.deadletterqueue\.topic\.name$)/;

/** Providers such as Amazon MSK never stop writing to these topics, which would block a promotion. */
const canaryTopic = /^__.*canary/;

/** Throws PatternError. */
export function anyOf(texts: readonly string[]): Selection {
  const patterns = texts.map((text) => new JavaPattern(text));
  return (name) => patterns.some((pattern) => pattern.matches(name));
}

export type TopicPatterns = Pick<MirrorDefinition, 'topicsInclude' | 'topicsExclude'>;

/** Only patterns or alternatives that begin with `__` select canary topics. Throws PatternError. */
export function matchesTopics({ topicsInclude, topicsExclude }: TopicPatterns): Selection {
  const [isIncluded, isExcluded] = [anyOf(topicsInclude), anyOf(topicsExclude)];
  const isNamed = anyOf(topicsInclude.filter((text) => /(^|[\^(|:])__/.test(text)));
  return (name) => (canaryTopic.test(name) ? isNamed : isIncluded)(name) && !isExcluded(name);
}

/** Each config of each topic is looked up in every run, so the patterns are compiled once. */
const compiledExclusions = new WeakMap<ConfigExclusions, Selection>();

/** Why a topic config is not copied; null if it is. Throws PatternError. */
export function configExclusion(definition: ConfigExclusions, key: string): string | null {
  if (alwaysCopied.test(key)) return null;
  const reason = neverCopied.find(([pattern]) => pattern.test(key))?.[1];
  if (reason !== undefined) return reason;
  const isExcluded = compiledExclusions.get(definition) ?? anyOf(definition.topicPropertiesExclude);
  compiledExclusions.set(definition, isExcluded);
  return isExcluded(key) ? 'the mirror excludes it' : null;
}

/** Throws PatternError. */
export function copiesConfig(definition: ConfigExclusions, key: string): boolean {
  return configExclusion(definition, key) === null;
}

/**
 * Like `copiesConfig`, for shards and the controller. A mirror with an invalid pattern cannot start, so it controls no
 * config.
 */
export function controlsConfig(definition: ConfigExclusions | undefined, key: string): boolean {
  return definition !== undefined && falseIfInvalid(() => copiesConfig(definition, key));
}

/** Like `matchesTopics`, for commands that must also show and delete a mirror with an invalid pattern. */
export function followsTopics(patterns: TopicPatterns): Selection {
  let matches: Selection | undefined;
  return (name) => falseIfInvalid(() => (matches ??= matchesTopics(patterns))(name));
}

function falseIfInvalid(test: () => boolean): boolean {
  try {
    return test();
  } catch (error) {
    if (error instanceof PatternError || error instanceof PatternEffortError) return false;
    throw error;
  }
}

/** Whether the operator has set the retention on this cluster, in which case logs may start later than the source's. */
export function hasOwnRetention(definition: ConfigExclusions): boolean {
  return ['retention.ms', 'retention.bytes'].some((key) => !copiesConfig(definition, key));
}
