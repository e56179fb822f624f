/** The command line of `kafka-configs.sh`: the entities and the action to apply to their configs. */

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { CommandError } from '#features/common/command-error.ts';
import { bootstrapServer, commandConfig } from '../../kit/connection-options.ts';
import { duplicatesOf } from '../../kit/duplicates-of.ts';
import { type Option, OptionError, type ParsedOptions, rejectConflictingOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, requireOneAction } from '../../kit/option-program.ts';

/** In the order in which errors list them. */
const entityTypes = [
  'broker-loggers',
  'topics',
  'clients',
  'users',
  'brokers',
  'ips',
  'client-metrics',
  'groups',
] as const;
export type EntityType = (typeof entityTypes)[number];

export interface Entity {
  readonly type: EntityType;
  /** Empty for the default entity; undefined for all entities of the type. */
  readonly name: string | undefined;
}

/** Options that specify both the entity type and the name, in the order in which they are checked. */
const shortForms: readonly (readonly [option: string, type: EntityType, help: string])[] = [
  ['topic', 'topics', 'The topic.'],
  ['client', 'clients', 'The client id.'],
  ['user', 'users', 'The user principal.'],
  ['broker', 'brokers', 'The id of the broker.'],
  ['broker-logger', 'broker-loggers', 'The id of the broker whose log levels to describe or alter.'],
  ['ip', 'ips', 'The client IP address.'],
  ['client-metrics', 'client-metrics', 'The name of the client metrics subscription.'],
  ['group', 'groups', 'The group.'],
];
const defaults: readonly (readonly [option: string, type: EntityType, help: string])[] = [
  ['client-defaults', 'clients', 'The default configs for all clients.'],
  ['user-defaults', 'users', 'The default configs for all users.'],
  ['broker-defaults', 'brokers', 'The default configs for all brokers.'],
  ['ip-defaults', 'ips', 'The default configs for all IP addresses.'],
];

const named: readonly Option[] = [
  ...shortForms.map(([name, , help]) => ({ name, value: 'name', help })),
  ...defaults.map(([name, , help]) => ({ name, help })),
];

export const program: OptionProgram = {
  summary: 'Show and change the configs of topics, brokers, groups, clients, users and addresses.',
  options: [
    bootstrapServer,
    { name: 'bootstrap-controller', value: 'host:port', help: 'Controllers to connect to instead of brokers.' },
    commandConfig,
    { name: 'describe', help: 'Show the configs.' },
    { name: 'alter', help: 'Change the configs.' },
    { name: 'all', help: 'With --describe: include inherited configs, such as defaults.' },
    { name: 'entity-type', value: 'type', help: `One of ${entityTypes.join(', ')}.` },
    { name: 'entity-name', value: 'name', help: 'The entity name, or the id for a broker.' },
    { name: 'entity-default', help: 'The default entity for clients, users, brokers or ips.' },
    ...named,
    {
      name: 'add-config',
      value: 'key=value,...',
      help:
        'With --alter: configs to set, separated by commas; put values that contain commas in brackets: ' +
        'k1=v1,k2=[v1,v2].',
    },
    { name: 'add-config-file', value: 'file', help: 'With --alter: a properties file with configs to set.' },
    { name: 'delete-config', value: 'key,...', help: 'With --alter: configs to remove, separated by commas.' },
    { name: 'force', help: 'Has no effect.' },
  ],
};

const withDefaults: ReadonlySet<EntityType> = new Set(['users', 'clients', 'brokers', 'ips']);

export interface Task {
  readonly action: 'describe' | 'alter';
  /** A single entity, or a user and a client ID. */
  readonly entities: readonly [Entity, ...Entity[]];
}

/** Throws CommandError for conflicting options. */
export async function readTask(given: ParsedOptions): Promise<Task> {
  const action = requireOneAction(given, ['describe', 'alter']);
  rejectConflictingOptions(given, 'describe', ['add-config', 'delete-config']);
  const entities = readEntities(given);
  const { type, name } = entities[0];
  for (const each of entities) if (each.name) await checkName(each.type, each.name);
  const isDefault = entities.some((each) => each.name === '');
  const isNamed = entities.some((each) => each.name);
  if (action === 'describe') {
    if (isDefault && !withDefaults.has(type)) {
      throw new CommandError(`--entity-default must not be specified with --describe of ${type}`);
    }
    if (type === 'broker-loggers' && !name) {
      throw new CommandError('An entity name must be specified with --describe of broker-loggers');
    }
    return { action, entities };
  }
  if (withDefaults.has(type) && !isNamed && !isDefault) {
    throw new CommandError(
      'An entity-name or default entity must be specified with --alter of users, clients, brokers or ips',
    );
  }
  if (!withDefaults.has(type) && !isNamed) {
    throw new CommandError(`An entity name must be specified with --alter of ${type}`);
  }
  const sources = ['add-config', 'add-config-file'].filter((option) => given.has(option));
  if (sources.length > 1) throw new CommandError('Only one of --add-config or --add-config-file must be specified');
  if (sources.length === 0 && !given.has('delete-config')) {
    throw new CommandError(
      'At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter',
    );
  }
  return { action, entities };
}

