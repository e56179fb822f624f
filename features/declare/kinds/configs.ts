/** The settings of topics, brokers and groups. */

import type { Client } from '#client/client.ts';
import {
  type ConfigResource,
  configSource,
  describeConfigs,
  resourceType,
  targetOf,
} from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import {
  isMirrorConfig,
  mirrorNameKey,
  mirrorStartKey,
  sourceEpochKey,
  sourceTopicIdKey,
} from '#engine/base/mirror.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeConfigsResourceResult as Setting } from '#engine/protocol/generated/describe-configs-response.js';
import { CommandError } from '../../common/command-error.ts';
import { defaultName } from '../../common/text/entity-name.ts';
import { namesText } from '../../common/text/names-text.ts';
import { deadLetterKey } from '../../dead-letters/group-configs.ts';
import { defaultDeadLetterTopics, workerKeys } from '../../dead-letters/prunes.ts';
import type { GivenSettings } from '../desired-state.ts';
import { configWarnings } from '../risks.ts';
import {
  byName,
  type Difference,
  type PlanContext,
  type Sources,
  type Step,
  splitIntoRequests,
  stepsOf,
} from '../steps.ts';
import { isSecretKey, throwIfConfigError, unknownKeyNote } from './config-texts.ts';
import { mirroredGroups } from './mirrored-names.ts';
import { deletesRecords } from './retention.ts';
import { mustKeepRecords, retentionKeys } from './server-topics.ts';

type Owner = 'topic' | 'broker' | 'group';
/** By the name of the resource. */
export type SettingsByName = ReadonlyMap<string, readonly Setting[]>;

/** Reassignments set these throttles temporarily. */
const throttleConfigPattern = /^(leader|follower)\.replication\.throttled\.|^replica\.alter\.log\.dirs\.io\.max/;
/** `configType` of DescribeConfigs. */
const types = { boolean: 1, int: 3, short: 4, long: 5, double: 6, list: 7 } as const;

function resourceOf(owner: Owner, name: string): ConfigResource {
  return { type: resourceType[owner], name: owner === 'broker' && name === defaultName ? '' : name };
}

/** Each broker must be queried separately. */
function weightOf(owner: Owner): number {
  return owner === 'broker' ? Number.POSITIVE_INFINITY : 4;
}

/** Includes inherited defaults. */
export async function allSettings(client: Client, owner: Owner, names: readonly string[]): Promise<SettingsByName> {
  const found = new Map<string, Setting[]>();
  for (const some of splitIntoRequests(names, () => weightOf(owner))) {
    const responses = await describeConfigs(
      client,
      some.map((name) => resourceOf(owner, name)),
    );
    for (const [at, name] of some.entries()) found.set(name, responses[at]!);
  }
  return found;
}

function overridesAmong(owner: Owner, name: string, all: readonly Setting[]): Setting[] {
  const source = owner === 'broker' && name === defaultName ? configSource.allBrokers : configSource[owner];
  return all.filter((each) => each.configSource === source);
}

/** Only each resource's own overrides. */
export async function readOverrides(client: Client, owner: Owner, names: readonly string[]): Promise<SettingsByName> {
  const found = await allSettings(client, owner, names);
  return new Map(Array.from(found, ([name, all]) => [name, overridesAmong(owner, name, all)]));
}

/** Brokers normalize values: `0` becomes `0.0`, and `a, b` becomes `a,b`. */
function isSame(given: string, { value, configType }: Setting): boolean {
  const [ours, theirs] = [given.trim(), value?.trim() ?? ''];
  if (ours === theirs) return true;
  if (configType === types.boolean) return ours.toLowerCase() === theirs.toLowerCase();
  if (configType === types.double) return ours !== '' && Number(ours) === Number(theirs);
  if (configType === types.list) return ours.replaceAll(/\s*,\s*/g, ',') === theirs;
  const isWhole = configType === types.int || configType === types.short || configType === types.long;
  return isWhole && [ours, theirs].every((text) => /^[-+]?\d{1,30}$/.test(text)) && BigInt(ours) === BigInt(theirs);
}

interface Edit {
  readonly name: string;
  /** Null removes the setting. */
  readonly values: ReadonlyMap<string, string | null>;
  readonly change: Difference;
}

