/** The command line of `kafka-acls.sh`, which selects the ACL entries. */
import {
  type AclOperation,
  type AclResource,
  aclOperation,
  aclResource,
  clusterName,
  constantOf,
  operationsOn,
  wildcard,
} from '#engine/security/acl-codes.ts';
import { CommandError } from '#features/common/command-error.ts';
import { bootstrapServer, commandConfig } from '../../kit/connection-options.ts';
import { type Option, OptionError, type ParsedOptions, rejectConflictingOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, requireOneAction } from '../../kit/option-program.ts';

const valueOption = (name: string, value: string, help: string): Option => ({ name, value, help });

export const program: OptionProgram = {
  summary: 'Show and change access control lists.',
  options: [
    bootstrapServer,
    valueOption('bootstrap-controller', 'host:port', 'Controllers to connect to instead of brokers.'),
    { ...commandConfig, isValueOptional: true },
    { name: 'add', help: 'Add entries that allow or deny an operation.' },
    { name: 'remove', help: 'Remove the described entries, or all entries of the named resources.' },
    { name: 'list', help: 'Show the entries of the named resources, or all entries.' },
    valueOption('topic', 'name', 'A topic; * for all.'),
    valueOption('group', 'name', 'A group; * for all.'),
    valueOption('transactional-id', 'id', 'A transactional id; * for all.'),
    valueOption('delegation-token', 'id', 'A delegation token; * for all.'),
    valueOption('user-principal', 'user', 'The owner of delegation tokens; * for all.'),
    { name: 'cluster', help: 'The cluster as a whole.' },
    valueOption(
      'resource-pattern-type',
      'type',
      'literal (the default) or prefixed; also any or match, except with --add.',
    ),
    valueOption('allow-principal', 'user', 'The user to allow, as User:name; User:* for all users.'),
    valueOption('deny-principal', 'user', 'The user to deny, whatever other entries allow.'),
    valueOption('allow-host', 'address', 'The address from which it is allowed. Default: all.'),
    valueOption('deny-host', 'address', 'The address from which it is denied. Default: all.'),
    valueOption('operation', 'name', 'The operation to allow or deny, such as Read. Default: All.'),
    { name: 'producer', help: 'Allow what a producer needs: Write, Describe and Create on the topics.' },
    { name: 'idempotent', help: 'With --producer: also IdempotentWrite on the cluster.' },
    { name: 'consumer', help: 'Allow what a consumer needs: Read and Describe on the topics, and Read on the groups.' },
    { ...valueOption('principal', 'user', 'With --list: only the entries of this user.'), isValueOptional: true },
    { name: 'force', help: 'With --remove: do not ask for confirmation.' },
  ],
};

export type AclAction = 'list' | 'add' | 'remove';

/** Throws CommandError for options that contradict each other. */
export function readAction(given: ParsedOptions): AclAction {
  const servers = ['bootstrap-server', 'bootstrap-controller'].filter((name) => given.has(name));
  if (servers.length !== 1) {
    const count = servers.length === 0 ? 'One' : 'Only one';
    throw new OptionError(`${count} of --bootstrap-server or --bootstrap-controller must be specified`);
  }
  const action = requireOneAction(given, ['list', 'add', 'remove'], '--list, --add, --remove. ');
  const denies = ['deny-principal', 'deny-host'];
  rejectConflictingOptions(given, 'list', [
    'producer',
    'consumer',
    'allow-host',
    'allow-principal',
    'deny-host',
    'deny-principal',
  ]);
  rejectConflictingOptions(given, 'producer', ['operation', ...denies]);
  rejectConflictingOptions(given, 'consumer', ['operation', ...denies]);
  const refuse = (isWrong: boolean, message: string): void => {
    if (isWrong) throw new OptionError(message);
  };
  refuse(given.has('principal') && action !== 'list', 'The --principal option is only available if --list is set');
  refuse(given.has('producer') && !given.has('topic'), 'With --producer you must specify a --topic');
  refuse(
    given.has('idempotent') && !given.has('producer'),
    'The --idempotent option is only available if --producer is set',
  );
  const isOther = !given.has('producer') && (given.has('cluster') || given.has('transactional-id'));
  refuse(
    given.has('consumer') && (!given.has('topic') || !given.has('group') || isOther),
    'With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should be specified.',
  );
  return action;
}

const patternTypes: Readonly<Record<string, number>> = { unknown: 0, any: 1, match: 2, literal: 3, prefixed: 4 };
const isSpecific = (type: number): boolean => type === patternTypes.literal || type === patternTypes.prefixed;

/** Resources of one type, by name or by pattern. */
export interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
}