function readEntities(given: ParsedOptions): [Entity, ...Entity[]] {
  const short = [...shortForms, ...defaults].filter(([option]) => given.has(option));
  const types = [...given.values('entity-type'), ...short.map(([, type]) => type)];
  const twice = duplicatesOf(types);
  if (twice.length > 0) throw new CommandError(`Duplicate entity type(s) specified: ${twice.join(',')}`);
  if (!given.has('bootstrap-server') && !given.has('bootstrap-controller')) {
    throw new CommandError('Either --bootstrap-server or --bootstrap-controller must be specified.');
  }
  const known = types.filter((type): type is EntityType => (entityTypes as readonly string[]).includes(type));
  if (known.length < types.length) {
    const unknown = types.find((type) => !known.includes(type as EntityType));
    throw new CommandError(
      `Invalid entity type ${unknown}, the entity type must be one of ${entityTypes.join(', ')} with a --bootstrap-server or --bootstrap-controller argument`,
    );
  }
  const [first, second, ...more] = known;
  if (first === undefined) throw new CommandError('At least one entity type must be specified');
  const isPair = second !== undefined && more.length === 0 && [first, second].sort().join() === 'clients,users';
  if (second !== undefined && !isPair) {
    throw new CommandError("Only 'users' and 'clients' entity types may be specified together");
  }
  const isLong = ['entity-type', 'entity-name', 'entity-default'].some((option) => given.has(option));
  if (isLong && short.length > 0) {
    throw new CommandError('--entity-{type,name,default} should not be used in conjunction with specific entity flags');
  }
  if (given.has('bootstrap-server') && given.has('bootstrap-controller')) {
    throw new CommandError('Only one of --bootstrap-server or --bootstrap-controller can be specified');
  }
  const names = isLong ? entityNames(given) : short.map(([option]) => given.value(option) ?? '');
  return [{ type: first, name: names[0] }, ...(isPair ? [{ type: second, name: names[1] }] : [])];
}

/** `--entity-name` and `--entity-default` are matched to the entity types by position. */
function entityNames(given: ParsedOptions): string[] {
  const names = [...given.values('entity-name')];
  return given.order.flatMap((option) => {
    if (option === 'entity-default') return [''];
    return option === 'entity-name' ? [names.shift()!] : [];
  });
}

async function checkName(type: EntityType, name: string): Promise<void> {
  if ((type === 'brokers' || type === 'broker-loggers') && !/^[+-]?\d{1,9}$/.test(name)) {
    throw new CommandError(`The entity name for ${type} must be a valid integer broker id, but it is: ${name}`);
  }
  if (type !== 'ips' || isIP(name) !== 0) return;
  try {
    await lookup(name);
  } catch {
    throw new CommandError(`The entity name for ips must be a valid IP or resolvable host, but it is: ${name}`);
  }
}

export interface Changes {
  readonly set: ReadonlyMap<string, string>;
  readonly remove: readonly string[];
}

/** Splits at separators outside brackets. */
function split(text: string, separator: ',' | '='): string[] {
  const parts = [''];
  let isOpen = false;
  for (const letter of text) {
    if (letter === '[') isOpen = true;
    else if (letter === ']') isOpen = false;
    if (letter === separator && !isOpen) parts.push('');
    else parts[parts.length - 1] += letter;
  }
  return parts;
}

/** Reads `k1=v1,k2=[v1,v2]`. Throws CommandError. */
export function parseConfigs(text: string): Map<string, string> {
  const parts = split(text, ',');
  while (parts.length > 1 && parts.at(-1) === '') parts.pop();
  const pairs = parts.map((part) => split(part, '='));
  if (pairs.some((pair) => pair.length !== 2)) {
    throw new OptionError(
      'Invalid entity config: all configs to be added must be in the format "key=val" or  "key=[val1,val2]" to group values which contain commas.',
    );
  }
  return new Map(pairs.map(([key, value]) => [key!.trim(), value!.replaceAll(/[[\]]/g, '').trim()]));
}