function settingEdit(
  owner: Owner,
  name: string,
  wanted: GivenSettings,
  all: readonly Setting[],
  planning: PlanContext,
): Edit {
  const own = overridesAmong(owner, name, all);
  const values = new Map<string, string>();
  const details: string[] = [];
  for (const [key, given] of wanted) {
    const unknown = owner === 'broker' ? unknownKeyNote(key) : undefined;
    if (unknown !== undefined) planning.note(unknown);
    const present = own.find((each) => each.name === key);
    const isHidden = present !== undefined && present.value === null;
    if (isHidden && !planning.setsSecrets) {
      planning.note(`${key} of ${owner} ${name} cannot be read and is left unchanged; --set-secrets writes it`);
      continue;
    }
    const value = typeof given === 'string' ? given : given.read();
    if (present !== undefined && !isHidden && isSame(value, present)) continue;
    values.set(key, value);
    if (typeof given !== 'string' || isHidden || isSecretKey(key)) details.push(`${key}: (secret)`);
    else details.push(`${key}: ${present?.value ?? '(default)'} -> ${value}`);
  }
  return { name, values, change: flagDataLoss({ action: 'change', kind: owner, name, details }, values, all) };
}

function removalEdit(
  owner: Owner,
  name: string,
  wanted: GivenSettings | undefined,
  all: readonly Setting[],
  keptKeys: readonly string[],
): Edit {
  const stays = (key: string): boolean => {
    if (keptKeys.includes(key)) return true;
    if (owner === 'topic') return mustKeepRecords(name) && retentionKeys.includes(key);
    // The controller sets this config automatically, and does not allow it to be deleted.
    return owner === 'broker' && name === defaultName && key === 'min.insync.replicas';
  };
  const others = declarable(overridesAmong(owner, name, all)).filter(
    (each) => !wanted?.has(each.name) && !stays(each.name),
  );
  const details = others.map((each) => `${each.name}: ${each.value}`);
  const values = new Map(others.map((each) => [each.name, null]));
  return {
    name,
    values,
    change: flagDataLoss({ action: 'remove', kind: `settings of ${owner}`, name, details }, values, all),
  };
}

/** Marks a change after which the brokers delete records. */
function flagDataLoss(change: Difference, values: Edit['values'], before: readonly Setting[]): Difference {
  const keys = before
    .filter(({ name, value }) => value !== null && values.has(name) && deletesRecords(name, value, values.get(name)!))
    .map(({ name }) => name);
  if (keys.length === 0) return change;
  const loss = `deletes records that are not kept under the new ${keys.join(' and ')}`;
  return { ...change, details: [...change.details, loss], isIrreversible: true };
}

/**
 * Excludes sensitive values, which can be neither exported nor restored, and a cordon of all directories, which belongs
 * to a drain.
 */
function declarable(own: readonly Setting[]): Setting[] {
  const isOfDrain = ({ name, value }: Setting): boolean =>
    name === 'cordoned.log.dirs' && (value === '*' || value === '');
  const isManaged = (each: Setting): boolean =>
    throttleConfigPattern.test(each.name) || isOfDrain(each) || isMirrorKey(each.name);
  return own.filter((each) => each.value !== null && !isManaged(each));
}

function isMirrorKey(key: string): boolean {
  return [mirrorNameKey, mirrorStartKey, sourceTopicIdKey, sourceEpochKey].includes(key) || isMirrorConfig(key);
}

/** The steps that give the resources in `present` exactly the declared configs, and keep those of `keptKeys`. */
export function configSteps(
  owner: Owner,
  wanted: ReadonlyMap<string, GivenSettings>,
  present: SettingsByName,
  planning: PlanContext,
  keptKeys: (name: string) => readonly string[] = () => [],
): Step[] {
  const all = [...present];
  const set = all.map(([name, settings]) =>
    settingEdit(owner, name, wanted.get(name) ?? new Map(), settings, planning),
  );
  const removed = all.map(([name, settings]) => removalEdit(owner, name, wanted.get(name), settings, keptKeys(name)));
  return [set, removed].flatMap((edits) =>
    stepsOf(
      edits.filter(({ values }) => values.size > 0),
      {
        changeOf: ({ change }) => change,
        send: (some, validateOnly) => alter(planning, owner, some, validateOnly),
        validates: true,
        weightOf: ({ values }) => weightOf(owner) * values.size,
        warningsOf: ({ name, values }, defaults) => {
          // The declared values keep a secret out of the warning.
          const declared = new Map(values.keys().map((key) => [key, wanted.get(name)?.get(key) ?? null]));
          const resource = owner === 'broker' && name === defaultName ? 'all brokers' : `${owner} ${name}`;
          return configWarnings(resource, declared, present.get(name)!, defaults);
        },
      },
    ),
  );
}

