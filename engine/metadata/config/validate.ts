/** Validates the configs in AlterConfigs, IncrementalAlterConfigs (KIP-339) and CreateTopics. */
import { parseBrokerConfig } from './broker-config.ts';
import { configOperation, configResourceType } from './codes.ts';
import { brokerKeys, clientMetricsKeys, dynamicOnlyBrokerKeys, groupKeys, nodeKeys, topicKeys } from './definitions.ts';
import { listenerChangeError, listenerKeys } from './dynamic-listeners.ts';
import { type ConfigProblem, validateClientMetricsConfigs, validateGroupConfigs } from './group-ranges.ts';
import { guardProblem } from './guard-classes.ts';
import { rejectVariables } from './providers.ts';
import { type DynamicBrokerConfigs, type EffectiveBrokerConfig, resolveBroker, valueError } from './resolve.ts';
import { brokerSynonyms, listenerOverride } from './synonyms.ts';
import { tierProblem } from './tier-checks.ts';
import { topicValues } from './topic-config.ts';
import { ConfigError, type ConfigKey, valueToString } from './types.ts';
import type { ConfigValues } from './values.ts';

export { type ConfigProblem, validateClientMetricsConfigs, validateGroupConfigs };

/** Validates a topic's complete set of new overrides. Returns the message for INVALID_CONFIG, or null. */
export function validateTopicConfigs(
  overrides: ReadonlyMap<string, string>,
  broker: ConfigValues,
  before: ReadonlyMap<string, string> = new Map(),
): string | null {
  for (const name of overrides.keys()) {
    if (!topicKeys.has(name)) return `Unknown topic config name: ${name}`;
  }
  for (const key of topicKeys.values()) {
    const text = overrides.get(key.name);
    const error = text === undefined ? null : valueError(key, text);
    if (error !== null) return error;
  }
  const values = topicValues(overrides, broker);
  const min = values.get('min.compaction.lag.ms') as bigint;
  const max = values.get('max.compaction.lag.ms') as bigint;
  if (min > max) {
    return `conflict topic config setting min.compaction.lag.ms (${min}) > max.compaction.lag.ms (${max})`;
  }
  return tierProblem(values, () => topicValues(before, broker), broker);
}

/** Keys whose new value must be between half and double of the old one. */
const threadCounts = [
  'background.threads',
  'num.io.threads',
  'num.network.threads',
  'num.recovery.threads.per.data.dir',
  'num.replica.fetchers',
];

/** Secrets and key stores can be updated only with a listener prefix. */
const perListenerOnly = [
  'ssl.key.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.keystore.type',
  'ssl.truststore.certificates',
  'ssl.truststore.location',
  'ssl.truststore.password',
  'ssl.truststore.type',
];

/** The only per-listener keys that can be set cluster-wide. */
const clusterWideListenerKeys = ['max.connection.creation.rate', 'max.connections', 'num.network.threads'];

const notDynamic = 'Cannot update these configs dynamically';

function invalidKeysMessage(text: string, bad: readonly string[]): string | null {
  return bad.length === 0 ? null : `${text}: [${bad.join(', ')}]`;
}

/**
 * Validates new per-broker configs, or cluster-wide ones if `ofBroker` is false, against the receiving broker's
 * `current` configuration. Returns the message for INVALID_REQUEST, or null.
 */
export function validateBrokerConfigChange(
  current: EffectiveBrokerConfig,
  configs: ReadonlyMap<string, string>,
  ofBroker: boolean,
): string | null {
  return validateBrokerConfigForm(configs, ofBroker) ?? changeError(current, configs, ofBroker);
}

/** The part of the check that does not depend on the broker's other settings. */
export function validateBrokerConfigForm(configs: ReadonlyMap<string, string>, ofBroker: boolean): string | null {
  const names = [...configs.keys()].sort();
  const modeOf = (name: string) => (nodeKeys.get(name) ?? dynamicOnlyBrokerKeys.get(name))?.mode;
  return (
    invalidKeysMessage(
      notDynamic,
      names.filter((name) => modeOf(name) === 'read-only'),
    ) ??
    invalidKeysMessage(
      'These security configs can be dynamically updated only per-listener using the listener prefix',
      names.filter((name) => perListenerOnly.includes(name)),
    ) ??
    typeError(configs) ??
    invalidKeysMessage(
      'Cannot update these configs at default cluster level, broker id must be specified',
      ofBroker ? [] : names.filter((name) => modeOf(name) === 'per-broker' || isPerListenerKey(name)),
    )
  );
}

function isPerListenerKey(name: string): boolean {
  const override = listenerOverride(name);
  return override !== null && !clusterWideListenerKeys.includes(override.key);
}

function typeError(configs: ReadonlyMap<string, string>): string | null {
  for (const [name, text] of configs) {
    const key = dynamicKey(name);
    const error = guardProblem(name, text) ?? (key === undefined ? null : valueError(key, text));
    if (error !== null) return error;
  }
  return null;
}

