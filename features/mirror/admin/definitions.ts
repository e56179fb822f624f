/** Stores, changes and removes mirrors. The controller accepts a definition only with the next version. */
import { randomUUID } from 'node:crypto';
import { alterConfigs, type ConfigChanges } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { backOff } from '#client/with-retries.ts';
import {
  type ClientProperties,
  clientPrefix,
  definitionPrefix,
  type MirrorDefinition,
  mirrorLevel,
} from '#engine/base/mirror.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '../../common/command-error.ts';
import { definitionIn, definitionsIn, lacksMirroring, surveyBrokers, untilApplied } from './brokers.ts';

/** The user-settable fields of a definition. */
export type MirrorOptions = Omit<
  MirrorDefinition,
  | 'version'
  | 'state'
  | 'sourceClusterId'
  | 'level'
  | 'stoppedTopics'
  | 'resumedTopics'
  | 'waivedTopics'
  | 'waivedGroups'
  | 'stoppedBy'
>;

export interface StoredMirror {
  readonly definition: MirrorDefinition;
  /** The live brokers that have not confirmed the new version. */
  readonly unconfirmed: readonly number[];
}

/** How long to wait for brokers to show the conflicting version after a rejected change. */
const conflictTimeoutMs = 3000;

/** Throws KafkaError, and CommandError without the permission. */
async function alterDefaults(client: Client, changes: ConfigChanges): Promise<void> {
  try {
    await alterConfigs(client, { type: resourceType.broker, name: '' }, changes);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== errorCode.CLUSTER_AUTHORIZATION_FAILED) throw error;
    throw new CommandError(`Changing a mirror needs AlterConfigs on the cluster: ${error.text}`);
  }
}

/** Returns the controller's reason if it refuses the definition, otherwise null. */
async function store(
  client: Client,
  name: string,
  definition: MirrorDefinition,
  properties?: ClientProperties,
  validateOnly = false,
): Promise<string | null> {
  const set = new Map([[definitionPrefix + name, JSON.stringify(definition)]]);
  if (properties !== undefined) set.set(clientPrefix + name, JSON.stringify(properties));
  try {
    await alterDefaults(client, { set, validateOnly });
    return null;
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.INVALID_CONFIG) return error.text;
    throw error;
  }
}

export function initialDefinition(options: MirrorOptions, sourceClusterId: string): MirrorDefinition {
  return { ...options, version: 1, state: 'MIRRORING', sourceClusterId, level: mirrorLevel };
}

/** Throws CommandError unless this cluster would accept the new mirror. Nothing is stored. */
export async function checkNewMirror(client: Client, name: string, definition: MirrorDefinition): Promise<void> {
  const brokers = await surveyBrokers(client);
  for (const { node, error } of brokers) {
    if (lacksMirroring(error)) throw new CommandError(`All brokers must support mirroring: ${error!.message}`);
    if (error !== null) throw new CommandError(`Broker ${node} does not confirm its support: ${error.message}`);
  }
  if (definitionsIn(brokers).has(name)) {
    throw new CommandError(`Mirror ${name} already exists; \`millrace mirror alter ${name}\` changes it`);
  }
  // Only a controller with mirroring refuses a new mirror whose version is not 1.
  if ((await store(client, randomUUID(), { ...definition, version: 2 }, {}, true)) === null) {
    throw new CommandError('The controller is Apache Kafka, which does not support mirroring');
  }
  const reason = await store(client, name, definition, {}, true);
  if (reason !== null) throw new CommandError(`Mirror ${name} cannot be created: ${reason}`);
}

/** Throws CommandError, for example if another command has just created the mirror. */
export async function createMirror(
  client: Client,
  name: string,
  definition: MirrorDefinition,
  properties: ClientProperties,
): Promise<StoredMirror> {
  const reason = await store(client, name, definition, properties);
  if (reason !== null) throw new CommandError(`Mirror ${name} was not created: ${reason}`);
  return { definition, unconfirmed: await untilApplied(client, name, definition.version) };
}

/**
 * Stores the next version and waits until brokers have applied it. After a concurrent change, `change` is called again
 * with the newer definition. If it returns null, the stored version stays. Throws CommandError.
 */
export async function changeMirror(
  client: Client,
  name: string,
  change: (current: MirrorDefinition) => Partial<MirrorDefinition> | null | Promise<Partial<MirrorDefinition> | null>,
  properties?: ClientProperties,
): Promise<StoredMirror> {
  let current = definitionIn(await surveyBrokers(client), name);
  for (;;) {
    const changes = await change(current);
    if (changes !== null) requireNotStopped(name, current);
    const definition = changes === null ? current : { ...current, ...changes, version: current.version + 1 };
    const reason = changes === null ? null : await store(client, name, definition, properties);
    if (reason === null) return { definition, unconfirmed: await untilApplied(client, name, definition.version) };
    current = await newerThan(client, name, current.version, reason);
  }
}

async function newerThan(client: Client, name: string, version: number, reason: string): Promise<MirrorDefinition> {
  const deadlineMs = performance.now() + conflictTimeoutMs;
  for (let attempt = 0; performance.now() < deadlineMs; attempt++) {
    const definition = definitionIn(await surveyBrokers(client), name);
    if (definition.version !== version) return definition;
    await backOff(attempt);
  }
  throw new CommandError(`Mirror ${name} was not changed: ${reason}`);
}

/**
 * Whether the controller accepts these changes only together with client properties. It does not let stored
 * credentials go to another address.
 */
export async function needsProperties(
  client: Client,
  name: string,
  current: MirrorDefinition,
  changes: Partial<MirrorOptions>,
): Promise<boolean> {
  const next = { ...current, ...changes, version: current.version + 1 };
  if (!hasNewAddress(current, next)) return false;
  return (
    (await store(client, name, next, undefined, true)) !== null && (await store(client, name, next, {}, true)) === null
  );
}

export function hasNewAddress(before: MirrorOptions, after: MirrorOptions): boolean {
  return before.bootstrapServers !== after.bootstrapServers || before.schemaRegistryUrl !== after.schemaRegistryUrl;
}

export function requireNotStopped(name: string, { state }: MirrorDefinition): void {
  if (state === 'STOPPED') throw new CommandError(`Mirror ${name} has stopped permanently`);
}

/** Pauses, resumes or stops a mirror. Throws CommandError. */
export function setMirrorState(client: Client, name: string, state: MirrorDefinition['state']): Promise<StoredMirror> {
  return changeMirror(client, name, (current) => (current.state === state ? null : { state }));
}

/** The mirror must be STOPPED. */
export async function removeMirror(client: Client, name: string): Promise<void> {
  await alterDefaults(client, { remove: [definitionPrefix + name, clientPrefix + name] });
  await untilApplied(client, name, null);
}
