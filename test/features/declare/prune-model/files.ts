/**
 * The reference model of `apply --prune`: random files in each format, and what the file's own tool keeps. It uses no
 * code of `features/declare`.
 */
import { pick, type SeededRandom } from '../../../support/samples/seeded-random.ts';

/** A cluster resource. A credential is named `NAME MECHANISM`, and a quota `TYPE NAME`. */
export interface Resource {
  readonly kind: 'topic' | 'user' | 'acl' | 'quota' | 'subject';
  /** For an ACL, this is its principal. The ACL allows reading the topic `foreign`, which no file declares. */
  readonly name: string;
}

export interface RandomFile {
  readonly format: string;
  readonly documents: readonly object[];
  /** Whether the format's original tool would keep the resource. */
  keeps(thing: Resource): boolean;
}

const applications = ['count', 'totals', 'tot'];
const storage = ['connect-configs-pipes', 'connect-offsets-pipes', 'connect-status-pipes'];
const julieStorage = ['connect-configs', 'connect-offsets', 'connect-status'];
export const serverTopics = ['_schemas', '__remote_log_metadata', '_millrace_replays', '_millrace_other'];
const plainTopics = [
  'orders',
  'orders-old',
  'bills',
  '_private',
  'own-offsets',
  'mill.shop.orders',
  'mill.other.orders',
];
const stateTopics = [...applications, 'mill.shop.app'].map((id) => `${id}-store-changelog`);
export const topics = [...plainTopics, ...stateTopics, ...storage, ...julieStorage];
/** `admin` runs the command, `root` is in `super.users`, and `broker` has ClusterAction. */
export const protectedUsers = ['admin', 'root', 'broker'];
export const users = ['ann', 'bob', 'ksql', ...protectedUsers];
export const subjects = ['orders-value', 'mill.shop.orders-value'];

export function randomSubset<T>(random: SeededRandom, from: readonly T[]): T[] {
  return from.filter(() => random.oneIn(2));
}

function byName<T>(names: readonly string[], entryOf: (name: string) => T): Record<string, T> {
  return Object.fromEntries(names.map((name) => [name, entryOf(name)]));
}

function hasPrefix(name: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => name.startsWith(prefix));
}

/** Files also declare topics with server state, without their configs or with a retention. */
function declaredTopics(random: SeededRandom): Map<string, object> {
  const retentions = [{}, { 'retention.ms': 1000 }, { 'retention.bytes': 1 }, { 'cleanup.policy': 'compact,delete' }];
  return new Map(
    [...randomSubset(random, plainTopics), ...randomSubset(random, serverTopics)].map((name) => [
      name,
      pick(random, retentions),
    ]),
  );
}

/** kafka-gitops manages topics and ACLs. It keeps its blacklist and the prefixes of Streams applications. */
function gitops(random: SeededRandom): RandomFile {
  const declared = declaredTopics(random);
  const prefixed = randomSubset(random, ['ord', '_', 'mill.']);
  const streams = randomSubset(random, applications).map((name) => ({
    name,
    id: pick(random, [name, ...applications]),
  }));
  const services: Record<string, object> = {
    reader: { type: 'application', principal: 'User:ann', consumes: ['bills'] },
  };
  for (const { name, id } of streams) {
    services[name] = { type: 'kafka-streams', principal: 'User:ann', ...(id !== name && { 'application-id': id }) };
  }
  const offset = pick(random, [undefined, 'own-offsets']);
  const hasConnect = random.oneIn(2);
  if (hasConnect) services.pipes = { type: 'kafka-connect', principal: 'User:bob', 'storage-topics': { offset } };
  const ofConnect = hasConnect ? storage.with(1, offset ?? storage[1]) : [];
  const prefixes = [...prefixed, ...streams.flatMap(({ name, id }) => [name, id])];
  const topics = byName([...declared.keys()], (name) => ({
    partitions: 1,
    replication: 1,
    configs: declared.get(name),
  }));
  return {
    format: 'kafka-gitops',
    documents: [{ settings: { topics: { blacklist: { prefixed } } }, topics, services }],
    keeps: ({ kind, name }) =>
      kind === 'topic' ? declared.has(name) || hasPrefix(name, prefixes) || ofConnect.includes(name) : kind !== 'acl',
  };
}

