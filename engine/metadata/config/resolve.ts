/**
 * A broker's effective configuration. Per-broker dynamic values override cluster-wide ones, which override
 * server.properties.
 */
import { type BrokerConfig, parseConnectionOverrides } from './broker-config.ts';
import { dynamicOnlyBrokerKeys, nodeKeys } from './definitions.ts';
import { type EffectiveListeners, effectiveListeners, listenerKeys } from './dynamic-listeners.ts';
import { guardProblem } from './guard-classes.ts';
import { brokerSynonyms } from './synonyms.ts';
import { ConfigError, type ConfigKey, type ConfigValue } from './types.ts';
import { ConfigValues, parseValue } from './values.ts';

/** The texts of ConfigRecords of resource type BROKER, by key. */
export interface DynamicBrokerConfigs {
  /** Configs of the resource with the empty name: for all brokers. */
  readonly clusterWide: ReadonlyMap<string, string>;
  /** Configs of the resource with this broker's id as its name. */
  readonly ofBroker: ReadonlyMap<string, string>;
}

export interface EffectiveBrokerConfig extends EffectiveListeners {
  readonly fixed: BrokerConfig;
  readonly dynamic: DynamicBrokerConfigs;
  /** The value of every key of brokers, and of those that are only set dynamically. */
  readonly values: ConfigValues;
  /** Dynamic values that were ignored: key and reason. */
  readonly rejected: readonly { readonly key: string; readonly message: string }[];
}

export const noDynamicConfigs: DynamicBrokerConfigs = { clusterWide: new Map(), ofBroker: new Map() };

/** Never fails: an invalid dynamic value is ignored and listed in `rejected`. */
export function resolveBroker(fixed: BrokerConfig, dynamic: DynamicBrokerConfigs): EffectiveBrokerConfig {
  const rejected: { key: string; message: string }[] = [];
  const texts = layerTexts(fixed.originals, dynamic, rejected);
  const values = new Map<string, ConfigValue>();
  for (const key of [...nodeKeys.values(), ...dynamicOnlyBrokerKeys.values()]) {
    values.set(key.name, parseValue(key, texts.get(key.name)));
  }
  const { brokerListeners, protocolMap } = fixed;
  const resolved = { fixed, dynamic, values: new ConfigValues(values), rejected, brokerListeners, protocolMap };
  const changed = listenerKeys.filter((key) => dynamic.ofBroker.has(key));
  if (changed.length === 0 || !fixed.isBroker) return resolved;
  const listeners = effectiveListeners(fixed, resolved.values);
  if (typeof listeners !== 'string') return { ...resolved, ...listeners };
  return { ...resolved, rejected: [...rejected, ...changed.map((key) => ({ key, message: listeners }))] };
}

function layerTexts(
  originals: ReadonlyMap<string, string>,
  dynamic: DynamicBrokerConfigs,
  rejected: { key: string; message: string }[],
): Map<string, string> {
  // Keys that can only be set dynamically have no meaning in the file.
  const texts = new Map([...originals].filter(([name]) => !dynamicOnlyBrokerKeys.has(name)));
  const layers = [
    { configs: dynamic.clusterWide, perBroker: false },
    { configs: dynamic.ofBroker, perBroker: true },
  ];
  for (const { configs, perBroker } of layers) {
    for (const [name, text] of configs) {
      const key = nodeKeys.get(name) ?? dynamicOnlyBrokerKeys.get(name);
      const message = guardProblem(name, text) ?? (key === undefined ? null : dynamicConfigError(key, text, perBroker));
      if (message !== null) rejected.push({ key: name, message });
      if (key === undefined || message !== null) continue;
      // A dynamic log.retention.ms also overrides log.retention.hours in the file.
      for (const synonym of brokerSynonyms(name)) texts.delete(synonym);
      texts.set(name, text);
    }
  }
  return texts;
}

function dynamicConfigError(key: ConfigKey, text: string, perBroker: boolean): string | null {
  if (key.mode === 'read-only') return `${key.name} cannot be updated dynamically`;
  if (key.mode === 'per-broker' && !perBroker) return `${key.name} cannot be set for all brokers`;
  return valueError(key, text);
}

/** Validates a value for a key. Returns an error message or null. */
export function valueError(key: ConfigKey, text: string): string | null {
  try {
    parseValue(key, text);
    if (key.name === 'max.connections.per.ip.overrides') parseConnectionOverrides(text);
    return null;
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}
