/** DescribeConfigs: each key with its value, where the value comes from, and its synonyms (KIP-226). */
import { minIsrOf, type ReplicaSets } from '../../base/min-isr.ts';
import { brokerKeys, clientMetricsKeys, dynamicOnlyBrokerKeys, groupKeys, nodeKeys, topicKeys } from './definitions.ts';
import { describedText, minIsrKey } from './min-insync-replicas.ts';
import { type EffectiveBrokerConfig, valueError } from './resolve.ts';
import { brokerSynonyms, groupSynonym, topicSynonyms } from './synonyms.ts';
import { topicMinIsr, topicValues } from './topic-config.ts';
import { type ConfigKey, configTypeCode, isSensitive, valueToString } from './types.ts';
import { parseValue } from './values.ts';

/** Numbers of the sources in DescribeConfigs responses. */
export const configSource = {
  unknown: 0,
  dynamicTopicConfig: 1,
  dynamicBrokerConfig: 2,
  dynamicDefaultBrokerConfig: 3,
  staticBrokerConfig: 4,
  defaultConfig: 5,
  dynamicBrokerLoggerConfig: 6,
  clientMetricsConfig: 7,
  groupConfig: 8,
} as const;

export interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: number;
}

export interface DescribedConfig {
  readonly name: string;
  /** Null if the config is unset or may be sensitive. */
  readonly value: string | null;
  readonly source: number;
  readonly isSensitive: boolean;
  readonly readOnly: boolean;
  /** See `configTypeCode`. */
  readonly configType: number;
  readonly synonyms: readonly ConfigSynonym[];
  readonly documentation: string | null;
}

export interface DescribeOptions {
  /** null or empty: all keys. */
  readonly keys: readonly string[] | null;
  readonly includeSynonyms: boolean;
  readonly includeDocumentation: boolean;
}

/** Describes one broker: the current value of every server.properties key, plus any other keys that are set. */
export function describeBroker(state: EffectiveBrokerConfig, options: DescribeOptions): DescribedConfig[] {
  const { originals } = state.fixed;
  const names = new Set([...originals.keys(), ...state.dynamic.clusterWide.keys(), ...state.dynamic.ofBroker.keys()]);
  for (const key of brokerKeys.values()) {
    if (!key.internal) names.add(key.name);
  }
  return select(names, options).map((name) => {
    const known = nodeKeys.get(name) ?? dynamicOnlyBrokerKeys.get(name);
    const { dynamic } = state;
    const raw = dynamic.ofBroker.get(name) ?? dynamic.clusterWide.get(name) ?? originals.get(name) ?? null;
    const value = known === undefined ? raw : valueToString(state.values.get(name), known.type);
    return brokerEntry(state, name, value, options, true);
  });
}

/** Describes the cluster-wide defaults (the resource with an empty name), listing only the keys that are set. */
export function describeBrokerDefault(state: EffectiveBrokerConfig, options: DescribeOptions): DescribedConfig[] {
  const { clusterWide } = state.dynamic;
  return select(new Set(clusterWide.keys()), options).map((name) =>
    brokerEntry(state, name, describedText(name, clusterWide.get(name)!), options, false),
  );
}

function brokerEntry(
  state: EffectiveBrokerConfig,
  name: string,
  value: string | null,
  options: DescribeOptions,
  ofOneBroker: boolean,
): DescribedConfig {
  const key = findBrokerKey(name);
  const all = brokerSynonymEntries(state, name, isSensitive(key?.type));
  const synonyms = ofOneBroker ? all : all.filter((one) => one.source === configSource.dynamicDefaultBrokerConfig);
  const own = nodeKeys.get(name) ?? dynamicOnlyBrokerKeys.get(name);
  const readOnly = own === undefined || own.mode === 'read-only';
  return entry(name, key, value, synonyms, options, readOnly);
}

/** Finds a config's definition, with or without its listener prefix. */
export function findBrokerKey(name: string): ConfigKey | undefined {
  for (const one of brokerSynonyms(name)) {
    const key = nodeKeys.get(one) ?? dynamicOnlyBrokerKeys.get(one);
    if (key !== undefined) return nodeKeys.get(name) ?? dynamicOnlyBrokerKeys.get(name) ?? key;
  }
  return undefined;
}

/** A broker key's synonyms in order of precedence, starting at the first entry with the key's own name. */
function brokerSynonymEntries(state: EffectiveBrokerConfig, name: string, sensitive: boolean): ConfigSynonym[] {
  const names = brokerSynonyms(name);
  const found: ConfigSynonym[] = [];
  const layers = [
    [state.dynamic.ofBroker, configSource.dynamicBrokerConfig],
    [state.dynamic.clusterWide, configSource.dynamicDefaultBrokerConfig],
    [state.fixed.originals, configSource.staticBrokerConfig],
  ] as const;
  for (const [texts, source] of layers) {
    for (const one of names) {
      const text = texts.get(one);
      if (text !== undefined) found.push({ name: one, value: sensitive ? null : describedText(one, text), source });
    }
  }
  for (const one of names) {
    const key = nodeKeys.get(one);
    const text = key?.defaultValue === undefined ? null : valueToString(key.defaultValue, key.type);
    if (text !== null) found.push({ name: one, value: sensitive ? null : text, source: configSource.defaultConfig });
  }
  const first = found.findIndex((one) => one.name === name);
  return first < 0 ? [] : found.slice(first);
}