/** An ACL entry, without its resource. */
export interface AclEntry {
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

const cluster: Resource = {
  resourceType: aclResource.Cluster,
  resourceName: clusterName,
  patternType: patternTypes.literal!,
};
const kinds: readonly (readonly [option: string, resource: AclResource])[] = [
  ['topic', 'Topic'],
  ['group', 'Group'],
  ['transactional-id', 'TransactionalId'],
  ['delegation-token', 'DelegationToken'],
  ['user-principal', 'User'],
];

function patternTypeOf(given: ParsedOptions): number {
  const text = given.value('resource-pattern-type') ?? 'literal';
  const type = Object.hasOwn(patternTypes, text.toLowerCase()) ? patternTypes[text.toLowerCase()]! : 0;
  if (type === 0) throw new CommandError(`Cannot parse argument '${text}' of option resource-pattern-type`);
  return type;
}

/** The resources that the options name. The list may be empty for `--list`. */
export function readResources(given: ParsedOptions): Resource[] {
  const patternType = patternTypeOf(given);
  const resources = kinds.flatMap(([option, resource]) =>
    given
      .values(option)
      .map((name) => ({ resourceType: aclResource[resource], resourceName: name.trim(), patternType })),
  );
  const isOfCluster = patternType === patternTypes.literal && (given.has('cluster') || given.has('idempotent'));
  return isOfCluster ? [cluster, ...resources] : resources;
}

/** The entries to add or to remove, by resource. Throws OptionError. */
export function readEntries(given: ParsedOptions, action: 'add' | 'remove'): Map<Resource, readonly AclEntry[]> {
  const patternType = patternTypeOf(given);
  if (action === 'add' && !isSpecific(patternType)) {
    const name = nameOf(patternTypes, patternType);
    throw new OptionError(`A '--resource-pattern-type' value of '${name}' is not valid when adding acls.`);
  }
  const resources = readResources(given);
  if (resources.length === 0) {
    throw new OptionError(
      'You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token <Delegation Token ID>',
    );
  }
  const entries = new Map<Resource, readonly AclEntry[]>();
  for (const resource of resources) {
    const operations = operationsFor(given, resource);
    if (operations !== null) entries.set(resource, entriesFor(given, operations));
  }
  for (const [resource, ofResource] of entries) checkOperations(resource, ofResource);
  if (action === 'add' && [...entries.values()].some((ofResource) => ofResource.length === 0)) {
    throw new OptionError('You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.');
  }
  return entries;
}

type Operation = AclOperation | 'All';

/** The operations that the options specify for a resource, or null if none applies to it. */
function operationsFor(given: ParsedOptions, { resourceType }: Resource): readonly number[] | null {
  if (!given.has('producer') && !given.has('consumer')) {
    return given.has('operation') ? given.values('operation').map(operationOf) : [aclOperation.All];
  }
  const needed: Operation[] = [];
  if (given.has('producer')) {
    if (resourceType === aclResource.Topic) needed.push('Describe', 'Write', 'Create');
    if (resourceType === aclResource.TransactionalId) needed.push('Describe', 'Write');
    if (resourceType === aclResource.Cluster && given.has('idempotent')) needed.push('IdempotentWrite');
  }
  if (given.has('consumer')) {
    if (resourceType === aclResource.Topic) needed.push('Describe', 'Read');
    if (resourceType === aclResource.Group) needed.push('Read');
  }
  return needed.length === 0 ? null : Array.from(new Set(needed), (name) => aclOperation[name]);
}

/** Names of operations may be written in any style: Read, DESCRIBE_CONFIGS, DescribeConfigs. */
function operationOf(text: string): number {
  const plain = (name: string): string => name.replaceAll(/[_\s]/g, '').toLowerCase();
  return Object.entries(aclOperation).find(([name]) => plain(name) === plain(text))?.[1] ?? 0;
}

function entriesFor(given: ParsedOptions, operations: readonly number[]): AclEntry[] {
  const of = (verb: 'allow' | 'deny', permissionType: number): AclEntry[] => {
    const hosts = given.has(`${verb}-host`) ? given.values(`${verb}-host`).map((host) => host.trim()) : [wildcard];
    return operations.flatMap((operation) =>
      given.values(`${verb}-principal`).flatMap((user) => {
        const principal = principalOf(user);
        return hosts.map((host) => ({ principal, host, operation, permissionType }));
      }),
    );
  };
  return [...of('allow', 3), ...of('deny', 2)];
}

export function principalOf(text: string): string {
  const user = text.trim();
  if (user.includes(':')) return user;
  throw new CommandError(`expected a string in format principalType:principalName but got ${user}`);
}

function checkOperations({ resourceType }: Resource, entries: readonly AclEntry[]): void {
  const known: readonly Operation[] = [...(operationsOn[resourceType] ?? []), 'All'];
  const codes = known.map((name) => aclOperation[name] as number);
  if (entries.every(({ operation }) => codes.includes(operation))) return;
  const names = known.map((name) => constantOf(name)).join(', ');
  throw new OptionError(`ResourceType ${nameOf(aclResource, resourceType)} only supports operations [${names}]`);
}

/** Formats a code as Apache Kafka's commands do, such as `TRANSACTIONAL_ID`. */
function nameOf(codes: Readonly<Record<string, number>>, code: number): string {
  return constantOf(Object.entries(codes).find(([, each]) => each === code)?.[0] ?? 'unknown');
}

export function resourceText({ resourceType, resourceName, patternType }: Resource): string {
  const type = nameOf(aclResource, resourceType);
  return `ResourcePattern(resourceType=${type}, name=${resourceName}, patternType=${nameOf(patternTypes, patternType)})`;
}

export function entryText({ principal, host, operation, permissionType }: AclEntry): string {
  const permission = permissionType === 3 ? 'ALLOW' : 'DENY';
  const name = nameOf(aclOperation, operation);
  return `(principal=${principal}, host=${host}, operation=${name}, permissionType=${permission})`;
}
