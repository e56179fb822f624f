/** The ACLs that the flags of `millrace app add` stand for. */

import type { AclContent } from '#engine/metadata/acls.ts';
import { topicNameProblem } from '#engine/metadata/topic-names.ts';
import { type AclOperation, type AclResource, aclPattern, aclResource, wildcard } from '#engine/security/acl-codes.ts';
import { CommandError } from '#features/common/command-error.ts';
import { DesiredState, type Resources } from '#features/declare/desired-state.ts';
import { users } from '../init/names.ts';
import { connectTopics } from './client-texts.ts';

export interface GrantFlags {
  readonly produce?: readonly string[];
  readonly consume?: readonly string[];
  readonly group?: readonly string[];
  readonly transactionalId?: readonly string[];
  readonly queue?: readonly string[];
  readonly enqueue?: readonly string[];
  readonly streams?: readonly string[];
  readonly connect?: string;
  readonly connector?: readonly string[];
}

type Grant = readonly [operations: readonly AclOperation[], resources: Resources];

/** The leader of a Connect cluster writes with this transactional ID, followed by the cluster's group. */
const connectLeaderPrefix = 'connect-cluster-';
const onInternalTopics = ['Create', 'Read', 'Write', 'Describe', 'DescribeConfigs'] as const;

/** Throws CommandError. */
export function grantsOf(name: string, flags: GrantFlags): DesiredState {
  // The name goes into JAAS entries, librdkafka's files and a path, which have no quoting in common.
  if (!/^[A-Za-z0-9][\w.@-]{0,199}$/.test(name)) {
    const rule = 'up to 200 letters, digits and characters of "._@-", and begin with a letter or digit';
    throw new CommandError(`${JSON.stringify(name)} cannot name an application: use ${rule}.`);
  }
  rejectReservedName(name);
  const declared = new DesiredState();
  const grants = [
    ...clientGrants(name, flags),
    ...queueGrants(name, flags),
    ...streamsGrants(flags),
    ...connectGrants(flags),
  ];
  for (const grant of grants) declared.allow(`User:${name}`, ...grant);
  return declared;
}

export function rejectReservedName(name: string): void {
  if (name === 'ANONYMOUS' || name === wildcard || name === users.node) {
    throw new CommandError(`${name} cannot name an application: the name is reserved.`);
  }
}

/** Kafka Streams and Connect name their own groups. */
export function groupsOf(name: string, { group, queue, consume, streams, connect }: GrantFlags): readonly string[] {
  return group ?? (queue || (consume && !streams && !connect) ? [name] : []);
}

/** The prefixes that the administrator has not spelled out. */
export function impliedPrefixes(flags: GrantFlags): Resources[] {
  const resources = [...streamsGrants(flags), ...connectGrants(flags)].map(([, each]) => each);
  return resources.filter(([, , pattern]) => pattern === 'prefixed');
}

/** The group that an earlier `--connect` has named. */
export function connectGroupIn(acls: readonly AclContent[]): string | undefined {
  const namesOf = (type: AclResource): string[] =>
    acls
      .filter((acl) => acl.resourceType === aclResource[type] && acl.patternType === aclPattern.literal)
      .map(({ resourceName }) => resourceName);
  const topics = new Set(namesOf('Topic'));
  return namesOf('Group').find((group) => Object.values(connectTopics(group)).every((topic) => topics.has(topic)));
}

function* clientGrants(name: string, flags: GrantFlags): Generator<Grant> {
  for (const topic of flags.produce ?? []) yield [['Write', 'Describe'], resourcesOf('Topic', topic)];
  for (const topic of flags.consume ?? []) yield [['Read', 'Describe'], resourcesOf('Topic', topic)];
  for (const id of groupsOf(name, flags)) yield [['Read'], resourcesOf('Group', id)];
  for (const id of flags.transactionalId ?? []) yield [['Write'], resourcesOf('TransactionalId', id)];
}

/** `millrace/queue` reads the configs, to check that delays are honored and failed jobs are kept. */
function* queueGrants(name: string, flags: GrantFlags): Generator<Grant> {
  for (const topic of flags.enqueue ?? [])
    yield [['Write', 'Describe', 'DescribeConfigs'], resourcesOf('Topic', topic)];
  if (flags.queue === undefined) return;
  for (const topic of flags.queue)
    yield [
      ['Read', 'Describe', 'DescribeConfigs'],
      ['Topic', topicPart('--queue', topic)],
    ];
  for (const id of groupsOf(name, flags)) {
    if (id.endsWith(wildcard))
      throw new CommandError(`--queue sets up its groups, so --group cannot be the prefix ${id}.`);
    yield [['DescribeConfigs'], ['Group', id]];
  }
}

function* streamsGrants({ streams = [] }: GrantFlags): Generator<Grant> {
  for (const id of streams) {
    yield [['Read'], ['Group', topicPart('--streams', id)]];
    // Kafka Streams deletes the records of repartition topics once it has processed them.
    yield [
      [...onInternalTopics, 'Delete'],
      ['Topic', `${id}-`, 'prefixed'],
    ];
    yield [['Write'], ['TransactionalId', `${id}-`, 'prefixed']];
  }
}

function* connectGrants({ connect: group, connector = [] }: GrantFlags): Generator<Grant> {
  if (group === undefined) {
    if (connector.length > 0) throw new CommandError('--connector needs --connect, with the group.id of its workers.');
    return;
  }
  yield [['Read'], ['Group', topicPart('--connect', group)]];
  for (const topic of Object.values(connectTopics(group))) yield [onInternalTopics, resourcesOf('Topic', topic)];
  yield [['Write'], ['TransactionalId', connectLeaderPrefix + group]];
  for (const name of connector) {
    if (name === '') throw new CommandError('--connector needs a name.');
    // To reset offsets, a worker deletes the group of a sink, and uses the transactional ID of a source without a task.
    yield [['Read', 'Delete'], resourcesOf('Group', `connect-${name}`)];
    yield [['Write'], resourcesOf('TransactionalId', `${group}-${name}`)];
    if (!name.endsWith(wildcard)) yield [['Write'], ['TransactionalId', `${group}-${name}-`, 'prefixed']];
  }
}

/** Checks a name that is, or begins, the name of a topic. */
function topicPart(flag: string, name: string): string {
  const problem = topicNameProblem(name);
  if (problem !== null) throw new CommandError(`Invalid ${flag} ${JSON.stringify(name)}: ${problem}.`);
  return name;
}

function resourcesOf(type: AclResource, text: string): Resources {
  if (text === '*') return [type, text];
  const name = text.replace(/\*$/, '');
  const problem = type === 'Topic' || name === '' ? topicNameProblem(name) : null;
  if (problem !== null) throw new CommandError(`Invalid ${type} ${JSON.stringify(text)}: ${problem}.`);
  return [type, name, name === text ? 'literal' : 'prefixed'];
}
