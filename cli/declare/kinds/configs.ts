/** The settings of topics, brokers and groups. */
import type { Client } from '../../../client/client.ts';
import {
  type ConfigResource,
  configSource,
  describeConfigs,
  placeOf,
  resourceType,
} from '../../../client/describe-configs.ts';
import { refuseError } from '../../../client/errors.ts';
import { apiKey } from '../../../engine/protocol/api-table.ts';
import type { DescribeConfigsResourceResult as Setting } from '../../../engine/protocol/generated/describe-configs-response.js';
import { CommandError } from '../../kit/command-error.ts';
import { defaultName, type GivenSettings } from '../declared.ts';
import { byName, type Difference, inRequests, type Planning, type Sources, type Step, stepsOf } from '../steps.ts';

type Owner = 'topic' | 'broker' | 'group';
/** The settings that were given to each resource itself. */
type OwnSettings = ReadonlyMap<string, readonly Setting[]>;

/** Moves of partitions set and remove these while they run. */
const ofMoves = /^(leader|follower)\.replication\.throttled\.|^replica\.alter\.log\.dirs\.io\.max/;
/** `configType` of DescribeConfigs. */
const types = { boolean: 1, int: 3, short: 4, long: 5, double: 6, list: 7 } as const;

function resourceOf(owner: Owner, name: string): ConfigResource {
  return { type: resourceType[owner], name: owner === 'broker' && name === defaultName ? '' : name };
}

/** Each broker answers for itself. */
function weightOf(owner: Owner): number {
  return owner === 'broker' ? Number.POSITIVE_INFINITY : 4;
}

export async function ownSettings(client: Client, owner: Owner, names: readonly string[]): Promise<OwnSettings> {
  const found = new Map<string, Setting[]>();
  for (const some of inRequests(names, () => weightOf(owner))) {
    const answers = await describeConfigs(
      client,
      some.map((name) => resourceOf(owner, name)),
    );
    for (const [at, name] of some.entries()) {
      const source = owner === 'broker' && name === defaultName ? configSource.allBrokers : configSource[owner];
      found.set(
        name,
        answers[at]!.filter((each) => each.configSource === source),
      );
    }
  }
  return found;
}

/** Brokers answer with their own spelling of a value: `0.0` for `0`, `a,b` for `a, b`. */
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
  own: readonly Setting[],
  planning: Planning,
): Edit {
  const values = new Map<string, string>();
  const details: string[] = [];
  for (const [key, given] of wanted) {
    const present = own.find((each) => each.name === key);
    const isHidden = present !== undefined && present.value === null;
    if (isHidden && !planning.setsSecrets) {
      planning.note(`${key} of ${owner} ${name} cannot be read and stays; --set-secrets writes it`);
      continue;
    }
    const value = typeof given === 'string' ? given : given.read();
    if (present !== undefined && !isHidden && isSame(value, present)) continue;
    values.set(key, value);
    if (typeof given !== 'string' || isHidden) details.push(`${key}: (secret)`);
    else details.push(`${key}: ${present?.value ?? '(default)'} -> ${value}`);
  }
  return { name, values, change: { action: 'change', kind: owner, name, details } };
}

function removalEdit(owner: Owner, name: string, wanted: GivenSettings | undefined, own: readonly Setting[]): Edit {
  // The controller sets this one by itself, and refuses to remove it.
  const stays = (key: string): boolean => owner === 'broker' && name === defaultName && key === 'min.insync.replicas';
  const others = declarable(own).filter((each) => !wanted?.has(each.name) && !stays(each.name));
  const details = others.map((each) => `${each.name}: ${each.value}`);
  const values = new Map(others.map((each) => [each.name, null]));
  return { name, values, change: { action: 'remove', kind: `settings of ${owner}`, name, details } };
}

/** Hidden values can be neither exported nor put back after a removal. */
function declarable(own: readonly Setting[]): Setting[] {
  return own.filter(({ name, value }) => value !== null && !ofMoves.test(name));
}

/** The steps that give the resources of `present` the wanted settings, and no others. */
export function configSteps(
  owner: Owner,
  wanted: ReadonlyMap<string, GivenSettings>,
  present: OwnSettings,
  planning: Planning,
): Step[] {
  const all = [...present];
  const set = all.map(([name, own]) => settingEdit(owner, name, wanted.get(name) ?? new Map(), own, planning));
  const removed = all.map(([name, own]) => removalEdit(owner, name, wanted.get(name), own));
  return [set, removed].flatMap((edits) =>
    stepsOf(
      edits.filter(({ values }) => values.size > 0),
      {
        changeOf: ({ change }) => change,
        send: (some, validateOnly) => alter(planning.client, owner, some, validateOnly),
        validates: true,
        weightOf: ({ values }) => weightOf(owner) * values.size,
      },
    ),
  );
}

async function alter(client: Client, owner: Owner, edits: readonly Edit[], validateOnly: boolean): Promise<void> {
  const resources = edits.map(({ name, values }) => ({
    resourceType: resourceType[owner],
    resourceName: resourceOf(owner, name).name,
    configs: Array.from(values, ([key, value]) => ({ name: key, value, configOperation: value === null ? 1 : 0 })),
  }));
  const place = placeOf(resourceOf(owner, edits[0]!.name));
  const { responses } = await client.call(apiKey.IncrementalAlterConfigs, { resources, validateOnly }, place);
  for (const each of responses) refuseError(each.errorCode, `${owner} ${each.resourceName}`, each.errorMessage);
}

async function brokerNames(client: Client): Promise<string[]> {
  return [defaultName, ...(await client.admin.nodes()).map(String)];
}

async function groupNames(client: Client): Promise<string[]> {
  const answer = await client.call(apiKey.ListConfigResources, { resourceTypes: [resourceType.group] });
  refuseError(answer.errorCode, 'settings of groups');
  return answer.configResources.map(({ resourceName }) => resourceName);
}

export async function planBrokers(planning: Planning): Promise<Step[]> {
  const { client, declared } = planning;
  const names = await brokerNames(client);
  const away = [...declared.brokers.keys()].find((name) => !names.includes(name));
  if (away !== undefined) throw new CommandError(`broker ${away} is declared, and does not run`);
  return configSteps('broker', declared.brokers, await ownSettings(client, 'broker', names), planning);
}

export async function planGroups(planning: Planning): Promise<Step[]> {
  const { client, declared } = planning;
  const names = new Set([...declared.groups.keys(), ...(await groupNames(client))]);
  return configSteps('group', declared.groups, await ownSettings(client, 'group', [...names]), planning);
}

export function exportedSettings(own: readonly Setting[]): { configs?: Map<string, string> } {
  const configs = byName(declarable(own).map(({ name, value }) => [name, value!] as const));
  return configs.size === 0 ? {} : { configs };
}

async function exportOwners({ client, note }: Sources, owner: Owner, names: readonly string[]) {
  const exported = new Map<string, object>();
  for (const [name, own] of await ownSettings(client, owner, names)) {
    for (const each of own) if (each.value === null) note(`${each.name} of ${owner} ${name} is hidden and left out`);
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