/** Finds the definition of a dynamically updatable key, ignoring any listener prefix. Undefined for other keys. */
function dynamicKey(name: string): ConfigKey | undefined {
  for (const one of brokerSynonyms(name).includes(name) ? [name, listenerOverride(name)?.key ?? name] : [name]) {
    const key = nodeKeys.get(one) ?? dynamicOnlyBrokerKeys.get(one);
    if (key !== undefined && key.mode !== 'read-only') return key;
  }
  return undefined;
}

/** Validates the broker configuration that would result from the change. */
function changeError(
  current: EffectiveBrokerConfig,
  configs: ReadonlyMap<string, string>,
  ofBroker: boolean,
): string | null {
  const { clusterWide, ofBroker: own } = current.dynamic;
  const dynamic: DynamicBrokerConfigs = ofBroker
    ? { clusterWide, ofBroker: configs }
    : { clusterWide: configs, ofBroker: own };
  const next = resolveBroker(current.fixed, dynamic);
  for (const name of threadCounts) {
    const from = current.values.number(name);
    const to = next.values.number(name);
    if (to === from) continue;
    const start = `Dynamic thread count update validation failed for ${name}=${to}, value should`;
    if (to < from / 2) return `${start} be at least half the current value ${from}`;
    if (to > from * 2) return `${start} not be greater than double the current value ${from}`;
  }
  try {
    // The effective texts lack passwords and per-listener keys. A stored variable does not prevent other changes.
    const changed = [...configs].filter(([name, text]) => (ofBroker ? own : clusterWide).get(name) !== text);
    rejectVariables(new Map([...changed, ['config.providers', next.values.list('config.providers').join(',')]]));
    const wanted = parseBrokerConfig(effectiveTexts(next), next.fixed.workingDirectory);
    // Listeners that another kind of broker has accepted do not prevent changes of other keys.
    const isChanged = listenerKeys.some((key) => dynamic.ofBroker.get(key) !== own.get(key));
    return isChanged ? listenerChangeError(current, wanted) : null;
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}

/** The server.properties entries equivalent to the effective configuration. */
function effectiveTexts(state: EffectiveBrokerConfig): Map<string, string> {
  const texts = new Map(state.fixed.originals);
  for (const layer of [state.dynamic.clusterWide, state.dynamic.ofBroker]) {
    for (const name of layer.keys()) {
      const key = brokerKeys.get(name);
      if (key === undefined || key.type === 'PASSWORD') continue;
      for (const synonym of brokerSynonyms(name)) texts.delete(synonym);
      const text = valueToString(state.values.get(name), key.type);
      if (text !== null) texts.set(name, text);
    }
  }
  return texts;
}

/** A key's definition for a resource type, or undefined if the key is unknown. */
function keyOf(resourceType: number, name: string): ConfigKey | undefined {
  switch (resourceType) {
    case configResourceType.topic:
      return topicKeys.get(name);
    case configResourceType.broker:
      return brokerKeys.get(name);
    case configResourceType.group:
      return groupKeys.get(name);
    case configResourceType.clientMetrics:
      return clientMetricsKeys.get(name);
    default:
      return undefined;
  }
}

export type AppliedOperation = { readonly value: string | null } | { readonly problem: ConfigProblem };

/** Applies one IncrementalAlterConfigs operation to a value. A null result deletes the key. */
export function applyConfigOperation(
  resourceType: number,
  name: string,
  current: string | undefined,
  operation: number,
  operand: string | null,
): AppliedOperation {
  if (operation === configOperation.delete) return { value: null };
  if (operand === null) {
    return { problem: { code: 'INVALID_REQUEST', message: `Null value not supported for : ${name}` } };
  }
  if (operation === configOperation.set) return { value: operand };
  const isAppend = operation === configOperation.append;
  if (!isAppend && operation !== configOperation.subtract) {
    return { problem: { code: 'INVALID_REQUEST', message: `Unknown operation type ${operation}` } };
  }
  const key = keyOf(resourceType, name);
  const isListType = key?.type === 'LIST' && resourceType !== configResourceType.clientMetrics;
  if (!isListType) {
    return { problem: { code: 'INVALID_CONFIG', message: notAList(resourceType, name, key, isAppend) } };
  }
  const parts = (current ?? valueToString(key?.defaultValue ?? null, 'LIST') ?? '').split(',');
  const list = parts.filter((part) => part !== '');
  const changes = new Set(operand.split(','));
  const next = isAppend ? [...list, ...changes.difference(new Set(list))] : list.filter((part) => !changes.has(part));
  return { value: next.join(',') };
}

function notAList(resourceType: number, name: string, key: ConfigKey | undefined, isAppend: boolean): string {
  if (resourceType !== configResourceType.broker) {
    return `Can't ${isAppend ? 'APPEND' : 'SUBTRACT'} to key ${name} because its type is not LIST.`;
  }
  if (key === undefined) return `Unknown config name: ${name}`;
  return `Config value ${isAppend ? 'append' : 'subtract'} is not allowed for config key: ${name}`;
}
