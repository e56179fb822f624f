/** Finds all Java classes that keep a node from starting, so that one attempt reports them, each with its replacement. */

import { builtInAssignors } from '../metadata/config/group-ranges.ts';
import { guardProblem, replacementOf } from '../metadata/config/guard-classes.ts';
import { tierClassProblem } from '../metadata/config/tier-classes.ts';
import { ConfigError } from '../metadata/config/types.ts';
import { standardAuthorizer } from '../security/authorizer-settings.ts';
import { unsupportedProviders, withProvidedValues } from './config-providers.ts';

type Texts = ReadonlyMap<string, string>;

const topicBasedManager = 'org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager';

/**
 * Resolves the variables in a node's properties. An unsupported config provider or assignor keeps them from being
 * parsed, so the ConfigError then names the other unsupported classes too.
 */
export function resolveNodeProperties(texts: Texts): Map<string, string> {
  const providers = unsupportedProviders(texts);
  const resolved = providers.length === 0 ? withProvidedValues(texts) : new Map(texts);
  const blocking = [...providers, ...unsupportedAssignors(resolved)];
  if (blocking.length === 0) return resolved;
  throw new ConfigError([...blocking, ...unsupportedPlugins(resolved)].join('\n'));
}

export function unsupportedPlugins(texts: Texts): string[] {
  const found: string[] = [];
  const authorizer = texts.get('authorizer.class.name')?.trim() || standardAuthorizer;
  if (authorizer !== standardAuthorizer) {
    found.push(
      `authorizer.class.name=${authorizer}: Java classes cannot be loaded. Instead, use ${standardAuthorizer}, and create its ACLs with kafka-acls.sh`,
    );
  }
  for (const [key, value] of texts) {
    if (guardProblem(key, value) === null) continue;
    // Apache Kafka does not start either if it cannot load such a class.
    found.push(
      `${key}=${value}: Java classes cannot be loaded, so this node would not enforce the class's rules. Remove the ` +
        `key if the cluster can do without it. Instead, ${replacementOf(key)}`,
    );
  }
  return [...found, ...unsupportedTier(texts)];
}

function unsupportedTier(texts: Texts): string[] {
  const isEnabled = texts.get('remote.log.storage.system.enable')?.trim().toLowerCase() === 'true';
  if (!isEnabled || !listIn(texts, 'process.roles').includes('broker')) return [];
  const key = 'remote.log.metadata.manager.class.name';
  const manager = texts.get(key)?.trim() ?? topicBasedManager;
  const ofMetadata = `${key}=${manager}: Java classes cannot be loaded; only ${topicBasedManager} is built in`;
  return [tierClassProblem(texts) ?? [], manager === topicBasedManager ? [] : ofMetadata].flat();
}

function unsupportedAssignors(texts: Texts): string[] {
  return Object.entries(builtInAssignors).flatMap(([key, known]) => {
    const instead = known.filter((name) => !name.includes('.')).join(' or ');
    return listIn(texts, key)
      .filter((name) => !known.includes(name))
      .map((name) => `Invalid value ${name} for configuration ${key}: Class cannot be found. Instead, use ${instead}`);
  });
}

function listIn(texts: Texts, key: string): string[] {
  return texts.get(key)?.match(/[^,\s]+/g) ?? [];
}
