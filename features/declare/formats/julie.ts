/** Reads JulieOps topologies, with the names and ACLs that its default settings produce. */
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { type AclResource, clusterName, wildcard } from '#engine/security/acl-codes.ts';
import type { DesiredState, Resources } from '../desired-state.ts';
import type { Field } from '../field.ts';
import { compatibilityOf, limitOf, principalOf, schemaOf, settingsOf, topicOf } from './parts.ts';

const sections = ['projects', 'platform', 'special_topics'];

export function isJulie(root: Field): boolean {
  return root.entries().has('context');
}

/** Notes the ignored sections, which target services other than brokers and the schema registry. */
function noteIgnored(fields: Readonly<Record<string, Field>>, declared: DesiredState): void {
  for (const field of Object.values(fields)) {
    if (!field.isAbsent)
      declared.notes.push(`${field.place}: ${field.name} is left out, and no ACLs are created for it`);
    keepPrincipalsIn(field, declared);
  }
}

/** JulieOps created ACLs for the ignored sections, and would not prune them. */
function keepPrincipalsIn(field: Field, declared: DesiredState): void {
  const { value, name } = field;
  if (typeof value !== 'string') for (const inner of value?.values() ?? []) keepPrincipalsIn(inner, declared);
  else if (name === 'principal') declared.keptPrincipals.add(value);
}

export function readJulie(root: Field, declared: DesiredState): void {
  for (const kind of ['topics', 'acls'] as const) declared.addComplete(kind);
  // The default of `kafka.internal.topic.prefixes`.
  declared.keptPrefixes.push('_');
  // Every other top-level field is a component of the topic names.
  const others = [...root.entries()].filter(([name]) => name !== 'context' && !sections.includes(name));
  const prefix = [root.get('context'), ...others.map(([, field]) => field)].map((field) => `${field.text()}.`).join('');
  for (const project of root.get('projects').list()) readProject(project, prefix, declared);
  for (const topic of root.get('special_topics').list()) readTopic(topic, topic.get('name').text(), declared);
  readPlatform(root.get('platform'), declared);
}

function readPlatform(platform: Field, declared: DesiredState): void {
  const { schema_registry, kafka, ...others } = platform.only(
    'schema_registry',
    'kafka',
    'kafka_connect',
    'control_center',
    'ksql',
  );
  const { instances, rbac } = schema_registry.only('instances', 'rbac');
  const { quotas, ...brokerFields } = kafka.only('quotas', 'instances', 'rbac');
  for (const fields of [others, { rbac }, brokerFields]) noteIgnored(fields, declared);
  for (const instance of instances.list()) readRegistry(instance, declared);
  for (const quota of quotas.list()) {
    const { principal, ...limits } = quota.only(
      'principal',
      'producer_byte_rate',
      'consumer_byte_rate',
      'request_percentage',
    );
    const given = Object.values(limits).filter(({ isAbsent }) => !isAbsent);
    const entity = { user: principal.text().replace(/^User:/, '') };
    declared.addQuota({ entity, limits: new Map(given.map((field) => [field.name, limitOf(field)])) }, quota);
  }
}

function readProject(project: Field, above: string, declared: DesiredState): void {
  const own = ['name', 'topics', 'consumers', 'producers', 'streams', 'connectors'] as const;
  const { rbac, ksql, schemas, zookeepers, ...fields } = project.only(...own, 'rbac', 'ksql', 'schemas', 'zookeepers');
  noteIgnored({ rbac, ksql, schemas, zookeepers }, declared);
  const prefix = `${above}${fields.name.text()}.`;
  for (const topic of fields.topics.list()) {
    const dataType = topic.get('dataType').optionalText();
    const name = `${prefix}${topic.get('name').text()}${dataType === undefined ? '' : `.${dataType}`}`;
    readTopic(topic, name, declared);
    allowClients(project, name, declared);
  }
  for (const application of fields.streams.list()) readStreams(application, prefix, declared);
  let connectors = fields.connectors;
  if (connectors.isMap) {
    const { access_control, ...others } = connectors.only('access_control', 'artefacts', 'artifacts');
    noteIgnored(others, declared);
    connectors = access_control;
  }
  for (const connector of connectors.list()) readConnector(connector, declared);
}

function readTopic(topic: Field, name: string, declared: DesiredState): void {
  const strategy = 'subject.name.strategy';
  const fields = topic.only('name', 'dataType', 'config', 'metadata', 'consumers', 'producers', 'schemas', strategy);
  const configs = new Map(settingsOf(fields.config));
  const [partitions, replication] = ['num.partitions', 'replication.factor'].map((key) => {
    configs.delete(key);
    return fields.config.get(key);
  });
  declared.topics.declare(name, topicOf(partitions!, replication!, configs), topic, fields.config);
  allowClients(topic, name, declared);
  const strategies: Record<string, (side: string, recordType: Field) => string> = {
    TopicNameStrategy: (side) => `${name}-${side}`,
    RecordNameStrategy: (_side, recordType) => recordType.text(),
    TopicRecordNameStrategy: (_side, recordType) => `${name}-${recordType.text()}`,
  };
  const subjectOf = fields[strategy].oneOf(strategies, strategies.TopicNameStrategy);
  for (const schemas of fields.schemas.list()) readSchemas(schemas, subjectOf, declared);
}

