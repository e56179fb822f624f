/** Mirrors. Pausing and cutovers are operations, so files neither declare nor undo them. */

import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import type { ClientProperties, MirrorDefinition } from '#engine/base/mirror.ts';
import { withProvidedValues } from '#engine/io/config-providers.ts';
import { PropertiesError, parseProperties } from '#engine/metadata/config/properties.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '../../common/command-error.ts';
import { namesText } from '../../common/text/names-text.ts';
import { definitionsIn, lacksMirroring, surveyBrokers } from '../../mirror/admin/brokers.ts';
import {
  changeMirror,
  checkNewMirror,
  createMirror,
  hasNewAddress,
  initialDefinition,
  removeMirror,
  setMirrorState,
} from '../../mirror/admin/definitions.ts';
import { creationFailure, startFailure, untilStarted } from '../../mirror/admin/first-run.ts';
import { mirrorProblems, remainingFenceText } from '../../mirror/admin/problems.ts';
import { type MirrorStatus, readMirrorStatus, skippedIn } from '../../mirror/admin/status.ts';
import { checkKeptProperties, checkSameSource, connectSource, storedProperties } from '../../mirror/setup/source.ts';
import { topicSelection } from '../../mirror/sync/selection.ts';
import type { DeclaredMirror } from '../desired-state.ts';
import { readText } from '../field.ts';
import { mirrorFields } from '../formats/mirror.ts';
import type { ExportSources, PlanContext, Step } from '../steps.ts';

const startTimeoutMs = 300_000;

async function existingMirrors(client: Client): Promise<Map<string, MirrorDefinition>> {
  try {
    return definitionsIn(await surveyBrokers(client));
  } catch (error) {
    if (lacksMirroring(error)) return new Map();
    throw error;
  }
}

export async function planMirrors(planning: PlanContext): Promise<Step[]> {
  const { client, declared, note, noteKept } = planning;
  const present = await existingMirrors(client);
  const steps: Step[] = [];
  for (const [name, mirror] of declared.mirrors) {
    const current = present.get(name);
    if (current === undefined) steps.push(creationStep(name, mirror, planning));
    else if (current.state === 'STOPPED') note(`mirror ${name} has stopped; declare its topics instead of it`);
    else steps.push(...changeSteps(name, mirror, current, planning));
  }
  for (const name of [...present.keys()].filter((each) => !declared.mirrors.has(each))) {
    const status = await readMirrorStatus(client, name);
    if (status.topics.length === 0) steps.push(removalStep(client, status));
    else noteKept(`mirror ${name} stays, because it has read-only topics; see \`millrace mirror delete\``);
  }
  return steps;
}

async function propertiesOf(name: string, { sourceConfig }: DeclaredMirror): Promise<ClientProperties> {
  const origin = `source-config of mirror ${name}`;
  try {
    return await storedProperties(withProvidedValues(parseProperties(sourceConfig?.read(readText) ?? '')), origin);
  } catch (error) {
    if (!(error instanceof PropertiesError || error instanceof ConfigError)) throw error;
    throw new CommandError(`${origin}: ${error.message}`);
  }
}

const valueText = (value: unknown): string =>
  Array.isArray(value) ? JSON.stringify(value) : `${value ?? '(default)'}`;

function creationStep(name: string, mirror: DeclaredMirror, planning: PlanContext): Step {
  const { client, declared } = planning;
  const { options } = mirror;
  const prepare = async () => {
    const properties = await propertiesOf(name, mirror);
    await using source = await connectSource(client, options.bootstrapServers, properties);
    const definition = initialDefinition(options, source.clusterId);
    await checkNewMirror(client, name, definition);
    return { definition, properties, topics: (await source.client.admin.topics()).filter(topicSelection(options)) };
  };
  const check = async (): Promise<void> => {
    const existing = new Set(await client.admin.topics());
    const both = (await prepare()).topics.filter((topic) => declared.topics.has(topic) && !existing.has(topic));
    if (both.length === 0) return;
    throw new CommandError(`mirror ${name} would copy topics that the files also create: ${namesText(both)}`);
  };
  const execute = async (): Promise<void> => {
    const { definition, properties } = await prepare();
    await createMirror(client, name, definition, properties);
    await awaitStart(name, planning, creationFailure);
  };
  const details = Array.from(mirrorFields(options), ([key, value]) => `${key}: ${valueText(value)}`);
  return { changes: [{ action: 'add', kind: 'mirror', name, details }], check, execute };
}

function changeSteps(name: string, mirror: DeclaredMirror, current: MirrorDefinition, planning: PlanContext): Step[] {
  const { client, setsSecrets, note } = planning;
  const { options, sourceConfig } = mirror;
  const [before, after] = [mirrorFields(current), mirrorFields(options)];
  const details = [...new Set([...before.keys(), ...after.keys()])].flatMap((key) => {
    const [old, next] = [valueText(before.get(key)), valueText(after.get(key))];
    return old === next ? [] : `${key}: ${old} -> ${next}`;
  });
  const setsProperties = sourceConfig !== undefined && (setsSecrets || hasNewAddress(current, options));
  if (setsProperties) details.push('source-config: (secret)');
  else if (sourceConfig)
    note(`source-config of mirror ${name} cannot be read and is left unchanged; --set-secrets writes it`);
  if (details.length === 0) return [];
  const check = async (): Promise<void> => {
    if (setsProperties) await checkSameSource(client, { ...current, ...options }, await propertiesOf(name, mirror));
    else await checkKeptProperties(client, name, current, options, 'Declare them as its source-config.');
  };
  const execute = async (): Promise<void> => {
    await changeMirror(client, name, () => options, setsProperties ? await propertiesOf(name, mirror) : undefined);
    await awaitStart(name, planning);
  };
  return [{ changes: [{ action: 'change', kind: 'mirror', name, details }], check, execute }];
}

async function awaitStart(name: string, { client, note }: PlanContext, failureOf = startFailure): Promise<void> {
  const started = await untilStarted(client, name, startTimeoutMs);
  for (const { what, advice } of mirrorProblems(started.status)) note(`${what} ${advice}`);
  for (const skipped of skippedIn(started.status.sync)) note(skipped);
  const failure = failureOf(started);
  if (failure !== null) throw new CommandError(failure);
}

function removalStep(client: Client, status: MirrorStatus): Step {
  const { name, fencedTopics } = status;
  const requireWritable = async (): Promise<void> => {
    if ((await readMirrorStatus(client, name)).topics.length === 0) return;
    throw new CommandError(`mirror ${name} now has read-only topics; see \`millrace mirror status ${name}\``);
  };
  const execute = async (): Promise<void> => {
    await requireWritable();
    await setMirrorState(client, name, 'STOPPED');
    await requireWritable();
    await removeMirror(client, name);
  };
  const details = ['with its client properties', ...(fencedTopics.length > 0 ? [remainingFenceText(status)] : [])];
  return { changes: [{ action: 'remove', kind: 'mirror', name, details, isIrreversible: true }], execute };
}

export async function exportMirrors({ client, note, omitted }: ExportSources): Promise<object | undefined> {
  const exported = new Map<string, object>();
  try {
    for (const [name, definition] of await existingMirrors(client)) {
      if (definition.state === 'STOPPED') continue;
      exported.set(name, mirrorFields(definition));
      note(`source-config of mirror ${name} is hidden and left out`);
    }
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== errorCode.CLUSTER_AUTHORIZATION_FAILED) throw error;
    omitted(`mirrors are left out: ${error.message}`);
  }
  return exported.size === 0 ? undefined : exported;
}