/**
 * Describes all of a topic's configs, from its overrides or the broker's defaults. Tools decide by `min.insync.replicas`
 * whether a broker may stop, so its default is the one that applies to the topic's first partition.
 */
export function describeTopic(
  state: EffectiveBrokerConfig,
  overrides: ReadonlyMap<string, string>,
  options: DescribeOptions,
  firstPartition?: ReplicaSets,
): DescribedConfig[] {
  const values = topicValues(overrides, state.values);
  const defaultMinIsr = firstPartition && topicMinIsr(overrides, state) === null ? minIsrOf(null, firstPartition) : 1;
  const names = [...topicKeys.values()].filter((key) => !key.internal || overrides.has(key.name));
  return select(new Set(names.map((key) => key.name)), options).map((name) => {
    const key = topicKeys.get(name) as ConfigKey;
    if (name === minIsrKey && defaultMinIsr > 1) {
      const value = String(defaultMinIsr);
      return entry(name, key, value, [{ name, value, source: configSource.defaultConfig }], options, false);
    }
    const value = valueToString(values.get(name), key.type);
    const broker = topicSynonyms.get(name)?.[0].name;
    const synonyms = broker === undefined ? [] : brokerSynonymEntries(state, broker, false);
    if (overrides.has(name)) synonyms.unshift({ name, value, source: configSource.dynamicTopicConfig });
    return entry(name, key, value, synonyms, options, false);
  });
}

/** Describes all of a group's configs, from its overrides or the broker's defaults. */
export function describeGroup(
  state: EffectiveBrokerConfig,
  overrides: ReadonlyMap<string, string>,
  options: DescribeOptions,
): DescribedConfig[] {
  const names = [...groupKeys.values()].filter((key) => !key.internal || overrides.has(key.name));
  return select(new Set(names.map(({ name }) => name)), options).map((name) => {
    const key = groupKeys.get(name) as ConfigKey;
    const broker = groupSynonym(name);
    const own = overrides.get(name);
    const inherited = broker === null ? (key.defaultValue ?? null) : state.values.get(broker);
    const value = own === undefined ? valueToString(inherited, key.type) : ownValue(key, own);
    const fallback = valueToString(key.defaultValue ?? null, key.type);
    const synonyms =
      broker === null
        ? [{ name, value: fallback, source: configSource.defaultConfig as number }]
        : brokerSynonymEntries(state, broker, false);
    if (own !== undefined) synonyms.unshift({ name, value, source: configSource.groupConfig });
    return entry(name, key, value, synonyms, options, false);
  });
}

/** A client metrics subscription. */
export function describeClientMetrics(
  overrides: ReadonlyMap<string, string>,
  options: DescribeOptions,
): DescribedConfig[] {
  return select(new Set(clientMetricsKeys.keys()), options).map((name) => {
    const key = clientMetricsKeys.get(name) as ConfigKey;
    const own = overrides.get(name);
    const value = own === undefined ? valueToString(parseValue(key, own), key.type) : ownValue(key, own);
    const synonyms = overrides.has(name) ? [{ name, value, source: configSource.clientMetricsConfig }] : [];
    return entry(name, key, value, synonyms, options, false);
  });
}

/** An invalid value, which another release may have accepted, is shown verbatim. */
function ownValue(key: ConfigKey, text: string): string | null {
  return valueError(key, text) === null ? valueToString(parseValue(key, text), key.type) : text;
}

function entry(
  name: string,
  key: ConfigKey | undefined,
  value: string | null,
  synonyms: readonly ConfigSynonym[],
  options: DescribeOptions,
  readOnly: boolean,
): DescribedConfig {
  const sensitive = isSensitive(key?.type);
  return {
    name,
    value: sensitive ? null : value,
    source: synonyms.length === 0 ? configSource.defaultConfig : synonyms[0].source,
    isSensitive: sensitive,
    readOnly,
    configType: configTypeCode[key?.type ?? 'UNKNOWN'],
    synonyms: options.includeSynonyms ? synonyms : [],
    documentation: options.includeDocumentation ? (key?.documentation ?? null) : null,
  };
}

function select(names: ReadonlySet<string>, options: DescribeOptions): string[] {
  const wanted = options.keys === null || options.keys.length === 0 ? null : new Set(options.keys);
  return [...names].filter((name) => wanted === null || wanted.has(name)).sort();
}