function readSchemas(
  schemas: Field,
  subjectOf: (side: string, recordType: Field) => string,
  declared: DesiredState,
): void {
  const keysOf = (side: string) =>
    ['schema.file', 'format', 'record.type', 'compatibility'].map((key) => `${side}.${key}`);
  schemas.only(...keysOf('key'), ...keysOf('value'));
  for (const side of ['key', 'value']) {
    const [file, format, recordType, level] = keysOf(side).map((key) => schemas.get(key));
    if (file!.isAbsent) continue;
    const subject = { compatibility: compatibilityOf(level!), versions: [schemaOf(format!, file!)] };
    declared.kinds.add('schemas');
    declared.subjects.declare(subjectOf(side, recordType!), subject, file!);
  }
}

/** A trailing `*` makes the name a prefix. */
function wildcardResources(type: AclResource, name: string): Resources {
  return name.length > 1 && name.endsWith('*') ? [type, name.slice(0, -1), 'prefixed'] : [type, name];
}

function allowClients(owner: Field, topic: string, declared: DesiredState): void {
  for (const consumer of owner.get('consumers').list()) {
    const fields = consumer.only('principal', 'group', 'metadata');
    const principal = principalOf(fields.principal);
    declared.allow(principal, ['Describe', 'Read'], ['Topic', topic]);
    declared.allow(principal, ['Read'], wildcardResources('Group', fields.group.text(wildcard)));
  }
  for (const producer of owner.get('producers').list()) {
    const fields = producer.only('principal', 'transactionId', 'idempotence', 'metadata');
    const principal = principalOf(fields.principal);
    declared.allow(principal, ['Describe', 'Write'], ['Topic', topic]);
    const id = fields.transactionId.optionalText();
    if (id !== undefined) declared.allow(principal, ['Describe', 'Write'], wildcardResources('TransactionalId', id));
    if (id !== undefined || !fields.idempotence.isAbsent) {
      declared.allow(principal, ['IdempotentWrite'], ['Cluster', clusterName]);
    }
  }
}

function allowTopics(principal: string, topics: Field, declared: DesiredState): void {
  const { read, write } = topics.only('read', 'write');
  for (const topic of read.texts()) declared.allow(principal, ['Read'], ['Topic', topic]);
  for (const topic of write.texts()) declared.allow(principal, ['Write'], ['Topic', topic]);
}

function readStreams(application: Field, projectPrefix: string, declared: DesiredState): void {
  const fields = application.only('principal', 'topics', 'applicationId', 'exactlyOnce', 'metadata');
  const principal = principalOf(fields.principal);
  const prefix = fields.applicationId.text(projectPrefix);
  declared.keptPrefixes.push(prefix);
  allowTopics(principal, fields.topics, declared);
  declared.allow(principal, ['All'], ['Topic', prefix, 'prefixed']);
  declared.allow(principal, ['Read'], ['Group', prefix, 'prefixed']);
  if (fields.exactlyOnce.isTrue())
    declared.allow(principal, ['Write', 'Describe'], ['TransactionalId', prefix, 'prefixed']);
}

function readConnector(connector: Field, declared: DesiredState): void {
  const own = { status_topic: 'connect-status', offset_topic: 'connect-offsets', configs_topic: 'connect-configs' };
  connector.only('principal', 'group', 'topics', 'metadata', 'connectors', 'cluster_id', ...Object.keys(own));
  const principal = principalOf(connector.get('principal'));
  allowTopics(principal, connector.get('topics'), declared);
  for (const [key, usual] of Object.entries(own)) {
    const topic = connector.get(key).text(usual);
    declared.keptTopics.add(topic);
    declared.allow(principal, ['Read', 'Write'], ['Topic', topic]);
  }
  declared.allow(principal, ['Create'], ['Cluster', clusterName]);
  declared.allow(principal, ['Read'], ['Group', connector.get('group').text('connect-cluster')]);
}

function readRegistry(instance: Field, declared: DesiredState): void {
  const fields = instance.only('principal', 'topic', 'group', 'consumer_offsets_topic', 'metadata');
  const principal = principalOf(fields.principal);
  const onSchemas = ['Create', 'DescribeConfigs', 'Describe', 'Write', 'Read'] as const;
  const topic = fields.topic.text(schemasTopic);
  declared.keptTopics.add(topic);
  declared.allow(principal, onSchemas, ['Topic', topic]);
  declared.allow(principal, ['Describe'], ['Topic', fields.consumer_offsets_topic.text('__consumer_offsets')]);
  declared.allow(principal, ['Read'], ['Group', fields.group.text('schema-registry')]);
}