/** JulieOps keeps `_` and the prefixes of Streams applications. It deletes no subject, and only quotas of users. */
function julie(random: SeededRandom): RandomFile {
  const special = declaredTopics(random);
  special.delete('mill.shop.orders');
  const ids = randomSubset(random, [...applications, undefined]);
  const [hasTopic, hasConnect, hasKsql, hasQuota] = Array.from({ length: 4 }, () => random.oneIn(2));
  const project = {
    name: 'shop',
    topics: hasTopic ? [{ name: 'orders', schemas: { 'value.schema.file': 'order.avsc' } }] : [],
    streams: ids.map((applicationId) => ({ principal: 'User:ann', applicationId, topics: { read: ['bills'] } })),
    connectors: hasConnect ? [{ principal: 'User:bob' }] : [],
    ...(hasKsql && { ksql: { access_control: [{ principal: 'User:ksql' }] } }),
  };
  const platform = { kafka: { quotas: hasQuota ? [{ principal: 'User:ann', producer_byte_rate: 1e9 }] : [] } };
  const special_topics = Array.from(special, ([name, config]) => ({ name, config }));
  const named = [...special.keys(), ...(hasTopic ? ['mill.shop.orders'] : []), ...(hasConnect ? julieStorage : [])];
  const prefixes = ['_', ...ids.map((id) => id ?? 'mill.shop.')];
  return {
    format: 'JulieOps',
    documents: [{ context: 'mill', projects: [project], special_topics, platform }],
    keeps: ({ kind, name }) => {
      if (kind === 'topic') return named.includes(name) || hasPrefix(name, prefixes);
      if (kind === 'acl') return hasKsql && name === 'User:ksql';
      if (kind !== 'quota' || !hasQuota) return true;
      return !/^user \w+$/.test(name) || name === 'user ann' || (hasKsql && name === 'user ksql');
    },
  };
}

/**
 * Strimzi deletes no topic that lacks a resource. It deletes the SCRAM-SHA-512 credentials, ACLs and quotas of named
 * users, and leaves a paused resource alone.
 */
function strimzi(random: SeededRandom): RandomFile {
  const resource = (kind: string, name: string, annotations: object, spec: object) => {
    return { apiVersion: 'kafka.strimzi.io/v1', kind, metadata: { name, annotations }, spec };
  };
  const pause = { 'strimzi.io/pause-reconciliation': 'true' };
  const managed = declaredTopics(random);
  const unmanaged = randomSubset(random, stateTopics);
  const paused = randomSubset(random, ['bob', 'ksql']);
  const spec = {
    authentication: { type: 'scram-sha-512' },
    quotas: { producerByteRate: 1e9 },
    authorization: { type: 'simple', acls: [{ resource: { type: 'topic', name: 'bills' }, operations: ['Read'] }] },
  };
  const stale = { partitions: 9, config: { 'retention.ms': 1000 } };
  const managedUser = (user: string): boolean => /^\w+$/.test(user) && user !== 'ANONYMOUS' && !paused.includes(user);
  return {
    format: 'Strimzi',
    documents: [
      ...Array.from(managed, ([topicName, config], at) => resource('KafkaTopic', `t${at}`, {}, { topicName, config })),
      ...unmanaged.map((name) =>
        resource('KafkaTopic', name, pick(random, [pause, { 'strimzi.io/managed': 'false' }]), stale),
      ),
      ...paused.map((name) => resource('KafkaUser', name, pause, {})),
      resource('KafkaUser', 'ann', {}, spec),
    ],
    keeps: ({ kind, name }) => {
      const [first, second] = name.split(/[ :]/);
      if (kind === 'user') return first === 'ann' || second !== 'SCRAM-SHA-512' || !managedUser(first);
      if (kind === 'acl') return first !== 'User' || !managedUser(second);
      return kind !== 'quota' || first !== 'user' || second === 'ann' || !managedUser(second);
    },
  };
}

/** Millrace's format lists everything of the kinds that have a section, and says nothing about the others. */
function own(random: SeededRandom): RandomFile {
  const declared = declaredTopics(random);
  const named = {
    topic: [...declared.keys()],
    user: ['ann'],
    acl: [],
    quota: ['user bob'],
    subject: randomSubset(random, subjects),
  };
  const sections = {
    topic: { topics: byName(named.topic, (name) => ({ configs: declared.get(name) })) },
    user: { users: { ann: { password: { file: 'ann/password' } } } },
    acl: { acls: [] },
    quota: { quotas: [{ user: 'bob', producer_byte_rate: 1e9 }] },
    subject: { schemas: byName(named.subject, () => ({ file: 'order.avsc' })) },
  };
  const all = Object.keys(sections) as Resource['kind'][];
  const kinds = [pick(random, all), ...all.filter(() => !random.oneIn(3))];
  return {
    format: 'Millrace',
    documents: [Object.assign({}, ...kinds.map((kind) => sections[kind]))],
    keeps: ({ kind, name }) =>
      !kinds.includes(kind) || named[kind].some((each) => each === (kind === 'user' ? name.split(' ')[0] : name)),
  };
}

export const formats = [gitops, julie, strimzi, own];

/** Every format keeps topics with server state, and the credentials and ACLs that the cluster and the command need. */
export function isAlwaysKept({ kind, name }: Resource): boolean {
  if (kind === 'topic') return serverTopics.includes(name);
  if (kind === 'user') return protectedUsers.includes(name.split(' ')[0]);
  return kind === 'acl' && ['User:admin', 'User:broker'].includes(name);
}
