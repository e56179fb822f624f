/** Translates kafka-gitops services, roles and custom ACLs into the same ACLs that kafka-gitops creates. */
import { clusterName, wildcard } from '#engine/security/acl-codes.ts';
import type { DesiredState } from '../desired-state.ts';
import { Field, readFields } from '../field.ts';
import { addAcls, principalOf, resourceTypes } from './parts.ts';

/** `settings.files` puts sections into files of their own. */
export function withNamedFiles(root: Field): Field {
  const sections = new Map(root.entries());
  for (const [name, file] of Object.entries(root.get('settings').get('files').only('topics', 'services', 'users'))) {
    if (file.isAbsent) continue;
    const [other] = readFields(file.path());
    const entries = new Map(root.get(name).entries());
    for (const [key, field] of other?.only(name)[name].entries() ?? []) {
      if (entries.has(key)) field.refuse(`is declared twice; see also ${entries.get(key)!.place}`);
      entries.set(key, field);
    }
    sections.set(name, new Field(root.file, file.line, name, entries));
  }
  return new Field(root.file, root.line, root.name, sections);
}

interface Service {
  readonly field: Field;
  readonly principal: string;
  readonly declared: DesiredState;
  /** Grants access to the topics in a field's `produces` and `consumes`. */
  allowTopics(user: Field): void;
}

export function readServices(services: Field, settings: Field, declared: DesiredState): void {
  const { describeTopicEnabled } = settings.only('acls').acls.only('describeTopicEnabled');
  const describe = describeTopicEnabled.isTrue() ? (['Describe'] as const) : [];
  const types = { application: readApplication, 'kafka-connect': readConnect, 'kafka-streams': readStreams };
  for (const field of services.entries().values()) {
    const principal = principalOf(field.get('principal'));
    const allowTopics = (user: Field): void => {
      for (const topic of user.get('produces').texts())
        declared.allow(principal, ['Write', ...describe], ['Topic', topic]);
      for (const topic of user.get('consumes').texts())
        declared.allow(principal, ['Read', ...describe], ['Topic', topic]);
    };
    allowTopics(field);
    field.get('type').oneOf(types)({ field, principal, declared, allowTopics });
  }
}

function readApplication({ field, principal, declared }: Service): void {
  const fields = field.only('type', 'principal', 'produces', 'consumes', 'group-id');
  if (fields.consumes.list().length === 0) return;
  declared.allow(principal, ['Read'], ['Group', fields['group-id'].text(field.name)]);
}

function readConnect({ field, principal, declared, allowTopics }: Service): void {
  const fields = field.only('type', 'principal', 'produces', 'group-id', 'storage-topics', 'connectors');
  const { config, offset, status } = fields['storage-topics'].only('config', 'offset', 'status');
  for (const [usual, given] of Object.entries({ configs: config, offsets: offset, status })) {
    const topic = given.text(`connect-${usual}-${field.name}`);
    declared.keptTopics.add(topic);
    declared.allow(principal, ['Read', 'Write'], ['Topic', topic]);
  }
  declared.allow(principal, ['Read'], ['Group', fields['group-id'].text(field.name)]);
  for (const [name, connector] of fields.connectors.entries()) {
    allowTopics(connector);
    const { consumes } = connector.only('produces', 'consumes');
    if (consumes.list().length > 0) declared.allow(principal, ['Read'], ['Group', `connect-${name}`]);
  }
}

function readStreams({ field, principal, declared }: Service): void {
  const id = field
    .only('type', 'principal', 'produces', 'consumes', 'application-id')
    ['application-id'].text(field.name);
  // Depending on its release, kafka-gitops protects topics prefixed with the service name or with the application ID.
  declared.keptPrefixes.push(id, field.name);
  const onOwnTopics = [
    'Read',
    'Write',
    'Describe',
    'Delete',
    'Create',
    'Alter',
    'AlterConfigs',
    'DescribeConfigs',
  ] as const;
  declared.allow(principal, onOwnTopics, ['Topic', id, 'prefixed']);
  declared.allow(principal, ['Read', 'Describe', 'Delete'], ['Group', id]);
  declared.allow(principal, ['DescribeConfigs'], ['Cluster', clusterName]);
}

/** The principal of a service or a user. */
function ownerOf(owner: Field): string {
  return owner.get('principal').isAbsent ? `User:${owner.name}` : principalOf(owner.get('principal'));
}

export function readRoles(user: Field, declared: DesiredState): void {
  const principal = ownerOf(user);
  const roles = {
    writer: () => declared.allow(principal, ['Write'], ['Topic', wildcard]),
    reader: () => {
      declared.allow(principal, ['Read'], ['Topic', wildcard]);
      declared.allow(principal, ['Read'], ['Group', wildcard]);
    },
    operator: () => {
      declared.allow(principal, ['Describe'], ['Cluster', clusterName]);
      declared.allow(principal, ['Describe', 'DescribeConfigs'], ['Topic', wildcard]);
      declared.allow(principal, ['Read', 'Describe'], ['Group', wildcard]);
    },
  };
  for (const role of user.get('roles').list()) role.oneOf(roles)();
}

export function readCustomAcls(section: Field, owners: Field, declared: DesiredState): void {
  for (const [owner, rules] of section.entries()) {
    if (!owners.entries().has(owner)) rules.refuse(`has ACLs, and is not among the ${owners.name}`);
    for (const rule of rules.entries().values()) {
      const fields = rule.only('name', 'type', 'pattern', 'host', 'principal', 'operation', 'permission');
      const principal = fields.principal.isAbsent ? ownerOf(owners.get(owner)) : principalOf(fields.principal);
      declared.addComplete('acls');
      addAcls(declared, {
        ...fields,
        principal,
        type: fields.type.oneOf(resourceTypes),
        operations: fields.operation,
      });
    }
  }
}