async function alter(
  { client, declared }: PlanContext,
  owner: Owner,
  edits: readonly Edit[],
  validateOnly: boolean,
): Promise<void> {
  const resources = edits.map(({ name, values }) => ({
    resourceType: resourceType[owner],
    resourceName: resourceOf(owner, name).name,
    configs: Array.from(values, ([key, value]) => ({ name: key, value, configOperation: value === null ? 1 : 0 })),
  }));
  const place = targetOf(resourceOf(owner, edits[0]!.name));
  const { responses } = await client.call(apiKey.IncrementalAlterConfigs, { resources, validateOnly }, place);
  const named = declared[`${owner}s`];
  for (const each of responses) {
    const name = each.resourceName || defaultName;
    const given = named.get(name) ?? new Map();
    throwIfConfigError(
      each,
      `${owner} ${name}`,
      'configs' in given ? given.configs : given,
      named.writtenConfigs.get(name),
    );
  }
}

async function brokerNames(client: Client): Promise<string[]> {
  return [defaultName, ...(await client.admin.nodes()).map(String)];
}

async function groupNames(client: Client): Promise<string[]> {
  const response = await client.call(apiKey.ListConfigResources, { resourceTypes: [resourceType.group] });
  throwIfError(response.errorCode, 'settings of groups');
  return response.configResources.map(({ resourceName }) => resourceName);
}

export async function planBrokers(planning: PlanContext): Promise<Step[]> {
  const { client, declared } = planning;
  const names = await brokerNames(client);
  const away = [...declared.brokers.keys()].find((name) => !names.includes(name));
  if (away !== undefined) throw new CommandError(`broker ${away} is declared, but is not running`);
  return configSteps('broker', declared.brokers, await allSettings(client, 'broker', names), planning);
}

export async function planGroups(planning: PlanContext): Promise<Step[]> {
  const { client, declared } = planning;
  const names = new Set([...declared.groups.keys(), ...(await groupNames(client))]);
  const ofWorkers = planning.prunes ? await defaultDeadLetterTopics(planning) : new Map<string, string>();
  const undeclared = [...ofWorkers.keys()].filter((name) => !declared.groups.get(name)?.has(deadLetterKey));
  if (undeclared.length > 0) planning.noteKept(`the defaults of queue workers stay (${namesText(undeclared)})`);
  const mirrored = await mirroredGroups(
    planning,
    [...names].filter((name) => !declared.groups.has(name)),
  );
  if (mirrored.size > 0) planning.noteKept(`the configs of mirrored groups stay (${namesText([...mirrored])})`);
  const present = await allSettings(client, 'group', [...names.difference(mirrored)]);
  const steps = configSteps('group', declared.groups, present, planning, (name) =>
    ofWorkers.has(name) ? workerKeys : [],
  );
  return steps.map((step) => ({ ...step, warnings: () => deadLetterWarnings(step.changes, present, planning) }));
}

async function deadLetterWarnings(
  changes: readonly Difference[],
  present: SettingsByName,
  { client, declared }: PlanContext,
): Promise<string[]> {
  const changed = changes.filter(({ details }) => details.some((each) => each.startsWith(`${deadLetterKey}:`)));
  if (changed.length === 0) return [];
  const topics = new Set((await client.admin.listTopics()).visible.map(({ name }) => name));
  return changed.flatMap(({ name }) => {
    const topic = declared.groups.get(name)?.get(deadLetterKey) ?? '';
    const hadTopic = present.get(name)!.some((each) => each.name === deadLetterKey && each.value);
    if (topic === '') return hadTopic ? `group ${name} loses its dead-letter topic, so it drops failed jobs` : [];
    if (typeof topic !== 'string' || topics.has(topic) || declared.topics.has(topic)) return [];
    return `the dead-letter topic ${topic} of group ${name} is missing or hidden, and is not declared`;
  });
}

export function exportedSettings(own: readonly Setting[]): { configs?: Map<string, string> } {
  const configs = byName(declarable(own).map(({ name, value }) => [name, value!] as const));
  return configs.size === 0 ? {} : { configs };
}

async function exportOwners({ client, note }: Sources, owner: Owner, names: readonly string[]) {
  const exported = new Map<string, object>();
  for (const [name, own] of await readOverrides(client, owner, names)) {
    const hidden = own.filter((each) => each.value === null && !isMirrorKey(each.name));
    for (const each of hidden) note(`${each.name} of ${owner} ${name} is hidden and left out`);
    if (declarable(own).length > 0) exported.set(name, exportedSettings(own));
  }
  return byName(exported);
}

export async function exportBrokers(sources: Sources): Promise<object> {
  return exportOwners(sources, 'broker', await brokerNames(sources.client));
}

export async function exportGroups(sources: Sources): Promise<object> {
  return exportOwners(sources, 'group', await groupNames(sources.client));
}
