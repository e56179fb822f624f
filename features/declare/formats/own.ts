/** Millrace's own format, which extends that of kafka-gitops with further sections. */
import { addressQuotaNames, quotaNames } from '#client/quotas.ts';
import { scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { defaultName } from '../../common/text/entity-name.ts';
import type { DesiredState, SchemaVersion } from '../desired-state.ts';
import type { Field } from '../field.ts';
import { secretOf } from '../secrets.ts';
import { readCustomAcls, readRoles, readServices, withNamedFiles } from './gitops.ts';
import { readMirror } from './mirror.ts';
import { addAcls, compatibilityOf, limitOf, principalOf, schemaOf, settingsOf, topicOf } from './parts.ts';

const kinds = ['topics', 'brokers', 'mirrors', 'groups', 'schemas', 'quotas', 'acls'] as const;

const otherSections = ['users', 'settings', 'services', 'customServiceAcls', 'customUserAcls'] as const;

export function isNativeFormat(root: Field): boolean {
  return [...kinds, ...otherSections].some((name) => root.entries().has(name));
}

export function readNativeFormat(file: Field, declared: DesiredState): void {
  const root = withNamedFiles(file);
  const sections = root.only(...kinds, ...otherSections);
  for (const kind of kinds) if (root.entries().has(kind)) declared.addComplete(kind);
  if (root.entries().has('topics') && sections.topics.isAbsent) {
    declared.topicDeletionWarnings.push(
      `${sections.topics.place}: topics has nothing below it; write \`topics: {}\` if there are none`,
    );
  }
  const settings = sections.settings.only('topics', 'services', 'files', 'ccloud', 'confluent');
  for (const cloud of [settings.ccloud, settings.confluent]) {
    if (cloud.only('enabled').enabled.isTrue())
      cloud.refuse('needs Confluent Cloud accounts; specify principals instead');
  }
  readTopics(sections.topics, settings.topics, declared);
  for (const [id, broker] of sections.brokers.entries()) {
    if (id !== defaultName && !/^(0|[1-9]\d*)$/.test(id)) broker.refuse(`must be a node id or ${defaultName}`);
    declared.brokers.declare(id, settingsOf(broker.only('configs').configs), broker, broker.get('configs'));
  }
  for (const [id, group] of sections.groups.entries()) {
    declared.groups.declare(id, settingsOf(group.only('configs').configs), group, group.get('configs'));
  }
  for (const mirror of sections.mirrors.entries().values()) readMirror(mirror, declared);
  for (const subject of sections.schemas.entries().values()) readSubject(subject, declared);
  for (const quota of sections.quotas.list()) readQuota(quota, declared);
  for (const user of sections.users.entries().values()) readUser(user, declared);
  for (const rule of sections.acls.list()) readAcl(rule, declared);
  readServices(sections.services, settings.services, declared);
  readCustomAcls(sections.customServiceAcls, sections.services, declared);
  readCustomAcls(sections.customUserAcls, sections.users, declared);
}

function readTopics(topics: Field, settings: Field, declared: DesiredState): void {
  const { defaults, blacklist } = settings.only('defaults', 'blacklist');
  const usual = defaults.only('partitions', 'replication');
  for (const prefix of blacklist.only('prefixed').prefixed.texts()) declared.keptPrefixes.push(prefix);
  for (const [name, topic] of topics.entries()) {
    const own = topic.only('partitions', 'replication', 'configs');
    const given = (key: keyof typeof usual): Field => (own[key].isAbsent ? usual[key] : own[key]);
    declared.topics.declare(
      name,
      topicOf(given('partitions'), given('replication'), settingsOf(own.configs)),
      topic,
      own.configs,
    );
  }
}

const versionFields = ['type', 'file', 'schema', 'references', 'metadata', 'ruleSet'] as const;

function readSubject(subject: Field, declared: DesiredState): void {
  const hasHistory = subject.entries().has('versions');
  const { compatibility } = subject.only('compatibility', ...(hasHistory ? (['versions'] as const) : versionFields));
  const history = subject.get('versions').list();
  for (const version of history) version.only(...versionFields);
  const versions = (hasHistory ? history : [subject]).map(versionOf);
  declared.subjects.declare(subject.name, { compatibility: compatibilityOf(compatibility), versions }, subject);
}

function versionOf(version: Field): SchemaVersion {
  const references = version
    .get('references')
    .list()
    .map((reference) => {
      const { name, subject, version: number } = reference.only('name', 'subject', 'version');
      return {
        name: name.text(),
        subject: subject.text(),
        version: number.wholeNumber(1, 0x7fff_ffff) ?? number.refuse('is missing'),
      };
    });
  return {
    ...schemaOf(version.get('type'), version.get('file'), version.get('schema')),
    references,
    metadata: jsonOf(version.get('metadata')),
    ruleSet: jsonOf(version.get('ruleSet')),
  };
}

function jsonOf(field: Field): object | undefined {
  const text = field.optionalText();
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch (error) {
    return field.refuse(`must be valid JSON: ${(error as Error).message}`);
  }
}

function readQuota(quota: Field, declared: DesiredState): void {
  const entityTypes = ['user', 'client-id', 'ip'];
  quota.only(...entityTypes, ...quotaNames, ...addressQuotaNames);
  const entity: Record<string, string | null> = {};
  const limits = new Map<string, number>();
  for (const [key, field] of quota.entries()) {
    if (!entityTypes.includes(key)) limits.set(key, limitOf(field));
    else entity[key] = field.text() === defaultName ? null : field.text();
  }
  if (Object.keys(entity).length === 0) quota.refuse('must name a user, a client-id or an ip');
  declared.addQuota({ entity, limits }, quota);
}

const mechanismsByName = Object.fromEntries(scramMechanisms.map((each) => [each.name, each]));

function readUser(user: Field, declared: DesiredState): void {
  const { password, mechanisms, roles } = user.only('password', 'mechanisms', 'principal', 'roles');
  if (!roles.isAbsent) readRoles(user, declared);
  // kafka-gitops users have no passwords, so its files do not declare SCRAM users.
  if (password.isAbsent && mechanisms.isAbsent) return;
  const named = mechanisms.list().map((each) => each.oneOf(mechanismsByName));
  const credentials = {
    mechanisms: named.length > 0 ? [...new Set(named)] : scramMechanisms,
    password: password.isAbsent ? undefined : secretOf(password),
  };
  declared.addComplete('users');
  declared.users.declare(user.name, credentials, user);
}

/** The key of an ACL that names its resource. */
export const resourceKeys = {
  topic: 'Topic',
  group: 'Group',
  cluster: 'Cluster',
  'transactional-id': 'TransactionalId',
  'delegation-token': 'DelegationToken',
  user: 'User',
} as const;

function readAcl(rule: Field, declared: DesiredState): void {
  const keys = Object.keys(resourceKeys) as (keyof typeof resourceKeys)[];
  const fields = rule.only('principal', 'operations', 'pattern', 'host', 'permission', ...keys);
  const named = keys.filter((key) => !fields[key].isAbsent && (key !== 'cluster' || fields.cluster.isTrue()));
  if (named.length === 0) rule.refuse(`must name a resource: ${keys.join(', ')}`);
  const principals = fields.principal.isAbsent ? [fields.principal] : fields.principal.list();
  for (const principal of principals.map(principalOf)) {
    for (const key of named) {
      for (const name of fields[key].list()) addAcls(declared, { ...fields, principal, type: resourceKeys[key], name });
    }
  }
}
