/** Finds the values in nodes' properties files that a dynamic config overrides, and the reverse. */
import { configSource } from '#client/describe-configs.ts';
import { findBrokerKey } from '#engine/metadata/config/describe.ts';
import { hasEffect, keysWithoutLiveEffect, unnamedKeys } from '#engine/metadata/config/effect.ts';
import { valueError } from '#engine/metadata/config/resolve.ts';
import { valueToString } from '#engine/metadata/config/types.ts';
import { parseValue } from '#engine/metadata/config/values.ts';
import type { ControllerProperty } from '#engine/protocol/generated/describe-quorum-response.js';
import { unitMs } from '../../common/text/units.ts';
import { alterCommand, type BrokerSettings, type Setting, type UnappliedSetting } from './unapplied.ts';

type Synonym = Setting['synonyms'][number];

const isDynamic = (source: number): boolean => source === configSource.broker || source === configSource.allBrokers;

export function overriddenOnBroker({ node, settings, isMillrace }: BrokerSettings, server: string): UnappliedSetting[] {
  return settings.flatMap((setting): UnappliedSetting[] => {
    const { name, value, synonyms } = setting;
    if (!isDynamic(setting.configSource)) return [];
    const own = synonyms.find(({ source }) => source === configSource.file);
    // Deleting only the broker's own value would uncover that of the cluster.
    const stored = synonyms.filter((each) => each.name === name && isDynamic(each.source));
    const deletions = stored.map(({ source }) =>
      alterCommand(server, source === configSource.broker ? node : 'default', `--delete-config ${name}`),
    );
    if (isMillrace && findBrokerKey(name) !== undefined && !hasEffect(name) && !unnamedKeys.has(name)) {
      const what = `the metadata has ${name}, which has no effect in Millrace`;
      return [{ node, what, advice: 'To remove it:', commands: deletions }];
    }
    // Another implementation may have stored a value that this broker rejects.
    if (isMillrace && !setting.isSensitive && stored.length > 0 && effectOf(stored[0]) !== effectOf(setting)) {
      const what = `${name}=${stored[0].value} in the metadata does not apply, because the broker rejects it`;
      return [{ node, what, advice: 'Set a valid value, or remove it:', commands: deletions.slice(0, 1) }];
    }
    // Neither of two secrets is ever described, so they cannot be compared.
    if (own !== undefined && !setting.isSensitive && effectOf(own) === effectOf(setting)) return [];
    if (isMillrace && keysWithoutLiveEffect.has(name)) {
      const what = `the metadata has ${name}=${value}, which has no effect, because only the properties file sets it`;
      return [{ node, what, advice: 'Set it there and restart. To remove the dynamic value:', commands: deletions }];
    }
    if (own === undefined) return [];
    if (setting.isSensitive) {
      const what = `${own.name} in the properties file does not apply, because the metadata has a secret ${name}`;
      return [{ node, what, advice: 'Remove it from the file, or apply the file:', commands: deletions }];
    }
    const isOfCluster = setting.configSource === configSource.allBrokers;
    return [overridden(node, own, setting, isOfCluster ? [clusterRemedy(server, name, own)] : deletions)];
  });
}

/** @param defaults the cluster-wide dynamic configs. */
export function overriddenOnController(
  own: ControllerProperty,
  defaults: readonly Setting[],
  server: string,
): UnappliedSetting[] {
  const stored = defaults.find(({ name }) => name === own.name);
  if (stored === undefined || effectOf(stored) === effectOf(own)) return [];
  return [overridden(own.id, own, stored, [clusterRemedy(server, own.name, own)])];
}

type Value = Pick<Synonym, 'name' | 'value'>;

function overridden(node: number, own: Value, stored: Value, commands: readonly string[]): UnappliedSetting {
  return {
    node,
    what: `${own.name}=${own.value} in the properties file does not apply, because the metadata has ${stored.name}=${stored.value}`,
    advice: "If the metadata is right, correct the file. To apply the file's value:",
    commands,
  };
}

/** The cluster must have a min.insync.replicas (KIP-966), so that one is replaced. */
function clusterRemedy(server: string, name: string, own: Value): string {
  const change = name === 'min.insync.replicas' ? `--add-config ${name}=${effectOf(own)}` : `--delete-config ${name}`;
  return alterCommand(server, 'default', change);
}

/** A value in one spelling and unit, so that `log.retention.hours=1` equals `log.retention.ms=3600000`. */
function effectOf({ name, value }: Value): string | null {
  const key = findBrokerKey(name);
  if (value === null || key === undefined || valueError(key, value) !== null) return value;
  const parsed = parseValue(key, value);
  const factor = name.endsWith('.hours') ? unitMs.h : name.endsWith('.minutes') ? unitMs.m : 1;
  if (name.startsWith('log.retention.') && Number(parsed) < 0) return '-1';
  return factor === 1 ? valueToString(parsed, key.type) : String(Number(parsed) * factor);
}
